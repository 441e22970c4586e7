// Decides which violations of a new run are the same failure as a recorded one.
//
// A new run never repeats the operations of the recorded one, so violations cannot be compared in detail. A signature
// describes the failure just narrowly enough that shrinking does not wander off to another bug. Usually it
// is a list of classes, such as "stale read". A fingerprint is narrower: it also tells, for example, which assertion
// failed. Once experiments have shown the cause of the failure (`cause.ts`), that is a part of the signature too.
import { isAsBad, type Conditions, type Violation } from "../../checker/index.js";
import { kindOfCrash, UsageError } from "../../common/index.js";
import { isSameConditionOrFile, lackingConditions, sizeOfCause } from "./cause.js";

/** What a signature reads of a violation. A summary or a replay file may know only some of it. */
export type Symptom = Pick<Violation, "class"> &
  Partial<
    Pick<
      Violation,
      | "checker"
      | "fingerprint"
      | "documented"
      | "evidence"
      | "experiment"
      | "logLine"
      | "crashSite"
      | "splitBrain"
      | "window"
      | "wasFoundBefore"
    >
  >;

export interface Signature {
  /** A violation of any of these classes counts. */
  readonly classes: readonly string[];
  /** Whether the failure may be lost data. A violation of any class that lost data can cause then counts too. */
  readonly isLoss?: boolean;
  /** A violation that the system's documentation allows does not count. */
  readonly excludesDocumented?: boolean;
  /** Narrows the failure to these fingerprints, whatever their classes are. */
  readonly fingerprints?: readonly string[] | undefined;
  /** Narrows a crash to those with this name (`nameOfCrash`). A name without a place fits a crash at any place. */
  readonly crash?: string | undefined;
  /** A wrong answer or a diverged replica counts if its object has this model (docs/object-models.md). With `isLoss`, lost data counts anywhere. */
  readonly model?: string | undefined;
  /** Narrows the failure to those with this site (`CauseWindow`). */
  readonly site?: string | undefined;
  /** Narrows the failure to those whose id was in a broken request of one of these kinds. */
  readonly requests?: readonly string[];
  /** Narrows the failure to those that have had all these conditions. */
  readonly conditions?: Conditions | undefined;
  /**
   * If true, any violation that comes with a split brain counts, and a plain loss in a failover does not. If false, no violation
   * with a split brain counts. Absent, it makes no difference.
   */
  readonly isSplitBrain?: boolean | undefined;
  /** Widens the failure to all that this checker finds. */
  readonly checker?: string;
}

/** The signature of a run without a violation. No violation matches it, so each counts as some other failure. */
export const noFailure: Signature = { classes: [] };

/**
 * The classes under which lost data can show. The operation that happens to meet the loss first decides the class,
 * so one bug gets different classes in different runs.
 */
const classesOfLoss = [
  "lost write",
  "stale read",
  "forked CAS",
  "dirty read",
  "resurrected write",
  "replica divergence",
];

/**
 * The classes in which only the same fingerprint counts. Each failed assertion is another bug. And a watcher of etcd
 * 3.5.12 can miss its first event or later ones, for two unrelated reasons, of which shrinking would keep the commoner.
 */
const classesOfSeveralBugs = ["assertion", "missed event"];

/**
 * Whether a violation may be lost data. A stale read is not if its evidence is the system's own log of decided
 * commands, which shows that the write still exists. A wrong answer of an object is, if it comes from a state before a fault.
 */
function mayBeLoss({ class: name, evidence, window }: Symptom): boolean {
  if (window?.object?.undoneWrites !== undefined) return true;
  return classesOfLoss.includes(name) && !(name === "stale read" && evidence === "decided-log");
}

/** A wrong state of an object is a wrong answer if a client meets it first, and a divergence if the read of a replica does. */
const isWrongState = (name: string): boolean => name === "wrong answer" || name === "replica divergence";

/** The checkers each of whose classes is a promise of its own. A lost charge and a double one are two bugs. */
const checkersOfSeparatePromises = ["effects", "rule", "progress"];

/** Other checkers name one bug by the operations that happen to meet it, so any class that is as bad counts there. */
const isSameSymptom = (name: string, worst: Symptom): boolean =>
  checkersOfSeparatePromises.includes(worst.checker ?? "") ? name === worst.class : isAsBad(name, worst.class);

/**
 * The violations that are new to their hunt if `failure` is, and otherwise those that are not. A hunt goes on after a wrong
 * answer that it has found before. That one is frequent, so shrinking would drift to it.
 */
const asNewAs = <Seen extends Symptom>(failure: Symptom | undefined, violations: readonly Seen[]): readonly Seen[] =>
  violations.filter(({ wasFoundBefore }) => wasFoundBefore === failure?.wasFoundBefore);

/**
 * The model whose wrong states all count as `failure`. A diverged replica has none if its run also had a wrong answer of that
 * model that the hunt had found before, because that frequent bug would then pass for it in each repeat.
 */
function modelOf(failure: Symptom, violations: readonly Symptom[]): string | undefined {
  const model = failure.window?.object?.model;
  if (failure.class === "wrong answer") return model;
  if (failure.class !== "replica divergence") return undefined;

  const isFrequentAnswer = (violation: Symptom): boolean =>
    violation.wasFoundBefore === true && violation.window?.object?.model === model;
  return violations.some(isFrequentAnswer) ? undefined : model;
}

/**
 * The signature of the first, and so the worst, of a verdict's violations. `askedClasses` come from `--class`, and
 * replace this choice. Throws UsageError if no violation has one of them.
 */
export function signatureOf(violations: readonly Symptom[], askedClasses?: readonly string[]): Signature {
  const seenClasses = [...new Set(violations.map((violation) => violation.class))];
  const worst = violations.find((violation) => askedClasses?.includes(violation.class) ?? true);
  if (worst === undefined && askedClasses === undefined) return noFailure;
  if (worst === undefined)
    throw new UsageError("--class: the run has no such violation", `its violations are: ${seenClasses.join(", ")}`);

  const classesOfFailure = [...new Set(asNewAs(worst, violations).map((violation) => violation.class))];

  const { requests = [], site } = worst.window ?? {};
  const model = modelOf(worst, violations);
  return {
    classes: askedClasses ?? classesOfFailure.filter((name) => isSameSymptom(name, worst)),
    isLoss: askedClasses === undefined && mayBeLoss(worst),
    // The system's documentation may allow some violations. Shrinking must not turn a real bug into one of these, so
    // they count only if the recorded violation is allowed too.
    excludesDocumented: worst.documented === undefined,
    ...(askedClasses === undefined && worst.splitBrain !== undefined && { isSplitBrain: true }),
    // Two flaws of an application may each lose an id. Their sites tell them apart, or else the broken requests do.
    ...(askedClasses === undefined && site !== undefined && { site }),
    ...(askedClasses === undefined && site === undefined && requests.length > 0 && { requests }),
    // Lost data shows in any object, but a wrong state of a stream is another bug than one of a consumer.
    ...(askedClasses === undefined && model !== undefined && { model }),
    ...(classesOfSeveralBugs.includes(worst.class) &&
      worst.fingerprint !== undefined && { fingerprints: [worst.fingerprint] }),
  };
}

/** Stands between the kind of a crash and its place, in the name of a crash. */
const beforeSite = " at ";

/** The kind of a crash's log line, and its place if it has one, as in "KeyError 5d41a0 at replay in log.py 0b12c4". */
export function nameOfCrash({ logLine, crashSite }: Pick<Symptom, "logLine" | "crashSite">): string | undefined {
  if (logLine === undefined) return undefined;
  return crashSite === undefined ? kindOfCrash(logLine) : `${kindOfCrash(logLine)}${beforeSite}${crashSite}`;
}

/** All crashes have the same class. One with another log line or place is another bug, which a search must not follow. */
export function narrowedToCrash(signature: Signature, violations: readonly Symptom[]): Signature {
  const worst = violations.find((violation) => matches(signature, violation));
  const crash = worst?.class === "crash" ? nameOfCrash(worst) : undefined;
  return crash === undefined ? signature : { ...signature, crash };
}

/** Whether a violation is the failure that the signature describes. */
export function matches(signature: Signature, violation: Symptom): boolean {
  const { requests, conditions } = signature;
  const { window } = violation;
  if (requests !== undefined && !requests.some((kind) => window?.requests?.includes(kind) === true)) return false;
  if (conditions !== undefined && lackingConditions(conditions, window?.conditions, isSameConditionOrFile).length > 0)
    return false;
  return hasShapeOf(signature, violation);
}

/**
 * The violations of a recorded run that tell when its failure has happened. A wrong answer that its hunt had found before may look alike,
 * and have come before the faults that the new failure needs.
 */
export function violationsOfFailure<Seen extends Symptom>(
  signature: Signature,
  violations: readonly Seen[],
): readonly Seen[] {
  const matching = violations.filter((violation) => matches(signature, violation));
  return asNewAs(matching[0], matching);
}

/** A run may know a word to be a key, and write `*` for it, where the stored site has the key itself, as in `at POST /accounts/k0`. */
function isSameSite(stored: string, seen: string | undefined): boolean {
  if (seen === undefined) return false;

  const pattern = seen
    .split("*")
    .map((part) => RegExp.escape(part))
    .join(String.raw`(?:\*|[\w-]*\d[\w-]*)`);
  return new RegExp(`^${pattern}$`).test(stored);
}

/** Whether a violation looks like the failure, whatever has led to it. */
export function hasShapeOf(signature: Signature, violation: Symptom): boolean {
  const { classes, isLoss = false, excludesDocumented = false, fingerprints, crash, checker } = signature;
  const { isSplitBrain, model, site } = signature;
  if (isSplitBrain !== undefined && isSplitBrain !== (violation.splitBrain !== undefined)) return false;
  if (site !== undefined && !isSameSite(site, violation.window?.site)) return false;
  if (fingerprints !== undefined) return fingerprints.some((fingerprint) => fingerprint === violation.fingerprint);
  if (excludesDocumented && violation.documented !== undefined) return false;
  if (crash !== undefined && crash !== nameOfCrash(violation) && crash !== kindOfCrash(violation.logLine ?? ""))
    return false;
  if (checker !== undefined) return violation.checker === checker;
  if (isLoss && mayBeLoss(violation)) return true;
  if (model !== undefined && isWrongState(violation.class)) return model === violation.window?.object?.model;
  // Diverged replicas can also explain the other violations of their run, which a wrong answer of one object cannot.
  if (model !== undefined && !classes.includes("replica divergence")) return false;
  return isSplitBrain === true || classes.includes(violation.class);
}

/**
 * A failed assertion, a crash with its place, and a violation with a site name their bug, whatever faults have led to them.
 * A log line alone does not, because every KeyError and every nil pointer reads alike.
 */
export const namesItsBug = ({ crash = "", site, fingerprints, classes }: Signature): boolean =>
  crash.includes(beforeSite) || site !== undefined || (fingerprints !== undefined && classes.includes("assertion"));

/**
 * Adds to a signature the conditions that its failure needs. Without any, nothing ties a loss under another class to this
 * bug, so only its own classes count then.
 */
export function withCause({ requests: _requests, ...shape }: Signature, conditions: Conditions | undefined): Signature {
  if (namesItsBug(shape) || conditions === undefined) return shape;
  return { ...shape, conditions, ...(sizeOfCause(conditions) === 0 && { isLoss: false }) };
}

/** The name under which a bug lists a violation that has come with it. Two lost ids or two crashes may share a fingerprint, so their sites count too. */
export function sideEffectNameOf({
  fingerprint,
  window,
  crashSite,
}: Pick<Violation, "fingerprint" | "window" | "crashSite">): string {
  const site = window?.site ?? crashSite;
  return site === undefined ? fingerprint : `${fingerprint} ${site}`;
}

/** Whether these classes are those of a failure that may be lost data, as `classesOfSignature` lists them. */
export const areClassesOfLoss = (classes: readonly string[]): boolean =>
  classesOfLoss.every((name) => classes.includes(name));

/** All classes under which the failure may appear. */
export const classesOfSignature = ({ classes, isLoss = false }: Signature): readonly string[] => [
  ...new Set([...classes, ...(isLoss ? classesOfLoss : [])]),
];

/** Names the symptoms of a failure for the user, as in `["lost write", "stale read"]`. */
export function describeSymptoms(signature: Signature): readonly string[] {
  const { fingerprints, isSplitBrain, isLoss = false, model } = signature;
  if (fingerprints !== undefined) return fingerprints;
  if (isSplitBrain === true) return ["violation with a split brain"];

  const classes = classesOfSignature(signature);
  const names =
    model === undefined
      ? classes
      : [`wrong answer or replica divergence of the model ${model}`, ...classes.filter((name) => !isWrongState(name))];
  return isLoss ? [...names, "answer of an object from before a fault"] : names;
}

type Timed = Partial<Pick<Violation, "timeNs" | "window">>;

const earliestMs = (timesNs: readonly number[]): number =>
  timesNs.reduce((firstNs, timeNs) => Math.min(firstNs, timeNs), Infinity) / 1e6;

/** The end of the earliest window of these violations. Infinity if none of them has a time. */
export const damagedByMs = (violations: readonly Timed[]): number =>
  earliestMs(violations.map(({ timeNs, window }) => window?.toNs ?? timeNs ?? Infinity));

/**
 * When the first of these violations was certain. The end of a window may be an estimate, so only this time proves that
 * later faults are innocent.
 */
export const certainByMs = (violations: readonly Timed[]): number =>
  earliestMs(violations.map(({ timeNs, window }) => Math.max(timeNs ?? Infinity, window?.toNs ?? 0)));

/** The requests and calls at which a bug may show in an ordinary run, if experiments have confirmed this violation of it. */
export const placesOfExperiment = ({ window }: Pick<Symptom, "window">): readonly string[] => [
  ...new Set([window?.requests ?? [], window?.step ?? []].flat()),
];

/** The step at which a violation's id has gone wrong. If its run cannot tell, the requests that were broken for that id count. */
export const suspectedStepsOf = ({ window }: Pick<Symptom, "window">): readonly string[] =>
  window?.step === undefined ? (window?.requests ?? []) : [window.step];

export const showsAtOneOf = (places: readonly string[], violation: Pick<Symptom, "window">): boolean =>
  suspectedStepsOf(violation).some((step) => places.includes(step));

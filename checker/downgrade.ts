// Keeps Minos from accusing a correct system of something that the test has caused.
//
// Some violations prove nothing if the circumstances were bad. A system that "did not recover within 10 s" may have
// had no processor for nine of them, and a "value from nowhere" may have been garbled by a broken client. Each such
// circumstance is an excuse (history/excuse.ts). A violation that one of them covers is *downgraded*: it becomes a reason
// for an unknown verdict, which names the circumstance.
import { canonical, runnerEvents, type Excuse, type JsonValue } from "../history/index.js";
import { unknownReason } from "./common/causes.js";
import { causeOfExcuse, excuseFor } from "./common/excuses.js";
import type { PackedRun } from "./common/packed-run.js";
import { validityOf, type CheckerResult, type UnknownReason, type Violation } from "./common/verdict.js";
import { answerForAbsentKey } from "./observation/first-reads.js";
import { starvedBefore } from "./strength/diagnosis.js";
import type { Measure } from "./strength/measure.js";
import { isStarved } from "./strength/test-strength.js";

interface Circumstances {
  readonly run: PackedRun;
  /** The run's measures of test strength, which include how long Minos itself waited for a processor. */
  readonly strength: readonly Measure[];
  /** Whether the client broke its contract, for example by answering with something that is no outcome. */
  readonly isClientBroken: boolean;
}

/** The classes of violations that a client could cause by garbling a value. */
const wrongValueClasses: ReadonlySet<string> = new Set(["value from nowhere", "garbage", "wrong answer"]);

/** The checkers that find the ends of nodes, which are neither late nor wrong data. */
const checkersOfEnds: ReadonlySet<string> = new Set(["crash", "assertions"]);

/** Downgrades the violations of a result that the client, the machine or an excuse of the run may have caused. */
export function downgradeIfExcused(original: CheckerResult, circumstances: Circumstances): CheckerResult {
  const { run, isClientBroken } = circumstances;
  if (original.violations.length === 0) return original;

  const result = downgrade(original, [...(run.excuses ?? []), ...excusesOfSlowness(original, circumstances)]);
  if (!result.violations.some((violation) => wrongValueClasses.has(violation.class))) return result;

  // A checker that has met one garbled value may have derived its other violations from that.
  if (isClientBroken)
    return downgrade(result, [
      { cause: "no-observation", why: "a broken client may have garbled a value", covers: "everything" },
    ]);

  const absentAnswer = otherAnswerForAbsentKey(run);
  return absentAnswer === undefined ? result : downgradeForInitialValue(result, absentAnswer);
}

/** The excuses of the machine and of the client for being late, with the best explanation first. */
function excusesOfSlowness(result: CheckerResult, { run, strength, isClientBroken }: Circumstances): readonly Excuse[] {
  if (result.isBoundByTime !== true) return [];

  // Something outside of the system, such as a full disk, may have kept a correct node from serving.
  const excuses: Omit<Excuse, "covers">[] = runnerEvents(run.history.others, "outside-cause").map(
    ({ detail }) => detail,
  );

  // Minos itself waited too long for a processor, so the times that it has measured prove nothing.
  if (isStarved(strength))
    excuses.push({
      cause: "runner-starved",
      why: "the machine was too busy, so a group that took long may not be at fault",
    });

  // Whether nodes have starved is measured over the time before each violation.
  for (const { timeNs } of result.violations) {
    const why = starvedBefore(timeNs, run);
    if (why !== null)
      excuses.push({ cause: "nodes-starved", why, from_ns: timeNs ?? undefined, to_ns: timeNs ?? undefined });
  }

  if (isClientBroken)
    excuses.push({ cause: "no-observation", why: "the client is broken, so its answers say nothing about the group" });
  return excuses.map((excuse) => ({ ...excuse, covers: "lateness" }));
}

/** The reason that stands for an excused violation. */
const excusedReason = (violation: Violation, excuse: Excuse): UnknownReason =>
  unknownReason(causeOfExcuse(excuse), `${excuse.why}: ${violation.message}`);

/** Turns each violation that one of the excuses covers into a reason for an unknown verdict. */
export function downgrade(result: CheckerResult, excuses: readonly Excuse[], reasonOf = excusedReason): CheckerResult {
  const needsOfResult = result.isBoundByTime === true ? "lateness" : "wrong-data";
  const needs = checkersOfEnds.has(result.checker) ? "everything" : needsOfResult;

  return withReasonsFor(result, (violation) => {
    const excuse = excuseFor(excuses, { needs, timeNs: violation.timeNs, key: violation.key });
    return excuse && { ...reasonOf(violation, excuse), isDowngraded: true };
  });
}

/** Replaces each violation for which `reasonOf` has a reason. */
export function withReasonsFor(
  result: CheckerResult,
  reasonOf: (violation: Violation) => UnknownReason | undefined,
): CheckerResult {
  const violations: Violation[] = [];
  const unknown = [...result.unknown];
  for (const violation of result.violations) {
    const reason = reasonOf(violation);
    if (reason === undefined) violations.push(violation);
    else unknown.push(reason);
  }

  if (violations.length === result.violations.length) return result;
  return { ...result, valid: validityOf(violations, unknown), violations, unknown };
}

/**
 * What the client of a run answers for an absent key, if the run expects null and gets something else. Null is only the
 * default of a system's `initialValue`, so the user has not promised it. A recorded history has its own rule in plan/.
 */
function otherAnswerForAbsentKey({ mode, initial, history }: PackedRun): JsonValue | undefined {
  const expectsNull = mode === "run" && initial === null;
  return expectsNull ? answerForAbsentKey(history) : undefined;
}

/** Replaces the violations by one reason, because the wrong initial value explains the first violation on every key. */
function downgradeForInitialValue(result: CheckerResult, absentAnswer: JsonValue): CheckerResult {
  const value = canonical(absentAnswer);
  const reason = {
    ...unknownReason("model-does-not-fit", `the client answers ${value} for a key that nobody has written`),
    advice: `let the client answer null for an absent key, or set \`initialValue: ${value}\` in the system's module`,
  };
  return { ...result, valid: "unknown", violations: [], unknown: [...result.unknown, reason] };
}

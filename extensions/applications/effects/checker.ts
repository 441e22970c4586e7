// Judges whether an application has caused the effects that it promised, such as one charge for each payment.
//
//   rule                                                              holds under
//   Each effect follows a submit of its id that was not refused.      every promise
//   No id has two effects.                                            at most once, exactly once
//   Each accepted id has an effect in the end.                        at least once, exactly once
//   If one id was accepted before another was first submitted,        `ordered`, for two ids of one key
//   its first effect comes first. Refused submits do not count.
//
// At the outside service, each route has its own effects, so these rules hold for each by itself (routes.ts), and for the
// client's listings. Each of these kinds of effects may have a promise of its own (promise.ts).
//
// An id whose submit was indeterminate may have an effect or none. Effects may take any time, so an id counts as lost
// only if the run has waited for it on a healed system (extensions/applications/progress/late-effects.ts), and either for a bound that the
// user has stated, or until the client said that no work was left. After any other wait, it is only overdue.
import { formatDuration, plural } from "../../../common/index.js";
import { type DeclaredEvent, type HistoryEvent, type Operation, type TimeNs } from "../../../history/index.js";
import {
  answers,
  canonical,
  FinalReadRule,
  isMarkedAsFinal,
  isNotNull,
  listsOf,
  maxShown,
  overdueReason,
  resultOf,
  shapedModel,
  startOfPhase,
  takes,
  unknownReason,
  withWarnings,
  type CheckerResult,
  type Recorded,
  type UnknownReason,
  type Violation,
} from "../../../checker/index.js";
import { judgeOverlaps, overlapsSoFar } from "../schedule/overlaps.js";
import {
  asideReason,
  chanceReason,
  describeOutage,
  longestOutageMs,
  sharedIdReason,
  warningsOfCalls,
  warningsOfEarlierWork,
  whyNoEffect,
  whyRouteFails,
  whyTurnedAway,
  whyUnjudged,
  whyUnread,
} from "./calls.js";
import { hasCells, matrixIn, type Symptom } from "../cells/events.js";
import { describeMatrix } from "../cells/story.js";
import { withFindsOfCells } from "../cells/violations.js";
import { Explainer, isOnlyOverdue, modelName, type FirstEffect, type LocatedLoss } from "./explain.js";
import { whyDistrusted, whyUnreached } from "../outside-service/played-hosts.js";
import { calmUntilNs, firstSeriesOf, whyNoFaultBegan, whyRestless } from "./first-id.js";
import { warningsOfIdleNodes, whyCallerFails, whyListingsDiffer, whyNodeIsSilent } from "./gaps.js";
import { firstReferenceIn } from "./occurrences.js";
import { deliveryOf, describePromise, effectsFrom, judgesCalls, promisesOnly } from "./promise.js";
import { excusedWithoutEffect } from "./refused-for-good.js";
import { hasSucceeded, routeOf } from "./routes.js";
import {
  effectsAt,
  effectsIn,
  firstPossibleSubmit,
  missingEffects,
  type Effects,
  type EffectSequence,
  type MissingEffect,
  type Occurrence,
  type Submission,
} from "./submissions.js";
import { hadWebhookBy, waitsForMinos, whyNoWebhookArrived, whyWebhookFailsWithoutFault } from "../webhooks/evidence.js";
import { lateEffectNsOf } from "./windows.js";
import { effectsAwaited, lossesLocated, type EffectsAwaited } from "./events.js";

/** What is wrong with one id. For a suspect, `doubt` says why its violation is not certain. */
export interface IdFailure {
  readonly symptom: Symptom;
  readonly explain: () => Violation;
  readonly doubt?: UnknownReason;
}

/** The ids that have failed, or of which the evidence cannot tell. All other ids have kept the promise so far. */
export type IdVerdicts = ReadonlyMap<string, IdFailure | "undecided">;

type KindOfEffect = Pick<Symptom, "route" | "is_listed">;

/** The listings are named only if there are calls to tell them from. */
function kindOf({ promise }: Effects, isListed: boolean, route: string | undefined): KindOfEffect {
  if (route !== undefined) return { route };
  return isListed && promise.source === "both" ? { is_listed: true } : {};
}

/**
 * Keeps the first few violations of each class, one for each id, because many listings may show the same one. It also keeps the
 * first with each `cause`, so that a frequent flaw hides no rare one.
 */
class Findings {
  readonly violations: Violation[] = [];
  /** The first reason to doubt that some call is an effect of an id whose verdict depends on it. */
  doubt: UnknownReason | null = null;
  /** The latest violation of each id. A job that runs again repeats its routes in their order, so that is the furthest one. */
  readonly byId = new Map<string, IdFailure | "undecided">();
  /** The kind of effects that is being judged. */
  kind: KindOfEffect = {};
  readonly #idsByClass = new Map<string, Set<string>>();
  readonly #shownCauses = new Set<string>();

  add(name: string, id: string, explain: () => Violation, cause = ""): void {
    this.byId.set(id, { symptom: { class: name, ...this.kind }, explain });
    const ids = this.#idsByClass.getOrInsertComputed(name, () => new Set<string>());
    if (ids.has(id)) return;

    ids.add(id);
    if (ids.size <= maxShown || !this.#shownCauses.has(`${name} ${cause}`)) this.violations.push(explain());
    this.#shownCauses.add(`${name} ${cause}`);
  }

  /** Adds a violation that rests on these effects, unless one of them may be none. */
  addIfCertain(name: string, id: string, evidence: readonly Occurrence[], explain: () => Violation, cause = ""): void {
    const aside = evidence.find(({ asideIn }) => asideIn !== undefined);
    const chance = evidence.find(({ mayBeChance }) => mayBeChance === true);
    if (aside !== undefined) this.addDoubt(id, asideReason(aside));
    else if (chance !== undefined) this.addDoubt(id, chanceReason(chance));
    else this.add(name, id, explain, cause);
  }

  addDoubt(id: string, reason: UnknownReason): void {
    this.doubt ??= reason;
    if (!this.byId.has(id)) this.byId.set(id, "undecided");
  }

  count(name: string): number {
    return this.#idsByClass.get(name)?.size ?? 0;
  }
}

/** Whether each submit that had begun by this time was refused. */
const isRefusedUntil = ({ submits }: Submission, timeNs: TimeNs): boolean =>
  submits.every(({ outcome, callNs }) => outcome === "fail" || callNs > timeNs);

/** An id of the provider may name something that many jobs share, such as a customer. Their calls would then differ. */
const mayBeForOtherWork = ({ call: first }: Occurrence, { call: second }: Occurrence): boolean =>
  second?.is_followed === true && (first?.path !== second.path || first.digest !== second.digest);

/** Applies the rules that no later event can undo to one sequence of effects. */
function judgeSequence(sequence: EffectSequence, effects: Effects, explainer: Explainer, findings: Findings): void {
  const { promise, submissions, webhooks } = effects;
  const firstById = new Map<string, Occurrence>();
  const firstEffects: FirstEffect[] = [];

  for (const occurrence of sequence.occurrences) {
    const { id } = occurrence;
    const submission = submissions.find(id, sequence.listing);
    if (submission === undefined || submission.submits[0].callNs > (sequence.listing?.returnNs ?? Infinity)) {
      findings.add("value from nowhere", id, () => explainer.neverSubmitted(sequence, occurrence));
      continue;
    }

    const first = firstById.get(id);
    if (first !== undefined) {
      if (deliveryOf(promise, occurrence.call?.route) === "at-least-once") continue;
      // An id that stood aside in its first call must not hide two later ones that are about it.
      if (first.asideIn !== undefined) firstById.set(id, occurrence);
      if (mayBeForOtherWork(first, occurrence)) {
        findings.addDoubt(id, sharedIdReason(occurrence));
        continue;
      }

      const explain = (): Violation => explainer.duplicate(sequence, submission, first, occurrence);
      const insert = explainer.guiltyInsertOf(submission, first, occurrence);
      findings.addIfCertain("duplicate effect", id, [first, occurrence], explain, insert?.kind);
      continue;
    }
    firstById.set(id, occurrence);

    // The effect of a refused submit has no right place in the order, so the other ids are not compared with it.
    // Nor has one that may have waited for a webhook, because those come in any order.
    const seenNs = occurrence.call?.timeNs ?? sequence.listing?.returnNs ?? Infinity;
    if (isRefusedUntil(submission, seenNs))
      findings.addIfCertain("effect of a refused submit", id, [occurrence], () =>
        explainer.refused(sequence, submission, occurrence),
      );
    else if (!hadWebhookBy(webhooks.get(id) ?? [], seenNs)) firstEffects.push({ submission, occurrence });
  }

  if (promise.ordered) judgeOrder(sequence, firstEffects, explainer, findings);
}

function judgeOrder(
  sequence: EffectSequence,
  firstEffects: readonly FirstEffect[],
  explainer: Explainer,
  findings: Findings,
): void {
  /** For each key, the id that was submitted last among those that have had an effect so far. */
  const latestByKey = new Map<string, FirstEffect>();

  for (const effect of firstEffects) {
    const { submission, occurrence } = effect;
    const latest = latestByKey.get(submission.key);
    const latestCallNs = latest === undefined ? -Infinity : firstPossibleSubmit(latest.submission).callNs;
    if (latest !== undefined && (submission.accepted?.returnNs ?? Infinity) < latestCallNs)
      findings.addIfCertain("reordered effect", submission.id, [occurrence, latest.occurrence], () =>
        explainer.reordered(sequence, effect, latest),
      );
    if (firstPossibleSubmit(submission).callNs > latestCallNs) latestByKey.set(submission.key, effect);
  }
}

const othersOf = (run: Recorded): readonly HistoryEvent[] => listsOf(run).others;

const explainersOf = (effects: Effects, run: Recorded) => ({
  service: new Explainer(effectsFrom(effects, "service"), run.clock, othersOf(run)),
  client: new Explainer(effectsFrom(effects, "client"), run.clock, othersOf(run)),
});

function judgeSequences(run: Recorded) {
  const effects = effectsIn(listsOf(run).operations, othersOf(run));
  const explainers = explainersOf(effects, run);
  const findings = new Findings();
  const reference = firstReferenceIn(effects.sequences.find(({ listing }) => listing === null)?.occurrences ?? []);
  if (reference !== undefined) findings.doubt = asideReason(reference);

  for (const { occurrences, listing } of effects.sequences) {
    for (const ofRoute of Map.groupBy(occurrences, ({ call }) => routeOf(call)).values()) {
      findings.kind = kindOf(effects, listing !== null, ofRoute[0]?.call?.route);
      const explainer = listing === null ? explainers.service : explainers.client;
      judgeSequence({ occurrences: ofRoute, listing }, effects, explainer, findings);
    }
  }

  for (const repeat of effects.calls.filter((call) => call.other_body === "forbidden")) {
    const [submission] = repeat.ids.flatMap((id) => effects.submissions.find(String(id), null) ?? []);
    findings.kind = kindOf(effects, false, repeat.route);
    if (submission !== undefined)
      findings.add("key with two bodies", submission.id, () => explainers.service.otherBody(submission, repeat));
  }
  return { effects, findings };
}

/** Whether the listing that lacks an id was followed only by listings that failed, so that the effect may have come since. */
function isLastAnswerOutdated({ listing }: MissingEffect, effects: Effects): boolean {
  if (listing === null) return false;
  return effects.failedListings.some(
    ({ index, node, key }) =>
      index > listing.index && node === listing.node && canonical(key) === canonical(listing.key),
  );
}

type Awaited = DeclaredEvent<EffectsAwaited> | undefined;

/** The first wait that was in vain, or else the one after the final reads. What Minos did later may have freed the work. */
function decisiveWaitOf(others: readonly HistoryEvent[]): Awaited {
  const waits = effectsAwaited.in(others);
  const finalReadsNs = startOfPhase(others, "final-read") ?? Infinity;
  return waits.find(({ detail }) => detail.outcome !== "arrived") ?? waits.findLast(({ time }) => time >= finalReadsNs);
}

/** Why the accepted ids without an effect may still get one, or null if the wait for them was complete. */
function doubtOfLoss(run: Recorded, awaited: Awaited): string | null {
  const isRunOfMinos = othersOf(run).some(({ type }) => type === "phase");
  const outcome = awaited?.detail.outcome ?? "arrived";

  if (run.isUnsettled === true) return "the system had not recovered from its faults";
  if (outcome === "still-arriving") return "effects were still arriving, so a lower --rate may leave less of a backlog";
  return isRunOfMinos && outcome === "arrived" ? "the run ended before it had waited for them" : null;
}

function unmarkedReason(run: Recorded, finding: string): UnknownReason {
  const { advice } = new FinalReadRule({ format: run.format, others: othersOf(run), hasMarks: false });
  return { ...unknownReason("final-reads-missing", `${finding}, but no later listing is marked as final`), advice };
}

/** How the count of each class continues "18 of 405 effects". */
const countPhrases: Readonly<Record<string, string>> = {
  "lost effect": "were lost",
  "overdue effect": "are overdue",
  "duplicate effect": "happened more than once",
  "reordered effect": "came out of order",
  "key with two bodies": "were tried again with another body",
};

const describeCount = (name: string, count: number, total: number): string =>
  `${count} of ${plural(Math.max(count, total), "effect")} ${countPhrases[name] ?? "had no accepted submit"}`;

/** A verdict lists only the first few ids, so each of its violations says how many there are. */
function withCount(violation: Violation, count: number, total: number): Violation {
  if (count < 2) return violation;
  return { ...violation, count, message: `${describeCount(violation.class, count, total)}. ${violation.message}` };
}

/** The total of each count of effects, in a verdict and in its story. Pass the effects of the whole run. */
export const acceptedCountOf = ({ submissions }: Effects): number =>
  submissions.all.filter(({ accepted }) => accepted !== null).length;

interface Losses {
  readonly violations?: readonly Violation[];
  readonly unknown?: readonly UnknownReason[];
}

/** The accepted ids that had no effect when the wait for them ended, and whether some listing had to be complete. */
function missingAfter(awaited: Awaited, run: Recorded, effects: Effects) {
  const isFinal = (listing: Operation): boolean =>
    isMarkedAsFinal(listsOf(run), listing) || listing.callNs >= (awaited?.detail.began_ns ?? Infinity);
  const hasMarks = effects.sequences.some(({ listing }) => listing !== null && isFinal(listing));
  return { hasMarks, missing: missingEffects(effects, (listing) => !hasMarks || isFinal(listing)) };
}

const habitReason = (suspected: Violation, finding: string, route = ""): UnknownReason => ({
  ...overdueReason(suspected, `${finding} on ${route}, which each of the first ids took`),
  advice:
    "list the routes that each id must take, with effect: true in the workload's option routes (docs/applications.md#routes)",
});

/** The losses that a verdict lists. Each site gets one before any gets a second, so that a frequent flaw hides no rare one. */
function examplesOf(losses: readonly MissingEffect[], others: readonly HistoryEvent[]): readonly LocatedLoss[] {
  const { sites = [] } = lossesLocated.in(others)[0]?.detail ?? {};
  const bySite = sites.map(({ ids, ...place }) =>
    losses.filter(({ submission }) => ids.includes(submission.id)).map((loss) => ({ ...loss, ...place })),
  );

  const firsts = bySite.flatMap((alike) => alike.slice(0, 1));
  const further = bySite.flatMap((alike) => alike.slice(1));
  if (firsts.length === 0) return losses.slice(0, maxShown);
  return [...firsts, ...further].slice(0, Math.max(maxShown, firsts.length));
}

/** What was missing at the end of a wait. `ofWholeRun` may have effects that came after that, and so too late. */
function endOfWait(run: Recorded, ofWholeRun: Effects, awaited: Awaited) {
  const others = othersOf(run);
  const healNs = startOfPhase(others, "heal") ?? (hasCells(others) ? Infinity : 0);
  const isBetweenTrials = awaited !== undefined && awaited.time < healNs;
  const effects = isBetweenTrials ? effectsAt(listsOf(run).operations, others, awaited.time) : ofWholeRun;
  return { ofWholeRun, awaited, isBetweenTrials, effects, ...missingAfter(awaited, run, effects) };
}

function judgeLosses(run: Recorded, end: ReturnType<typeof endOfWait>, total: number): Losses {
  const { ofWholeRun, awaited, isBetweenTrials, effects, missing, hasMarks } = end;
  if (missing.length === 0) return {};

  const finding = `${plural(missing.length, "accepted id")} had no effect`;
  const owed = missing.filter(({ submission }) => !waitsForMinos(effects.webhooks.get(submission.id) ?? [], awaited));
  if (owed.length === 0)
    return { unknown: [unknownReason("not-settled", `${finding}, but Minos was late with their webhooks`)] };

  const provable = owed.filter(({ source, listing }) => source === "service" || (listing !== null && hasMarks));
  const lost = provable.filter((loss) => !isLastAnswerOutdated(loss, effects));
  const doubt =
    doubtOfLoss(run, awaited) ?? (provable.length > 0 && lost.length === 0 ? "the last listings failed" : null);
  if (doubt !== null) return { unknown: [unknownReason("not-settled", `${finding}, but ${doubt}`)] };

  // No application can cause an effect that the mock does not accept, and the ids behind that one may wait for it.
  const attempts = effects.calls.filter(({ result }) => result !== "lookup");
  const lastCalls = new Map(attempts.flatMap((call) => call.ids.map((id) => [String(id), call] as const)));
  const lastCallOf = ({ submission }: MissingEffect) => lastCalls.get(submission.id) ?? [];
  const ofSetUp =
    whyTurnedAway(lost.flatMap(lastCallOf)) ?? whyWebhookFailsWithoutFault(effects.webhooks, effects.firstFaultNs);
  if (ofSetUp !== null) return { unknown: [{ ...ofSetUp, message: `${finding}, but ${ofSetUp.message}` }] };

  const explainers = explainersOf(effects, run);
  const certain = lost.filter(({ route }) => route?.because !== "usual");
  const shown = certain.length > 0 ? certain : lost;
  const lateNsOf = (loss: MissingEffect): TimeNs | undefined =>
    isBetweenTrials && awaited !== undefined
      ? lateEffectNsOf(effectsFrom(ofWholeRun, loss.source), loss, awaited.time)
      : undefined;
  const violations = examplesOf(shown, othersOf(run)).map((loss) =>
    withCount(explainers[loss.source].lost(loss, awaited, lateNsOf(loss)), shown.length, total),
  );

  const [first] = violations;
  if (first === undefined) return { unknown: [unmarkedReason(run, finding)] };
  if (certain.length === 0) return { unknown: [habitReason(first, finding, lost[0]?.route?.name)] };
  if (!isOnlyOverdue(awaited?.detail)) return { violations };
  return { unknown: [overdueReason(first, `${finding}, and no bound says that they are lost`)] };
}

const whyUnseen = (run: Recorded, effects: Effects): UnknownReason | null => {
  const lacksCalls = judgesCalls(effects.promise) && effects.calls.length === 0;
  // Without a call there is no webhook, and without a webhook there may be no further effect.
  const needsWebhook = effects.promise.has_webhooks === true && effects.calls.some(hasSucceeded);
  const lack = whyNoEffect(effects);
  const noEffect =
    (lacksCalls ? whyUnreached(othersOf(run)) : null) ??
    (needsWebhook ? whyNoWebhookArrived(effects.webhooks) : null) ??
    (lack && (whyDistrusted(othersOf(run)) ?? lack));
  return whyNoFaultBegan(othersOf(run), noEffect) ?? noEffect ?? whyUnread(effects) ?? whyRouteFails(effects);
};

function verdictOfLoss(kind: KindOfEffect, { violations = [], unknown = [] }: Losses): IdFailure | "undecided" {
  const [doubt] = unknown;
  const violation = violations[0] ?? doubt?.suspected;
  if (violation === undefined) return "undecided";

  const symptom = { class: violation.class, ...kind };
  return {
    symptom: { ...symptom, ...(doubt && { is_suspect: true }) },
    explain: () => violation,
    ...(doubt && { doubt }),
  };
}

/** Judges each id by itself. A run with cells goes on after a wait in vain, so the first wait that an id has missed decides. */
export function failuresOfIds(run: Recorded): IdVerdicts {
  const { effects, findings } = judgeSequences(run);
  const verdicts = findings.byId;
  if (promisesOnly(effects, "at-most-once")) return verdicts;

  const isUnseen = whyUnseen(run, effects) !== null;
  const waits = effectsAwaited.in(othersOf(run));
  const isDecisive = (wait: (typeof waits)[number]): boolean =>
    wait.detail.outcome !== "arrived" && (wait.detail.outcome !== "still-arriving" || wait === waits.at(-1));
  const judged = new Set<string>();

  for (const end of waits.filter(isDecisive).map((wait) => endOfWait(run, effects, wait))) {
    for (const loss of end.missing.filter(({ submission }) => !judged.has(submission.id))) {
      judged.add(loss.submission.id);
      const losses = isUnseen ? {} : judgeLosses(run, { ...end, missing: [loss] }, 1);
      const isCertain = (losses.violations ?? []).length > 0;
      const kind = kindOf(effects, loss.source === "client", loss.route?.name);
      if (isCertain || !verdicts.has(loss.submission.id)) verdicts.set(loss.submission.id, verdictOfLoss(kind, losses));
    }
  }
  return verdicts;
}

function warningsOfWaits(run: Recorded): readonly string[] {
  const waits = effectsAwaited.in(othersOf(run)).map(({ detail }) => detail);
  const open = waits.find((wait) => wait.is_retry_unseen === true && wait.is_bound_assumed === true);
  if (open === undefined) return [];
  return [
    `a call without an answer was not tried again within ${formatDuration(open.bound_ms)}, so a later retry, which could cause a duplicate, is not tested; state --recovery-bound, or give the client the function settled`,
  ];
}

function check(run: Recorded): CheckerResult {
  const { effects, findings } = judgeSequences(run);
  const restless = whyRestless(effects, calmUntilNs(effects, othersOf(run)));
  if (restless !== null) return resultOf(modelName, [], undefined, [restless]);

  const { promise } = effects;
  const accepted = acceptedCountOf(effects);
  let violations = findings.violations.map((violation) =>
    withCount(violation, findings.count(violation.class), accepted),
  );

  const unseen = whyUnseen(run, effects);
  let unknown = [unseen ?? whyUnjudged(effects), findings.doubt].filter((reason) => reason !== null);

  const awaited = decisiveWaitOf(othersOf(run));
  if (unseen === null && !promisesOnly(effects, "at-most-once")) {
    const losses = judgeLosses(run, endOfWait(run, effects, awaited), accepted);
    violations.push(...(losses.violations ?? []));
    unknown.push(...(losses.unknown ?? []));
  }

  const ofCells = hasCells(othersOf(run)) ? withFindsOfCells(othersOf(run), failuresOfIds(run), unknown) : null;
  if (ofCells !== null) ({ violations, unknown } = ofCells);

  // A loss, or any other finding, says more than the gap that it leaves.
  const gap =
    violations.length + unknown.length === 0
      ? (whyNodeIsSilent(effects) ?? whyCallerFails(effects) ?? whyListingsDiffer(effects))
      : null;
  if (gap !== null) unknown.push(gap);

  const overlaps = promise.exclusive === true ? judgeOverlaps(effects.submissions, othersOf(run)) : null;
  violations.push(...(overlaps?.violations ?? []));
  // The cells send one id at a time, and leave the promise of exclusion to the other runs of their hunt.
  const untestedOverlaps = hasCells(othersOf(run)) ? (overlaps?.unknown ?? []) : [];
  if (untestedOverlaps.length === 0) unknown.push(...(overlaps?.unknown ?? []));

  const { missing } = missingAfter(awaited, run, effects);
  const outageMs = effects.calls.length > 0 ? longestOutageMs(othersOf(run)) : null;
  const counts = {
    accepted,
    without_effect: missing.length,
    duplicated: findings.count("duplicate effect"),
    reordered: findings.count("reordered effect"),
    ...(outageMs !== null && { longest_outage_ms: outageMs }),
  };
  const excusedCount = excusedWithoutEffect(effects).length;
  const excuse = excusedCount === 0 ? "" : ` Minos refused an id for good, which excuses ${excusedCount}.`;
  const matrix = matrixIn(othersOf(run));
  const ofOutage = outageMs === null ? null : describeOutage(outageMs);
  const reach = matrix === undefined ? ofOutage : describeMatrix(matrix);
  const message = `The promise was ${describePromise(promise)}. Of ${plural(accepted, "accepted id")}, ${accepted - missing.length - excusedCount} had an effect.${excuse}${reach === null ? "" : ` ${reach}`}`;
  const warnings = [
    ...warningsOfCalls(effects),
    ...warningsOfEarlierWork(othersOf(run)),
    ...warningsOfIdleNodes(effects),
    ...warningsOfWaits(run),
    ...(ofCells?.warnings ?? []),
    ...(overlaps?.warnings ?? []),
    ...untestedOverlaps.map(() => "the matrix does not test the promise exclusive, which takes a steady load"),
  ];
  return withWarnings({ ...resultOf(modelName, violations, counts, unknown), message }, warnings);
}

/** If the first ids are repeated without any fault, only the end of the run can tell a bug from a broken set-up. */
function checkPrefix(run: Recorded): CheckerResult {
  // The cells provoke violations on purpose, and go on to confirm them.
  if (hasCells(othersOf(run))) return resultOf(modelName, []);

  const { effects, findings } = judgeSequences(run);
  const mayBeRestless = firstSeriesOf(effects).some((series) => series.length > 1);
  const isUndecided =
    effects.firstFaultNs === Infinity ? mayBeRestless : whyRestless(effects, effects.firstFaultNs) !== null;
  const overlaps = effects.promise.exclusive === true ? overlapsSoFar(effects.submissions, othersOf(run)) : [];
  return resultOf(modelName, isUndecided ? [] : [...findings.violations, ...overlaps]);
}

export const effectsModel = shapedModel(
  {
    name: modelName,
    question: "whether each submitted id had its effect as often as promised",
    check,
    checkPrefix,
    traits: { provesWrite: ({ function: name }) => name === "submit" },
  },
  {
    submit: takes(isNotNull, "an id"),
    effects: answers((ids) => ids === null || Array.isArray(ids), "a list of ids"),
    settled: answers((answer) => typeof answer === "boolean", "true or false"),
  },
);

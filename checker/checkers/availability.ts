// Checks that the system recovers. Safety alone is cheap: a system that never answers again violates no model.
//
// In the quiet phase, each replication group must answer a request within the recovery bound. That time starts with the
// first request that the group gets, because a group that nobody asks cannot show that it has recovered. For the
// report, this checker also measures the longest gap between two answers, and how soon after each fault the next answer
// came.
//
// One answer does not show a whole recovery. So the groups that have answered are then searched for writes that are
// never accepted again, for values that cannot be read, and for nodes that hang while they start (../recovery/).
import { plural } from "../../common/index.js";
import { lackedProcess, transactionFunction } from "../../history/index.js";
import type { JsonValue, TimeNs } from "../../history/index.js";
import { unknownReason } from "../common/causes.js";
import { commonestError, withCommonestError } from "../common/errors.js";
import { dueNs, startOfPhase } from "../common/events.js";
import { excuseFor } from "../common/excuses.js";
import { secondsOf } from "../explain/moments.js";
import type { PackedRun } from "../common/packed-run.js";
import {
  resultOf,
  systemViolation,
  withWarnings,
  type CheckerResult,
  type UnknownReason,
  type Violation,
} from "../common/verdict.js";
import { keysOf } from "../common/access.js";
import { findHungStarts, isExplainedByStart } from "../recovery/hung-start.js";
import { findStalledWrites } from "../recovery/stalled-writes.js";
import { describeGroup, judgeSymptom, maxListedOperations, type RecoveringRun } from "../recovery/symptom.js";
import { findUnreadable, warnOfOverwrittenErrors } from "../recovery/unreadable.js";
import { clauseOfBound } from "../recovery/unstated-bound.js";

/** A run, of which only the history, the groups and the recovery bound are required. */
export type AvailabilityInput = Pick<RecoveringRun, "history" | "groups" | "groupOfKey" | "boundMs"> &
  Partial<PackedRun>;

/** The groups that serve the keys of the operation with this index. */
type GroupsOf = (index: number) => readonly number[];

/** What one group did in the quiet phase. */
interface Recovery {
  readonly group: number;
  /** What messages call the group: "group 2", or "the system" if there is only one. */
  readonly subject: string;
  readonly quietSinceNs: TimeNs;
  /** Whether the operation with this index went to the group in the quiet phase. */
  readonly isRequest: (index: number) => boolean;
  /** The number of such operations. */
  readonly requests: number;
  /** When the first answer was due at the latest. */
  readonly deadlineNs: TimeNs;
  /** When the first of the requests succeeded. Null if none did. */
  readonly firstAnswerNs: TimeNs | null;
}

export function checkAvailability(input: AvailabilityInput): CheckerResult {
  const quietSinceNs = startOfPhase(input.history.others, "quiet");
  if (quietSinceNs === null) {
    const reason = unknownReason("cut-short", "the run never reached its quiet phase", "vacuous");
    return resultOf("availability", [], undefined, [reason]);
  }

  const run: RecoveringRun = { mode: "run", initial: null, faults: [], ...input, quietSinceNs };
  const groupsOf = groupsOfOperations(run);
  const findings: (Violation | UnknownReason)[] = [];
  // The groups that have missed their bound. Their further symptoms would only repeat that.
  const lateGroups = new Set<number>();
  // For the report: how long after the start of the quiet phase each group first answered.
  const served: { group: number; after_ms: number | null }[] = [];
  for (const { group } of run.groups) {
    const recovery = recoveryOf(group, run, groupsOf, quietSinceNs);
    const { firstAnswerNs, deadlineNs } = recovery;
    served.push({ group, after_ms: firstAnswerNs === null ? null : milliseconds(firstAnswerNs - quietSinceNs) });
    if (firstAnswerNs !== null && firstAnswerNs <= deadlineNs) continue;

    findings.push(whyBoundWasNotTested(recovery, run) ?? judgeMissedBound(recovery, run));
    lateGroups.add(group);
  }

  const symptoms = [
    ...findHungStarts(run, lateGroups),
    ...findStalledWrites(run, lateGroups),
    ...findUnreadable(run, lateGroups),
  ];
  findings.push(...symptoms.map((symptom) => judgeSymptom(symptom, run)));

  const violations = findings.filter((finding): finding is Violation => !("code" in finding));
  const unknown = findings.filter((finding) => "code" in finding);
  const details = { quiet_since_ns: quietSinceNs, served, ...gapsOf(run, groupsOf) };
  const result = resultOf("availability", violations, details, unknown);
  return withWarnings(result, findings.length === 0 ? warnOfOverwrittenErrors(run) : []);
}

function recoveryOf(group: number, input: AvailabilityInput, groupsOf: GroupsOf, quietSinceNs: TimeNs): Recovery {
  const { history, boundMs } = input;
  const isRequest = (index: number): boolean =>
    history.callNs(index) >= quietSinceNs && groupsOf(index).includes(group);

  let requests = 0;
  let firstRequestNs = Infinity;
  let firstAnswerNs = Infinity;
  // `calledBy` counts the calls up to a time, so the loop begins with the first call of the quiet phase.
  for (let index = history.calledBy(quietSinceNs - 1); index < history.length; index++) {
    if (!isRequest(index)) continue;
    requests += 1;
    firstRequestNs = Math.min(firstRequestNs, dueNs(history, index));
    if (history.outcome(index) === "ok") firstAnswerNs = Math.min(firstAnswerNs, history.completedNs(index));
  }

  const boundStartNs = requests === 0 ? quietSinceNs : Math.max(quietSinceNs, firstRequestNs);
  return {
    group,
    subject: describeGroup(group, input),
    quietSinceNs,
    isRequest,
    requests,
    deadlineNs: boundStartNs + boundMs * 1e6,
    firstAnswerNs: firstAnswerNs === Infinity ? null : firstAnswerNs,
  };
}

/**
 * The reason why a silent group is not to blame: nobody asked it, or the run ended before its deadline. Null if neither
 * is the case.
 */
function whyBoundWasNotTested(recovery: Recovery, { history, boundMs }: AvailabilityInput): UnknownReason | null {
  const { subject, isRequest, requests, deadlineNs, firstAnswerNs } = recovery;
  if (requests === 0) return unknownReason("keys-untouched", `${subject} received no request in the quiet phase`);
  if (firstAnswerNs !== null || history.endNs >= deadlineNs) return null;

  const errors = withCommonestError(history.where(isRequest));
  const message = `${subject} served no request in the quiet phase, but that ended before the recovery bound of ${boundMs / 1000} s${errors}`;
  return unknownReason("final-reads-missing", message);
}

/**
 * A missed bound is a violation, unless the system may need an operator, the requests may never have left the client,
 * or a node needed about as long for its restart as for its first boot.
 */
function judgeMissedBound(recovery: Recovery, run: RecoveringRun): Violation | UnknownReason {
  const { history, excuses = [] } = run;
  const { group, subject, quietSinceNs, isRequest, requests, deadlineNs, firstAnswerNs } = recovery;
  const [healedAt = "", answeredAt = ""] = secondsOf(quietSinceNs, firstAnswerNs ?? quietSinceNs);
  const silence = firstAnswerNs === null ? "served no request" : `served no request until ${answeredAt}`;
  const isUnserved = (index: number): boolean =>
    isRequest(index) && history.callNs(index) < (firstAnswerNs ?? Infinity);
  const errors = withCommonestError(history.where(isUnserved));

  // A doubt, or the excuse of a single node, does not explain why a whole group serves nothing.
  const disclaimers = excuses.filter(({ cause }) => cause === "recovery-not-promised");
  const excuse = excuseFor(disclaimers, { needs: "recovery", timeNs: deadlineNs });
  if (excuse !== undefined)
    return unknownReason("recovery-not-promised", `${subject} ${silence}${errors}, but ${excuse.why}`);
  if (lackedProcess(commonestError(history.where(isUnserved))?.reason ?? ""))
    return unknownReason("client-broke-contract", `${subject} ${silence}, but it may not have received any${errors}`);
  if (firstAnswerNs !== null && isExplainedByStart(group, firstAnswerNs, run)) {
    const excuse = "but a node was starting, and the first boot was slow too";
    return unknownReason("not-settled", `${subject} ${silence}, which is after the recovery bound, ${excuse}${errors}`);
  }

  const operations: number[] = [];
  for (let index = 0; index < history.length && operations.length < maxListedOperations; index++)
    if (isRequest(index)) operations.push(index);

  const capitalised = subject.charAt(0).toUpperCase() + subject.slice(1);
  const message = `${capitalised} ${silence}, although all faults were healed by ${healedAt} and ${clauseOfBound(run)} (${plural(requests, "operation")} tried${errors}).`;
  return { ...systemViolation("unavailable", "availability", "group", deadlineNs, message), operations };
}

/**
 * Returns the function that finds the groups of an operation. An operation of a `passive` function gets no group. The
 * group of each key is cached, unless the history has transactions, which may touch several keys.
 */
function groupsOfOperations({ history, groupOfKey, setup }: RecoveringRun): GroupsOf {
  const passive = setup?.declared?.passive;
  const groupsByKey: (readonly number[] | undefined)[] = history.keys.map(() => undefined);
  const hasTransactions = history.hasFunction(transactionFunction);
  return (index) => {
    if (passive?.includes(history.function(index)) === true) return [];
    const operation = hasTransactions ? history.at(index) : undefined;
    if (operation !== undefined) return keysOf(operation).map((key) => groupOfKey(key));

    const key = history.keyNumber(index);
    groupsByKey[key] ??= [groupOfKey(history.keys[key] ?? null)];
    return groupsByKey[key];
  };
}

/** Finds the longest time without an answer, between the first call and the last answer. */
class LongestGap {
  /** The time of the last answer so far. Before the first answer, the time of the first call. */
  #lastNs = Infinity;
  /** The length of the longest gap so far. */
  #gapNs = 0;
  /** When that gap began. */
  #fromNs: TimeNs | null = null;

  called(timeNs: TimeNs): void {
    this.#lastNs = Math.min(this.#lastNs, timeNs);
  }

  /** Notes an answer. Pass all calls to `called` first, and then the answers in time order. */
  answered(timeNs: TimeNs): void {
    if (timeNs - this.#lastNs > this.#gapNs) {
      this.#gapNs = timeNs - this.#lastNs;
      this.#fromNs = this.#lastNs;
    }
    this.#lastNs = timeNs;
  }

  get figures(): Record<string, JsonValue> {
    return { gap_ms: milliseconds(this.#gapNs), from_ns: this.#fromNs };
  }
}

/** The longest gap between answers, per group and overall, and each fault's recovery time. */
function gapsOf({ history, groups, faults, setup }: RecoveringRun, groupsOf: GroupsOf) {
  const passive = setup?.declared?.passive;
  const overall = new LongestGap();
  const gapOfGroup = new Map(groups.map(({ group }) => [group, new LongestGap()]));
  for (let index = 0; index < history.length; index++) {
    overall.called(history.callNs(index));
    for (const group of groupsOf(index)) gapOfGroup.get(group)?.called(history.callNs(index));
  }

  // A fault's recovery time runs from its heal to the next answer. The heals are sorted with the earliest last, so that
  // each answer can pop the heals that came before it.
  const healed = faults.filter((fault) => fault.confirmedOff !== null);
  const unansweredHealsNs = healed.map(({ confirmedOff }) => confirmedOff ?? 0).toSorted((left, right) => right - left);
  const answeredAfterMs = new Map<TimeNs, number>();
  for (let position = 0, count = history.events.length; position < count; position++) {
    const index = history.completedBy(position);
    if (index < 0 || history.outcome(index) !== "ok" || passive?.includes(history.function(index)) === true) continue;
    const timeNs = history.completedNs(index);
    overall.answered(timeNs);
    for (const group of groupsOf(index)) gapOfGroup.get(group)?.answered(timeNs);
    while ((unansweredHealsNs.at(-1) ?? Infinity) <= timeNs) {
      const healedNs = unansweredHealsNs.pop() ?? 0;
      answeredAfterMs.set(healedNs, milliseconds(timeNs - healedNs));
    }
  }

  return {
    longest_gap: overall.figures,
    longest_gap_of_groups: [...gapOfGroup].map(([group, gap]) => ({ group, ...gap.figures })),
    recoveries: healed.map(({ fault, kind, confirmedOff }) => ({
      fault,
      kind,
      healed_ns: confirmedOff,
      answered_after_ms: answeredAfterMs.get(confirmedOff ?? 0) ?? null,
    })),
  };
}

const milliseconds = (nanoseconds: number): number => Math.round(nanoseconds / 1e6);

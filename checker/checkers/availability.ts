// Availability: after all faults are healed, each group answers within the bound. This checker also
// measures the longest gap between answers, and the recovery time after each fault.
import { lackedProcess, transactionFunction } from "../../history/index.js";
import type { History, JsonValue, TimeNs } from "../../history/index.js";
import { unknownReason } from "../common/causes.js";
import { commonestError, withCommonestError } from "../common/errors.js";
import { dueNs, startOfPhase } from "../common/events.js";
import type { FaultSpan } from "../common/faults.js";
import { secondsOf } from "../explain/moments.js";
import type { JudgeGroup } from "../common/judge-input.js";
import {
  resultOf,
  systemViolation,
  type CheckerResult,
  type UnknownReason,
  type Violation,
} from "../common/verdict.js";
import { keysOf } from "../common/access.js";

export interface AvailabilityInput {
  readonly history: History;
  readonly groups: readonly JudgeGroup[];
  readonly groupOfKey: (key: JsonValue) => number;
  readonly boundMs: number;
  readonly faults?: readonly FaultSpan[];
  /** The functions that count neither as requests nor as answers. */
  readonly passive?: readonly string[] | undefined;
}

export function checkAvailability(input: AvailabilityInput): CheckerResult {
  const { history, groups, boundMs } = input;
  const since = startOfPhase(history.others, "quiet");
  if (since === null)
    return resultOf("availability", [], undefined, [
      unknownReason("cut-short", "the run never reached its quiet phase", "vacuous"),
    ]);
  const end = history.endNs;
  const groupsOf = groupsOfOperations(input);
  const violations: Violation[] = [];
  const unknown: UnknownReason[] = [];
  const served: { group: number; after_ms: number | null }[] = [];
  for (const { group } of groups) {
    const subject = groups.length > 1 ? `group ${group}` : "the system";
    const isOwn = (index: number): boolean => history.callNs(index) >= since && groupsOf(index).includes(group);
    let tried = 0;
    let asked = Infinity;
    let answered = Infinity;
    for (let index = history.calledBy(since - 1); index < history.length; index++) {
      if (!isOwn(index)) continue;
      tried += 1;
      asked = Math.min(asked, dueNs(history, index));
      if (history.outcome(index) === "ok") answered = Math.min(answered, history.completedNs(index));
    }
    // Time without requests does not count.
    const deadline = (tried === 0 ? since : Math.max(since, asked)) + boundMs * 1e6;
    const first = answered === Infinity ? null : answered;
    served.push({ group, after_ms: first === null ? null : milliseconds(first - since) });
    if (first !== null && first <= deadline) continue;
    if (first === null && (tried === 0 || end < deadline)) {
      const message =
        tried === 0
          ? `${subject} received no request in the quiet phase`
          : `${subject} served no request in the quiet phase, but that ended before the recovery bound of ${boundMs / 1000} s${withCommonestError(history.where(isOwn))}`;
      unknown.push(unknownReason(tried === 0 ? "keys-untouched" : "final-reads-missing", message));
      continue;
    }
    const [healed = "", firstAnswer = ""] = secondsOf(since, first ?? since);
    const how = first === null ? "served no request" : `served no request until ${firstAnswer}`;
    const unserved = () => history.where((index) => isOwn(index) && history.callNs(index) < answered);
    const errors = withCommonestError(unserved());
    if (lackedProcess(commonestError(unserved())?.reason ?? "")) {
      const message = `${subject} ${how}, but it may not have received any${errors}`;
      unknown.push(unknownReason("client-broke-contract", message));
      continue;
    }
    const named: number[] = [];
    for (let index = 0; index < history.length && named.length < 20; index++) if (isOwn(index)) named.push(index);
    const message = `${groups.length > 1 ? `Group ${group}` : "The system"} ${how}, although all faults were healed by ${healed} and it must recover within ${boundMs / 1000} s (${tried} operations tried${errors}).`;
    violations.push({
      ...systemViolation("unavailable", "availability", "group", deadline, message),
      operations: named,
    });
  }
  return resultOf("availability", violations, { quiet_since_ns: since, served, ...gapsOf(input, groupsOf) }, unknown);
}

type GroupsOf = (index: number) => readonly number[];

/** The groups that serve the keys of an operation. The system is asked once for each key. */
function groupsOfOperations({ history, groupOfKey, passive }: AvailabilityInput): GroupsOf {
  const ofKey: (readonly number[] | undefined)[] = history.keys.map(() => undefined);
  const hasTransactions = history.hasFunction(transactionFunction);
  return (index) => {
    if (passive?.includes(history.function(index)) === true) return [];
    const operation = hasTransactions ? history.at(index) : undefined;
    if (operation !== undefined) return keysOf(operation).map((key) => groupOfKey(key));
    const key = history.keyNumber(index);
    return (ofKey[key] ??= [groupOfKey(history.keys[key] ?? null)]);
  };
}

/** The longest gap between the first call and the last answer. The bound covers the rest. */
class LongestGap {
  #lastNs = Infinity;
  #gapNs = 0;
  #fromNs: TimeNs | null = null;

  called(timeNs: TimeNs): void {
    this.#lastNs = Math.min(this.#lastNs, timeNs);
  }

  /** Call this after all calls, in the order of the answers. */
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
function gapsOf({ history, groups, faults = [], passive }: AvailabilityInput, groupsOf: GroupsOf) {
  const overall = new LongestGap();
  const ofGroups = new Map(groups.map(({ group }) => [group, new LongestGap()]));
  for (let index = 0; index < history.length; index++) {
    overall.called(history.callNs(index));
    for (const group of groupsOf(index)) ofGroups.get(group)?.called(history.callNs(index));
  }
  const waiting = faults.flatMap(({ confirmedOff }) => confirmedOff ?? []).toSorted((left, right) => right - left);
  const answeredAfterMs = new Map<TimeNs, number>();
  for (let position = 0, count = history.events.length; position < count; position++) {
    const index = history.completedBy(position);
    if (index < 0 || history.outcome(index) !== "ok" || passive?.includes(history.function(index)) === true) continue;
    const timeNs = history.completedNs(index);
    overall.answered(timeNs);
    for (const group of groupsOf(index)) ofGroups.get(group)?.answered(timeNs);
    for (let healedNs; (healedNs = waiting.at(-1) ?? Infinity) <= timeNs; waiting.pop())
      answeredAfterMs.set(healedNs, milliseconds(timeNs - healedNs));
  }
  return {
    longest_gap: overall.figures,
    longest_gap_of_groups: [...ofGroups].map(([group, gap]) => ({ group, ...gap.figures })),
    recoveries: faults.flatMap(({ fault, kind, confirmedOff }) =>
      confirmedOff === null
        ? []
        : [{ fault, kind, healed_ns: confirmedOff, answered_after_ms: answeredAfterMs.get(confirmedOff) ?? null }],
    ),
  };
}

const milliseconds = (nanoseconds: number): number => Math.round(nanoseconds / 1e6);

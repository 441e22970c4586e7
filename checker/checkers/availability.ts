// Availability: after all faults are healed, each group answers within the bound. This checker also
// measures the longest gap between answers, and the recovery time after each fault.
import type { HistoryEvent, JsonValue, Operation, TimeNs } from "../../history/index.js";
import { doubt } from "../common/causes.js";
import { withCommonestError } from "../common/errors.js";
import { dueNs, startOfPhase } from "../common/events.js";
import type { FaultSpan } from "../common/faults.js";
import { secondsOf } from "../explain/moments.js";
import type { JudgeGroup } from "../common/judge-input.js";
import { resultOf, type CheckerResult, type UnknownReason, type Violation } from "../common/verdict.js";
import { keysOf } from "../common/access.js";

export interface AvailabilityInput {
  readonly events: readonly HistoryEvent[];
  readonly operations: readonly Operation[];
  readonly groups: readonly JudgeGroup[];
  readonly groupOfKey: (key: JsonValue) => number;
  readonly boundMs: number;
  readonly faults?: readonly FaultSpan[];
}

export function checkAvailability(input: AvailabilityInput): CheckerResult {
  const { events, operations, groups, groupOfKey, boundMs } = input;
  const since = startOfPhase(events, "quiet");
  if (since === null)
    return resultOf("availability", [], undefined, [
      doubt("cut-short", "the run never reached its quiet phase", "vacuous"),
    ]);
  const last = events.at(-1);
  const end = last !== undefined && last.type !== "header" ? last.time : since;
  const violations: Violation[] = [];
  const unknown: UnknownReason[] = [];
  const served: { group: number; after_ms: number | null }[] = [];
  for (const { group } of groups) {
    const own = operations.filter((one) => one.callNs >= since && keysOf(one).some((key) => groupOfKey(key) === group));
    // Time without requests does not count.
    const asked = own.reduce((least, one) => Math.min(least, dueNs(events, one)), Infinity);
    const deadline = (own.length === 0 ? since : Math.max(since, asked)) + boundMs * 1e6;
    const [first = null] = answersOf(own);
    served.push({ group, after_ms: first === null ? null : Math.round((first - since) / 1e6) });
    if (first !== null && first <= deadline) continue;
    if (first === null && (own.length === 0 || end < deadline)) {
      const sentence =
        own.length === 0
          ? `group ${group} received no request in the quiet phase`
          : `group ${group} served nothing in the quiet phase, but that ended before the bound of ${boundMs} ms${withCommonestError(own)}`;
      unknown.push(doubt(own.length === 0 ? "keys-untouched" : "final-reads-missing", sentence));
      continue;
    }
    const [healed = "", firstAnswer = ""] = secondsOf(since, first ?? since);
    const how = first === null ? `served nothing` : `served nothing until ${firstAnswer}`;
    const errors = withCommonestError(own.filter(({ callNs }) => first === null || callNs < first));
    violations.push({
      class: "unavailable",
      checker: "availability",
      sentence: `Group ${group} ${how}, though every fault was healed by ${healed} and the bound is ${boundMs} ms (${own.length} operations tried${errors}).`,
      key: null,
      operations: own.slice(0, 20).map(({ index }) => index),
      timeNs: deadline,
      fingerprint: "unavailable/availability/group",
    });
  }
  return resultOf("availability", violations, { quiet_since_ns: since, served, ...gapsOf(input) }, unknown);
}

/** The longest gap between answers, per group and overall, and each fault's recovery time. */
function gapsOf({ operations, groups, groupOfKey, faults = [] }: AvailabilityInput): Record<string, JsonValue> {
  const all = answersOf(operations);
  return {
    longest_gap: longestGap(operations, all),
    longest_gap_of_groups: groups.map(({ group }) => {
      const own = operations.filter((one) => keysOf(one).some((key) => groupOfKey(key) === group));
      return { group, ...longestGap(own, answersOf(own)) };
    }),
    recoveries: faults.flatMap(({ fault, kind, confirmedOff }) => {
      if (confirmedOff === null) return [];
      const next = all.find((time) => time >= confirmedOff);
      const after = next === undefined ? null : milliseconds(next - confirmedOff);
      return [{ fault, kind, healed_ns: confirmedOff, answered_after_ms: after }];
    }),
  };
}

/** When answers came, in order. */
function answersOf(operations: readonly Operation[]): readonly TimeNs[] {
  const times = operations.flatMap(({ outcome, returnNs }) =>
    outcome === "ok" && returnNs !== null ? [returnNs] : [],
  );
  return times.sort((left, right) => left - right);
}

/** The longest gap between the first call and the last answer. The bound covers the rest. */
function longestGap(
  operations: readonly Operation[],
  answers: readonly TimeNs[],
): { readonly gap_ms: number; readonly from_ns: TimeNs | null } {
  let last = operations.reduce((least, { callNs }) => Math.min(least, callNs), Infinity);
  let gap = 0;
  let from: TimeNs | null = null;
  for (const time of answers) {
    if (time - last > gap) {
      gap = time - last;
      from = last;
    }
    last = time;
  }
  return { gap_ms: milliseconds(gap), from_ns: from };
}

function milliseconds(nanoseconds: number): number {
  return Math.round(nanoseconds / 1e6);
}

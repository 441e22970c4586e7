// Describes a part of the system that no longer serves its clients.
//
// The files beside this one only find *symptoms*, such as a key whose writes keep failing. A symptom is the violation
// `unavailable`, unless the judge of progress excuses it (progress.ts).
import { plural } from "../../common/index.js";
import { kindOfReason, some, type History, type JsonValue, type Operation, type TimeNs } from "../../history/index.js";
import { withCommonestError } from "../common/errors.js";
import type { PackedRun } from "../common/packed-run.js";
import { show } from "../common/values.js";
import { systemViolation, type UnknownReason, type Violation } from "../common/verdict.js";
import { warmUpOf } from "../common/warm-up.js";
import { seconds } from "../explain/moments.js";
import { judgeStall } from "./progress.js";
import { firstTryNs, type RecoveryWindow, type Streak } from "./streaks.js";
import { clauseOfBound } from "./unstated-bound.js";

/** A run that has reached its quiet phase, and whose system must recover. */
export interface RecoveringRun extends PackedRun, RecoveryWindow {
  readonly groups: NonNullable<PackedRun["groups"]>;
  readonly groupOfKey: NonNullable<PackedRun["groupOfKey"]>;
}

export interface Symptom {
  /** The last part of the violation's fingerprint. It names no node or key, so that all runs of one bug agree on it. */
  readonly shape: "writes" | "key-writes" | "reads" | "start";
  /** What was seen, as a sentence without its capital letter and its full stop. */
  readonly seen: string;
  readonly key: JsonValue;
  /** The indices of the operations that failed. */
  readonly tries: readonly number[];
  /** When the recovery bound ran out. */
  readonly deadlineNs: TimeNs;
  /** Why this symptom alone is not certain enough for a violation, or null if it is. */
  readonly doubt: string | null;
}

export const maxListedOperations = 20;

/** Whether anybody has stated the bound is asked later, once the machine has had its excuses (unstated-bound.ts). */
export function judgeSymptom(symptom: Symptom, run: RecoveringRun): Violation | UnknownReason {
  const { shape, seen, key, tries, deadlineNs, doubt } = symptom;
  const sentence = seen.charAt(0).toUpperCase() + seen.slice(1);
  const message = `${sentence}. All faults were healed, and ${clauseOfBound(run)}.`;
  const outage = systemViolation("unavailable", "availability", shape, deadlineNs, message);
  const violation = { ...outage, key, operations: tries.slice(0, maxListedOperations) };

  return judgeStall({ seen, violation, doubt, isOfStart: shape === "start" }, run);
}

/** When the first fault that took effect was requested. Infinity if there was none. */
export function firstFaultNs({ faults }: RecoveringRun): TimeNs {
  const confirmed = faults.filter(({ confirmedOn }) => confirmedOn !== null);
  return confirmed.reduce((firstNs, { requested }) => Math.min(firstNs, requested ?? Infinity), Infinity);
}

/** The parts of a symptom that follow from its streaks. `problem` says what failed, as in "the system took no write". */
export function symptomOfStreaks(problem: string, streaks: readonly Streak<unknown>[], run: RecoveringRun) {
  const { history, boundMs } = run;
  const tries = [...new Set(streaks.flatMap((streak) => streak.tries))].toSorted((left, right) => left - right);
  const beganNs = streaks.reduce((minNs, streak) => Math.min(minNs, streak.beganNs), Infinity);
  const fromNs = streaks.reduce((minNs, streak) => Math.min(minNs, firstTryNs(streak, history)), Infinity);
  const untilNs = streaks.reduce((maxNs, streak) => Math.max(maxNs, streak.lastNs), 0);

  const effort = describeTries(tries, untilNs - fromNs, history);
  return {
    seen: `${problem} from ${seconds(beganNs)} on (${effort})`,
    tries,
    deadlineNs: Math.min(untilNs, fromNs + boundMs * 1e6),
    doubt:
      beganNs < firstFaultNs(run) ? "no fault came before it" : whyRefusalsMayBeUsual(triesAtLeaders(tries, run), run),
  };
}

/** The tries at a leader say more than those at its followers only if there are at least this many. */
const minTriesAtLeaders = 5;

/**
 * If only the leader serves, its followers refuse all the time, and so quickly that their refusals outnumber whatever
 * the leader does. So only the tries at the nodes that have served something since the first try are kept then.
 */
function triesAtLeaders(tries: readonly number[], { history, onlyLeaderServes }: RecoveringRun): readonly number[] {
  const [firstTry] = tries;
  if (onlyLeaderServes !== true || firstTry === undefined) return tries;

  const served = history.where((index) => index > firstTry && history.outcome(index) === "ok");
  const leaders = new Set(Array.from(served, ({ node }) => node));
  const atLeaders = tries.filter((index) => leaders.has(history.at(index)?.node ?? null));
  return atLeaders.length >= minTriesAtLeaders ? atLeaders : tries;
}

/** For example: `212 tries in 5.1 s without a fault; 212 ended with "the segment is full"`. */
export function describeTries(tries: readonly number[], forNs: number, history: History): string {
  const count = plural(tries.length, "try", "tries");
  return `${count} in ${(forNs / 1e9).toFixed(1)} s without a fault${withCommonestError(operationsAt(tries, history))}`;
}

const operationsAt = (indices: readonly number[], history: History) =>
  indices.flatMap((index) => history.at(index) ?? []);

/**
 * Some refusals are a correct answer, such as that of a full quota, of a lock that is taken, or of a follower. Minos
 * cannot tell those by their text. But a refusal that the system also gives without any fault need not be a failure to
 * recover. Errors are compared by their kind, because the same refusal may name another client or leader each time.
 */
export function whyRefusalsMayBeUsual(tries: readonly number[], run: RecoveringRun): string | null {
  const { history } = run;
  const kindOf = ({ error }: Operation): string => kindOfReason(error ?? "");
  const byKind = [...Map.groupBy(operationsAt(tries, history), kindOf)];
  const [commonest] = byKind.toSorted(([, left], [, right]) => right.length - left.length);
  if (commonest === undefined) return null;

  const [kind, operations] = commonest;
  const functions = new Set(operations.map((operation) => operation.function));
  const { fromNs, toNs } = warmUpOf(history.others, firstFaultNs(run));
  const earlyRefusals = history.where(
    (index) =>
      history.callNs(index) >= fromNs && history.completedNs(index) < toNs && history.outcome(index) === "fail",
  );
  const isUsual = some(earlyRefusals, (refusal) => functions.has(refusal.function) && kindOf(refusal) === kind);
  return isUsual ? "the system also refused such requests in this way before the first fault" : null;
}

const maxNamedKeys = 3;

/** For example: `key "k1"`, or `keys "k1", "k2", "k3" and 2 other keys`. */
export function describeKeys(keys: readonly JsonValue[]): string {
  const named = keys.slice(0, maxNamedKeys).map((key) => show(key));
  const others = keys.length > maxNamedKeys ? ` and ${plural(keys.length - maxNamedKeys, "other key")}` : "";
  return `${keys.length === 1 ? "key" : "keys"} ${named.join(", ")}${others}`;
}

/** What messages call a group: "group 2", or "the system" if there is only one. */
export const describeGroup = (group: number, { groups }: { readonly groups: readonly unknown[] }): string =>
  groups.length > 1 ? `group ${group}` : "the system";

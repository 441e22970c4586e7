// Decides what it means that a part of the system has not recovered.
//
// The files beside this one only find *symptoms*, such as a key whose writes keep failing. One function then gives each
// symptom one of three meanings, so that the same exemptions hold for all of them:
//
//   the system has not promised to recover from these faults   ►  unknown, and the test's set-up must change
//   something else may explain it, or it was tried too little  ►  unknown, for a reason in the system
//   neither                                                    ►  the violation `unavailable`
//
// A busy machine excuses such a violation later, like every missed time bound (../downgrade.ts).
import { plural } from "../../common/index.js";
import {
  kindOfReason,
  some,
  type History,
  type JsonValue,
  type NodeEvent,
  type Operation,
  type TimeNs,
} from "../../history/index.js";
import { unknownReason, type Cause } from "../common/causes.js";
import { withCommonestError } from "../common/errors.js";
import type { PackedRun } from "../common/packed-run.js";
import { groupBy, show } from "../common/values.js";
import { systemViolation, type UnknownReason, type Violation } from "../common/verdict.js";
import { warmUpOf } from "../common/warm-up.js";
import { seconds } from "../explain/moments.js";
import { firstTryNs, type RecoveryWindow, type Streak } from "./streaks.js";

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

export function judgeSymptom(symptom: Symptom, run: RecoveringRun): Violation | UnknownReason {
  const { shape, seen, key, tries, deadlineNs } = symptom;
  const reason = whyNoViolation(symptom, run);
  if (reason !== null) return reason;

  const sentence = seen.charAt(0).toUpperCase() + seen.slice(1);
  const message = `${sentence}. All faults were healed, and it must recover within ${run.boundMs / 1000} s.`;
  const violation = systemViolation("unavailable", "availability", shape, deadlineNs, message);
  return { ...violation, key, operations: tries.slice(0, maxListedOperations) };
}

/**
 * The reason why a symptom makes the run only unknown. Null if the symptom is a violation. `replica` is given if the
 * symptom concerns only that node's copies.
 */
export function whyNoViolation(
  symptom: Pick<Symptom, "seen" | "doubt"> & Partial<Pick<Symptom, "shape">>,
  run: PackedRun,
  replica?: string,
): UnknownReason | null {
  const { shape, seen } = symptom;
  const { needsOperator, needsRestart, doubt: doubtOfRun } = run.exemptions ?? {};

  // A node that hangs while it starts has had its restart.
  const exemption = needsOperator ?? (shape === "start" ? undefined : needsRestart);
  if (exemption !== undefined) return unknownReason("recovery-not-promised", `${seen}, but ${exemption}`);

  const doubt = symptom.doubt ?? whyPeersMayHoldUp(run, replica) ?? doubtOfRun ?? whyNodeIsMissing(run);
  const cause: Cause = shape === "start" ? "node-not-back" : "stopped-working";
  return doubt === null ? null : unknownReason(cause, `${seen}, which is no certain violation, because ${doubt}`);
}

/** A damaged or removed node may hold up anything that clients ask for, but only the replicas of its own groups. */
function whyPeersMayHoldUp({ exemptions = {}, groups = [] }: PackedRun, replica?: string): string | undefined {
  const { nodes = [], doubtOfPeers } = exemptions;
  if (replica === undefined) return doubtOfPeers;

  const peers = groups.flatMap(({ members }) => (members.includes(replica) ? members : []));
  return [replica, ...peers].some((node) => nodes.includes(node)) ? doubtOfPeers : undefined;
}

/** The latest start or exit of each node that has had one. */
export function latestStartsAndExits({ others }: History): ReadonlyMap<string, NodeEvent> {
  const events = others.filter((event) => event.type === "node");
  const changes = events.filter(({ what }) => what === "started" || what === "exited");
  return new Map(changes.map((event) => [event.node, event]));
}

/** Names a node that is down at the end of the run, because it crashed or could not be started. Others may need it. */
function whyNodeIsMissing({ history, faults }: PackedRun): string | null {
  const unended = faults.filter(({ requested, confirmedOff }) => requested !== null && confirmedOff === null);
  const isMissing = ({ node, what, expected }: NodeEvent): boolean =>
    what === "exited" && (!expected || unended.some(({ targets }) => targets.includes(node)));

  const missing = [...latestStartsAndExits(history).values()].find(isMissing);
  return missing === undefined ? null : `${missing.node} was down`;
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
  const byKind = [...groupBy(operationsAt(tries, history), kindOf)];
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

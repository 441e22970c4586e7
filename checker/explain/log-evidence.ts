// A system may show Minos its "decided log": the commands that its consensus protocol has committed, in order.
// This file uses that log to find the cause of a violation on one key:
// - An acknowledged write that is missing from the log was lost.
// - If the answers fit only when a request that is logged twice also takes effect twice, then it took effect twice.
// - If the log explains the answer of every put and cas, the reads are at fault.
//
// A missing write is a violation by itself. Otherwise the log only classifies a violation that the
// answers prove.
import type { JsonValue, Operation } from "../../history/index.js";
import type { LoggedCommand } from "../common/judge-input.js";
import { canonical, fieldOf } from "../common/values.js";
import type { Claim } from "./claims.js";
import type { Classified } from "./classify.js";
import { isTransaction, keysWritten, valueObserved } from "../common/access.js";

export type LogEvidence =
  /** An acknowledged write is missing from the log. `operation` names it, if it is known. */
  | { readonly kind: "lost"; readonly operation: Operation | null }
  /** The answers fit the log better if repeated requests apply again. */
  | { readonly kind: "repeated" }
  /** The log explains the answers of all puts and cas. `reads` says whether it contains, and explains, the gets too. */
  | { readonly kind: "obeyed"; readonly reads: boolean }
  /** The log supports none of the above. */
  | { readonly kind: "silent" };

/**
 * Refines a class with the log's evidence, and returns the additional claims. `culprit` is the operation with the wrong
 * answer. A value from nowhere, or that of a failed write, keeps its class, because no repetition or loss explains it.
 */
export function classifyWithLog(
  classified: Classified,
  logEvidence: LogEvidence,
  culprit: Operation,
): { readonly classified: Classified; readonly logClaims: readonly Claim[] } {
  const silent = { classified, logClaims: [] };
  if (classified.class === "value from nowhere" || classified.denied?.outcome === "fail") return silent;
  switch (logEvidence.kind) {
    case "lost":
      return {
        classified: { ...classified, class: "lost write" },
        logClaims: [{ says: "log lacks", operation: logEvidence.operation?.index ?? null }],
      };
    case "repeated":
      return { classified: { ...classified, class: "resurrected write" }, logClaims: [{ says: "log repeats" }] };
    case "obeyed":
      if (culprit.function !== "get" || logEvidence.reads) return silent;
      return { classified: { ...classified, class: "stale read" }, logClaims: [{ says: "log agrees" }] };
    case "silent":
      return silent;
  }
}

/** Compares a register's operations with its commands in the log. */
export function logEvidenceOf(
  log: readonly LoggedCommand[],
  operations: readonly Operation[],
  initial: JsonValue,
): LogEvidence {
  const missing = missingWrites(log, operations);
  if (missing.length > 0) {
    const unambiguous = missing.find(({ lacking, among }) => lacking === among.length);
    return { kind: "lost", operation: unambiguous?.among[0] ?? null };
  }

  const gets = operations.filter((operation) => operation.function === "get" && operation.outcome === "ok");
  const hasReads = countRequests(log.filter((command) => command.function === "get")) >= gets.length;
  const answered = operations.filter(
    (operation) => operation.outcome === "ok" && (hasReads || operation.function !== "get"),
  );

  const unexplainedOnce = countUnexplained(answered, replay(log, initial, false));
  const unexplainedWithRepeats = countUnexplained(answered, replay(log, initial, true));
  if (unexplainedWithRepeats < unexplainedOnce) return { kind: "repeated" };
  return unexplainedOnce === 0 ? { kind: "obeyed", reads: hasReads } : { kind: "silent" };
}

/** Acknowledged writes with equal arguments, some of them missing from the log. */
export interface MissingWrites {
  /** The least number of these writes that the log lacks. */
  readonly lacking: number;
  /** All acknowledged writes with these arguments. The log does not tell which of them are missing. */
  readonly among: readonly Operation[];
}

/** Finds the writes that were acknowledged before `beforeNs` and are missing from the log. */
export function missingWrites(
  log: readonly LoggedCommand[],
  operations: readonly Operation[],
  beforeNs = Number.POSITIVE_INFINITY,
): readonly MissingWrites[] {
  const logged = Map.groupBy(log, requestOf);
  const early = operations.filter(
    (operation) => isAcknowledgedWrite(operation) && (operation.returnNs ?? Infinity) < beforeNs,
  );
  const acknowledged = Map.groupBy(early, requestOf);
  return [...acknowledged].flatMap(([text, among]) => {
    const lacking = among.length - countRequests(logged.get(text) ?? []);
    return lacking > 0 ? [{ lacking, among }] : [];
  });
}

/**
 * The time up to which the log must contain every acknowledged write. That time is the latest call of an operation that
 * the log certainly contains. A write that was acknowledged later may be missing without being lost, because the only
 * leader that knew of its commit may have died.
 *
 * Equal requests cannot be told apart. But if the log has n equal requests, then the latest of them was called no
 * earlier than the n-th such request of the history, so the time of that call is used.
 */
export function completeUntilNs(log: readonly LoggedCommand[], operations: readonly Operation[]): number {
  const sent = Map.groupBy(operations, requestOf);
  const logged = Map.groupBy(log, requestOf);
  let untilNs = Number.NEGATIVE_INFINITY;
  for (const [text, commands] of logged) {
    const calls = (sent.get(text) ?? []).map(({ callNs }) => callNs).toSorted((one, other) => one - other);
    untilNs = Math.max(untilNs, calls[Math.min(countRequests(commands), calls.length) - 1] ?? untilNs);
  }
  return untilNs;
}

function isAcknowledgedWrite(operation: Operation): boolean {
  const { function: name, outcome, output } = operation;
  if (outcome !== "ok") return false;
  if (isTransaction(operation)) return keysWritten(operation).length > 0;
  return name === "put" || (name === "cas" && fieldOf(output, "status") === "ok");
}

/** Counts a request once, even if a retry has put it into the log again. */
function countRequests(commands: readonly LoggedCommand[]): number {
  return new Set(commands.map(({ id }) => id)).size;
}

/** A text that is equal for an operation and its command in the log. */
function requestOf({ function: name, input }: Pick<Operation, "function" | "input">): string {
  return `${name} ${canonical(input)}`;
}

/** For each request (see `requestOf`), how often its commands found each value, by canonical JSON, in the register. */
type Answers = ReadonlyMap<string, ReadonlyMap<string, number>>;

/** Replays a log. With `appliesRepeats`, a request that is logged twice takes effect twice. */
function replay(log: readonly LoggedCommand[], initial: JsonValue, appliesRepeats: boolean): Answers {
  const answers = new Map<string, Map<string, number>>();
  const seen = new Set<string>();
  let state = initial;

  for (const { id, function: name, input } of log) {
    if (!appliesRepeats && seen.has(id)) continue;
    seen.add(id);

    const text = requestOf({ function: name, input });
    const timesByState = answers.getOrInsertComputed(text, () => new Map<string, number>());
    const stateText = canonical(state);
    timesByState.set(stateText, (timesByState.get(stateText) ?? 0) + 1);

    if (name === "put") state = input;
    else if (name === "cas" && canonical(fieldOf(input, "expected") ?? null) === stateText)
      state = fieldOf(input, "new") ?? null;
  }
  return answers;
}

/** Counts the answers that the log does not explain. Each logged command explains at most one. */
function countUnexplained(operations: readonly Operation[], answers: Answers): number {
  let count = 0;
  for (const [text, group] of Map.groupBy(operations, requestOf)) {
    // How often each value was found by this request in the log, and is not matched with an answer yet.
    const left = new Map(answers.get(text));
    for (const operation of group) {
      const value = valueObserved(operation);
      if (value === undefined) continue;
      const observed = canonical(value);
      const remaining = left.get(observed) ?? 0;
      if (remaining === 0) count += 1;
      else left.set(observed, remaining - 1);
    }
  }
  return count;
}

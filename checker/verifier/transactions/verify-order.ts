// Checks the certificate of an isolation level. It shares no code with the engines.
import { outcomeCodes, type TransactionHistory } from "../../../history/index.js";
import type { IsolationLevel } from "../../common/isolation.js";
import { definitions, type View } from "./definitions.js";
import { checkPasts } from "./pasts.js";
import { column, Refusal, Replay } from "./replay.js";

/**
 * Returns null if the order proves that the history satisfies the level, and otherwise the reason.
 *
 * `order` has all `ok` transactions and any `info` transactions, in the order of their commits. At
 * the three levels with snapshots each appears twice: for its snapshot, and then for its commit.
 * Parallel snapshot isolation has only commits. The four session guarantees have no certificate.
 */
export function verifyOrder(history: TransactionHistory, level: IsolationLevel, order: Int32Array): string | null {
  const { sees, follows, guarantee } = definitions[level];
  if (guarantee !== undefined) return "a session guarantee has no certificate";
  if (follows === "real time" && history.time === "none") return "the history does not record real time";
  try {
    const replay = new Replay(history, order, sees === "snapshot");
    const previousInSession = follows === undefined ? column(history.count) : checkSessions(replay);
    if (follows === "real time") checkRealTime(replay);
    checkReads(replay, sees);
    if (sees === "earlier sources" || sees === "sources" || sees === "past" || sees === "rivals")
      checkPasts(replay, sees, previousInSession);
    return null;
  } catch (error) {
    if (error instanceof Refusal) return error.message;
    throw error;
  }
}

/** Returns, by transaction, the client's last one that was acknowledged before it. */
function checkSessions({ history: { count, process, outcome }, snapshotAt, commitAt }: Replay): Int32Array {
  const previous = column(count);
  const latest = new Map<number | undefined, number>();
  for (let transaction = 0; transaction < count; transaction++) {
    if (commitAt[transaction] === -1) continue;
    const before = latest.get(process[transaction]);
    if (outcome[transaction] === outcomeCodes.ok) latest.set(process[transaction], transaction);
    if (before === undefined) continue;
    if ((commitAt[before] ?? 0) > (snapshotAt[transaction] ?? 0))
      throw new Refusal(transaction, "begins before its client's earlier transaction commits");
    previous[transaction] = before;
  }
  return previous;
}

function checkRealTime({ history: { callNs, returnNs }, order }: Replay): void {
  let latestCallNs = -Infinity;
  for (let at = 0; at < order.length; at++) {
    const transaction = order[at] ?? 0;
    if ((returnNs[transaction] ?? 0) < latestCallNs)
      throw new Refusal(transaction, "follows a transaction that was called after its return");
    latestCallNs = Math.max(latestCallNs, callNs[transaction] ?? 0);
  }
}

function checkReads(replay: Replay, sees: View): void {
  const { count, keyCount, valueCount, firstStep, isWrite, key } = replay.history;
  const latestWrite = column(keyCount).map((_, one) => valueCount + one);
  const faultOf = sees === "anything" ? dirtyReads(replay) : committedReads(replay, sees);
  for (let transaction = 0; transaction < count; transaction++) {
    for (let step = firstStep[transaction] ?? 0; step < (firstStep[transaction + 1] ?? 0); step++) {
      if (isWrite[step] === 1) {
        latestWrite[key[step] ?? 0] = replay.valueOfStep(step);
        continue;
      }
      const own = latestWrite[key[step] ?? 0] ?? 0;
      const hasWritten = replay.writer[own] === transaction;
      if (hasWritten && replay.valueOfStep(step) !== own) throw new Refusal(transaction, "misses its own write");
      const fault = faultOf(transaction, step, hasWritten);
      if (fault !== null) throw new Refusal(transaction, `reads ${fault}`);
    }
  }
}

type ReadCheck = (reader: number, read: number, hasWritten: boolean) => string | null;

function committedReads(replay: Replay, sees: View): ReadCheck {
  const { model, firstValue, values, valueCount, key } = replay.history;
  const { next, writtenAt, snapshotAt } = replay;
  const isList = model === "list-append";
  const mustBeLatest = sees === "snapshot" || sees === "everything";
  return (reader, read, hasWritten) => {
    let value = valueCount + (key[read] ?? 0);
    for (let at = firstValue[read] ?? 0, end = firstValue[read + 1] ?? 0; at < end; at++) {
      if (isList && next[value] !== values[at]) return "a list that the commits do not build";
      value = values[at] ?? 0;
    }
    if (hasWritten) return null;
    const from = writtenAt[value] ?? -1;
    const until = replay.replacedAt(value);
    const now = snapshotAt[reader] ?? 0;
    if (from >= now || (from < 0 && value < valueCount)) return "a value that is not committed";
    if (from === until) return "an intermediate value";
    return mustBeLatest && until < now ? "an old value" : null;
  };
}

/** A list may also hold appends that do not commit, but each at one place in all reads. */
function dirtyReads({ history, next, writer, writtenAt }: Replay): ReadCheck {
  const { model, firstValue, values, valueCount, key } = history;
  const shownAfter = column(next.length);
  const isShown = new Uint8Array(valueCount);
  return (reader, read, hasWritten) => {
    let before = valueCount + (key[read] ?? 0);
    let committed = before;
    for (let at = firstValue[read] ?? 0; at < (firstValue[read + 1] ?? 0); at++) {
      const value = values[at] ?? 0;
      const hasFailed = writtenAt[value] === -1;
      if (writer[value] === -1) return "a value that is not written";
      if (writer[value] === reader ? !hasWritten : writer[before] === reader) return "its own write in the wrong place";
      if (model !== "list-append") continue;
      if (shownAfter[before] === -1 && isShown[value] === 0) shownAfter[before] = value;
      if (shownAfter[before] !== value || (!hasFailed && next[committed] !== value))
        return "a list that the appends do not build";
      isShown[value] = 1;
      before = value;
      if (!hasFailed) committed = value;
    }
    return null;
  };
}

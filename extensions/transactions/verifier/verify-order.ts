// Checks the certificate for an isolation level that holds. The certificate is an order of the commits, which an engine
// has found. This file replays it (replay.ts), and checks each read against the level's definition (definitions.ts). It
// shares no code with the engines.
import type { TransactionHistory } from "../history/transaction-history.js";
import type { IsolationLevel } from "../../../checker/index.js";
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

/**
 * Checks that the order keeps each session, that is, the transactions of one client. Returns, for each transaction, the
 * last acknowledged one before it in its session, or -1.
 */
function checkSessions({ history: { count, process, returnNs }, snapshotAt, commitAt }: Replay): Int32Array {
  const previous = column(count);
  const latest = new Map<number | undefined, number>();
  for (let transaction = 0; transaction < count; transaction++) {
    if (commitAt[transaction] === -1) continue;
    const before = latest.get(process[transaction]);
    if (returnNs[transaction] !== Infinity) latest.set(process[transaction], transaction);
    if (before === undefined) continue;
    if ((commitAt[before] ?? 0) > (snapshotAt[transaction] ?? 0))
      throw new Refusal(transaction, "begins before its client's earlier transaction commits");
    previous[transaction] = before;
  }
  return previous;
}

function checkRealTime({ history: { callNs, returnNs }, order }: Replay): void {
  let latestCallNs = -Infinity;
  for (let position = 0; position < order.length; position++) {
    const transaction = order[position] ?? 0;
    if ((returnNs[transaction] ?? 0) < latestCallNs)
      throw new Refusal(transaction, "follows a transaction that was called after its return");
    latestCallNs = Math.max(latestCallNs, callNs[transaction] ?? 0);
  }
}

function checkReads(replay: Replay, sees: View): void {
  const { count, keyCount, valueCount, firstStep, isWrite, key } = replay.history;
  // For each key, the value that the loop below has seen written last. Each entry begins as the number
  // `valueCount + key`, which stands for the key's initial state.
  const latestWrite = column(keyCount).map((_, keyNumber) => valueCount + keyNumber);
  const mistakeOf = sees === "anything" ? dirtyReads(replay) : committedReads(replay, sees);

  for (let transaction = 0; transaction < count; transaction++) {
    for (let step = firstStep[transaction] ?? 0; step < (firstStep[transaction + 1] ?? 0); step++) {
      if (isWrite[step] === 1) {
        latestWrite[key[step] ?? 0] = replay.valueOfStep(step);
        continue;
      }

      const latestValue = latestWrite[key[step] ?? 0] ?? 0;
      const hasWritten = replay.writer[latestValue] === transaction;
      if (hasWritten && replay.valueOfStep(step) !== latestValue)
        throw new Refusal(transaction, "misses its own write");
      const mistake = mistakeOf(transaction, step, hasWritten);
      if (mistake !== null) throw new Refusal(transaction, `reads ${mistake}`);
    }
  }
}

/**
 * Says what is wrong with the step `read` of the transaction `reader`, or returns null.
 * `hasWritten` says that this transaction has written the key before.
 */
type ReadCheck = (reader: number, read: number, hasWritten: boolean) => string | null;

/** The check for the levels at which a read may show only committed values. */
function committedReads(replay: Replay, sees: View): ReadCheck {
  const { model, firstValue, values, valueCount, key } = replay.history;
  const { next, writtenAt, snapshotAt } = replay;
  const isList = model === "list-append";
  const mustBeLatest = sees === "snapshot" || sees === "everything";

  return (reader, read, hasWritten) => {
    // Start from the key's initial state, and end at the last value that the read returned.
    let value = valueCount + (key[read] ?? 0);
    for (let index = firstValue[read] ?? 0, end = firstValue[read + 1] ?? 0; index < end; index++) {
      if (isList && next[value] !== values[index]) return "a list that the commits do not build";
      value = values[index] ?? 0;
    }
    if (hasWritten) return null;

    // The value was the key's latest between the commits at the positions `from` and `until`.
    const from = writtenAt[value] ?? -1;
    const until = replay.replacedAt(value);
    const readAt = snapshotAt[reader] ?? 0;
    if (from >= readAt || (from < 0 && value < valueCount)) return "a value that is not committed";
    if (from === until) return "an intermediate value";
    return mustBeLatest && until < readAt ? "an old value" : null;
  };
}

/**
 * The check for read uncommitted. A list may hold appends that do not commit, but each element must stand at the same
 * index in all reads.
 */
function dirtyReads({ history, next, writer, writtenAt }: Replay): ReadCheck {
  const { model, firstValue, values, valueCount, key } = history;
  // For each element of a list, the one that reads have shown directly after it.
  const shownAfter = column(next.length);
  const isShown = new Uint8Array(valueCount);
  return (reader, read, hasWritten) => {
    // The element before the current one, and the last committed element so far. Both begin as the key's initial state.
    let before = valueCount + (key[read] ?? 0);
    let lastCommitted = before;
    for (let index = firstValue[read] ?? 0; index < (firstValue[read + 1] ?? 0); index++) {
      const value = values[index] ?? 0;
      const hasFailed = writtenAt[value] === -1;
      if (writer[value] === -1) return "a value that is not written";
      // A transaction may read its own element only after it has written the key, and no element of another
      // transaction may follow its own.
      if (writer[value] === reader ? !hasWritten : writer[before] === reader) return "its own write in the wrong place";

      if (model !== "list-append") continue;
      if (shownAfter[before] === -1 && isShown[value] === 0) shownAfter[before] = value;
      if (shownAfter[before] !== value || (!hasFailed && next[lastCommitted] !== value))
        return "a list that the appends do not build";
      isShown[value] = 1;
      before = value;
      if (!hasFailed) lastCommitted = value;
    }
    return null;
  };
}

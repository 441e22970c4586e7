// Judges what only the whole history shows about transactions on logs: which indeterminate ones were committed, whether
// a consumer group passed over a message, and whether a poll saw a message before its commit. Such histories come from
// Jepsen's Kafka workload, and from the workload `log-transactions`. If the consumers run at `read-uncommitted`, a poll
// may show a message before its commit, and so does not prove one.
//
// The anomalies, and what Kafka allows, are those of "Jepsen: Redpanda 21.10.1" and "Bufstream 0.1.0".
import { endOf, nodeOf, show, type UnknownReason } from "../../../checker/index.js";
import { plural } from "../../../common/index.js";
import { toArray, type Operation } from "../../../history/index.js";
import { cycleOf, type Dependency } from "./cycles.js";
import { isPolled, type Log, type LogRecord } from "./log.js";
import type { Logs } from "./logs.js";
import { answerOf, fateOf } from "./operations.js";

/** What a stage of the check has to say besides violations. */
export interface Remarks {
  /** Oddities that were seen and not judged. */
  readonly warnings: readonly string[];
  readonly unknown: readonly UnknownReason[];
}

/** Why a file in a poorer format than Jepsen's history.edn leaves a question open. */
export const lacksSeeks = "this format does not record seeks and rebalances: pass history.edn";

/** Reports contradictions to `logs.anomalies`, and returns what it could not judge. */
export function judgeTransactions(logs: Logs): Remarks {
  if (!logs.hasTransactions) return { warnings: [], unknown: [] };

  for (const transaction of logs.ofKind("sending")) recordCommittedSends(logs, transaction);
  if (logs.hasConsumerGroup) judgeConsumerGroup(logs);
  const jumps = jumpsOf(logs);

  const warnings: string[] = [];
  // Maelstrom's history.edn has a bare `[:poll]` in place of some answers, so those polls cannot be judged.
  const unanswered = toArray(logs.ofKind("partial")).filter(({ outcome }) => outcome === "ok");
  if (unanswered.length > 0) {
    warnings.push(
      `not judged: the file lacks the answers of ${plural(unanswered.length, "poll")} with the outcome ok; the history.txt of the same test may have them`,
    );
  }
  const allowed = jumps.filter(({ isUnclear }) => !isUnclear);
  if (allowed.length > 0 && logs.violations.length === 0) {
    warnings.push(
      `not judged: ${plural(allowed.length, "poll")} skipped messages or went back, as Kafka allows in a consumer group and after an abort, such as that of ${allowed[0]?.description}`,
    );
  }
  if (!logs.allowsDirtyReads) warnings.push(...judgeCycles(logs));

  const unclear = jumps.find(({ isUnclear }) => isUnclear);
  if (unclear === undefined) return { warnings, unknown: [] };
  const message = `a poll of ${unclear.description} skips messages or goes back, and ${lacksSeeks}`;
  return { warnings, unknown: [{ code: "not-applicable", message }] };
}

/** A poll that did not go on where its consumer had stopped. */
interface Jump {
  /** Whether the file lacks the events that could tell if the jump was allowed. */
  readonly isUnclear: boolean;
  readonly description: string;
}

function jumpsOf(logs: Logs): readonly Jump[] {
  const jumps: Jump[] = [];
  for (const poll of logs.ofKind("moving")) {
    for (const { key, from, pairs, position, isUnclear = false } of answerOf(poll).batches) {
      if (position === undefined) continue;

      const firstOffset = pairs[0]?.[0] ?? position;
      const goesBack = firstOffset < position;
      const skips = !goesBack && (logs.logOf(key).recordFrom(position)?.offset ?? firstOffset) < (from ?? firstOffset);
      if (!goesBack && !skips) continue;

      const description = `${nodeOf(poll)} at offset ${firstOffset} of key ${show(key)} (${endOf(poll)})`;
      jumps.push({ isUnclear, description });
    }
  }
  return jumps;
}

/**
 * Records the sends of a transaction if it was committed. For an indeterminate transaction, a poll of any one of its
 * messages proves that all of them were committed.
 */
function recordCommittedSends(logs: Logs, transaction: Operation): void {
  const { outcome, returnNs } = transaction;
  const fate = fateOf(transaction);
  const messages = logs
    .messagesOf(transaction)
    .map(({ key, value, offset }) => ({ value, offset, log: logs.logOf(key) }));
  // An answer that gave one of the messages an offset. For an indeterminate transaction, that proves the commit.
  const proof = messages.map(({ log, value }) => log.sends.get(value)?.seen).find((seen) => seen !== null);
  const isProved = proof !== undefined && !logs.allowsDirtyReads;
  if (fate === "aborted" || (fate === "undecided" && !isProved)) return;

  for (const { log, value, offset } of messages) {
    const send = log.sends.get(value);
    if (send === undefined) continue;

    if (outcome === "info" && offset !== null) logs.observeSend(log, { offset, value, operationIndex: send.index });
    if (send.seen === null) {
      const doneNs = returnNs ?? logs.at(proof?.operationIndex ?? send.index).returnNs ?? Infinity;
      log.unplaced.push({ value, send: transaction, doneNs });
      continue;
    }

    const record = log.recordFrom(send.seen.offset);
    if (record?.send === send) record.isAcknowledged = outcome === "ok";
    logs.checkSendOrder(log, transaction, send.seen);
  }
}

/** A poll with which a member of a consumer group began to read a log that the group had read before. */
interface Takeover {
  readonly log: Log;
  readonly pollIndex: number;
  /** The lowest offset that the group had read until then. */
  readonly groupOffset: number;
}

/**
 * A consumer group must go on where one of its members stopped. So the group has lost a message if three things hold:
 * it had read an earlier message of the log, a member begins to read after the message, and no poll shows the message.
 * A consumer outside of a group may begin anywhere.
 */
function judgeConsumerGroup(logs: Logs): void {
  /** By log: the lowest offset that a member of the group has read so far. */
  const lowestReadByGroup = new Map<Log, number>();
  /**
   * The takeovers, by the first record that their poll showed. The value is null if a poll was allowed to begin at that
   * record, such as one from outside of the group.
   */
  const takeovers = new Map<LogRecord, Takeover | null>();
  // A poll whose answer the file lacks may have taken any messages, so nothing after its call is judged.
  const judgedUntilNs = logs.ofKind("partial").at(0)?.callNs ?? Infinity;

  for (const poll of logs.ofKind("polling")) {
    const { batches, isMember = false } = answerOf(poll);
    for (const { key, from, pairs } of batches) {
      const log = logs.logOf(key);
      const firstOffset = pairs[0]?.[0] ?? Infinity;
      const record = log.recordFrom(firstOffset);
      const groupOffset = lowestReadByGroup.get(log) ?? Infinity;
      if (isMember && poll.outcome === "ok") lowestReadByGroup.set(log, Math.min(groupOffset, firstOffset));
      // Only a poll without a known start (`from`) can be a takeover. Of the members' polls that begin at one record,
      // the first counts.
      if (record === undefined || from !== null || (isMember && takeovers.has(record))) continue;

      const mustContinue = isMember && groupOffset < firstOffset && (poll.returnNs ?? Infinity) <= judgedUntilNs;
      takeovers.set(record, mustContinue ? { log, pollIndex: poll.index, groupOffset } : null);
    }
  }

  for (const [{ offset }, takeover] of takeovers) {
    if (takeover === null) continue;

    const { log, pollIndex, groupOffset } = takeover;
    const previous = log.records[log.positionOf(offset) - 1];
    if (previous !== undefined && previous.offset > groupOffset && !isPolled(previous))
      logs.anomalies.reportSkippedByGroup(log, previous, pollIndex);
  }
}

/**
 * No poll may show a message before its commit, so a cycle of write-read dependencies is reported as a violation. But
 * Kafka lets the sends of two transactions interleave, so a cycle that needs write-write dependencies is allowed. For
 * such a cycle, this only returns a warning.
 */
function judgeCycles(logs: Logs): readonly string[] {
  // First a quick test for any cycle at all. `cycleOf` also respects real time, which already orders the operations
  // that do not overlap. So the test needs only the dependencies between overlapping ones.
  const overlappingWrites = writeDependencies(logs, (from, to) => logs.overlaps(from, to));
  if (cycleOf(overlappingWrites.concat(logs.overlapping), logs) === null) return [];

  const reads = readDependencies(logs);
  const readOfOwnSend = reads.find(({ from, to }) => from === to);
  if (readOfOwnSend !== undefined) logs.anomalies.reportUncommittedRead([readOfOwnSend]);

  const readsOfOthers = readOfOwnSend === undefined ? reads : reads.filter(({ from, to }) => from !== to);
  const readCycle = cycleOf(readsOfOthers, logs);
  if (readCycle !== null) logs.anomalies.reportUncommittedRead(readCycle);

  // If answers contradict each other, the order of the sends is not known.
  if (logs.violations.length > 0) return [];

  const writes = writeDependencies(logs, () => true);
  const writeCycle = cycleOf(writes, logs);
  const allowedCycle = writeCycle ?? cycleOf(writes.concat(reads), logs);
  if (allowedCycle?.[0] === undefined) return [];

  const { log, value } = allowedCycle[0];
  const anomaly = writeCycle === null ? "G1c" : "G0";
  return [
    `not judged: Kafka does not isolate sends, and their order makes a cycle (${anomaly}), such as one through ${show(value)} of key ${show(log.key)}`,
  ];
}

/** The write-write dependencies that `isWanted` accepts: from the sender of each record to the sender of the next. */
function writeDependencies(logs: Logs, isWanted: (from: number, to: number) => boolean): Dependency[] {
  return logs.all.flatMap((log) => {
    const edges = log.records.map(({ send, value }, position) => {
      const from = log.records[position - 1]?.send.index ?? send.index;
      return { from, to: send.index, log, value };
    });
    return edges.filter(({ from, to }) => from !== to && isWanted(from, to));
  });
}

/** The write-read dependencies: from the sender of each message to the transactions that polled it. */
function readDependencies(logs: Logs): readonly Dependency[] {
  const edges: Dependency[] = [];
  for (const reader of logs.ofKind("polling")) {
    for (const { key, pairs } of answerOf(reader).batches) {
      const log = logs.logOf(key);
      for (const [, value] of pairs) {
        const send = log.sends.get(value);
        if (send === undefined || send.callNs > (reader.returnNs ?? Infinity)) continue;

        const lastEdge = edges.at(-1);
        const isRepeat = lastEdge?.from === send.index && lastEdge.to === reader.index;
        if (!isRepeat) edges.push({ from: send.index, to: reader.index, log, value });
      }
    }
  }
  return edges;
}

// Judges whether the polls have shown every message that they must show. A poll may be stale, or return only a few
// messages. So a message that no poll reaches is not yet known to be lost, and makes the result unknown. The message
// counts as lost only if a poll that should begin with it is still empty after a long time.
import {
  unknownReason,
  listsOf,
  show,
  startOfPhase,
  withCommonestError,
  type Recorded,
  type UnknownReason,
} from "../../../checker/index.js";
import { countWhile } from "../../../common/index.js";
import type { Operation, ReadonlyList } from "../../../history/index.js";
import { isPolled, type Log, type LogRecord } from "./log.js";
import type { Logs } from "./logs.js";
import { batchesOf } from "./operations.js";

/**
 * How long a message may stay invisible before it counts as lost. The value is the 10 seconds that Maelstrom gives its
 * nodes to converge.
 */
export const patienceNs = 10e9;

/**
 * Kafka's polls are also empty while a log has no leader, and while a transaction with a lower offset is open. If
 * either may be the case, the final polls must wait this long, which is twice the default time-out of a transaction.
 */
export const longPatienceNs = 120e9;

/** The offsets of one log that one final poll covers. */
interface PolledRange {
  readonly log: Log;
  /** The poll, without its output. */
  readonly poll: Operation;
  /** The offset that the poll asked for. */
  readonly from: number;
  /** The last offset that the poll shows, if any. */
  readonly last: number | undefined;
}

/** The final reads of a history. */
interface FinalPhase {
  readonly logs: Logs;
  /** The whole history. */
  readonly operations: ReadonlyList<Operation>;
  /** When the final reads began. Infinity if the history has none. */
  readonly beganNs: number;
  /** The index of the first operation of the final reads. */
  readonly firstIndex: number;
  /** By log: what each of its final polls covers, in the order of the calls. */
  readonly ranges: ReadonlyMap<Log, readonly PolledRange[]>;
}

/** Returns the reasons why the result is unknown, and reports a lost message to `logs.anomalies`. */
export function judgeCoverage(logs: Logs, run: Recorded): readonly UnknownReason[] {
  const phase = finalPhaseOf(logs, run);
  const pollsEachNode = phase.beganNs !== Infinity && run.finalReads !== false && !logs.hasMultiLogPolls;
  return pollsEachNode ? judgeEachNode(phase, run) : judgeAnyPoll(phase);
}

function finalPhaseOf(logs: Logs, run: Recorded): FinalPhase {
  const { operations, others } = listsOf(run);
  const beganNs = startOfPhase(others, "final-read") ?? Infinity;
  const firstIndex = countWhile(operations.length, (index) => (operations.at(index)?.callNs ?? 0) < beganNs);

  const ranges: PolledRange[] = [];
  for (let index = firstIndex; index < operations.length; index++) {
    const poll = operations.at(index);
    if (poll?.function !== "poll") continue;

    for (const { key, from, pairs } of batchesOf(poll)) {
      if (from === null) continue;
      ranges.push({ log: logs.logOf(key), poll: { ...poll, output: null }, from, last: pairs.at(-1)?.[0] });
    }
  }
  return { logs, operations, beganNs, firstIndex, ranges: Map.groupBy(ranges, ({ log }) => log) };
}

/** Applies the rule of Jepsen and Maelstrom: some poll must show each acknowledged message. */
function judgeAnyPoll(phase: FinalPhase): readonly UnknownReason[] {
  const unseen = phase.logs.all.flatMap((log) =>
    log.records.filter((record) => record.isAcknowledged && !isPolled(record)).map((record) => ({ log, record })),
  );
  const [oldest] = unseen.toSorted((one, other) => one.record.operationIndex - other.record.operationIndex);
  if (oldest === undefined) return [];

  // Only the oldest such message is judged, and only by the polls of the node that acknowledged it. Other nodes may
  // rightly not know of it yet.
  const { log, record } = oldest;
  const node = phase.operations.at(record.operationIndex)?.node;
  const rangesOfNode = phase.ranges.get(log)?.filter(({ poll }) => poll.node === node && poll.outcome === "ok");
  judgeUnseen(phase.logs, record, rangesOfNode ?? [], phase.beganNs);

  const message = `no poll shows ${unseen.length} of the acknowledged messages, such as ${describeRecord(log, record)}: they are lost, or very late`;
  return [{ code: "not-settled", message }];
}

/**
 * Applies the rule of Minos' own runs: the final polls of each node must show each acknowledged message, and each
 * message that a poll had shown before the final reads began.
 */
function judgeEachNode(phase: FinalPhase, run: Recorded): readonly UnknownReason[] {
  const { nodes = [], clientsRoute, onlyLeaderServes } = run;
  // If the client cannot choose the node that answers, all polls count together. Null stands for any node.
  const cannotAskEachNode = clientsRoute === true || onlyLeaderServes === true || nodes.length === 0;
  const requiredNodes = cannotAskEachNode ? [null] : nodes;
  // If the run was interrupted, or the system had not recovered before the final reads, an empty poll proves no loss.
  const hadTime = run.isUnsettled !== true && (run.interrupted ?? null) === null;

  const reasons: UnknownReason[] = [];
  for (const log of phase.logs.all) {
    const ranges = phase.ranges.get(log) ?? [];
    const required = log.records.filter(
      ({ isAcknowledged, operationIndex }) => isAcknowledged || operationIndex < phase.firstIndex,
    );

    const unseen = firstUncovered(ranges, required);
    if (unseen !== undefined && hadTime) {
      const seenNs = phase.operations.at(unseen.operationIndex)?.returnNs ?? Infinity;
      judgeUnseen(phase.logs, unseen, ranges, Math.max(phase.beganNs, seenNs));
    }

    for (const node of requiredNodes) {
      // One example is enough.
      if (reasons.length > 0) break;

      const rangesOfNode = ranges.filter(({ poll }) => node === null || poll.node === node);
      const record = firstUncovered(rangesOfNode, required);
      if (record === undefined) continue;

      const through = node === null ? "" : ` through ${node}`;
      const error = withCommonestError(rangesOfNode.map(({ poll }) => poll));
      const hint = mayBeHidden(phase.logs, record) ? "; a transaction that is still open may hide it" : "";
      const message = `the final polls${through} do not reach ${describeRecord(log, record)}${error}${hint}`;
      reasons.push(unknownReason("final-reads-missing", message));
    }
  }
  return reasons;
}

/** The first record that lies in none of the ranges. The records must be in the order of their offsets. */
function firstUncovered(ranges: readonly PolledRange[], records: readonly LogRecord[]): LogRecord | undefined {
  // Sorted so that `pop` gives the range that begins first.
  // This pairs the records with the ranges in one pass. `coveredUpTo` is the last offset of the range taken last.
  const remaining = ranges.toSorted((one, other) => other.from - one.from);
  let coveredUpTo = -Infinity;

  return records.find(({ offset }) => {
    while (coveredUpTo < offset && (remaining.at(-1)?.from ?? Infinity) <= offset) {
      coveredUpTo = remaining.pop()?.last ?? coveredUpTo;
    }
    return coveredUpTo < offset;
  });
}

/**
 * Reports a record that no poll has shown as lost, if the polls have waited for it long enough. That is so if the last
 * poll that asked for its offset or a lower one was empty, and was called long enough after `sinceNs`.
 */
function judgeUnseen(logs: Logs, record: LogRecord, ranges: readonly PolledRange[], sinceNs: number): void {
  const latest = ranges.findLast(({ from }) => from <= record.offset);
  // If that poll returned messages, the consumer may only be slow.
  if (latest?.poll.outcome !== "ok" || latest.last !== undefined) return;

  const neededNs = mayBeHidden(logs, record) ? longPatienceNs : patienceNs;
  if (latest.poll.callNs - sinceNs >= neededNs) logs.anomalies.reportNeverPolled(latest.log, record, latest.poll);
}

/** Whether polls may stop before a record because a transaction with a lower offset has not ended yet. */
const mayBeHidden = (logs: Logs, record: LogRecord): boolean =>
  logs.hasTransactions && !logs.allowsDirtyReads && !isPolled(record);

const describeRecord = ({ key }: Log, { value, offset }: LogRecord): string =>
  `${show(value)} at offset ${offset} of key ${show(key)}`;

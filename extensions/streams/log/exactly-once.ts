// Judges exactly-once processing. A transaction consumes records of an input log, sends an output for each, and commits
// the offset after the last one. If that is atomic, the committed offset divides the input in two:
//
//   input     m1    m2    m5    m7    m8
//   outputs   t1    t1    t4  │             each record before the committed offset has one committed output,
//                     committed offset      and no record after it has one
//
// So there are three ways to fail:
// - A record has two committed outputs. `Logs.observeProcessing` finds that, also while the history grows.
// - The offset has passed a record without an output (`judgeProcessing`).
// - A record has an output, and the offset stays before it (`judgeCommittedOffsets`).
//
// A read of the committed offset may be stale, because a replaced coordinator can still answer. So a high answer proves
// something at once, but a low one only if it lasts.
import { listsOf, show, startOfPhase, unknownReason } from "../../../checker/index.js";
import type { Recorded, UnknownReason } from "../../../checker/index.js";
import { toArray, transactInputOf, type Operation } from "../../../history/index.js";
import type { Progress } from "./anomalies.js";
import { patienceNs } from "./coverage.js";
import type { Log, LogRecord } from "./log.js";
import type { Logs } from "./logs.js";
import { consumedBy, fateOf, isOffset, sendsOf } from "./operations.js";
import { longestPolledSpan } from "./transaction-coverage.js";

/**
 * Learns from the outputs that polls have shown what the transactions without an answer had consumed. The outputs of a
 * transaction with an answer must agree with that answer.
 */
export function observeOutputs(logs: Logs): void {
  for (const transaction of logs.ofKind("transact")) {
    const { key, outcome, index } = transaction;
    const answered = new Set(sendsOf(transaction).map(({ value }) => value));
    const isProvedByOutput = fateOf(transaction) === "undecided" && !logs.allowsDirtyReads;

    for (const output of logs.outputs.of(index)) {
      const { seen } = output.send;
      if (seen === null || answered.has(output.value)) continue;
      if (outcome === "ok") {
        logs.anomalies.reportUnsentValue(logs.logOf(output.key), seen);
        continue;
      }

      const consumed = { offset: output.origin.offset, value: output.origin.value, operationIndex: index };
      logs.observeSend(logs.logOf(key), consumed);
      if (isProvedByOutput) logs.observeProcessing(logs.logOf(key), consumed);
    }
  }
}

/** What the history shows about the consumer group of one input log. */
interface Group {
  readonly log: Log;
  /** The logs to which its transactions send their outputs. */
  readonly outputLogs: Set<Log>;
  /** What its committed transactions prove about the committed offset. */
  readonly commits: Progress[];
  /** By offset: the first transaction that has an output for the record there, and may have been committed. */
  readonly processors: Map<number, Operation>;
}

function groupsOf(logs: Logs): readonly Group[] {
  const groups = new Map<Log, Group>();
  for (const transaction of logs.ofKind("transact")) {
    const consume = transactInputOf(transaction)?.consume;
    if (consume == null) continue;

    const log = logs.logOf(transaction.key);
    const group = groups.get(log) ?? { log, outputLogs: new Set(), commits: [], processors: new Map() };
    groups.set(log, group);
    group.outputLogs.add(logs.logOf(consume.to));
    addTransaction(logs, group, transaction);
  }
  return [...groups.values()];
}

function addTransaction(logs: Logs, group: Group, transaction: Operation): void {
  const fate = fateOf(transaction);
  // An aborted output that a poll shows at read-committed is reported as an aborted read. Its input then counts as
  // processed, so that one bug is not reported twice.
  if (fate === "aborted" && logs.allowsDirtyReads) return;

  const shown = logs.outputs.of(transaction.index).filter(({ send }) => send.seen !== null);
  const offsets =
    fate === "committed" ? consumedBy(transaction).map(([offset]) => offset) : shown.map(({ origin }) => origin.offset);
  for (const offset of offsets) if (!group.processors.has(offset)) group.processors.set(offset, transaction);

  const isCommitted = fate === "committed" || (fate === "undecided" && !logs.allowsDirtyReads);
  if (!isCommitted || offsets.length === 0) return;

  // A transaction without an answer was committed by the time that a poll showed one of its outputs.
  const shownNs = shown.map(({ send }) => logs.returnsNs[send.seen?.operationIndex ?? -1] ?? Infinity);
  const doneNs = transaction.returnNs ?? Math.min(...shownNs);
  group.commits.push({ offset: Math.max(...offsets) + 1, operation: transaction, doneNs });
}

/** By input log: the answered reads of its committed offset, in the order of their calls. */
function offsetReadsOf(logs: Logs): ReadonlyMap<Log, readonly Operation[]> {
  const reads = new Map<Log, Operation[]>();
  for (const read of toArray(logs.ofKind("committed-offset")))
    if (read.outcome === "ok") reads.getOrInsert(logs.logOf(read.key), []).push(read);
  return reads;
}

const offsetReadBy = ({ output }: Operation): number => (isOffset(output) ? output : 0);

/**
 * Requires that each committed record had an output by the time that the committed offset passed it. Returns the reason
 * why the result is unknown, if an output is missing and the polls have not read far enough to prove that.
 */
export function judgeProcessing(logs: Logs): readonly UnknownReason[] {
  const readsByLog = offsetReadsOf(logs);
  const reasons: UnknownReason[] = [];

  for (const group of groupsOf(logs)) {
    const { log, processors } = group;
    const ofReads = (readsByLog.get(log) ?? []).map((read) => {
      return { offset: offsetReadBy(read), operation: read, doneNs: read.returnNs ?? Infinity };
    });
    const spans = [...group.outputLogs].map((outputLog) => longestPolledSpan(logs, outputLog));

    for (const { record, progress } of passedRecords(log, [...group.commits, ...ofReads])) {
      const processor = processors.get(record.offset);
      const isInTime = processor !== undefined && processor.callNs <= progress.doneNs;
      if (isInTime || !logs.isCommitted(record)) continue;

      // A transaction without an answer may have processed the record. Its output would then lie between the record's
      // send and the commit of the offset, so the polls must have shown all that was sent in that period.
      const hasLooked = spans.every(
        ({ sinceNs, untilNs }) => sinceNs < record.send.callNs && progress.doneNs < untilNs,
      );
      if (!hasLooked) reasons.push(outputNotFound(log, record));
      else if (processor !== undefined) logs.anomalies.reportProcessedLate(log, record, progress, processor);
      else logs.anomalies.reportUnprocessed(log, record, progress, logs.at(spans[0]?.pollIndex ?? -1));
    }
  }
  return reasons.slice(0, 1);
}

function outputNotFound({ key }: Log, { value, offset }: LogRecord): UnknownReason {
  const message = `the committed offset of key ${show(key)} has passed ${show(value)} at offset ${offset}, but the polls do not reach its output`;
  return unknownReason("final-reads-missing", message);
}

/** The records that the committed offset has passed, in order. Each comes with the earliest proof of that. */
function* passedRecords(log: Log, proofs: readonly Progress[]): Generator<{ record: LogRecord; progress: Progress }> {
  let position = 0;
  for (const progress of proofs.toSorted((one, other) => one.doneNs - other.doneNs)) {
    const end = Math.max(position, log.positionOf(progress.offset));
    for (const record of log.records.slice(position, end)) yield { record, progress };
    position = end;
  }
}

/**
 * Requires that the committed offset of each group has passed, in the end, all that its committed transactions have
 * consumed. Returns the reason why the result is unknown, if no read shows that and none has waited long enough.
 */
export function judgeCommittedOffsets(logs: Logs, run: Recorded): readonly UnknownReason[] {
  // In a history without final reads, any read counts, but none proves a loss.
  const beganNs = startOfPhase(listsOf(run).others, "final-read");
  const hadTime = beganNs !== null && run.isUnsettled !== true && (run.interrupted ?? null) === null;
  const readsByLog = offsetReadsOf(logs);
  const reasons: UnknownReason[] = [];

  for (const { log, commits } of groupsOf(logs)) {
    const [furthest] = commits.toSorted((one, other) => other.offset - one.offset);
    const reads = (readsByLog.get(log) ?? []).filter(({ callNs }) => callNs >= (beganNs ?? 0));
    if (furthest === undefined || reads.some((read) => offsetReadBy(read) >= furthest.offset)) continue;

    const last = reads.at(-1);
    if (last !== undefined && hadTime && last.callNs - Math.max(beganNs, furthest.doneNs) >= patienceNs) {
      logs.anomalies.reportOffsetBehind(log, furthest, last);
      continue;
    }
    const message = `no final read shows the committed offset ${furthest.offset} of key ${show(log.key)}: it is lost, or very late`;
    reasons.push(last === undefined ? unknownReason("final-reads-missing", message) : { code: "not-settled", message });
  }
  return reasons.slice(0, 1);
}

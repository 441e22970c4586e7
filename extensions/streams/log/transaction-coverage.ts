// Looks for lost messages in a history of transactions. A message that no poll shows is lost only if the polls could
// have found it, and this file has three ways to prove that:
//
// - `judgeSkipped`: a poll went past the offset of the message.
// - `judgeUnplaced`, for an "unplaced" message, whose offset no answer gives: polls show, without a gap, the messages
//   that were sent before and after it.
// - `judgeFinalPolls`: Jepsen ends a test with final polls, in which consumers go back to the beginning of all logs.
//   These polls reached the end of the log, and waited there for long enough.
//
// In a *torn transaction*, one message is lost in one of the first two ways, and a poll shows another one.
import { endOf, nodeOf, listsOf, show, startOfPhase, unhealedFault, unknownReason } from "../../../checker/index.js";
import type { Recorded, UnknownReason } from "../../../checker/index.js";
import { countWhile, plural } from "../../../common/index.js";
import { itemAt, toArray, lazyList, type JsonValue, type Operation } from "../../../history/index.js";
import { longPatienceNs, patienceNs } from "./coverage.js";
import { isPolled, type Log, type LogRecord } from "./log.js";
import type { Logs } from "./logs.js";
import { answerOf, sendsOf } from "./operations.js";
import { lacksSeeks, type Remarks } from "./transactions.js";

/** Judges the committed messages that a poll has left out. */
export function judgeSkipped(logs: Logs): void {
  if (!logs.hasTransactions) return;

  for (const log of logs.all) {
    for (const { record, pollIndex } of log.skippedRecords()) {
      if (!logs.isCommitted(record)) continue;
      // Without dirty reads, logs.ts has already reported each skip.
      if (logs.allowsDirtyReads) logs.anomalies.reportSkip(log, record, pollIndex);
      if (!isPolled(record)) judgeTear(logs, log, record.value, logs.at(record.send.index), pollIndex);
    }
  }
}

/** Takes a lost message and the poll that proves the loss. Reports its transaction if a poll shows another part of it. */
function judgeTear(logs: Logs, log: Log, lostValue: JsonValue, transaction: Operation, pollIndex: number): void {
  for (const { key, value } of logs.messagesOf(transaction)) {
    const otherLog = logs.logOf(key);
    const send = otherLog.sends.get(value);
    const record = send?.seen == null ? undefined : otherLog.recordFrom(send.seen.offset);
    if (record === undefined || record.send !== send || !isPolled(record)) continue;

    const shown = { log: otherLog, record };
    return logs.anomalies.reportTorn(transaction, shown, { log, value: lostValue, pollIndex });
  }
}

/**
 * Judges the committed messages whose offset no answer gives. Real time still bounds where such a message M lies in its
 * log: after each message whose send had returned before the send of M began, and before each message whose send began
 * after the send of M had returned. If polls show all records between two such bounds, and M is not among them, M is
 * lost.
 */
export function judgeUnplaced(logs: Logs): void {
  for (const log of logs.all.filter(({ unplaced }) => unplaced.length > 0)) {
    const span = longestPolledSpan(logs, log);
    const allLost = log.unplaced.filter(({ send, doneNs }) => span.sinceNs < send.callNs && doneNs < span.untilNs);
    for (const lost of allLost) {
      const poll = logs.at(span.pollIndex);
      const reason = `${nodeOf(poll)} showed a later message (${endOf(poll)}), and polls leave no room for it before that`;
      logs.anomalies.reportLostUnplaced(log, lost, poll, reason);
      judgeTear(logs, log, lost.value, lost.send, span.pollIndex);
    }
  }
}

/** A period of time such that polls have shown every stored message whose send began and returned within it. */
interface PolledSpan {
  readonly sinceNs: number;
  readonly untilNs: number;
  /** The poll that shows the message whose send ends the period. */
  readonly pollIndex: number;
}

/** Finds the longest such period for a log. */
export function longestPolledSpan(logs: Logs, log: Log): PolledSpan {
  let longest: PolledSpan = { sinceNs: 0, untilNs: 0, pollIndex: -1 };
  // The loop goes through stretches of records that polls have shown without a gap. `sinceNs` is the earliest return of
  // a send in the current stretch. The first stretch begins at the start of the log, so no time limits it.
  let sinceNs = -Infinity;
  let nextOffset = 0;

  for (const record of log.records) {
    const mayFollowUnknownRecord = record.gapFrom > nextOffset;
    if (mayFollowUnknownRecord) sinceNs = Infinity;
    nextOffset = record.offset + 1;

    // The period from `sinceNs` to the call of this record's send is a candidate for the longest.
    const { callNs, index } = record.send;
    if (callNs - sinceNs >= longest.untilNs - longest.sinceNs && callNs > longest.untilNs)
      longest = { sinceNs, untilNs: callNs, pollIndex: record.gapPollIndex };
    sinceNs = Math.min(sinceNs, logs.returnsNs[index] ?? Infinity);
  }
  return longest;
}

/**
 * The final reads of the workload `log-transactions` send a last message to each log (transaction-final-reads.ts).
 * Returns the reason why the result is unknown if a log has none, or if the polls end too early to judge a committed
 * transaction. An aborted or torn transaction could hide at the end of such a log.
 */
export function judgeLastMessages(logs: Logs, run: Recorded): readonly UnknownReason[] {
  const beganNs = startOfPhase(listsOf(run).others, "final-read");
  if (logs.ofKind("transact").length === 0 || beganNs === null) return [];

  for (const { key, records, unplaced } of logs.all) {
    const hasLastMessage = records.some(({ isAcknowledged, send }) => isAcknowledged && send.callNs >= beganNs);
    if (!hasLastMessage)
      return [unknownReason("final-reads-missing", `the final reads committed no last message to key ${show(key)}`)];

    const [missing] = unplaced;
    if (missing === undefined) continue;
    const message = `the final polls do not reach ${show(missing.value)} of key ${show(key)}, although its transaction was committed`;
    return [unknownReason("final-reads-missing", message)];
  }
  return [];
}

/** A consumer in the final polls. */
interface Consumer {
  /** The logs that the consumer reads. */
  readonly keys: ReadonlySet<string>;
  /** By log: the last offset that the consumer got. */
  readonly reached: Map<Log, number>;
  /** Whether the file shows that the consumer went back to the beginning of its logs. */
  readonly isAfterSeek: boolean;
  /** When the consumer began, or last got a message. */
  activeNs: number;
  /** The last empty poll since `activeNs`. */
  emptyPoll: Operation | null;
}

/** How far one poll got in one log. */
interface BatchEnd {
  readonly key: JsonValue;
  readonly lastOffset: number;
  readonly callNs: number;
}

/** What the history shows about the end of the test. */
interface EndOfTest {
  readonly logs: Logs;
  readonly consumers: readonly Consumer[];
  /** When the last send had ended, and the last event of the test runner, such as the end of a fault, had happened. */
  readonly quietNs: number;
  readonly hasFaults: boolean;
  /** A message about a fault that was never healed, or null. */
  readonly unhealed: string | null;
  /** By log: how far each poll got that began after `quietNs`. */
  readonly latePolls: ReadonlyMap<Log, readonly BatchEnd[]>;
  /** By log: the sends of transactions that may still be open. */
  readonly undecidedSends: ReadonlyMap<Log, readonly { readonly offset: number | null }[]>;
}

/**
 * Judges the messages that the final polls did not get. Jepsen's final polls go on until they have found all messages,
 * or until the test gives up. So if they end with an empty poll, a message beyond their last offset is lost. But where
 * Kafka may have another reason for an empty poll, the consumer must have waited for a while. If it has not, the result
 * is unknown.
 */
export function judgeFinalPolls(logs: Logs, run: Recorded): Remarks {
  const end = endOfTest(logs, run);
  const hasSeek = end.consumers.some((consumer) => consumer.isAfterSeek);

  const unknown: UnknownReason[] = [];
  let unjudgedCount = 0;
  for (const log of logs.all) {
    const reached = end.consumers.reduce((max, consumer) => Math.max(max, consumer.reached.get(log) ?? -1), -1);
    const tail = log.records.slice(log.positionOf(reached + 1));
    // The warning counts the missed messages that only another poll proves to be committed. These are the records that
    // an earlier poll showed (if the final polls went back to the beginning, and so should show them again), and the
    // messages of indeterminate transactions of which a poll showed some other message.
    unjudgedCount += tail.filter((record) => (isPolled(record) ? hasSeek : !record.isAcknowledged)).length;
    unjudgedCount += log.unplaced.filter(({ send }) => send.outcome !== "ok").length;

    const message = judgeTail(end, log, tail, reached);
    if (message !== null) unknown.push({ code: "not-settled", message });
  }

  const unseen = logs.all.flatMap(({ key, unplaced }) =>
    unplaced.filter(({ send }) => send.outcome === "ok").map(({ value }) => `${show(value)} of key ${show(key)}`),
  );
  if (unseen.length > 0) {
    const message = `no poll shows ${unseen.length} of the messages that were acknowledged without an offset, such as ${unseen[0]}: they are lost, or very late`;
    unknown.push({ code: "not-settled", message });
  }

  const warning = `not judged: the last polls do not reach ${plural(unjudgedCount, "message")} whose commit only other polls show, so a loss there would go unnoticed`;
  return { warnings: unjudgedCount === 0 ? [] : [warning], unknown: unknown.slice(0, 1) };
}

function endOfTest(logs: Logs, run: Recorded): EndOfTest {
  const consumers = finalConsumersOf(logs);
  const { others } = listsOf(run);
  const fault = others.findLast((event) => event.type === "runner");
  const unhealed = unhealedFault(others);
  const quietNs = Math.max(logs.lastSendNs, fault?.time ?? 0);

  const polls = logs.ofKind("polling");
  const firstLate = countWhile(polls.length, (index) => itemAt(polls, index).callNs <= quietNs);
  const lateEnds = lazyList(polls.length - firstLate, (index) => endsOfBatches(itemAt(polls, firstLate + index)));
  const latePolls = Map.groupBy(toArray(lateEnds).flat(), ({ key }) => logs.logOf(key));

  const undecided = toArray(logs.ofKind("undecided")).flatMap((transaction) => undecidedSendsOf(logs, transaction));
  const undecidedSends = Map.groupBy(undecided, ({ key }) => logs.logOf(key));

  return { logs, consumers, quietNs, hasFaults: fault !== undefined, unhealed, latePolls, undecidedSends };
}

/**
 * Judges the messages of one log that the final polls did not get: `tail`, the records beyond the offset `reached`, and
 * those without an offset. Reports one of them if it is lost. Returns a message if the file cannot prove the loss.
 */
function judgeTail(end: EndOfTest, log: Log, tail: readonly LogRecord[], reached: number): string | null {
  // A message that an earlier poll showed is the best example, because no open transaction can hide it.
  const record = tail.find(isPolled) ?? tail[0];
  const unplaced = log.unplaced[0];
  const missing = record ?? unplaced;
  if (missing === undefined) return null;

  const mayBeHidden = mayBeHiddenByOpenTransaction(end, log, record, reached);
  const neededNs = (consumer: Consumer): number => neededWaitNs(end, consumer, reached, mayBeHidden);
  const surplusNs = (consumer: Consumer): number => waitedNs(end, consumer) - neededNs(consumer);

  // Among the consumers that seem to be at the end of the log, the best evidence of a loss comes from the one whose
  // wait exceeds its required wait by the most. That one is the `witness`. `storedNs` matters only for a message
  // without an offset, and is the time by which that message was in the log.
  const storedNs = record === undefined ? (unplaced?.doneNs ?? 0) : 0;
  const candidates = consumersAtEnd(end, log, reached, storedNs);
  const [witness] = candidates.toSorted((one, other) => surplusNs(other) - surplusNs(one));
  if (witness?.emptyPoll == null) return null;

  const { emptyPoll } = witness;
  const areEmpty = `the final polls of ${nodeOf(emptyPoll)} are empty before ${show(missing.value)} of key ${show(log.key)}`;
  if (!witness.isAfterSeek) return `${areEmpty}, but ${lacksSeeks}`;
  if (end.unhealed !== null) return `${areEmpty}, but ${end.unhealed}`;
  if (waitedNs(end, witness) < neededNs(witness))
    return `${areEmpty}, but the file does not show that they went on for ${neededNs(witness) / 1e9} s after the load and the faults`;

  if (record !== undefined) {
    end.logs.anomalies.reportNeverPolled(log, record, emptyPoll);
  } else if (unplaced !== undefined) {
    const reason = `the final polls of ${nodeOf(emptyPoll)} have read to the end of the log (${endOf(emptyPoll)})`;
    end.logs.anomalies.reportLostUnplaced(log, unplaced, emptyPoll, reason);
  }
  return null;
}

/**
 * Whether a transaction that is still open may keep polls from going beyond the offset `reached`. That is impossible if
 * an earlier poll has already shown `record`, the missing message.
 */
function mayBeHiddenByOpenTransaction(
  end: EndOfTest,
  log: Log,
  record: LogRecord | undefined,
  reached: number,
): boolean {
  if (record !== undefined && isPolled(record)) return false;

  const undecided = end.undecidedSends.get(log) ?? [];
  return undecided.some(({ offset }) => (offset ?? Infinity) > reached);
}

/**
 * How long a consumer's polls must have stayed empty to prove that a log ends at the offset `reached`. `mayBeHidden`
 * says that an open transaction may hide the later messages.
 */
function neededWaitNs(end: EndOfTest, consumer: Consumer, reached: number, mayBeHidden: boolean): number {
  // After faults, a log from which the final polls got nothing may just have no leader yet.
  const mayLackLeader = end.hasFaults && reached < 0;
  if ((mayBeHidden && end.logs.maxSteps > 1) || mayLackLeader) return longPatienceNs;

  // The first polls of a new consumer are often empty, so one that has got nothing yet must wait too.
  return mayBeHidden || consumer.reached.size === 0 ? patienceNs : 0;
}

/**
 * How long a consumer had waited at its last empty poll. The wait begins when the load and the faults were over, but no
 * earlier than half of `patienceNs` before the consumer started, or got its last message.
 */
const waitedNs = ({ quietNs }: EndOfTest, { emptyPoll, activeNs }: Consumer): number =>
  (emptyPoll?.callNs ?? -1) - Math.max(quietNs, activeNs - patienceNs / 2);

/**
 * The consumers that seem to have read a log to its end: they got as far as the offset `reached`, and then had an empty
 * poll. That poll must not be earlier than `storedNs`, by which the missing message was in the log, and not earlier
 * than any poll that got further.
 */
function consumersAtEnd(end: EndOfTest, log: Log, reached: number, storedNs: number): readonly Consumer[] {
  const furtherPoll = end.latePolls.get(log)?.findLast(({ lastOffset }) => lastOffset > reached);
  const sinceNs = Math.max(furtherPoll?.callNs ?? 0, storedNs);
  const keyText = typeof log.key === "string" ? log.key : JSON.stringify(log.key);

  return end.consumers.filter((consumer) => {
    const hasLateEmptyPoll = (consumer.emptyPoll?.callNs ?? -1) >= sinceNs;
    const isFurthest = (consumer.reached.get(log) ?? -1) === reached;
    const hasBegun = consumer.isAfterSeek || consumer.reached.size > 0;
    return hasLateEmptyPoll && consumer.keys.has(keyText) && isFurthest && hasBegun;
  });
}

const endsOfBatches = (poll: Operation): readonly BatchEnd[] =>
  answerOf(poll).batches.map(({ key, pairs }) => ({ key, lastOffset: pairs.at(-1)?.[0] ?? -1, callNs: poll.callNs }));

/**
 * Takes a transaction that did not end with `ok`, and returns its sends if it may still be open. Even a failed one may
 * be, because its abort may not have reached the log. If an answer has shown one of its messages, this returns none.
 */
function undecidedSendsOf(logs: Logs, transaction: Operation) {
  const sends = sendsOf(transaction);
  return sends.every(({ key, value }) => logs.logOf(key).sends.get(value)?.seen === null) ? sends : [];
}

/** Follows the final polls. A poll that names its keys starts a new consumer for its process. */
function finalConsumersOf(logs: Logs): readonly Consumer[] {
  const consumers: Consumer[] = [];
  const byProcess = new Map<number, Consumer>();
  for (const poll of logs.ofKind("final")) {
    const { finalKeys: keys, isAfterSeek = false, batches } = answerOf(poll);
    if (keys === undefined) continue;

    if (keys.length > 0) {
      const reached = new Map<Log, number>();
      const started = { keys: new Set(keys), reached, isAfterSeek, activeNs: poll.callNs, emptyPoll: null };
      byProcess.set(poll.process, started);
      consumers.push(started);
    }
    const consumer = byProcess.get(poll.process);
    if (consumer === undefined) continue;

    for (const { key, pairs } of batches) consumer.reached.set(logs.logOf(key), pairs.at(-1)?.[0] ?? -1);
    if (batches.length > 0) {
      consumer.activeNs = poll.callNs;
      consumer.emptyPoll = null;
    } else if (poll.outcome === "ok") {
      consumer.emptyPoll = poll;
    }
  }
  return consumers;
}

// Whether polls could have found the messages of transactions that they do not show. Jepsen ends a
// test with final polls: after the last send, consumers go back to the beginning of all logs.
import { endOf, grouped, nodeOf, sequencesOf, show, unhealedFault } from "../../checker/index.js";
import type { Recorded, UnknownReason } from "../../checker/index.js";
import { countWhile, plural } from "../../common/index.js";
import { itemAt, toArray, lazySequence, type Operation } from "../../history/index.js";
import { patienceNs } from "./coverage.js";
import { isPolled, type Log } from "./log.js";
import type { Logs } from "./logs.js";
import { answerOf, sendsOf } from "./operations.js";
import { lacksSeeks, type Remarks } from "./transactions.js";

/**
 * The polls of Kafka are also empty while a log has no leader, and while a transaction before them is
 * open. This is twice the default time-out of a transaction.
 */
const longPatienceNs = 120e9;

/** A send without an offset lies between the sends before and after it. It is lost if polls show all between them. */
export function judgeUnplaced(logs: Logs): void {
  for (const log of logs.all.filter(({ unplaced }) => unplaced.length > 0)) {
    let sinceNs = -Infinity;
    let next = 0;
    /** The longest time of which the polls show all messages, and the poll that shows the last. */
    let span = { sinceNs: 0, untilNs: 0, poll: -1 };
    for (const record of log.records) {
      if (record.gapFrom > next) sinceNs = Infinity;
      next = record.offset + 1;
      const { callNs, index } = record.send;
      if (callNs - sinceNs >= span.untilNs - span.sinceNs && callNs > span.untilNs)
        span = { sinceNs, untilNs: callNs, poll: record.gapBy };
      sinceNs = Math.min(sinceNs, logs.returnsNs[index] ?? Infinity);
    }
    const lost = log.unplaced.find(({ send, doneNs }) => span.sinceNs < send.callNs && doneNs < span.untilNs);
    if (lost === undefined) continue;
    const poll = logs.at(span.poll);
    const why = `${nodeOf(poll)} showed a later message (${endOf(poll)}), and polls leave no room for it before that`;
    logs.mistakes.unplaced(log, lost, poll, why);
  }
}

/** A consumer in the final polls. */
interface Reader {
  readonly keys: ReadonlySet<string>;
  /** By log: the highest offset that it got. */
  readonly reached: Map<Log, number>;
  readonly isAfterSeek: boolean;
  /** When it began, or last got a message. */
  activeNs: number;
  /** Its last empty poll since then. */
  empty: Operation | null;
}

/**
 * Final polls go on until they have found all messages, or until the test gives up. So an empty one at their end is a
 * final read, and what lies behind it is lost. But they must have waited if Kafka has another reason for an empty poll.
 */
export function judgeFinalPolls(logs: Logs, run: Recorded): Remarks {
  const readers = readersOf(logs);
  const { others } = sequencesOf(run);
  const fault = others.findLast((event) => event.type === "runner");
  const unhealed = unhealedFault(others);
  const quietNs = Math.max(logs.lastSendNs, fault?.time ?? 0);
  // Only a few seconds of the wait may come before a consumer's start or its last message.
  const waitedNs = ({ empty, activeNs }: Reader) =>
    (empty?.callNs ?? -1) - Math.max(quietNs, activeNs - patienceNs / 2);
  const polls = logs.ofKind("polling");
  const begun = countWhile(polls.length, (at) => itemAt(polls, at).callNs <= quietNs);
  const latePolls = toArray(
    lazySequence(polls.length - begun, (at) => endsOfBatches(itemAt(polls, begun + at))),
  ).flat();
  const late = grouped(latePolls, ({ key }) => logs.logOf(key));
  const undecided = grouped(toArray(logs.ofKind("undecided")).flatMap(undecidedIn(logs)), ({ key }) => logs.logOf(key));
  const hasSeek = readers.some((one) => one.isAfterSeek);
  const unknown: UnknownReason[] = [];
  let unread = 0;
  for (const log of logs.all) {
    const reached = readers.reduce((max, one) => Math.max(max, one.reached.get(log) ?? -1), -1);
    const tail = log.records.slice(log.placeOf(reached + 1));
    unread += tail.filter((record) => (isPolled(record) ? hasSeek : !record.isAcknowledged)).length;
    unread += log.unplaced.filter(({ send }) => send.outcome !== "ok").length;
    // No open transaction hides a message that an earlier poll showed.
    const record = tail.find(isPolled) ?? tail[0];
    const unplaced = log.unplaced[0];
    const missing = record ?? unplaced;
    if (missing === undefined) continue;
    const mayBeOpen =
      (record === undefined || !isPolled(record)) &&
      (undecided.get(log) ?? []).some(({ offset }) => (offset ?? Infinity) > reached);
    const neededNs = (reader: Reader): number => {
      if ((mayBeOpen && logs.maxSteps > 1) || (fault !== undefined && reached < 0)) return longPatienceNs;
      // The first polls of a new consumer are often empty.
      return mayBeOpen || reader.reached.size === 0 ? patienceNs : 0;
    };
    // A consumer has not come to the end of the log if another is further, or if a later poll shows that there is more.
    const further = late.get(log)?.findLast(({ last }) => last > reached);
    const sinceNs = Math.max(further?.callNs ?? 0, record === undefined ? (unplaced?.doneNs ?? 0) : 0);
    const name = typeof log.key === "string" ? log.key : JSON.stringify(log.key);
    const [reader] = readers
      .filter((one) => (one.empty?.callNs ?? -1) >= sinceNs && one.keys.has(name))
      .filter((one) => (one.reached.get(log) ?? -1) === reached && (one.isAfterSeek || one.reached.size > 0))
      .toSorted((one, other) => waitedNs(other) - neededNs(other) - (waitedNs(one) - neededNs(one)));
    if (reader?.empty == null) continue;
    const empty = `the final polls of ${nodeOf(reader.empty)} are empty before ${show(missing.value)} of key ${show(log.key)}`;
    const early = `the file does not show that they went on for ${neededNs(reader) / 1e9} s after the load and the faults`;
    const whyEarly = unhealed ?? early;
    if (!reader.isAfterSeek || waitedNs(reader) < neededNs(reader) || unhealed !== null)
      unknown.push({ code: "not-settled", message: `${empty}, but ${reader.isAfterSeek ? whyEarly : lacksSeeks}` });
    else if (record !== undefined) logs.mistakes.unseen(log, record, reader.empty);
    else if (unplaced !== undefined) {
      const why = `the final polls of ${nodeOf(reader.empty)} have read to the end of the log (${endOf(reader.empty)})`;
      logs.mistakes.unplaced(log, unplaced, reader.empty, why);
    }
  }
  const unseen = logs.all.flatMap(({ key, unplaced }) =>
    unplaced.flatMap(({ send, value }) => (send.outcome === "ok" ? `${show(value)} of key ${show(key)}` : [])),
  );
  const message = `no poll shows ${unseen.length} of the messages that were acknowledged without an offset, such as ${unseen[0]}: they are lost, or very late`;
  if (unseen.length > 0) unknown.push({ code: "not-settled", message });
  const warning = `not judged: the last polls do not reach ${plural(unread, "message")} that only other polls prove to be committed`;
  return { warnings: unread === 0 ? [] : [warning], unknown: unknown.slice(0, 1) };
}

/** How far an operation has polled each log. */
const endsOfBatches = (poll: Operation) =>
  answerOf(poll).batches.map(({ key, pairs }) => ({ key, last: pairs.at(-1)?.[0] ?? -1, callNs: poll.callNs }));

/** The sends of a transaction that may still be open. Even an abort may not have reached the log. */
const undecidedIn = (logs: Logs) => (transaction: Operation) => {
  const sends = sendsOf(transaction);
  return sends.every(({ key, value }) => logs.logOf(key).sends.get(value)?.seen === null) ? sends : [];
};

function readersOf(logs: Logs): readonly Reader[] {
  const readers: Reader[] = [];
  const current = new Map<number, Reader>();
  for (const poll of logs.ofKind("final")) {
    const { finalKeys: keys, isAfterSeek = false, batches } = answerOf(poll);
    if (keys !== undefined && keys.length > 0) {
      const reached = new Map<Log, number>();
      const activeNs = poll.callNs;
      const reader = { keys: new Set(keys), reached, isAfterSeek, activeNs, empty: null };
      current.set(poll.process, reader);
      readers.push(reader);
    }
    const reader = current.get(poll.process);
    if (keys === undefined || reader === undefined) continue;
    for (const { key, pairs } of batches) reader.reached.set(logs.logOf(key), pairs.at(-1)?.[0] ?? -1);
    if (batches.length > 0) {
      reader.activeNs = poll.callNs;
      reader.empty = null;
    } else if (poll.outcome === "ok") reader.empty = poll;
  }
  return readers;
}

// Whether polls could have found the messages of transactions that they do not show. Jepsen ends a
// test with final polls: after the last send, consumers go back to the beginning of all logs.
import { endOf, getOrCreate, nodeOf, sequencesOf, show, type Recorded } from "../../checker/index.js";
import { plural, type Operation } from "../../history/index.js";
import { patienceNs } from "./coverage.js";
import { isPolled, type Log } from "./log.js";
import type { Logs } from "./logs.js";
import { answerOf, sendsOf } from "./operations.js";
import type { Remarks } from "./transactions.js";

/**
 * The polls of Kafka are also empty while a log has no leader, and while a transaction before them is
 * open. This is twice the default time-out of a transaction.
 */
const longPatienceNs = 120e9;

/** A send without an offset lies between the sends before and after it. It is lost if polls show all between them. */
export function judgeUnplaced(logs: Logs): void {
  for (const log of logs.all.filter(({ unplaced }) => unplaced.length > 0)) {
    let [sinceNs, next] = [-Infinity, 0];
    /** The longest time of which the polls show all messages, and the poll that shows the last. */
    let span = { sinceNs: 0, untilNs: 0, poll: -1 };
    for (const record of log.records) {
      if (record.gapFrom > next) sinceNs = Infinity;
      next = record.offset + 1;
      const { callNs, index } = record.send;
      if (callNs - sinceNs >= span.untilNs - span.sinceNs && callNs > span.untilNs)
        span = { sinceNs, untilNs: callNs, poll: record.gapBy };
      sinceNs = Math.min(sinceNs, logs.at(index).returnNs ?? Infinity);
    }
    const lost = log.unplaced.find(({ send, doneNs }) => span.sinceNs < send.callNs && doneNs < span.untilNs);
    if (lost === undefined) continue;
    const poll = logs.at(span.poll);
    const why = `${nodeOf(poll)} showed a later message (${endOf(poll)}), and polls leave no room for it before that`;
    logs.mistakes.unplaced(log, lost, poll, why);
  }
}

/** Adds a message to the mistakes if the final polls stay empty before it. Returns what no poll has reached. */
export function judgeFinalPolls(logs: Logs, run: Recorded): Remarks {
  const { reached, waits, hasFaults } = finalPollsOf(logs, run);
  const hasTransactions = logs.transactions.some(({ input }) => Array.isArray(input) && input.length > 1);
  const undecided = hasTransactions ? logs.transactions.filter(({ outcome }) => outcome !== "ok") : [];
  const mayBeOpen = new Set(
    undecided
      .flatMap(sendsOf)
      .flatMap(({ key, value }) => (logs.logOf(key).sends.get(value)?.seen === null ? logs.logOf(key) : [])),
  );
  let unread = 0;
  for (const log of logs.all) {
    const wait = waits.get(log);
    const tail = log.records.slice(log.placeOf((reached.get(log) ?? -1) + 1));
    unread += tail.filter((record) => (isPolled(record) ? waits.size > 0 : !record.isAcknowledged)).length;
    unread += log.unplaced.filter(({ send }) => send.outcome !== "ok").length;
    if (wait === undefined) continue;
    const neededNs = hasFaults && !reached.has(log) ? longPatienceNs : patienceNs;
    const hasWaited = wait.forNs >= (mayBeOpen.has(log) ? longPatienceNs : neededNs);
    // No open transaction hides a message that an earlier poll showed.
    const record = hasWaited ? tail[0] : wait.forNs >= neededNs ? tail.find(isPolled) : undefined;
    if (record !== undefined) logs.mistakes.unseen(log, record, wait.poll);
    else if (hasWaited && log.unplaced[0] !== undefined) {
      const why = `${nodeOf(wait.poll)} has read to the end of the log at ${endOf(wait.poll)}, long after the load`;
      logs.mistakes.unplaced(log, log.unplaced[0], wait.poll, why);
    }
  }
  const unseen = logs.all.flatMap(({ key, unplaced }) =>
    unplaced.flatMap(({ send, value }) => (send.outcome === "ok" ? `${show(value)} of key ${show(key)}` : [])),
  );
  const sentence = `no poll shows ${unseen.length} of the messages that were acknowledged without an offset, such as ${unseen[0]}: they are lost, or very late`;
  const warning = `not judged: the last polls do not reach ${plural(unread, "message")} that only earlier polls prove to be committed`;
  return {
    warnings: unread === 0 ? [] : [warning],
    unknown: unseen.length === 0 ? [] : [{ code: "not-settled", sentence }],
  };
}

/** By log: the highest offset in the final polls, and the empty one that came longest after the load and the faults. */
function finalPollsOf(logs: Logs, run: Recorded) {
  const reached = new Map<Log, number>();
  const consumers: { keys: readonly string[]; activeNs: number; poll: Operation; forNs: number }[] = [];
  const current = new Map<number, (typeof consumers)[number]>();
  const sends = logs.transactions.filter((one) => sendsOf(one).length > 0);
  const loadNs = sends.reduce((last, { returnNs, callNs }) => Math.max(last, returnNs ?? callNs), 0);
  const fault = sequencesOf(run).others.findLast((event) => event.type === "runner");
  const quietNs = Math.max(loadNs, fault?.type === "runner" ? fault.time : 0);
  for (const poll of logs.transactions) {
    const { finalKeys: keys, batches } = answerOf(poll);
    if (keys === undefined) continue;
    if (keys.length > 0) {
      const consumer = { keys, activeNs: poll.callNs, poll, forNs: 0 };
      current.set(poll.process, consumer);
      consumers.push(consumer);
    }
    for (const { key, pairs } of batches)
      reached.set(logs.logOf(key), Math.max(reached.get(logs.logOf(key)) ?? -1, pairs.at(-1)?.[0] ?? -1));
    const consumer = current.get(poll.process);
    if (consumer === undefined) continue;
    // A few empty polls prove nothing, so half of the wait must follow the consumer's start and its last message.
    const forNs = poll.callNs - Math.max(quietNs, consumer.activeNs - patienceNs / 2);
    if (batches.length > 0) Object.assign(consumer, { activeNs: poll.callNs, forNs: 0 });
    else if (poll.outcome === "ok") Object.assign(consumer, { poll, forNs });
  }
  const waits = new Map<Log, (typeof consumers)[number]>();
  for (const consumer of consumers.toSorted((one, other) => other.forNs - one.forNs))
    for (const key of consumer.keys) getOrCreate(waits, logs.logOf(key), () => consumer);
  return { reached, waits, hasFaults: fault !== undefined };
}

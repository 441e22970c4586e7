// Judges what only the whole history shows about transactions, for consumers at Kafka's `read_committed`.
// The anomalies, and what Kafka allows, are those of "Jepsen: Redpanda 21.10.1" and "Bufstream 0.1.0".
import { endOf, nodeOf, show, type UnknownReason } from "../../checker/index.js";
import { plural } from "../../common/index.js";
import { toArray, type Operation } from "../../history/index.js";
import { cycleOf, type Dependency } from "./cycles.js";
import { isPolled, type Log, type LogRecord } from "./log.js";
import type { Logs } from "./logs.js";
import { answerOf, sendsOf } from "./operations.js";

export interface Remarks {
  readonly warnings: readonly string[];
  readonly unknown: readonly UnknownReason[];
}

export const lacksSeeks = "this format does not record seeks and rebalances: pass history.edn";

/** Adds contradictions to the mistakes. Returns what it saw and did not judge. */
export function judgeTransactions(logs: Logs): Remarks {
  if (logs.maxSteps < 0) return { warnings: [], unknown: [] };
  for (const transaction of logs.ofKind("sending")) settle(logs, transaction);
  if (logs.hasMembers) judgeGroup(logs);
  const moves = toArray(logs.ofKind("moving")).flatMap((poll) =>
    answerOf(poll).batches.flatMap(({ key, from, pairs, position, isUnclear }) => {
      if (position === undefined) return [];
      const first = pairs[0]?.[0] ?? position;
      const isMove = first < position || (logs.logOf(key).from(position)?.offset ?? first) < (from ?? first);
      return isMove
        ? { isUnclear, example: `${nodeOf(poll)} at offset ${first} of key ${show(key)} (${endOf(poll)})` }
        : [];
    }),
  );
  const allowed = moves.filter((one) => !one.isUnclear);
  const unclear = moves.find((one) => one.isUnclear);
  const moved = `not judged: ${plural(allowed.length, "poll")} skipped messages or went back, as Kafka allows in a consumer group and after an abort, such as that of ${allowed[0]?.example}`;
  const lacking = `a poll of ${unclear?.example} skips messages or goes back, and ${lacksSeeks}`;
  // Maelstrom's history.edn has `[:poll]` in place of some answers.
  const unanswered = toArray(logs.ofKind("partial")).filter(({ outcome }) => outcome === "ok");
  const unlisted = `not judged: the file lacks the answers of ${plural(unanswered.length, "poll")} with the outcome ok; the history.txt of the same test may have them`;
  return {
    warnings: [
      ...(unanswered.length === 0 ? [] : [unlisted]),
      ...(allowed.length === 0 || logs.violations.length > 0 ? [] : [moved]),
      ...judgeCycles(logs),
    ],
    unknown: unclear === undefined ? [] : [{ code: "not-applicable", message: lacking }],
  };
}

/** A poll of one message proves that all of an indeterminate transaction was committed. */
function settle(logs: Logs, transaction: Operation): void {
  const { outcome, returnNs, process } = transaction;
  const steps = sendsOf(transaction).map(({ key, value, offset }) => ({ value, offset, log: logs.logOf(key) }));
  const seen = steps.map(({ log, value }) => log.sends.get(value)?.seen).find((one) => one !== null);
  if (outcome === "fail" || (outcome === "info" && seen === undefined)) return;
  for (const { log, value, offset } of steps) {
    const send = log.sends.get(value);
    if (send === undefined) continue;
    if (outcome === "info" && offset !== null) logs.place(log, { offset, value, by: send.index });
    if (send.seen === null) {
      const doneNs = returnNs ?? logs.at(seen?.by ?? send.index).returnNs ?? Infinity;
      log.unplaced.push({ value, send: transaction, doneNs });
      continue;
    }
    const record = log.from(send.seen.offset);
    if (record?.send === send) record.isAcknowledged = outcome === "ok";
    logs.follow(log, process, send.seen);
  }
}

/**
 * A group goes on where one of its members stopped. So it has lost a message if it was before that
 * message, a member begins behind it, and no poll shows it. Any other consumer may begin at the end.
 */
function judgeGroup(logs: Logs): void {
  const lowest = new Map<Log, number>();
  /** By the first message of a poll. Null if some poll was free to begin there. */
  const starts = new Map<LogRecord, { readonly log: Log; readonly poll: number; readonly since: number } | null>();
  const partial = logs.ofKind("partial").at(0);
  for (const poll of logs.ofKind("polling")) {
    const { batches, isMember = false } = answerOf(poll);
    for (const { key, from, pairs } of batches) {
      const log = logs.logOf(key);
      const first = pairs[0]?.[0] ?? Infinity;
      const record = log.from(first);
      const since = lowest.get(log) ?? Infinity;
      if (isMember && poll.outcome === "ok") lowest.set(log, Math.min(since, first));
      if (record === undefined || from !== null || (isMember && starts.has(record))) continue;
      // A poll whose answer the file lacks may have taken the messages in between.
      const mustGoOn = isMember && since < first && (poll.returnNs ?? Infinity) <= (partial?.callNs ?? Infinity);
      starts.set(record, mustGoOn ? { log, poll: poll.index, since } : null);
    }
  }
  for (const [{ offset }, start] of starts) {
    const before = start?.log.records[start.log.placeOf(offset) - 1];
    if (start !== null && before !== undefined && before.offset > start.since && !isPolled(before))
      logs.mistakes.passed(start.log, before, start.poll);
  }
}

/** No poll shows a message before its commit, so polls make no cycle. But sends take no locks, and may make one. */
function judgeCycles(logs: Logs): readonly string[] {
  const sendsWith = (holds: (from: number, to: number) => boolean): Dependency[] =>
    logs.all.flatMap((log) => {
      const fromOf = (at: number, to: number): number => log.records[at - 1]?.send.index ?? to;
      const edges = log.records.map(({ send: { index: to }, value }, at) => ({ from: fromOf(at, to), to, log, value }));
      return edges.filter(({ from, to }) => from !== to && holds(from, to));
    });
  // Real time implies all other dependencies, so they matter only for the description of a cycle.
  if (cycleOf(sendsWith((from, to) => logs.overlaps(from, to)).concat(logs.overlapping), logs) === null) return [];
  const polls: Dependency[] = [];
  for (const reader of logs.ofKind("polling"))
    for (const { key, pairs } of answerOf(reader).batches) {
      const log = logs.logOf(key);
      for (const [, value] of pairs) {
        const { index: from, callNs = Infinity } = log.sends.get(value) ?? {};
        const isKnown = polls.at(-1)?.from === from && polls.at(-1)?.to === reader.index;
        if (from !== undefined && !isKnown && callNs <= (reader.returnNs ?? Infinity))
          polls.push({ from, to: reader.index, log, value });
      }
    }
  const own = polls.find(({ from, to }) => from === to);
  if (own !== undefined) logs.mistakes.uncommitted([own]);
  const others = own === undefined ? polls : polls.filter(({ from, to }) => from !== to);
  const cycle = cycleOf(others, logs);
  if (cycle !== null) logs.mistakes.uncommitted(cycle);
  // A contradiction leaves no order of sends to speak of.
  if (logs.violations.length > 0) return [];
  const sends = sendsWith(() => true);
  const ofSends = cycleOf(sends, logs);
  const allowed = ofSends ?? cycleOf(sends.concat(polls), logs);
  if (allowed?.[0] === undefined) return [];
  const { log, value } = allowed[0];
  return [
    `not judged: Kafka does not isolate sends, and their order makes a cycle (${ofSends === null ? "G1c" : "G0"}), such as one through ${show(value)} of key ${show(log.key)}`,
  ];
}

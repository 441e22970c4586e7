// Whether the polls have shown all that they must. A poll may be stale or short, so a message that
// they do not reach is lost only if they still end before it after a long time.
import {
  unknownReason,
  grouped,
  sequencesOf,
  show,
  startOfPhase,
  withCommonestError,
  type Recorded,
  type UnknownReason,
} from "../../checker/index.js";
import { countWhile } from "../../common/index.js";
import { type Operation, type Sequence } from "../../history/index.js";
import { isPolled, type Log, type LogRecord } from "./log.js";
import type { Logs } from "./logs.js";
import { batchesOf } from "./operations.js";

/** As long as Maelstrom lets its nodes converge. */
export const patienceNs = 10e9;

/** What one final poll covers of one log. */
interface Stretch {
  readonly log: Log;
  readonly poll: Operation;
  readonly from: number;
  /** The last offset that it shows, if any. */
  readonly last: number | undefined;
}

interface Ending {
  readonly logs: Logs;
  readonly operations: Sequence<Operation>;
  /** When the final reads began. */
  readonly beganNs: number;
  /** The index of their first operation. */
  readonly first: number;
  readonly stretches: ReadonlyMap<Log, readonly Stretch[]>;
}

/** Returns the unknown reasons, and adds a lost message to the mistakes. */
export function judgeCoverage(logs: Logs, run: Recorded): readonly UnknownReason[] {
  const { operations, others } = sequencesOf(run);
  const beganNs = startOfPhase(others, "final-read") ?? Infinity;
  const first = countWhile(operations.length, (index) => (operations.at(index)?.callNs ?? 0) < beganNs);
  const stretches: Stretch[] = [];
  for (let index = first, poll; (poll = operations.at(index)) !== undefined; index++)
    for (const { key, from, pairs } of poll.function === "poll" ? batchesOf(poll) : [])
      if (from !== null)
        stretches.push({ log: logs.logOf(key), poll: { ...poll, output: null }, from, last: pairs.at(-1)?.[0] });
  const ending = { logs, operations, beganNs, first, stretches: grouped(stretches, ({ log }) => log) };
  const readsAll = beganNs !== Infinity && run.finalReads !== false && !logs.hasPollsOfSeveral;
  return readsAll ? throughEachNode(ending, run) : throughAnyPoll(ending);
}

/** The rule of Jepsen and Maelstrom: some poll must show each acknowledged message. */
function throughAnyPoll(ending: Ending): readonly UnknownReason[] {
  const unseen = ending.logs.all.flatMap((log) =>
    log.records.filter((record) => record.isAcknowledged && !isPolled(record)).map((record) => ({ log, record })),
  );
  const [oldest] = unseen.toSorted((one, other) => one.record.by - other.record.by);
  if (oldest === undefined) return [];
  const { log, record } = oldest;
  const node = ending.operations.at(record.by)?.node;
  const own = ending.stretches.get(log)?.filter(({ poll }) => poll.node === node && poll.outcome === "ok");
  judgeUnseen(ending.logs, record, own ?? [], ending.beganNs);
  const message = `no poll shows ${unseen.length} of the acknowledged messages, such as ${named(log, record)}: they are lost, or very late`;
  return [{ code: "not-settled", message }];
}

/** The final polls through each node must show each message that was acknowledged, or polled before them. */
function throughEachNode(ending: Ending, run: Recorded): readonly UnknownReason[] {
  const { nodes = [], clientsRoute, onlyLeaderServes } = run;
  const readers = clientsRoute === true || onlyLeaderServes === true || nodes.length === 0 ? [null] : nodes;
  const hadTime = run.isUnsettled !== true && (run.interrupted ?? null) === null;
  const gaps = ending.logs.all.flatMap((log) => {
    const all = ending.stretches.get(log) ?? [];
    const required = log.records.filter(({ isAcknowledged, by }) => isAcknowledged || by < ending.first);
    const unseen = firstOutside(all, required);
    if (unseen !== undefined && hadTime) {
      const seenNs = ending.operations.at(unseen.by)?.returnNs ?? Infinity;
      judgeUnseen(ending.logs, unseen, all, Math.max(ending.beganNs, seenNs));
    }
    return readers.flatMap((node) => {
      const own = all.filter(({ poll }) => node === null || poll.node === node);
      const record = firstOutside(own, required);
      return record === undefined ? [] : { log, node, own, record };
    });
  });
  return gaps.slice(0, 1).map(({ log, node, own, record }) => {
    const through = node === null ? "" : ` through ${node}`;
    const error = withCommonestError(own.map(({ poll }) => poll));
    return unknownReason("final-reads-missing", `the final polls${through} do not reach ${named(log, record)}${error}`);
  });
}

/** The first of these ascending records that no stretch covers. */
function firstOutside(stretches: readonly Stretch[], records: readonly LogRecord[]): LogRecord | undefined {
  const ahead = stretches.toSorted((one, other) => other.from - one.from);
  let reach = -Infinity;
  return records.find(({ offset }) => {
    while (reach < offset && (ahead.at(-1)?.from ?? Infinity) <= offset) reach = ahead.pop()?.last ?? reach;
    return reach < offset;
  });
}

function judgeUnseen(logs: Logs, record: LogRecord, stretches: readonly Stretch[], sinceNs: number): void {
  const latest = stretches.findLast(({ from }) => from <= record.offset);
  // A poll that returns something may only be slow.
  if (latest?.poll.outcome !== "ok" || latest.last !== undefined) return;
  if (latest.poll.callNs - sinceNs >= patienceNs) logs.mistakes.unseen(latest.log, record, latest.poll);
}

const named = ({ key }: Log, { value, offset }: LogRecord): string =>
  `${show(value)} at offset ${offset} of key ${show(key)}`;

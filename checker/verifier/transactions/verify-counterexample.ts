// Checks that a few steps of a history break an isolation level. It states what the level requires
// of an order of their snapshots and commits, and searches all orders. It shares no code with the
// engines, and does not look at their cycle.
import type { TransactionHistory } from "../../../history/index.js";
import type { IsolationLevel } from "../../common/isolation.js";
import { definitions, type Definition, type View } from "./definitions.js";
import { excerptOf, type Excerpt, type KeptSteps, type Read, type Step, type Write } from "./excerpt.js";
import { hasOrder, type Before, type Constraint } from "./order-search.js";

/** The number of constraints grows with the square of this. */
const maxSteps = 400;

/**
 * `confirmed`: no order explains the kept steps, so none explains the history. `refuted`: they do
 * not prove that. `not checked`: they are too many, or the search needs more than `maxWork`.
 */
export function verifyCounterexample(
  history: TransactionHistory,
  level: IsolationLevel,
  kept: KeptSteps,
  maxWork = 2_000_000,
): "confirmed" | "refuted" | "not checked" {
  if (Math.max(kept.size, [...kept.values()].flat().length) > maxSteps) return "not checked";
  const definition = definitions[level];
  const excerpt = excerptOf(history, kept, definition.sees === "anything");
  if (excerpt === null) return "refuted";
  if (excerpt.hasGarbage || !excerpt.reads.every((read) => isPossible(excerpt, read))) return "confirmed";
  const constraints =
    definition.guarantee === undefined
      ? constraintsOfLevel(excerpt, definition)
      : constraintsOfGuarantee(excerpt, definition.guarantee);
  const found = hasOrder([...constraints], maxWork);
  return found === null ? "not checked" : found ? "refuted" : "confirmed";
}

const anyOf = (...options: Before[]): Constraint => ({ options });
const impossible = anyOf();
const commitOf = (transaction: number): number => 2 * transaction + 1;
const snapshotOf = (transaction: number, sees: View): number => commitOf(transaction) - Number(sees === "snapshot");

/** What every level requires of a read, in any order. */
function isPossible({ isList, writes, reads, committed }: Excerpt, read: Read): boolean {
  const { shows } = read;
  const writesBefore = ({ transaction, key, step }: Step): Write[] =>
    writes.filter((write) => write.transaction === transaction && write.key === key && write.step < step);
  const own = writesBefore(read).slice(isList ? 0 : -1);
  if (own.some((write, at) => shows.at(at - own.length) !== write)) return false;
  if (shows.some((write) => write.transaction === read.transaction && write.step > read.step)) return false;
  if (!isList) return true;
  return shows.every((write, at) => {
    const earlier = committed.has(write.transaction) ? writesBefore(write).at(-1) : undefined;
    return (
      shows.indexOf(write) === at &&
      (earlier === undefined || shows.lastIndexOf(earlier, at) >= 0) &&
      reads.every((other) => other.key !== read.key || (other.shows[at] ?? write) === write)
    );
  });
}

function committedWrites({ writes, committed }: Excerpt, key: number): Write[] {
  return writes.filter((write) => write.key === key && committed.has(write.transaction));
}

/** The pairs of committed writes whose order a list or the version numbers show. */
function* shownOrders(excerpt: Excerpt): Generator<readonly [Write, Write]> {
  for (const key of new Set(excerpt.writes.map((write) => write.key))) {
    const writes = committedWrites(excerpt, key);
    const list = [...new Set(excerpt.reads.flatMap((read) => (read.key === key ? read.shows : [])))];
    const places = writes.map((write) => (excerpt.isList ? [...list, write].indexOf(write) : write.version));
    for (const [at, one] of writes.entries())
      for (const [otherAt, other] of writes.entries())
        if ((places[at] ?? NaN) < (places[otherAt] ?? NaN)) yield [one, other];
  }
}

function precedes(history: TransactionHistory, one: number, other: number, follows: Definition["follows"]): boolean {
  const { process, time, returnNs, callNs } = history;
  if (returnNs[one] === Infinity) return false;
  if (follows !== undefined && one < other && process[one] === process[other]) return true;
  return follows === "real time" && time !== "none" && (returnNs[one] ?? 0) < (callNs[other] ?? 0);
}

/** With the view `rivals`, the order stays partial: a transaction sees all that precede it. */
function* constraintsOfLevel(excerpt: Excerpt, { sees, follows }: Definition): Generator<Constraint> {
  const { history, committed } = excerpt;
  const before = (one: number, other: number): Before => [commitOf(one), snapshotOf(other, sees)];
  for (const transaction of committed) {
    if (sees === "snapshot") yield anyOf([snapshotOf(transaction, sees), commitOf(transaction)]);
    // The nearest ones come first, because they imply most of the others.
    for (const other of [...committed].reverse())
      if (precedes(history, other, transaction, follows)) yield anyOf(before(other, transaction));
  }
  for (const [one, other] of shownOrders(excerpt))
    if (one.transaction !== other.transaction) yield anyOf(before(one.transaction, other.transaction));
  if (sees === "anything") return;
  for (const read of excerpt.reads) yield* constraintsOfRead(excerpt, read, sees);
  if (sees !== "rivals" && sees !== "snapshot") return;
  for (const { transaction: one, key } of excerpt.writes)
    for (const { transaction: other } of committedWrites(excerpt, key))
      if (one < other && committed.has(one)) yield anyOf(before(one, other), before(other, one));
}

function* constraintsOfRead(excerpt: Excerpt, read: Read, sees: View): Generator<Constraint> {
  const { transaction: reader, key, shows } = read;
  const snapshot = snapshotOf(reader, sees);
  const source = excerpt.isList ? undefined : shows[0]?.transaction;
  if (source === reader) return;
  const foreign = shows.filter(({ transaction }) => transaction !== reader);
  if (foreign.at(-1)?.isFinal === false) yield impossible;
  for (const { transaction } of foreign)
    yield excerpt.committed.has(transaction) ? anyOf([commitOf(transaction), snapshot]) : impossible;
  if (sees === "commits") return;
  const past = sees === "earlier sources" || sees === "sources" || sees === "past" ? pastOf(excerpt, read, sees) : null;
  for (const { transaction: missed } of committedWrites(excerpt, key)) {
    if (missed === reader || shows.some(({ transaction }) => transaction === missed)) continue;
    // The reader does not see this writer, or the value that it read has replaced the write.
    const replaced: Before[] = source === undefined ? [] : [[commitOf(missed), commitOf(source)]];
    if (sees === "rivals") yield { options: replaced, when: [commitOf(missed), snapshot] };
    else if (past === null) yield anyOf([snapshot, commitOf(missed)], ...replaced);
    else if (past.has(missed)) yield anyOf(...replaced);
  }
}

function pastOf({ history, reads, committed }: Excerpt, { transaction, step }: Read, sees: View): ReadonlySet<number> {
  const past = new Set([transaction]);
  const counted = sees === "earlier sources" ? reads.filter((read) => read.step <= step) : reads;
  for (const one of past) {
    for (const read of counted)
      if (read.transaction === one) for (const write of read.shows) past.add(write.transaction);
    if (sees !== "past") break;
    for (const other of committed) if (precedes(history, other, one, "session")) past.add(other);
  }
  return past;
}

/** The events are the writes that made a version, and the initial state. */
function* constraintsOfGuarantee(
  excerpt: Excerpt,
  [earlier, later]: NonNullable<Definition["guarantee"]>,
): Generator<Constraint> {
  const { history, isList, committed } = excerpt;
  const initial = -1;
  const isVersion = (write: Write): boolean => committed.has(write.transaction) && (isList || write.isFinal);
  const steps = {
    write: excerpt.writes.filter(isVersion).map((write) => ({ ...write, event: write.step })),
    read: excerpt.reads
      .filter(({ shows }) => isList || shows.every(isVersion))
      .map((read) => ({ ...read, event: read.shows.findLast(isVersion)?.step ?? initial })),
  };
  for (const { event } of steps.write) yield anyOf([initial, event]);
  for (const [one, other] of shownOrders(excerpt)) yield anyOf([one.step, other.step]);
  for (const one of steps[earlier])
    for (const other of steps[later]) {
      if (one.key !== other.key || !precedes(history, one.transaction, other.transaction, "session")) continue;
      if (later === "write" || one.event !== other.event) yield anyOf([one.event, other.event]);
    }
}

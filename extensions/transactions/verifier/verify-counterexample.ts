// Checks a counterexample: that a few steps (single reads or writes) of a history break an isolation level. It cuts
// those steps out (excerpt.ts), states what the level requires of the order of their snapshots and commits, and
// searches all orders (order-search.ts). It shares no code with the engines, and does not look at the cycle that they
// found.
import type { TransactionHistory } from "../history/transaction-history.js";
import type { IsolationLevel } from "../../../checker/index.js";
import { definitions, type Definition, type View } from "./definitions.js";
import { committedWrites, excerptOf, precedes, shownOrders } from "./excerpt.js";
import type { Excerpt, KeptSteps, Read, KeyAccess, Write } from "./excerpt.js";
import { hasOrder, type Before, type Constraint } from "./order-search.js";
import { breaksGuarantee } from "./verify-guarantee.js";

/**
 * A counterexample with more steps than this is not checked, because the number of constraints grows with the square of
 * its steps.
 */
const maxSteps = 400;

/**
 * Returns `confirmed` if no order explains the kept steps, so that none explains the history. Returns `refuted` if the
 * steps do not prove that, and `not checked` if they are too many, or if the search needs more than `maxWork`.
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

  if (definition.guarantee !== undefined)
    return breaksGuarantee(excerpt, definition.guarantee) ? "confirmed" : "refuted";

  const found = hasOrder([...constraintsOfLevel(excerpt, definition)], maxWork);
  if (found === null) return "not checked";
  return found ? "refuted" : "confirmed";
}

const anyOf = (...options: Before[]): Constraint => ({ options });
const impossible = anyOf();

/**
 * The events of the search are numbers: 2 · transaction for a snapshot, and one more for a commit. At a level without
 * snapshots, a transaction reads at its commit, so both are the same event.
 */
const commitOf = (transaction: number): number => 2 * transaction + 1;
const snapshotOf = (transaction: number, sees: View): number => commitOf(transaction) - Number(sees === "snapshot");

/**
 * Whether a read meets what every level requires, in any order. It shows its transaction's earlier writes and none of
 * the later ones. A list has no element twice, keeps each transaction's order of appends, and agrees with other reads.
 */
function isPossible({ isList, writes, reads, committed }: Excerpt, read: Read): boolean {
  const { shows } = read;
  const writesBefore = ({ transaction, key, step }: KeyAccess): Write[] =>
    writes.filter((write) => write.transaction === transaction && write.key === key && write.step < step);
  const ownWrites = writesBefore(read).slice(isList ? 0 : -1);
  // The read must end with its own transaction's earlier appends, or be its last earlier write of a register.
  if (ownWrites.some((write, index) => shows.at(index - ownWrites.length) !== write)) return false;
  if (shows.some((write) => write.transaction === read.transaction && write.step > read.step)) return false;

  if (!isList) return true;
  return shows.every((write, index) => {
    const earlier = committed.has(write.transaction) ? writesBefore(write).at(-1) : undefined;
    return (
      shows.indexOf(write) === index &&
      (earlier === undefined || shows.lastIndexOf(earlier, index) >= 0) &&
      reads.every((otherRead) => otherRead.key !== read.key || (otherRead.shows[index] ?? write) === write)
    );
  });
}

/**
 * What a level requires of the order. With the view `rivals` (definitions.ts), the order that is searched is partial,
 * and says who sees whom: a transaction sees exactly those that precede it.
 */
function* constraintsOfLevel(excerpt: Excerpt, { sees, follows }: Definition): Generator<Constraint> {
  const { history, committed } = excerpt;
  const before = (earlier: number, later: number): Before => [commitOf(earlier), snapshotOf(later, sees)];
  for (const transaction of committed) {
    if (sees === "snapshot") yield anyOf([snapshotOf(transaction, sees), commitOf(transaction)]);
    // The latest predecessors come first. Their constraints imply most of those of the earlier predecessors, which the
    // search then finds met already.
    for (const predecessor of [...committed].reverse())
      if (precedes(history, predecessor, transaction, follows)) yield anyOf(before(predecessor, transaction));
  }

  for (const [first, second] of shownOrders(excerpt))
    if (first.transaction !== second.transaction) yield anyOf(before(first.transaction, second.transaction));

  if (sees === "anything") return;
  for (const read of excerpt.reads) yield* constraintsOfRead(excerpt, read, sees);

  if (sees !== "rivals" && sees !== "snapshot") return;
  // Of two transactions that write the same key, one must see the other.
  for (const { transaction: writer, key } of excerpt.writes)
    for (const { transaction: rival } of committedWrites(excerpt, key))
      if (writer < rival && committed.has(writer)) yield anyOf(before(writer, rival), before(rival, writer));
}

/** The writers that a read shows commit before it, and those that it misses must not be visible to it. */
function* constraintsOfRead(excerpt: Excerpt, read: Read, sees: View): Generator<Constraint> {
  const { transaction: reader, key, shows } = read;
  const snapshot = snapshotOf(reader, sees);
  const registerSource = excerpt.isList ? undefined : shows[0]?.transaction;
  if (registerSource === reader) return;

  const writesOfOthers = shows.filter(({ transaction }) => transaction !== reader);
  // A read must not return a value that its writer overwrote before it committed.
  if (writesOfOthers.at(-1)?.isFinal === false) yield impossible;
  for (const { transaction } of writesOfOthers)
    yield excerpt.committed.has(transaction) ? anyOf([commitOf(transaction), snapshot]) : impossible;

  if (sees === "commits") return;
  const past = sees === "earlier sources" || sees === "sources" || sees === "past" ? pastOf(excerpt, read, sees) : null;
  for (const { transaction: missed } of committedWrites(excerpt, key)) {
    if (missed === reader || shows.some(({ transaction }) => transaction === missed)) continue;
    // The read does not show this writer. So either the reader does not see it, or the value that was read is newer.
    const replaced: Before[] = registerSource === undefined ? [] : [[commitOf(missed), commitOf(registerSource)]];
    if (sees === "rivals") yield { options: replaced, when: [commitOf(missed), snapshot] };
    else if (past === null) yield anyOf([snapshot, commitOf(missed)], ...replaced);
    else if (past.has(missed)) yield anyOf(...replaced);
  }
}

/** The transactions that a read must see under the views `earlier sources`, `sources` and `past`. */
function pastOf({ history, reads, committed }: Excerpt, { transaction, step }: Read, sees: View): ReadonlySet<number> {
  const past = new Set([transaction]);
  const counted = sees === "earlier sources" ? reads.filter((read) => read.step <= step) : reads;
  for (const member of past) {
    for (const read of counted)
      if (read.transaction === member) for (const write of read.shows) past.add(write.transaction);
    if (sees !== "past") break;
    for (const predecessor of committed) if (precedes(history, predecessor, member, "session")) past.add(predecessor);
  }
  return past;
}

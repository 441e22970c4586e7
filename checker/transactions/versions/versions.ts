// The order of each key's writes, where the history shows it.
//
// For a list, the longest read shows the order of all appends in it (Kingsbury and Alvaro, "Elle", 2020). The committed
// appends that no read shows are "unseen": they come after all others, in an unknown order. For a register, the
// database's version numbers give the order.
import { sortByTime } from "../../common/sort-by-time.js";
import { emptyColumn, lastValueOf, roles, type Facts } from "../common/facts.js";

export interface Versions {
  readonly facts: Facts;
  /**
   * The steps of committed writes, key after key. Each key has first its writes in their known order, and then its
   * unseen appends, in any order.
   */
  readonly writes: Int32Array;
  /** By key: the index in `writes` at which its writes begin. The entry of the next key is their end. */
  readonly firstWrite: Int32Array;
  /** By key: the index in `writes` at which its unseen appends begin. */
  readonly firstUnseen: Int32Array;
  /**
   * By step: for a write, its index in `writes`; for a read, the index of the first write that it misses.
   * So a write comes before the steps of its key with a larger index. All unseen appends of a key share one index.
   * A write that made no version, and a register's read of such a write, have -1.
   */
  readonly place: Int32Array;
}

/** Returns null for registers, unless each committed write has a version number of its own. */
export function versionsOf(facts: Facts): Versions | null {
  const { model, version, keyCount } = facts.history;
  if (model === "rw-register" && version === null) return null;
  const versions = {
    facts,
    ...writesByKey(facts),
    firstUnseen: new Int32Array(keyCount),
    place: emptyColumn(facts.role.length),
  };
  if (model === "list-append") for (let key = 0; key < keyCount; key++) orderList(versions, key);
  else if (!orderRegisters(versions)) return null;
  placeOtherSteps(versions);
  return versions;
}

/** Groups the writes by key. A key's unseen appends come last. */
function writesByKey({ history, role, committed, transactionOf, writeOf, readOf }: Facts) {
  const { key, keyCount, valueCount } = history;
  const isList = history.model === "list-append";
  const firstWrite = new Int32Array(keyCount + 1);
  const unordered = new Int32Array(valueCount);
  let count = 0;

  for (let value = 0; value < valueCount; value++) {
    const step = writeOf[value] ?? -1;
    const isShown = isList && readOf[value] !== -1;
    if (step < 0 || committed[transactionOf[step] ?? 0] === 0 || (!isShown && role[step] !== roles.finalWrite))
      continue;
    const next = (key[step] ?? 0) + 1;
    firstWrite[next] = (firstWrite[next] ?? 0) + 1;
    if (!isShown) unordered[count++] = step;
  }
  for (let next = 1; next <= keyCount; next++) firstWrite[next] = (firstWrite[next] ?? 0) + (firstWrite[next - 1] ?? 0);

  const writes = new Int32Array(firstWrite[keyCount] ?? 0);
  const ends = firstWrite.slice(1);
  while (count > 0) {
    const step = unordered[--count] ?? 0;
    const stepKey = key[step] ?? 0;
    const slot = (ends[stepKey] ?? 0) - 1;
    ends[stepKey] = slot;
    writes[slot] = step;
  }
  return { writes, firstWrite };
}

/** Orders a key's appends as its longest read shows them. */
function orderList({ facts, writes, firstWrite, firstUnseen, place }: Versions, key: number): void {
  const { firstValue, values } = facts.history;
  const read = facts.longestRead[key] ?? -1;
  let next = firstWrite[key] ?? 0;
  for (let at = read < 0 ? 0 : (firstValue[read] ?? 0), end = firstValue[read + 1] ?? 0; at < end; at++) {
    const write = facts.writeOf[values[at] ?? 0] ?? 0;
    if (facts.committed[facts.transactionOf[write] ?? 0] !== 1) continue;
    place[write] = next;
    writes[next++] = write;
  }
  firstUnseen[key] = next;
}

/** Sorts each key's writes by their version numbers. Returns false if those leave the order of two writes open. */
function orderRegisters({ facts: { history }, writes, firstWrite, firstUnseen, place }: Versions): boolean {
  const numbers = new Float64Array(place.length);
  for (const write of writes) numbers[write] = history.version?.[lastValueOf(history, write)] ?? NaN;
  firstUnseen.set(firstWrite.subarray(1));
  for (let key = 0; key < history.keyCount; key++) {
    const first = firstWrite[key] ?? 0;
    const end = firstUnseen[key] ?? 0;
    sortByTime(writes, numbers, first, end);
    for (let at = first; at < end; at++) {
      const write = writes[at] ?? 0;
      if (at > first && !((numbers[writes[at - 1] ?? 0] ?? NaN) < (numbers[write] ?? NaN))) return false;
      place[write] = at;
    }
  }
  return true;
}

/** Gives a `versionIndex` to the reads, and to the appends that no read shows. */
function placeOtherSteps({ facts, firstWrite, firstUnseen, place }: Versions): void {
  const { history, committed, transactionOf, writeOf } = facts;
  const { key, isWrite, firstValue, values } = history;
  const isList = history.model === "list-append";
  for (let step = 0; step < place.length; step++) {
    if (place[step] !== -1 || committed[transactionOf[step] ?? 0] === 0) continue;
    if (isWrite[step] === 1) {
      if (isList) place[step] = firstUnseen[key[step] ?? 0] ?? 0;
      continue;
    }
    const start = firstValue[step] ?? 0;
    const end = firstValue[step + 1] ?? 0;
    let seen = -1;
    for (let at = end - 1; at >= start && seen < 0; at--) seen = place[writeOf[values[at] ?? 0] ?? 0] ?? -1;
    if (seen >= 0) place[step] = seen + 1;
    else if (isList || start === end) place[step] = firstWrite[key[step] ?? 0] ?? 0;
  }
}

/** The transaction of the write at an index of `writes`. */
export function writerAt({ facts, writes }: Versions, place: number): number {
  return facts.transactionOf[writes[place] ?? 0] ?? 0;
}

// The order of each key's writes, where the history shows it. Each write in that order makes a new version of the key.
// A step is one read or write of a transaction; see common/facts.ts.
//
// For a list, the longest read shows the order of all appends in it (Kingsbury and Alvaro, "Elle", 2020). The committed
// appends that no read shows are "unseen": they come after all others, in an unknown order. For a register, the
// database's version numbers give the order.
import { sortByTime } from "../../../../checker/index.js";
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
  readonly versionIndex: Int32Array;
}

/**
 * Finds the order of each key's writes. For registers, returns null unless the database's version numbers order all
 * committed writes of each key.
 */
export function versionsOf(facts: Facts): Versions | null {
  const { model, version, keyCount } = facts.history;
  if (model === "rw-register" && version === null) return null;
  const versions = {
    facts,
    ...writesByKey(facts),
    firstUnseen: new Int32Array(keyCount),
    versionIndex: emptyColumn(facts.role.length),
  };
  if (model === "list-append") for (let key = 0; key < keyCount; key++) orderList(versions, key);
  else if (!orderRegisters(versions)) return null;
  indexOtherSteps(versions);
  return versions;
}

/**
 * Reserves a range of `writes` for each key. Fills in the writes of registers, and for lists only the unseen appends,
 * at the end of the range. `orderList` fills in the other appends.
 */
function writesByKey({ history, role, committed, transactionOf, writeOf, firstReadOf }: Facts) {
  const { key, keyCount, valueCount } = history;
  const isList = history.model === "list-append";
  const firstWrite = new Int32Array(keyCount + 1);
  const unordered = new Int32Array(valueCount);
  let count = 0;

  for (let value = 0; value < valueCount; value++) {
    const step = writeOf[value] ?? -1;
    const isShown = isList && firstReadOf[value] !== -1;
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
function orderList({ facts, writes, firstWrite, firstUnseen, versionIndex }: Versions, key: number): void {
  const { firstValue, values } = facts.history;
  const read = facts.longestRead[key] ?? -1;
  let next = firstWrite[key] ?? 0;
  for (let index = read < 0 ? 0 : (firstValue[read] ?? 0), end = firstValue[read + 1] ?? 0; index < end; index++) {
    const write = facts.writeOf[values[index] ?? 0] ?? 0;
    if (facts.committed[facts.transactionOf[write] ?? 0] !== 1) continue;
    versionIndex[write] = next;
    writes[next++] = write;
  }
  firstUnseen[key] = next;
}

/** Sorts each key's writes by their version numbers. Returns false if those leave the order of two writes open. */
function orderRegisters({ facts: { history }, writes, firstWrite, firstUnseen, versionIndex }: Versions): boolean {
  const numbers = new Float64Array(versionIndex.length);
  for (const write of writes) numbers[write] = history.version?.[lastValueOf(history, write)] ?? NaN;
  firstUnseen.set(firstWrite.subarray(1));
  for (let key = 0; key < history.keyCount; key++) {
    const first = firstWrite[key] ?? 0;
    const end = firstUnseen[key] ?? 0;
    // `sortByTime` sorts by any column of numbers. Here it gets the version numbers.
    sortByTime(writes, numbers, first, end);
    for (let index = first; index < end; index++) {
      const write = writes[index] ?? 0;
      if (index > first && !((numbers[writes[index - 1] ?? 0] ?? NaN) < (numbers[write] ?? NaN))) return false;
      versionIndex[write] = index;
    }
  }
  return true;
}

/** Gives a `versionIndex` to the reads, and to the appends that no read shows. */
function indexOtherSteps({ facts, firstWrite, firstUnseen, versionIndex }: Versions): void {
  const { history, committed, transactionOf, writeOf } = facts;
  const { key, isWrite, firstValue, values } = history;
  const isList = history.model === "list-append";
  for (let step = 0; step < versionIndex.length; step++) {
    if (versionIndex[step] !== -1 || committed[transactionOf[step] ?? 0] === 0) continue;
    if (isWrite[step] === 1) {
      if (isList) versionIndex[step] = firstUnseen[key[step] ?? 0] ?? 0;
      continue;
    }
    const start = firstValue[step] ?? 0;
    const end = firstValue[step + 1] ?? 0;
    let seen = -1;
    for (let index = end - 1; index >= start && seen < 0; index--)
      seen = versionIndex[writeOf[values[index] ?? 0] ?? 0] ?? -1;
    if (seen >= 0) versionIndex[step] = seen + 1;
    else if (isList || start === end) versionIndex[step] = firstWrite[key[step] ?? 0] ?? 0;
  }
}

/** The transaction of the write at an index of `writes`. */
export function writerAt({ facts, writes }: Versions, index: number): number {
  return facts.transactionOf[writes[index] ?? 0] ?? 0;
}

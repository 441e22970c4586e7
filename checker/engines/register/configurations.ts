// The sets of configurations that the sweep (sweep.ts) works on. A configuration is one way in which the history so far
// can have been linearized. One configuration "dominates" another if it allows every future that the other allows. A
// set drops dominated members, which is what keeps the search small.
//
// A configuration is a row of integers ("cells") in one typed array:
//
//   0  2 · the register's value, + 1 when the next operation must be a cas that expects this value
//   1  how many unknown plain writes were called before the last plain write, and so fit into the gap
//   2  the newest entry of its log of writes (write-log.ts)
//   3  its level, the number of returns that it has passed; only rows of one level are compared
//
// Four bit sets follow, of 32 bits to a cell. Each open operation has a "slot", the index of its bit. A write has that
// bit in the first two sets, and a read in the last two:
//
//   the open writes that are linearized
//   the other open plain writes that fit into the gap
//   the open reads that are linearized
//   the other open reads that fit into the gap
//
// The last cells count how many unknown operations of each kind are used up.
//
// An "open" operation is called and has not returned, an "unknown" one is indeterminate, and a "plain" write is one
// that is no cas. Writes of one "kind" have the same effect. The "gap" is the place just before the last plain write,
// where a write can still be inserted without changing the current value (see extension.ts).

/** The offsets within a row, and the relations between kinds of indeterminate operations. */
export interface Layout {
  /** The number of cells in a bit set of writes, and in one of reads. */
  readonly writeWords: number;
  readonly readWords: number;
  /** The offset of the first count of unknown operations. */
  readonly counts: number;
  /**
   * Three numbers for each value that unknown operations write, all of them offsets in a row: that of the count of its
   * plain writes (or -1 if it has none), and the start and the end of the counts of the kinds of cas that write it.
   */
  readonly targets: Int32Array;
  /** The number of cells in a row. */
  readonly size: number;
}

const bitsPerWord = 32;

/** The number of cells in a bit set with this many slots. */
export function wordsFor(slots: number): number {
  return Math.ceil(slots / bitsPerWord);
}

/** The offsets of the cells 0 to 3 that are described at the top of this file, and of the first bit set. */
export const valueCell = 0;
/** Cell 1. Its count marks the edge of the gap: unknown plain writes that were called later do not fit into it. */
export const edgeCell = 1;
export const logCell = 2;
export const levelCell = 3;
export const firstWord = 4;

const minBuckets = 64;
/** A row that another one dominates is "superseded": this marker is written into its value cell. */
export const superseded = -1;

const emptyLayout: Layout = {
  writeWords: 0,
  readWords: 0,
  counts: firstWord,
  targets: new Int32Array(0),
  size: firstWord,
};

export class ConfigurationSet {
  /** All rows, one after the other. Superseded rows stay among them until `compact`. */
  rows: Int32Array = new Int32Array(0);
  /** The number of rows, including the superseded ones. */
  length = 0;
  /** The number of rows that are not superseded. */
  size = 0;
  #layout: Layout = emptyLayout;
  /** The number of cells in a row. */
  #stride = 0;
  /**
   * A hash table with chaining. `#heads` has each bucket's first row + 1, and `#next` links the other rows. A bucket
   * counts only if its stamp is the current `#stamp`, so that `clear` need not touch the table.
   */
  #heads = new Int32Array(minBuckets);
  #stamps = new Int32Array(minBuckets);
  #stamp = 1;
  #next: Int32Array = new Int32Array(minBuckets);
  /** For each row, its hash. */
  #hashes: Int32Array = new Int32Array(minBuckets);

  /** Empties the set, and prepares it for rows of another layout. */
  reset(layout: Layout): void {
    this.#layout = layout;
    this.#stride = layout.size;
    if (this.rows.length < layout.size) this.rows = new Int32Array(minBuckets * layout.size);
    this.clear();
  }

  get bytes(): number {
    return 4 * (this.rows.length + 2 * this.#next.length + 2 * this.#heads.length);
  }

  clear(): void {
    this.length = 0;
    this.size = 0;
    this.#stamp += 1;
  }

  /** Makes room for one more row, and returns its offset. */
  #reserveRow(): number {
    const offset = this.length * this.#stride;
    if (offset + this.#stride > this.rows.length) this.rows = doubled(this.rows);
    if (this.length === this.#next.length) {
      this.#next = doubled(this.#next);
      this.#hashes = doubled(this.#hashes);
    }
    return offset;
  }

  /**
   * Adds a copy of the row, and supersedes the members that it dominates. Returns false, and adds nothing, if a member
   * dominates the row. `exact` is a bit mask of the writes in which two rows must agree for one to dominate the other.
   * Those bits go into the hash, so the mask must be the same for all rows of a level.
   */
  add(row: Int32Array, exact: Int32Array): boolean {
    if (4 * this.length >= 3 * this.#heads.length) this.#rehash(2 * this.#heads.length);

    const stride = this.#stride;
    const newcomer = this.#reserveRow();
    const rows = this.rows;
    for (let cell = 0; cell < stride; cell++) rows[newcomer + cell] = row[cell] ?? 0;

    const hash = hashOf(row, exact);
    const bucket = hash & (this.#heads.length - 1);
    const first = this.#stamps[bucket] === this.#stamp ? (this.#heads[bucket] ?? 0) : 0;
    // Walk through the bucket. `member` and `previous` are row indices + 1, so that 0 means none.
    let previous = 0;
    for (let member = first; member !== 0;) {
      const offset = (member - 1) * stride;
      const next = this.#next[member - 1] ?? 0;
      if (
        this.#hashes[member - 1] === hash &&
        rows[offset] === rows[newcomer] &&
        rows[offset + levelCell] === rows[newcomer + levelCell]
      ) {
        if (this.#dominates(offset, newcomer)) return false;
        if (this.#dominates(newcomer, offset)) {
          rows[offset] = superseded;
          this.size -= 1;
          if (previous === 0) {
            this.#heads[bucket] = next;
            this.#stamps[bucket] = this.#stamp;
          } else this.#next[previous - 1] = next;
          member = next;
          continue;
        }
      }
      previous = member;
      member = next;
    }

    this.#hashes[this.length] = hash;
    this.length += 1;
    this.#link(this.length, bucket);
    this.size += 1;
    return true;
  }

  /** Puts a row first into its bucket. `member` is the row's index + 1. */
  #link(member: number, bucket: number): void {
    this.#next[member - 1] = this.#stamps[bucket] === this.#stamp ? (this.#heads[bucket] ?? 0) : 0;
    this.#heads[bucket] = member;
    this.#stamps[bucket] = this.#stamp;
  }

  /** Removes superseded rows and rows of earlier levels. Returns the old indices of the rest. */
  forgetBefore(level: number): readonly number[] {
    const stride = this.#stride;
    const rows = this.rows;
    const kept: number[] = [];
    for (let row = 0; row < this.length; row++) {
      const offset = row * stride;
      if (rows[offset] === superseded || (rows[offset + levelCell] ?? 0) < level) continue;
      rows.copyWithin(kept.length * stride, offset, offset + stride);
      this.#hashes[kept.length] = this.#hashes[row] ?? 0;
      kept.push(row);
    }

    this.length = kept.length;
    this.size = kept.length;
    this.#rehash(this.#heads.length);
    return kept;
  }

  /** Removes superseded rows. This leaves the hash table outdated, so call `clear` before the next `add`. */
  compact(): void {
    if (this.size === this.length) return;
    const stride = this.#stride;
    const rows = this.rows;
    let kept = 0;
    for (let row = 0; row < this.length; row++) {
      if (rows[row * stride] === superseded) continue;
      if (kept !== row) rows.copyWithin(kept * stride, row * stride, (row + 1) * stride);
      kept += 1;
    }
    this.length = kept;
  }

  /** Builds the hash table anew, with this many buckets. */
  #rehash(buckets: number): void {
    this.#heads = new Int32Array(buckets);
    this.#stamps = new Int32Array(buckets);
    this.#stamp = 1;
    for (let row = 0; row < this.length; row++)
      if (this.rows[row * this.#stride] !== superseded) this.#link(row + 1, (this.#hashes[row] ?? 0) & (buckets - 1));
  }

  /**
   * Whether the row at the offset `better` allows every future that the row at `worse` allows. Both have the same
   * value.
   * - The better row's gap has room for every write that the worse row's gap has room for.
   * - An open write is linearized in both or in neither, unless it fits into the better row's gap.
   * - A read that is linearized in the worse row also is in the better row. One that fits the worse row's gap is
   *   linearized in the better row, or fits its gap.
   * - The better row has used no more unknown operations of any kind. It may have used more cas to a value if it has
   *   used that many fewer plain writes of the value, because a plain write can do all that the cas can.
   */
  #dominates(better: number, worse: number): boolean {
    const rows = this.rows;
    const { writeWords, readWords, counts, targets } = this.#layout;
    if ((rows[better + edgeCell] ?? 0) < (rows[worse + edgeCell] ?? 0)) return false;

    let betterCell = better + firstWord;
    let worseCell = worse + firstWord;
    for (let word = 0; word < writeWords; word++, betterCell++, worseCell++) {
      const fits = rows[betterCell + writeWords] ?? 0;
      const different = (rows[betterCell] ?? 0) ^ (rows[worseCell] ?? 0);
      if (((different | (rows[worseCell + writeWords] ?? 0)) & ~fits) !== 0) return false;
    }

    betterCell += writeWords;
    worseCell += writeWords;
    for (let word = 0; word < readWords; word++, betterCell++, worseCell++) {
      const done = rows[betterCell] ?? 0;
      if (((rows[worseCell] ?? 0) & ~done) !== 0) return false;
      if (((rows[worseCell + readWords] ?? 0) & ~(done | (rows[betterCell + readWords] ?? 0))) !== 0) return false;
    }

    // A layout without unknown operations has no counts.
    if (counts === this.#stride) return true;
    for (let target = 0; target < targets.length; target += 3) {
      const plain = targets[target] ?? -1;
      const end = targets[target + 2] ?? 0;
      // How many fewer plain writes of this value the better row has used. Each can make up for one more cas.
      let saved = plain === -1 ? 0 : (rows[worse + plain] ?? 0) - (rows[better + plain] ?? 0);
      if (saved < 0) return false;
      for (let cell = targets[target + 1] ?? 0; cell < end; cell++) {
        const overspent = (rows[better + cell] ?? 0) - (rows[worse + cell] ?? 0);
        if (overspent > 0) {
          saved -= overspent;
          if (saved < 0) return false;
        }
      }
    }
    return true;
  }
}

function hashOf(row: Int32Array, exact: Int32Array): number {
  let hash = Math.imul((row[valueCell] ?? 0) + 1, 0x9e3779b1) ^ Math.imul(row[levelCell] ?? 0, 0xc2b2ae35);
  for (let word = 0; word < exact.length; word++) {
    const bits = (row[firstWord + word] ?? 0) & (exact[word] ?? 0);
    hash = Math.imul(hash ^ bits, 0x85ebca6b);
    hash ^= hash >>> 15;
  }
  return hash ^ (hash >>> 13);
}

/** A copy with twice the length. */
export function doubled(cells: Int32Array): Int32Array {
  const larger = new Int32Array(2 * cells.length);
  larger.set(cells);
  return larger;
}

// Sets of configurations in which no member dominates another.
//
// A configuration is a row of integers in one typed array:
//
//   0  2 · the register's value, + 1 when the next operation must be a cas from it
//   1  unknown plain writes called before the last plain write (the gap's edge, see extension.ts)
//   2  the newest entry of its log of writes
//   3  its level, the number of returns so far; only rows of one level are compared
//   T  open writes that are linearized, 32 to a word
//   F  open plain writes that fit into the gap
//   D  open reads that are linearized
//   R  the other open reads that fit into the gap
//   counts: how many indeterminate operations of each kind are used up
//
// F and R are disjoint from T and D.

/** The offsets within a row, and the relations between kinds of indeterminate operations. */
export interface Layout {
  readonly writeWords: number;
  readonly readWords: number;
  /** The first of the counts. */
  readonly counts: number;
  /**
   * Three cell offsets for each value that unknown operations write.
   * They are: the plain write (or -1), the first cas, and one past the last cas.
   */
  readonly targets: Int32Array;
  readonly size: number;
}

/** One bit to each slot. */
const bitsPerWord = 32;

export function wordsFor(slots: number): number {
  return Math.ceil(slots / bitsPerWord);
}

export const valueCell = 0;
export const edgeCell = 1;
export const logCell = 2;
export const levelCell = 3;
export const firstWord = 4;

const minTable = 64;
/** Marks the value cell of a dominated row. */
export const superseded = -1;

const emptyLayout: Layout = {
  writeWords: 0,
  readWords: 0,
  counts: firstWord,
  targets: new Int32Array(0),
  size: firstWord,
};

export class ConfigurationSet {
  /** Rows, one after the other; superseded ones are among them until `compact`. */
  rows: Int32Array = new Int32Array(0);
  /** Rows in `rows`, superseded ones included. */
  length = 0;
  /** Without superseded ones. */
  size = 0;
  #layout: Layout = emptyLayout;
  #stride = 0;
  /** Each bucket's first row + 1, valid if its stamp is current. `#next` links the other rows. */
  #heads = new Int32Array(minTable);
  #stamps = new Int32Array(minTable);
  #stamp = 1;
  #next: Int32Array = new Int32Array(minTable);
  #hashes: Int32Array = new Int32Array(minTable);

  /** Empties it, for configurations of another layout. */
  reset(layout: Layout): void {
    this.#layout = layout;
    this.#stride = layout.size;
    if (this.rows.length < layout.size) this.rows = new Int32Array(minTable * layout.size);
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

  /** Makes room for one more row. */
  #room(): number {
    const at = this.length * this.#stride;
    if (at + this.#stride > this.rows.length) this.rows = doubled(this.rows);
    if (this.length === this.#next.length) {
      this.#next = doubled(this.#next);
      this.#hashes = doubled(this.#hashes);
    }
    return at;
  }

  /**
   * Adds a copy of the row and supersedes the members that it dominates.
   * Returns false if a member dominates the row. Rows are compared only if they agree in level,
   * value and the linearized writes in the mask `exact`. The mask must be constant within a level.
   */
  add(row: Int32Array, exact: Int32Array): boolean {
    if (4 * this.length >= 3 * this.#heads.length) this.#chain(2 * this.#heads.length);
    const stride = this.#stride;
    const newcomer = this.#room();
    const rows = this.rows;
    for (let cell = 0; cell < stride; cell++) rows[newcomer + cell] = row[cell] ?? 0;
    const hash = hashOf(row, exact);
    const bucket = hash & (this.#heads.length - 1);
    const first = this.#stamps[bucket] === this.#stamp ? (this.#heads[bucket] ?? 0) : 0;
    let previous = 0;
    for (let member = first; member !== 0;) {
      const at = (member - 1) * stride;
      const next = this.#next[member - 1] ?? 0;
      if (
        this.#hashes[member - 1] === hash &&
        rows[at] === rows[newcomer] &&
        rows[at + levelCell] === rows[newcomer + levelCell]
      ) {
        if (this.#dominates(at, newcomer)) return false;
        if (this.#dominates(newcomer, at)) {
          rows[at] = superseded;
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
      const at = row * stride;
      if (rows[at] === superseded || (rows[at + levelCell] ?? 0) < level) continue;
      rows.copyWithin(kept.length * stride, at, at + stride);
      this.#hashes[kept.length] = this.#hashes[row] ?? 0;
      kept.push(row);
    }
    this.length = kept.length;
    this.size = kept.length;
    this.#chain(this.#heads.length);
    return kept;
  }

  /** Removes superseded rows. Afterwards rows may change, but `add` needs a `clear` first. */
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

  /** Rehashes all members. */
  #chain(buckets: number): void {
    this.#heads = new Int32Array(buckets);
    this.#stamps = new Int32Array(buckets);
    this.#stamp = 1;
    for (let row = 0; row < this.length; row++)
      if (this.rows[row * this.#stride] !== superseded) this.#link(row + 1, (this.#hashes[row] ?? 0) & (buckets - 1));
  }

  /**
   * Whether the row at `better` can do all that the row at `worse` can. Their values are equal.
   * - An open write is linearized in both or in neither, unless it fits into the better row's gap.
   * - A read that is linearized or fits the gap in the worse row also does in the better row.
   * - The better row used no more unknown operations of any kind. A saved plain write makes up for
   *   a spent cas to the same value, because it can do all that the cas can.
   */
  #dominates(better: number, worse: number): boolean {
    const rows = this.rows;
    const { writeWords, readWords, counts, targets } = this.#layout;
    if ((rows[better + edgeCell] ?? 0) < (rows[worse + edgeCell] ?? 0)) return false;
    let a = better + firstWord;
    let b = worse + firstWord;
    for (let word = 0; word < writeWords; word++, a++, b++) {
      const fits = rows[a + writeWords] ?? 0;
      const different = (rows[a] ?? 0) ^ (rows[b] ?? 0);
      if (((different | (rows[b + writeWords] ?? 0)) & ~fits) !== 0) return false;
    }
    a += writeWords;
    b += writeWords;
    for (let word = 0; word < readWords; word++, a++, b++) {
      const done = rows[a] ?? 0;
      if (((rows[b] ?? 0) & ~done) !== 0) return false;
      if (((rows[b + readWords] ?? 0) & ~(done | (rows[a + readWords] ?? 0))) !== 0) return false;
    }
    if (counts === this.#stride) return true;
    for (let target = 0; target < targets.length; target += 3) {
      const plain = targets[target] ?? -1;
      const end = targets[target + 2] ?? 0;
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

export function doubled(cells: Int32Array): Int32Array {
  const larger = new Int32Array(2 * cells.length);
  larger.set(cells);
  return larger;
}

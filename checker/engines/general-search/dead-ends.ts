// Remembers the dead ends of a search: sets of linearized operations, each with the states that
// failed.
//
// A set is found by a 64-bit Zobrist hash and compared exactly. It is stored as the greatest rank
// taken, the smaller ranks not taken, and the unknown operations taken. The skipped operations are
// all open at one moment, so the size depends on concurrency and not on the history's length.

const minBuckets = 64;
/** A table with more buckets is not reused. */
const keptBuckets = 4096;
/** An entry's header: next entry in the bucket, second hash half, greatest rank, list lengths. */
const headerCells = 5;

export class DeadEnds {
  #buckets = new Int32Array(0);
  #cells = new Int32Array(0);
  #used = 1;
  #entries = 0;
  /** The states of each entry. The cell before an entry's header holds its index here. */
  readonly #states: (string | Set<string>)[] = [];
  /** The ranks that describe the set being looked up or added. */
  readonly #list: number[] = [];
  #length = 0;
  #missing = 0;

  /** The memory in use, without the states. */
  get bytes(): number {
    return this.#buckets.byteLength + this.#cells.byteLength;
  }

  /** A rank's contribution to one half of a set's hash. Collisions do not affect correctness. */
  hashOf(rank: number, half: number): number {
    return zobrist(rank, half);
  }

  /** Removes all entries. Keeps the memory if it is small, which is enough for most keys. */
  clear(): void {
    if (this.#entries === 0) return;
    if (this.#buckets.length > keptBuckets) {
      this.#buckets = new Int32Array(0);
      this.#cells = new Int32Array(0);
    } else this.#buckets.fill(0);
    this.#used = 1;
    this.#entries = 0;
    this.#states.length = 0;
  }

  /**
   * Starts to describe a set. Call `missing` and then `unknown` for its ranks, in a fixed order.
   */
  begin(): void {
    this.#length = 0;
    this.#missing = 0;
  }

  missing(rank: number): void {
    this.#list[this.#length++] = rank;
    this.#missing += 1;
  }

  unknown(rank: number): void {
    this.#list[this.#length++] = rank;
  }

  /** Might some set of this hash be here? */
  mayHave(first: number): boolean {
    if (this.#entries === 0) return false;
    return this.#buckets[first & (this.#buckets.length - 1)] !== 0;
  }

  /** Whether the described set is a known dead end with this state. */
  has(first: number, second: number, greatest: number, text: () => string): boolean {
    const at = this.#find(first, second, greatest);
    if (at === 0) return false;
    const states = this.#states[this.#cells[at - 1] ?? 0];
    return typeof states === "string" ? states === text() : (states?.has(text()) ?? false);
  }

  add(first: number, second: number, greatest: number, text: string): void {
    const at = this.#find(first, second, greatest);
    if (at === 0) {
      this.#insert(first, second, greatest);
      this.#states.push(text);
      return;
    }
    const entry = this.#cells[at - 1] ?? 0;
    const states = this.#states[entry];
    if (typeof states === "string") this.#states[entry] = new Set([states, text]);
    else states?.add(text);
  }

  #find(first: number, second: number, greatest: number): number {
    if (this.#entries === 0) return 0;
    const cells = this.#cells;
    for (let at = this.#buckets[first & (this.#buckets.length - 1)] ?? 0; at !== 0; at = cells[at] ?? 0)
      if (cells[at + 1] === second && cells[at + 2] === greatest && this.#isEqual(at)) return at;
    return 0;
  }

  #isEqual(at: number): boolean {
    const list = this.#list;
    if (this.#cells[at + 3] !== this.#missing || this.#cells[at + 4] !== this.#length) return false;
    for (let place = 0; place < this.#length; place++)
      if (this.#cells[at + headerCells + place] !== list[place]) return false;
    return true;
  }

  #insert(first: number, second: number, greatest: number): void {
    if (this.#entries >= this.#buckets.length) this.#growBuckets();
    const list = this.#list;
    const length = 2 + headerCells + this.#length;
    while (this.#used + length > this.#cells.length) {
      const cells = new Int32Array(Math.max(16 * minBuckets, 2 * this.#cells.length));
      cells.set(this.#cells);
      this.#cells = cells;
    }
    const cells = this.#cells;
    const at = this.#used + 2;
    const bucket = first & (this.#buckets.length - 1);
    cells[at - 2] = first;
    cells[at - 1] = this.#entries;
    cells[at] = this.#buckets[bucket] ?? 0;
    cells[at + 1] = second;
    cells[at + 2] = greatest;
    cells[at + 3] = this.#missing;
    cells[at + 4] = this.#length;
    for (let place = 0; place < this.#length; place++) cells[at + headerCells + place] = list[place] ?? 0;
    this.#buckets[bucket] = at;
    this.#used += length;
    this.#entries += 1;
  }

  #growBuckets(): void {
    this.#buckets = new Int32Array(Math.max(minBuckets, 4 * this.#buckets.length));
    const cells = this.#cells;
    for (let from = 1; from < this.#used;) {
      const at = from + 2;
      const bucket = (cells[at - 2] ?? 0) & (this.#buckets.length - 1);
      cells[at] = this.#buckets[bucket] ?? 0;
      this.#buckets[bucket] = at;
      from += 2 + headerCells + (cells[at + 4] ?? 0);
    }
  }
}

/** One half of a rank's pseudo-random number. A set's hash is the XOR of its members' numbers. */
export function zobrist(rank: number, half: number): number {
  let mixed = Math.imul(rank + 1, half === 0 ? 0x9e3779b1 : 0x85ebca6b) + (half === 0 ? 0x6d2b79f5 : 0x1b873593);
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x21f0aaad);
  mixed = Math.imul(mixed ^ (mixed >>> 15), 0x735a2d97);
  return mixed ^ (mixed >>> 15);
}

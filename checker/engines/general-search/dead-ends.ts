// The cache of the general search (wing-gong.ts): a hash table of its dead ends. A dead end is a set of linearized
// operations, together with a state from which no linearization goes on. Operations are identified by their "rank":
// the completed ones are numbered first and the indeterminate ones after them, both in order of call.
//
// A set is found by a 64-bit Zobrist hash, in two halves of 32 bits, and is then compared exactly. A bit set would grow
// with the history. Instead a set is stored as the greatest rank of a completed operation in it, and a list of ranks:
// first the smaller ranks that the set lacks, then the ranks that `unknown` has noted for its indeterminate operations.
// The lacking operations are all in progress at one moment, so their number depends only on the concurrency.
//
// The entries follow each other in one array of integers ("cells"). An entry's offset points at its third cell:
//
//   -2 first half of the hash    0 next entry in the bucket   2 greatest rank             4 length of the list
//   -1 index into `#states`      1 second half of the hash    3 number of lacking ranks   5… the list of ranks

const minBuckets = 64;
/** `clear` frees a table that has more buckets than this, and keeps a smaller one for the next search. */
const keptBuckets = 4096;
/** The number of cells from an entry's offset up to its list of ranks. */
const headerCells = 5;

export class DeadEnds {
  /** For each bucket, the offset of its first entry, or 0. */
  #buckets = new Int32Array(0);
  #cells = new Int32Array(0);
  /** The first free cell. Cell 0 stays unused, so that the offset 0 can mean "no entry". */
  #used = 1;
  #entries = 0;
  /** For each entry, the texts of the states with which its set is a dead end. A single one is stored without a Set. */
  readonly #states: (string | Set<string>)[] = [];
  /** The list of the "described set", the one being looked up or added. Only the first `#length` ranks count. */
  readonly #list: number[] = [];
  #length = 0;
  /** How many ranks at the start of `#list` are ranks that the described set lacks. */
  #missingCount = 0;

  /** The memory in use, without the states. */
  get bytes(): number {
    return this.#buckets.byteLength + this.#cells.byteLength;
  }

  /** A rank's contribution to half 0 or 1 of a set's hash. Collisions do not affect correctness. */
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
   * Starts to describe a set for `has` or `add`. Call `missing` and then `unknown` for its ranks. Equal sets must list
   * their ranks in the same order.
   */
  begin(): void {
    this.#length = 0;
    this.#missingCount = 0;
  }

  /** Notes a rank below the greatest one that the described set lacks. */
  missing(rank: number): void {
    this.#list[this.#length++] = rank;
    this.#missingCount += 1;
  }

  /** Notes an indeterminate operation that is in the described set. */
  unknown(rank: number): void {
    this.#list[this.#length++] = rank;
  }

  /**
   * A quick test by the hash alone. If it returns false, the set is no dead end, and the caller need not describe it.
   */
  mayHave(firstHash: number): boolean {
    if (this.#entries === 0) return false;
    return this.#buckets[firstHash & (this.#buckets.length - 1)] !== 0;
  }

  /** Whether the described set is a known dead end with this state. */
  has(firstHash: number, secondHash: number, greatestRank: number, stateText: () => string): boolean {
    const offset = this.#find(firstHash, secondHash, greatestRank);
    if (offset === 0) return false;
    const states = this.#states[this.#cells[offset - 1] ?? 0];
    return typeof states === "string" ? states === stateText() : (states?.has(stateText()) ?? false);
  }

  /** Records the described set, with this state, as a dead end. */
  add(firstHash: number, secondHash: number, greatestRank: number, stateText: string): void {
    const offset = this.#find(firstHash, secondHash, greatestRank);
    if (offset === 0) {
      this.#insert(firstHash, secondHash, greatestRank);
      this.#states.push(stateText);
      return;
    }

    const entry = this.#cells[offset - 1] ?? 0;
    const states = this.#states[entry];
    if (typeof states === "string") this.#states[entry] = new Set([states, stateText]);
    else states?.add(stateText);
  }

  /** The offset of the described set's entry, or 0 if it has none. */
  #find(firstHash: number, secondHash: number, greatestRank: number): number {
    if (this.#entries === 0) return 0;
    const cells = this.#cells;
    for (
      let offset = this.#buckets[firstHash & (this.#buckets.length - 1)] ?? 0;
      offset !== 0;
      offset = cells[offset] ?? 0
    )
      if (cells[offset + 1] === secondHash && cells[offset + 2] === greatestRank && this.#isEqual(offset))
        return offset;
    return 0;
  }

  #isEqual(offset: number): boolean {
    const list = this.#list;
    if (this.#cells[offset + 3] !== this.#missingCount || this.#cells[offset + 4] !== this.#length) return false;
    for (let index = 0; index < this.#length; index++)
      if (this.#cells[offset + headerCells + index] !== list[index]) return false;
    return true;
  }

  #insert(firstHash: number, secondHash: number, greatestRank: number): void {
    if (this.#entries >= this.#buckets.length) this.#growBuckets();
    const list = this.#list;
    const length = 2 + headerCells + this.#length;
    while (this.#used + length > this.#cells.length) {
      const cells = new Int32Array(Math.max(16 * minBuckets, 2 * this.#cells.length));
      cells.set(this.#cells);
      this.#cells = cells;
    }

    const cells = this.#cells;
    const offset = this.#used + 2;
    const bucket = firstHash & (this.#buckets.length - 1);
    cells[offset - 2] = firstHash;
    cells[offset - 1] = this.#entries;
    cells[offset] = this.#buckets[bucket] ?? 0;
    cells[offset + 1] = secondHash;
    cells[offset + 2] = greatestRank;
    cells[offset + 3] = this.#missingCount;
    cells[offset + 4] = this.#length;
    for (let index = 0; index < this.#length; index++) cells[offset + headerCells + index] = list[index] ?? 0;

    this.#buckets[bucket] = offset;
    this.#used += length;
    this.#entries += 1;
  }

  #growBuckets(): void {
    this.#buckets = new Int32Array(Math.max(minBuckets, 4 * this.#buckets.length));
    const cells = this.#cells;
    for (let from = 1; from < this.#used;) {
      const offset = from + 2;
      const bucket = (cells[offset - 2] ?? 0) & (this.#buckets.length - 1);
      cells[offset] = this.#buckets[bucket] ?? 0;
      this.#buckets[bucket] = offset;
      from += 2 + headerCells + (cells[offset + 4] ?? 0);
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

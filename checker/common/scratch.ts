// Reusable memory for columns of numbers, lent to one check at a time. New arrays for every key
// would add memory pressure, and the garbage collector would walk the whole history repeatedly.

const minBytes = 2 ** 16;

export class Scratch {
  #chunk = new ArrayBuffer(0);
  #used = 0;
  /** Bytes lent since the last `clear`, in all chunks. */
  #lent = 0;

  /** Like all arrays from this class, the result is not zeroed. */
  int32(length: number): Int32Array {
    const at = this.#take(4 * length);
    return new Int32Array(this.#chunk, at, length);
  }

  float64(length: number): Float64Array {
    const at = this.#take(8 * length);
    return new Float64Array(this.#chunk, at, length);
  }

  uint8(length: number): Uint8Array {
    const at = this.#take(length);
    return new Uint8Array(this.#chunk, at, length);
  }

  get bytes(): number {
    return this.#chunk.byteLength;
  }

  /** Invalidates all arrays lent so far. */
  clear(): void {
    this.#used = 0;
    this.#lent = 0;
  }

  /** Reserves bytes, so that the next arrays come from one chunk. */
  reserve(bytes: number): void {
    if (this.#used + bytes <= this.#chunk.byteLength) return;
    this.#chunk = new ArrayBuffer(Math.max(minBytes, this.#lent + bytes));
    this.#used = 0;
  }

  /** Allocates bytes and returns their offset, which is a multiple of eight. */
  #take(bytes: number): number {
    if (this.#used + bytes > this.#chunk.byteLength) this.reserve(bytes);
    const at = this.#used;
    const whole = Math.ceil(bytes / 8) * 8;
    this.#used += whole;
    this.#lent += whole;
    return at;
  }
}

/** The unused scratch memory, unless it was garbage collected. */
let pooled: WeakRef<Scratch> | null = null;

/** Lends about `bytes` of scratch memory during a call. The caller must not keep any of it. */
export function withScratch<Result>(bytes: number, use: (scratch: Scratch) => Result): Result {
  const scratch = pooled?.deref() ?? new Scratch();
  pooled = null;
  scratch.reserve(bytes);
  try {
    return use(scratch);
  } finally {
    scratch.clear();
    pooled = new WeakRef(scratch);
  }
}

// Reusable memory for the typed arrays that a checking algorithm needs while it judges one key.
//
// New arrays for every key would make the garbage collector run often, and each collection walks the whole history.
// So `Scratch` is an arena: it cuts arrays from one large buffer, and frees all of them at once.

const minChunkBytes = 2 ** 16;

export class Scratch {
  /** The buffer from which arrays are cut. When it is full, a larger one replaces it. */
  #chunk = new ArrayBuffer(0);
  /** The bytes of the current chunk that are in use. */
  #usedBytes = 0;
  /**
   * The bytes handed out since the last `clear`, from all chunks. A new chunk is at least this large, so that after the
   * next `clear` the same arrays fit into one chunk.
   */
  #lentBytes = 0;

  /** Like all arrays from this class, the result is not zeroed. */
  int32(length: number): Int32Array {
    const offset = this.#allocate(4 * length);
    return new Int32Array(this.#chunk, offset, length);
  }

  float64(length: number): Float64Array {
    const offset = this.#allocate(8 * length);
    return new Float64Array(this.#chunk, offset, length);
  }

  uint8(length: number): Uint8Array {
    const offset = this.#allocate(length);
    return new Uint8Array(this.#chunk, offset, length);
  }

  /** The size of the current chunk. */
  get bytes(): number {
    return this.#chunk.byteLength;
  }

  /** Invalidates all arrays lent so far. */
  clear(): void {
    this.#usedBytes = 0;
    this.#lentBytes = 0;
  }

  /** Starts a new chunk unless the current one has room for this many more bytes. */
  reserve(bytes: number): void {
    if (this.#usedBytes + bytes <= this.#chunk.byteLength) return;
    this.#chunk = new ArrayBuffer(Math.max(minChunkBytes, this.#lentBytes + bytes));
    this.#usedBytes = 0;
  }

  /** Allocates bytes and returns their offset, which is a multiple of eight. */
  #allocate(bytes: number): number {
    if (this.#usedBytes + bytes > this.#chunk.byteLength) this.reserve(bytes);
    const offset = this.#usedBytes;
    const alignedBytes = Math.ceil(bytes / 8) * 8;
    this.#usedBytes += alignedBytes;
    this.#lentBytes += alignedBytes;
    return offset;
  }
}

/** The scratch memory that waits for its next use. The reference is weak, so that an idle process gives it back. */
let pooled: WeakRef<Scratch> | null = null;

/** Lends about `bytes` of scratch memory during a call. The caller must not keep any of it. */
export function withScratch<Result>(bytes: number, use: (scratch: Scratch) => Result): Result {
  const scratch = pooled?.deref() ?? new Scratch();
  // The pool is empty during the call, so that a nested call gets memory of its own.
  pooled = null;
  scratch.reserve(bytes);
  try {
    return use(scratch);
  } finally {
    scratch.clear();
    pooled = new WeakRef(scratch);
  }
}

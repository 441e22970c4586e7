// A user's program in virtual time runs on the simulator's thread, so only another thread can stop it.
// These figures tell that thread whether the program still waits now and then, and what memory it takes.
import { getHeapStatistics } from "node:v8";

const begun = 0;
const isOpen = 1;
const memoryMb = 2;
/** Measuring the heap costs more than a short turn. */
const turnsPerPoll = 32;

/** A turn is all that a program does for one timer or one input, with the promises that follow. */
export class Turns {
  readonly #cells: Int32Array;

  /** Two threads that share a buffer see the same figures. */
  constructor(readonly buffer = new SharedArrayBuffer(3 * Int32Array.BYTES_PER_ELEMENT)) {
    this.#cells = new Int32Array(buffer);
  }

  /** Only one thread writes, and the reader may be a little late. So a turn avoids the cost of atomic stores. */
  begin(): void {
    const before = this.#cells[begun] ?? 0;
    this.#cells[begun] = before + 1;
    this.#cells[isOpen] = 1;
    if (before % turnsPerPoll !== 0) return;
    const { used_heap_size: heap, external_memory: buffers } = getHeapStatistics();
    Atomics.store(this.#cells, memoryMb, (heap + buffers) / 2 ** 20);
  }

  end(): void {
    this.#cells[isOpen] = 0;
  }

  /** The number of the turn under way; null between two turns. */
  get current(): number | null {
    return Atomics.load(this.#cells, isOpen) === 1 ? Atomics.load(this.#cells, begun) : null;
  }

  /** The heap and the buffers of the program's thread, a few turns ago. */
  get memoryMb(): number {
    return Atomics.load(this.#cells, memoryMb);
  }
}

/** The turns of the programs on this thread. */
export const turns = new Turns();

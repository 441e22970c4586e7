// In virtual time, a user's program runs on the simulator's own thread. If it loops for ever or fills the memory, only
// another thread can stop it. The simulator therefore publishes its progress in shared memory, where a watchdog thread
// can see how much memory is in use, and whether a "turn", the program's reaction to one timer or input, never ends.
import { getHeapStatistics } from "node:v8";

// The shared memory holds three 32-bit integers, called cells here. These constants are their indexes.
const turnCountCell = 0;
const isRunningCell = 1;
const memoryMbCell = 2;

/** Memory is measured only once in this many turns, because that costs more than a short turn. */
const turnsPerPoll = 32;

/**
 * Publishes the progress of simulated programs to another thread. A turn is all that a program does for one timer or
 * one input, including the promise callbacks that follow from it.
 */
export class Turns {
  readonly #cells: Int32Array;

  /** To read the progress on another thread, create a `Turns` there with the same `buffer`. */
  constructor(readonly buffer = new SharedArrayBuffer(3 * Int32Array.BYTES_PER_ELEMENT)) {
    this.#cells = new Int32Array(buffer);
  }

  /**
   * Marks the start of a turn. The first two cells are written without `Atomics`, which is safe because only one thread
   * writes them, and the reader may lag a little.
   */
  begin(): void {
    const earlierTurns = this.#cells[turnCountCell] ?? 0;
    this.#cells[turnCountCell] = earlierTurns + 1;
    this.#cells[isRunningCell] = 1;

    if (earlierTurns % turnsPerPoll !== 0) return;
    const { used_heap_size: heap, external_memory: buffers } = getHeapStatistics();
    Atomics.store(this.#cells, memoryMbCell, (heap + buffers) / 2 ** 20);
  }

  end(): void {
    this.#cells[isRunningCell] = 0;
  }

  /** The number of the turn under way; null between two turns. */
  get current(): number | null {
    return Atomics.load(this.#cells, isRunningCell) === 1 ? Atomics.load(this.#cells, turnCountCell) : null;
  }

  /** The size of the heap and the buffers of the program's thread, as measured a few turns ago. */
  get memoryMb(): number {
    return Atomics.load(this.#cells, memoryMbCell);
  }
}

/** The turns of the programs on this thread. */
export const turns = new Turns();

// Virtual time: a queue of events, ordered by time and then by insertion. It uses no real clock.

/** A scheduled event. `run` is null if it was cancelled. */
export interface Planned {
  readonly timeNs: number;
  readonly order: number;
  run: (() => void) | null;
}

/** More pending events than this indicate a runaway loop. */
const maxPlanned = 5_000_000;

export class EventQueue {
  readonly #heap: Planned[] = [];
  #nowNs = 0;
  #order = 0;
  #done = 0;

  /** Nanoseconds since the world began; only grows. */
  get nowNs(): number {
    return this.#nowNs;
  }

  /** Events that have happened. */
  get done(): number {
    return this.#done;
  }

  /** When the next event happens; null when nothing is planned. */
  get nextNs(): number | null {
    return this.#heap[0]?.timeNs ?? null;
  }

  after(delayNs: number, run: () => void): Planned {
    return this.at(this.#nowNs + delayNs, run);
  }

  /** Schedules an event, at the earliest now. Times are whole nanoseconds. */
  at(timeNs: number, run: () => void): Planned {
    const heap = this.#heap;
    if (heap.length >= maxPlanned) throw new Error(`more than ${maxPlanned} events are planned`);
    const planned: Planned = { timeNs: Math.max(Math.ceil(timeNs), this.#nowNs), order: (this.#order += 1), run };
    let index = heap.length;
    heap.push(planned);
    while (index > 0) {
      const parent = (index - 1) >> 1;
      const above = heap[parent];
      if (above === undefined || above.timeNs <= planned.timeNs) break;
      heap[index] = above;
      index = parent;
    }
    heap[index] = planned;
    return planned;
  }

  cancel(planned: Planned): void {
    planned.run = null;
  }

  /** Resolves after `ms`, or when `signal` aborts. `onEnd` is called at that moment, if it had to wait. */
  delay(ms: number, signal: AbortSignal, onEnd?: () => void): Promise<void> {
    return new Promise((resolve) => {
      if (signal.aborted) return resolve();
      const finish = (): void => {
        this.cancel(planned);
        signal.removeEventListener("abort", finish);
        onEnd?.();
        resolve();
      };
      const planned = this.after(ms > 0 ? Math.max(1, ms * 1e6) : 0, finish);
      signal.addEventListener("abort", finish, { once: true });
    });
  }

  /** Does what comes next; false when nothing is planned. */
  step(): boolean {
    const next = this.#heap[0];
    if (next === undefined) return false;
    this.#pop();
    this.#nowNs = next.timeNs;
    this.#done += 1;
    next.run?.();
    return true;
  }

  #pop(): void {
    const heap = this.#heap;
    const last = heap.pop();
    if (last === undefined || heap.length === 0) return;
    let index = 0;
    for (;;) {
      let child = 2 * index + 1;
      let smallest = heap[child];
      if (smallest === undefined) break;
      const right = heap[child + 1];
      if (right !== undefined && isBefore(right, smallest)) {
        child += 1;
        smallest = right;
      }
      if (isBefore(last, smallest)) break;
      heap[index] = smallest;
      index = child;
    }
    heap[index] = last;
  }
}

function isBefore(left: Planned, right: Planned): boolean {
  return left.timeNs < right.timeNs || (left.timeNs === right.timeNs && left.order < right.order);
}

// Virtual time, as in any discrete-event simulation. Everything that will happen is an event in one queue, and time
// jumps from each event to the next without waiting for a real clock. Events of the same time run in the order in which
// they were scheduled, so the order never depends on the machine. The queue is a binary min-heap.

/** An event in the queue. */
export interface ScheduledEvent {
  readonly timeNs: number;
  /** Counts the events as they are scheduled, and orders those of the same time. */
  readonly order: number;
  /** Null once the event is cancelled. A cancelled event stays in the queue, and does nothing when its time comes. */
  run: (() => void) | null;
}

/** More pending events than this indicate a runaway loop. */
const maxPendingEvents = 5_000_000;

export class EventQueue {
  readonly #heap: ScheduledEvent[] = [];
  #nowNs = 0;
  #lastOrder = 0;
  #doneCount = 0;

  /** The virtual time, in nanoseconds since the simulation began. It never goes back. */
  get nowNs(): number {
    return this.#nowNs;
  }

  /** The number of events that have happened. */
  get done(): number {
    return this.#doneCount;
  }

  /** The time of the next event, or null if the queue is empty. */
  get nextNs(): number | null {
    return this.#heap[0]?.timeNs ?? null;
  }

  after(delayNs: number, run: () => void): ScheduledEvent {
    return this.at(this.#nowNs + delayNs, run);
  }

  /** Schedules an event. The time is rounded up to whole nanoseconds, and a time in the past means now. */
  at(timeNs: number, run: () => void): ScheduledEvent {
    const heap = this.#heap;
    if (heap.length >= maxPendingEvents)
      throw new Error(
        `more than ${maxPendingEvents} timers and messages are pending, which is the limit of a simulation`,
      );
    this.#lastOrder += 1;
    const event: ScheduledEvent = { timeNs: Math.max(Math.ceil(timeNs), this.#nowNs), order: this.#lastOrder, run };

    // Sift up. Comparing times is enough, because the new event has the greatest `order`.
    let index = heap.length;
    heap.push(event);
    while (index > 0) {
      const parentIndex = (index - 1) >> 1;
      const parentEvent = heap[parentIndex];
      if (parentEvent === undefined || parentEvent.timeNs <= event.timeNs) break;
      heap[index] = parentEvent;
      index = parentIndex;
    }
    heap[index] = event;
    return event;
  }

  cancel(event: ScheduledEvent): void {
    event.run = null;
  }

  /**
   * Resolves after `ms` of virtual time, or when `signal` aborts. `onEnd` is called synchronously at that moment,
   * unless the signal had aborted before this call.
   */
  delay(ms: number, signal: AbortSignal, onEnd?: () => void): Promise<void> {
    return new Promise((resolve) => {
      if (signal.aborted) return resolve();

      const finish = (): void => {
        this.cancel(event);
        signal.removeEventListener("abort", finish);
        onEnd?.();
        resolve();
      };
      // A positive delay takes at least 1 ns, so that a caller that waits in a loop always makes time advance.
      const event = this.after(ms > 0 ? Math.max(1, ms * 1e6) : 0, finish);
      signal.addEventListener("abort", finish, { once: true });
    });
  }

  /** Advances the time to the next event, and runs it. Returns false if the queue is empty. */
  step(): boolean {
    const next = this.#heap[0];
    if (next === undefined) return false;

    this.#removeFirst();
    this.#nowNs = next.timeNs;
    this.#doneCount += 1;
    next.run?.();
    return true;
  }

  #removeFirst(): void {
    const heap = this.#heap;
    const last = heap.pop();
    if (last === undefined || heap.length === 0) return;

    // Sift the last event down from the root.
    let index = 0;
    for (;;) {
      let childIndex = 2 * index + 1;
      let earlierChild = heap[childIndex];
      if (earlierChild === undefined) break;
      const right = heap[childIndex + 1];
      if (right !== undefined && isBefore(right, earlierChild)) {
        childIndex += 1;
        earlierChild = right;
      }
      if (isBefore(last, earlierChild)) break;
      heap[index] = earlierChild;
      index = childIndex;
    }
    heap[index] = last;
  }
}

function isBefore(left: ScheduledEvent, right: ScheduledEvent): boolean {
  return left.timeNs < right.timeNs || (left.timeNs === right.timeNs && left.order < right.order);
}

// Merges the packets of several captures into the order in which the kernel has seen them.
//
// Each server has a capture of its own, which writes the packets of 20 ms together. So the request that enqueues a job may
// reach Minos before the answer of the database that has given the job its key, and keys.ts could not follow that key.

/** The time on the monotonic clock, by which the captures stamp their packets. */
export const monotonicMs = (): number => Number(process.hrtime.bigint()) / 1e6;

/** A packet waits until it is at least this old. By then, the other captures have usually delivered all earlier ones. */
const waitMs = 50;

export class PacketOrder {
  #waiting: { readonly seenMs: number; readonly read: () => void }[] = [];
  #timer: NodeJS.Timeout | undefined;

  /** Calls `read` when it is the turn of a packet that the kernel has seen at `seenMs`, by `monotonicMs`. */
  add(seenMs: number, read: () => void): void {
    this.#waiting.push({ seenMs, read });
    this.#timer ??= this.#startTimer();
  }

  /** Reads all waiting packets at once. */
  flush(): void {
    this.#readUntil(Infinity);
  }

  #startTimer(): NodeJS.Timeout {
    // The limit is set now, because a timer that fires late does so before the captures' waiting output is read.
    const untilMs = monotonicMs();
    return setTimeout(() => this.#readUntil(untilMs), waitMs).unref();
  }

  #readUntil(untilMs: number): void {
    const sorted = this.#waiting.toSorted((first, second) => first.seenMs - second.seenMs);
    this.#waiting = sorted.filter(({ seenMs }) => seenMs > untilMs);

    clearTimeout(this.#timer);
    this.#timer = this.#waiting.length === 0 ? undefined : this.#startTimer();
    for (const { seenMs, read } of sorted) if (seenMs <= untilMs) read();
  }
}

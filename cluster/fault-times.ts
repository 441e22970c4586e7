// Tells how much of a process's life Minos' own faults may have taken.
//
// A process that lives for a second counts as a worker, whose failure is graver than that of a command
// (real/exits/process-ends.ts). But a fault can hold up a command for any time: a pause stops it, a slow disk delays its
// writes, and a partition or the kill of another node leaves its request unanswered. Minos cannot see what a process
// waits for, so the time of every fault is taken off, whatever its kind and its target:
//
//   faults          |--- pause ---|      |--- partition ---|
//   process    [----+-------------+------+-----------------+-- retry --x
//   own time   [----]             [------]

interface Span {
  readonly fromMs: number;
  /** Infinity while a fault is on. */
  toMs: number;
}

/** A blocked call notices the end of a fault only at its next retry, which is taken to come within this time. */
const maxRetryMs = 5_000;

/** The times at which any fault was on. All times are those of `steadyUnixMs`. */
export class FaultTimes {
  readonly #activeFaults = new Set<number>();
  /** The spans are in order, and do not overlap. */
  readonly #spans: Span[] = [];

  /** Call this whenever a fault changes its stage. */
  see(fault: number, isOn: boolean, nowMs: number): void {
    const openSpan = this.#activeFaults.size > 0 ? this.#spans.at(-1) : undefined;
    if (isOn) this.#activeFaults.add(fault);
    else this.#activeFaults.delete(fault);

    if (openSpan === undefined && isOn) this.#spans.push({ fromMs: nowMs, toMs: Infinity });
    if (openSpan !== undefined && this.#activeFaults.size === 0) openSpan.toMs = nowMs;
  }

  /** For how long faults may have held up a process that has lived between these two times. */
  heldUpMs(startedMs: number, endedMs: number): number {
    const overlapMsOf = ({ fromMs, toMs }: Span): number => Math.min(toMs, endedMs) - Math.max(fromMs, startedMs);
    const overlapping = this.#spans.filter((span) => overlapMsOf(span) > 0);
    const last = overlapping.at(-1);
    if (last === undefined) return 0;

    // With a back-off that doubles, as that of TCP does, the last wait is about as long as all earlier ones together.
    const afterLastMs = Math.max(0, endedMs - last.toMs);
    const retryMs = Math.min(afterLastMs, overlapMsOf(last), maxRetryMs);
    return overlapping.reduce((sumMs, span) => sumMs + overlapMsOf(span), retryMs);
  }
}

// Estimates for how long a process may have waited for a processor, where the kernel does not tell.
//
// A busy machine stretches the life of a probe, which then looks like a worker (process-ends.ts). Only root learns the
// wait of a process that has ended. Anybody can read for how long the machine's tasks have waited altogether, and no
// single process has waited for longer.
import { readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { orElse } from "../../../common/index.js";
import { steadyUnixMs } from "../log-times.js";

/** No probe lives for longer than this, however busy the machine is. */
const maxWaitMs = 30_000;

/**
 * The sum of the times for which some task has waited on each processor, or NaN if the kernel does not count them. The
 * kernel gives the average over all processors, in microseconds.
 */
function machineWaitMs(): number {
  const pressure = orElse("", () => readFileSync("/proc/pressure/cpu", "utf8"));
  return (Number(/^some .*total=(\d+)/.exec(pressure)?.[1]) / 1000) * availableParallelism();
}

export class UnseenWaits {
  readonly #samples: { readonly atMs: number; readonly waitMs: number }[] = [];

  constructor(private readonly readWaitMs = machineWaitMs) {}

  /** Call this several times a second. */
  sample(atMs = steadyUnixMs()): void {
    this.#samples.push({ atMs, waitMs: this.readWaitMs() });
    while ((this.#samples[1]?.atMs ?? Infinity) < atMs - maxWaitMs) this.#samples.shift();
  }

  /** The longest that a process may have waited since it was started. */
  maxSince(startedMs: number): number {
    const before = this.#samples.findLast(({ atMs }) => atMs <= startedMs) ?? this.#samples[0];
    const waitMs = this.readWaitMs() - (before?.waitMs ?? NaN);
    return Number.isNaN(waitMs) ? maxWaitMs : Math.min(waitMs, maxWaitMs);
  }
}

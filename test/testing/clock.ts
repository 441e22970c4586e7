// Moves the clock of unit tests, which otherwise stands still (still-world.ts).
import { setImmediate as nextTurn } from "node:timers/promises";
import { onTestFinished, vi } from "vitest";

/**
 * Awaits `work`, and jumps to the next timer whenever nothing else can run.
 * The clock does not wait for files, so work with a time-out must use them synchronously.
 */
export async function inVirtualTime<Result>(work: Promise<Result>): Promise<Result> {
  const state = { isSettled: false };
  const settled = (): void => {
    state.isSettled = true;
  };
  work.then(settled, settled);
  for (await nextTurn(); !state.isSettled; await nextTurn()) vi.advanceTimersToNextTimer();
  return work;
}

/** Lets other work run until the condition holds. The clock stands still meanwhile. */
export async function eventually(holds: () => boolean): Promise<void> {
  while (!holds()) await nextTurn();
}

/** For code that computes until its time is over: each `performance.now()` of this test is `stepMs` later. */
export function tickAtEachClockRead(stepMs: number): void {
  const { now } = performance;
  let nowMs = performance.now();
  performance.now = () => {
    nowMs += stepMs;
    return nowMs;
  };
  onTestFinished(() => {
    performance.now = now;
  });
}

// Watches a thread that runs a user's program, which may never wait or may take all memory.
import { url as debuggerUrl } from "node:inspector";
import type { Turns } from "../../cluster/index.js";

/** The watchdog counts the processor time between its polls, so a busy or sleeping machine does not trip it. */
const pollEveryMs = 25;
/** A program may also block without a processor. */
const minPerPollMs = 3;
const longestTurnMs = 3_000;
/** All turns of a run may take this much longer than its load would in real time. */
const slowerByMs = 60_000;
export const maxMemoryMb = 1_024;
/** V8 ends the whole process if an array outgrows about 900 MiB, so a turn must stop well before. */
const growthInTurnMb = 384;
/** Within a turn only the memory of the process shows, and its other threads grow too. */
const growthOfThreadMb = 64;

export const tooMuchMemory = `takes too much memory: its nodes hold over ${maxMemoryMb} MiB`;

/** A breakpoint looks like a program that never waits. So under a debugger only memory has a limit. */
export const isDebugged = (): boolean => debuggerUrl() !== undefined;

export interface Watched {
  readonly turns: Pick<Turns, "current" | "memoryMb">;
  readonly timeLimitMs: number;
  /** How many other threads make runs now. */
  readonly others: () => number;
}

/** Calls `trip` with what the program does wrong, such as "never waits: …". Returns a function that ends the watch. */
export function watchProgram({ turns, timeLimitMs, others }: Watched, trip: (why: string) => void): () => void {
  let seen: { readonly turn: number; readonly residentMb: number; readonly busyMs: number } | null = null;
  let busyMs = 0;
  let cpu = process.cpuUsage();
  const poll = (): void => {
    const { user, system } = process.cpuUsage(cpu);
    cpu = process.cpuUsage();
    if (turns.memoryMb > maxMemoryMb) return trip(tooMuchMemory);
    const turn = turns.current;
    if (turn === null) return;
    if (!isDebugged()) busyMs += Math.min(pollEveryMs, Math.max(minPerPollMs, (user + system) / 1000));
    const residentMb = process.memoryUsage.rss() / 2 ** 20;
    if (seen?.turn !== turn) seen = { turn, residentMb, busyMs };
    if (residentMb - seen.residentMb > growthInTurnMb + growthOfThreadMb * others())
      trip(`takes too much memory: a node took over ${growthInTurnMb} MiB without waiting`);
    else if (busyMs - seen.busyMs > longestTurnMs)
      trip(`never waits: a node computed for ${longestTurnMs / 1000} s on end, in a loop or a chain of promises`);
    else if (busyMs > timeLimitMs + slowerByMs) trip(`computes too much: one run took ${Math.round(busyMs / 1000)} s`);
  };
  const timer = setInterval(poll, pollEveryMs);
  return () => clearInterval(timer);
}

// Watches a thread that simulates a user's Maelstrom program, which may never wait or may take all memory.
//
// A turn is a stretch in which one node of the program computes without waiting. The thread writes the number of the
// current turn into shared memory (`Turns`). The watchdog polls that from the main thread: if the number stays the same
// for seconds, a node is in an endless loop.
import { url as debuggerUrl } from "node:inspector";
import type { Turns } from "./turns.js";

/**
 * How often the watchdog looks. A poll that finds a turn in progress adds the processor time since the previous poll to
 * the program's busy time. Wall time is not used, so an overloaded or suspended machine raises no false alarm.
 */
const pollEveryMs = 25;
/** Each such poll adds at least this much busy time, because a program may also block without using a processor. */
const minPerPollMs = 3;
/** A turn with more busy time than this counts as an endless loop. */
const longestTurnMs = 3_000;
/** The busy time of a whole run may exceed the simulated length of its load by this much. */
const slowerByMs = 60_000;
/** The most memory that the nodes of a program may hold together. */
export const maxMemoryMb = 1_024;
/**
 * The most that memory may grow in one turn. The value is well below 900 MiB, because V8 ends the whole process, and
 * not only the thread, if an array outgrows about that size.
 */
const growthInTurnMb = 384;
/**
 * During a turn, the watchdog can see only the memory of the whole process, which includes the other threads.
 * So the allowed growth is this much larger for each other thread that is making a run.
 */
const growthOfThreadMb = 64;

export const tooMuchMemory = `takes too much memory: its nodes hold over ${maxMemoryMb} MiB`;

/** Whether a debugger may be attached. A breakpoint looks like an endless loop, so only memory is limited then. */
export const isDebugged = (): boolean => debuggerUrl() !== undefined;

export interface Watched {
  /** The thread's shared memory: the number of the current turn (null between turns), and the program's memory. */
  readonly turns: Pick<Turns, "current" | "memoryMb">;
  /** The length of the run's load, in simulated time. */
  readonly timeLimitMs: number;
  /** How many other threads are making runs now. */
  readonly others: () => number;
}

/**
 * Calls `onMisbehaviour` with what the program does wrong, such as "never waits: …". Returns a function that ends the
 * watch.
 */
export function watchProgram(
  { turns, timeLimitMs, others }: Watched,
  onMisbehaviour: (why: string) => void,
): () => void {
  // The turn of the last poll, with the memory and the busy time at which it was first seen.
  let turnStart: { readonly turn: number; readonly residentMb: number; readonly busyMs: number } | null = null;
  // How long the program has computed since the watch began.
  let busyMs = 0;
  // The processor time of this process at the previous poll.
  let cpu = process.cpuUsage();

  const poll = (): void => {
    const { user, system } = process.cpuUsage(cpu);
    cpu = process.cpuUsage();
    if (turns.memoryMb > maxMemoryMb) return onMisbehaviour(tooMuchMemory);
    const turn = turns.current;
    if (turn === null) return;

    if (!isDebugged()) busyMs += Math.min(pollEveryMs, Math.max(minPerPollMs, (user + system) / 1000));
    const residentMb = process.memoryUsage.rss() / 2 ** 20;
    if (turnStart?.turn !== turn) turnStart = { turn, residentMb, busyMs };

    if (residentMb - turnStart.residentMb > growthInTurnMb + growthOfThreadMb * others())
      onMisbehaviour(`takes too much memory: a node took over ${growthInTurnMb} MiB without waiting`);
    else if (busyMs - turnStart.busyMs > longestTurnMs)
      onMisbehaviour(
        `never waits: a node computed for ${longestTurnMs / 1000} s on end, in a loop or a chain of promises`,
      );
    else if (busyMs > timeLimitMs + slowerByMs)
      onMisbehaviour(`computes too much: one run took ${Math.round(busyMs / 1000)} s`);
  };

  const timer = setInterval(poll, pollEveryMs);
  return () => clearInterval(timer);
}

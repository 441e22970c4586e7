// The `Watchdog` of a user's program. In virtual time the program runs inside a thread of Minos, so only another thread
// can stop its endless loop.
import { assertHasVerdict, needsWatchdog, withWatchdog } from "../../simulation/index.js";
import type { Plan, Watchdog } from "../../../run/index.js";
import { Turns, turns } from "./turns.js";
import { isDebugged, maxMemoryMb, tooMuchMemory, watchProgram } from "./watchdog.js";

/**
 * A thread is replaced if the program in it holds this much memory after a run. That memory may never be freed, and the
 * watchdog would then blame a later run for it.
 */
const renewAtMb = maxMemoryMb / 2;

export const watchdog: Watchdog = {
  memory: turns.buffer,
  tooMuchMemory,
  watch: ({ memory, ...thread }, onMisbehaviour) =>
    watchProgram({ ...thread, turns: new Turns(memory) }, onMisbehaviour),
  isReusable: (memory) => new Turns(memory).memoryMb < renewAtMb,
  assertTerminates,
};

/**
 * Tries the plan in a worker thread, and throws SystemFailed if it hangs there, because it would also block the main
 * thread. Under a debugger nothing is checked: the user can interrupt the program, and may want to see its loop.
 */
async function assertTerminates(plan: Plan): Promise<void> {
  if (!needsWatchdog(plan) || isDebugged()) return;
  const run = await withWatchdog((tryRun) => tryRun(plan));
  if (run.error?.code === "hung") assertHasVerdict(run);
}

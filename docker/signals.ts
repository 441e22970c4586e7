// Stops and continues a container's processes with SIGSTOP and SIGCONT, which is much faster than the engine's pause.
// This works only if this machine's kernel runs the processes, and this user may signal them.
import { readdirSync, readFileSync } from "node:fs";
import { orElse } from "../common/index.js";
import { operatingSystem, type Cgroups } from "../cluster/index.js";
import { isFrozen, processesOf } from "./cgroups.js";

const stopWithinMs = 1_000;
const pollEveryMs = 1;

/**
 * Stops all threads of a container. Returns false if that is not possible from here.
 * The first signals are sent synchronously, so that no other work of Minos can delay them.
 */
export async function stopProcesses(cgroups: Cgroups): Promise<boolean> {
  const giveUpMs = performance.now() + stopWithinMs;
  for (let isFirst = true; performance.now() < giveUpMs; isFirst = false) {
    // The first round signals all processes without looking at their state. A repeated SIGSTOP is harmless.
    const processes = processesOf(cgroups)?.filter((pid) => isFirst || !isStopped(pid));
    // A process that traces another gets no signal, because a traced process can stop only with its tracer's help.
    if (processes === undefined || !signal(operatingSystem.withoutTracers(processes), "SIGSTOP")) return false;
    await new Promise((resolve) => setTimeout(resolve, pollEveryMs));

    // A stopped process cannot fork, so the list is complete when all are stopped.
    if (processesOf(cgroups)?.every(isStopped) === true) return true;
    if (isFrozen(cgroups) === true) {
      // The engine had paused the container already. Undo the signal, which would otherwise act after the resume.
      continueProcesses(cgroups);
      return true;
    }
  }
  return false;
}

/** Sends SIGCONT. In a paused container, the processes continue only after the resume. */
export function continueProcesses(cgroups: Cgroups): void {
  signal(processesOf(cgroups) ?? [], "SIGCONT");
}

/** Signals the processes, and returns false if that is not allowed for one of them. */
function signal(processes: readonly number[], name: "SIGSTOP" | "SIGCONT"): boolean {
  let allowed = true;
  for (const pid of processes) {
    try {
      process.kill(pid, name);
    } catch (error) {
      // A process that has ended needs no signal.
      if ((error as NodeJS.ErrnoException).code !== "ESRCH") allowed = false;
    }
  }
  return allowed;
}

/** The letters in /proc/PID/stat for a thread that is stopped, stopped by a tracer, a zombie, or dead. */
const stoppedStates = "TtZX";

/**
 * Whether every thread of a process is stopped or dead. If a thread vanishes during the check, the answer is false, and
 * the caller checks again.
 */
const isStopped = (pid: number): boolean =>
  orElse(false, () =>
    readdirSync(`/proc/${pid}/task`).every((thread) => {
      const stat = readFileSync(`/proc/${pid}/task/${thread}/stat`, "utf8");
      // The state follows the program's name, which is in parentheses.
      return stoppedStates.includes(stat.charAt(stat.lastIndexOf(")") + 2));
    }),
  );

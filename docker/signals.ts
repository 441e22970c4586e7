// Stops and continues a container's processes by signals, which is much faster than the engine's
// pause. This works only if the local kernel runs them and this user may signal them.
import { readdirSync, readFileSync } from "node:fs";
import { orElse } from "../common/index.js";
import { operatingSystem, type Cgroups } from "../cluster/index.js";
import { isFrozen, processesOf } from "./process.js";

const stopWithinMs = 1_000;
const pollEveryMs = 1;

/**
 * Stops all threads of a container. Returns false if that is not possible from here.
 * Only the wait is asynchronous, so that no other work delays the signals.
 */
export async function stopProcesses(cgroups: Cgroups): Promise<boolean> {
  const giveUpMs = performance.now() + stopWithinMs;
  for (let isFirst = true; performance.now() < giveUpMs; isFirst = false) {
    // Signal first. A repeated SIGSTOP is harmless.
    const processes = processesOf(cgroups)?.filter((pid) => isFirst || !isStopped(pid));
    if (processes === undefined || !signal(operatingSystem.withoutTracers(processes), "SIGSTOP")) return false;
    await new Promise((resolve) => setTimeout(resolve, pollEveryMs));
    // A stopped process cannot fork, so the list is complete when all are stopped.
    if (processesOf(cgroups)?.every(isStopped) === true) return true;
    if (isFrozen(cgroups) === true) {
      // It was already paused. Undo the signal, which would otherwise act after the resume.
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

/** Every thread is stopped, or has ended. False if one ends during the check, so that the next check decides. */
const isStopped = (pid: number): boolean =>
  orElse(false, () =>
    readdirSync(`/proc/${pid}/task`).every((thread) => {
      const stat = readFileSync(`/proc/${pid}/task/${thread}/stat`, "utf8");
      return "TtZX".includes(stat.charAt(stat.lastIndexOf(")") + 2));
    }),
  );

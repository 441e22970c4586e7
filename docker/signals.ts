// Stops a container's processes by signals, and lets them go on: within milliseconds, where the engine starts programs to pause each container.
// Only where this machine's kernel runs the container and this user may signal its processes.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { foldersOf, isFrozen, numbersIn, type Cgroups } from "./process.js";

/** Groups within a container's group that are looked through at most. */
const groupsMax = 1_000;
const stopWithinMs = 1_000;
const lookAgainMs = 1;

/**
 * Resolves to true when no thread of the container runs any more, to false where that cannot be brought about from here. `cgroups`: as `readCgroups` tells them.
 * Nothing else is to come in between, so nothing here is asynchronous but the wait.
 */
export async function stopProcesses(cgroups: Cgroups): Promise<boolean> {
  const giveUpMs = performance.now() + stopWithinMs;
  while (performance.now() < giveUpMs) {
    // Before anything else: whoever is told already loses nothing by it.
    const processes = processesOf(cgroups);
    if (processes === null || !signal(processes, "SIGSTOP")) return false;
    await new Promise((resolve) => setTimeout(resolve, lookAgainMs));
    // Whoever stands still starts no other: the list is complete when all on it do.
    if (processesOf(cgroups)?.every(isStopped) === true) return true;
    if (isFrozen(cgroups) === true) {
      // Paused before: whoever resumes it does not know of the signal, which would take effect then.
      continueProcesses(cgroups);
      return true;
    }
  }
  return false;
}

/** Of a container that is paused the processes go on when it is resumed. */
export function continueProcesses(cgroups: Cgroups): void {
  signal(processesOf(cgroups) ?? [], "SIGCONT");
}

function signal(processes: readonly number[], name: "SIGSTOP" | "SIGCONT"): boolean {
  let allowed = true;
  for (const pid of processes) {
    try {
      process.kill(pid, name);
    } catch (error) {
      // One that has ended needs no signal.
      if ((error as NodeJS.ErrnoException).code !== "ESRCH") allowed = false;
    }
  }
  return allowed;
}

/** All processes of the control group and the groups within it; null: there are none, or they cannot be seen from here. */
function processesOf(cgroups: Cgroups): readonly number[] | null {
  for (const root of foldersOf(cgroups, "freezer")) {
    const processes = listProcesses(root);
    // To a process of another namespace the kernel tells 0, which as a target of signals means ourselves.
    if (processes.length > 0) return processes.includes(0) ? null : processes;
  }
  return null;
}

function listProcesses(root: string): readonly number[] {
  const processes: number[] = [];
  const open = [root];
  for (let count = 0; count < groupsMax; count++) {
    const group = open.pop();
    if (group === undefined) break;
    try {
      processes.push(...numbersIn(readFileSync(join(group, "cgroup.procs"), "utf8")));
      for (const entry of readdirSync(group, { withFileTypes: true }))
        if (entry.isDirectory()) open.push(join(group, entry.name));
    } catch {
      // The group has ended, or this machine has none there.
    }
  }
  return processes;
}

/** Every thread is stopped, or has ended. */
function isStopped(pid: number): boolean {
  try {
    return readdirSync(`/proc/${pid}/task`).every((thread) => {
      const stat = readFileSync(`/proc/${pid}/task/${thread}/stat`, "utf8");
      return "TtZX".includes(stat.charAt(stat.lastIndexOf(")") + 2));
    });
  } catch {
    // It, or one of its threads, ended just now: the next look tells.
    return false;
  }
}

// Reads a container's processes from the host's kernel. The answers are null if the host cannot see
// them, as with an engine in a virtual machine. Reads take microseconds and are synchronous.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type Docker from "dockerode";
import { parseCgroups, parseThrottling, readProcess, readText, type Cgroups } from "../cluster/index.js";

const root = "/sys/fs/cgroup";
/** The limit of nested control groups to search. */
const maxGroups = 1_000;

/** The control groups of a process; null if it does not belong to this container. */
export function readCgroups(pid: number, containerId: string): Cgroups | null {
  const text = readText(`/proc/${pid}/cgroup`);
  // If the engine runs on another kernel, this pid is an unrelated process.
  return text === null || !text.includes(containerId) ? null : parseCgroups(text);
}

/**
 * Paths that lead to the disks of a container: the engine's data root, and each mount that it may write, except `filled`.
 * Only root can follow those through /proc, which also reach disks that the host has not mounted.
 */
export function diskPathsOf(
  { State, Mounts, HostsPath }: Docker.ContainerInspectInfo,
  filled?: string,
): readonly string[] {
  const mounts = Mounts.filter(({ RW, Destination }) => RW && Destination !== filled);
  return [
    HostsPath.replace(/\/containers\/[^/]+\/hosts$/, ""),
    ...mounts.map(({ Source }) => Source),
    ...["/", ...mounts.map(({ Destination }) => Destination)].map((path) => `/proc/${State.Pid}/root${path}`),
  ];
}

/** The possible folders of a control group, in versions 1 and 2. */
export function foldersOf(cgroups: Cgroups, controller: string): readonly string[] {
  const own = cgroups.get(controller);
  const unified = cgroups.get("");
  return [
    ...(own === undefined ? [] : [`${root}/${controller}${own}`]),
    ...(own !== undefined && controller === "cpu" ? [`${root}/cpu,cpuacct${own}`] : []),
    ...(unified === undefined ? [] : [`${root}${unified}`, `${root}/unified${unified}`]),
  ];
}

/** Whether the kernel holds the container's processes frozen. */
export function isFrozen(cgroups: Cgroups): boolean | null {
  for (const folder of foldersOf(cgroups, "freezer")) {
    const state = readText(`${folder}/freezer.state`);
    if (state !== null) return state.trim() === "FROZEN";
    const frozen = /^frozen (\d)$/m.exec(readText(`${folder}/cgroup.events`) ?? "")?.[1];
    if (frozen !== undefined) return frozen === "1";
  }
  return null;
}

/** How long the CPU quota has throttled the container, in ms. */
export function throttledTime(cgroups: Cgroups): number | null {
  for (const folder of foldersOf(cgroups, "cpu")) {
    const throttling = parseThrottling(readText(`${folder}/cpu.stat`) ?? "");
    if (throttling !== null) return throttling.ms;
  }
  return null;
}

/** User and system time of all processes of a container. */
export const cpuTimeOf = (cgroups: Cgroups): number | null =>
  processesOf(cgroups)?.reduce((sum, pid) => sum + (readProcess(pid)?.cpuTimeMs ?? 0), 0) ?? null;

/** The processes of a control group and its subgroups; null if none are visible. */
export function processesOf(cgroups: Cgroups): readonly number[] | null {
  for (const root of foldersOf(cgroups, "freezer")) {
    const processes = listProcesses(root);
    // The kernel lists processes of other namespaces as 0, and signalling 0 would hit us.
    if (processes.length > 0) return processes.includes(0) ? null : processes;
  }
  return null;
}

function listProcesses(root: string): readonly number[] {
  const processes: number[] = [];
  const open = [root];
  for (let count = 0; count < maxGroups; count++) {
    const group = open.pop();
    if (group === undefined) break;
    try {
      processes.push(...readFileSync(join(group, "cgroup.procs"), "utf8").split("\n").filter(Boolean).map(Number));
      for (const entry of readdirSync(group, { withFileTypes: true }))
        if (entry.isDirectory()) open.push(join(group, entry.name));
    } catch {
      // The group has ended, or this machine has none there.
    }
  }
  return processes;
}

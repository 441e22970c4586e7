// Reads the state of a container's processes from this machine's kernel, through their control groups. That takes
// microseconds, so it is done synchronously. Minos uses it to confirm what the Docker engine claims. Most functions
// return null if this machine cannot see the processes, as with an engine in a virtual machine.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type Docker from "dockerode";
import { parseCgroups, parseThrottling, readProcess, readText, type Cgroups } from "../cluster/index.js";

const cgroupRoot = "/sys/fs/cgroup";
/** A search for processes visits at most this many nested control groups. */
const maxGroups = 1_000;

/** Returns the control groups of a process, or null if the process does not belong to this container. */
export function readCgroups(pid: number, containerId: string): Cgroups | null {
  const text = readText(`/proc/${pid}/cgroup`);
  // If the engine runs on another kernel, this pid names an unrelated process, whose groups lack the container's id.
  return text === null || !text.includes(containerId) ? null : parseCgroups(text);
}

/**
 * Returns paths that lead to the disks of a container: the engine's data root, and each writable mount except
 * `filledPath`, which a fault fills on purpose. The paths through /proc also reach disks that this machine has not
 * mounted, but only root can follow them.
 */
export function diskPathsOf(
  { State, Mounts, HostsPath }: Docker.ContainerInspectInfo,
  filledPath?: string,
): readonly string[] {
  const mounts = Mounts.filter(({ RW, Destination }) => RW && Destination !== filledPath);
  const mountTable = readText("/proc/self/mountinfo") ?? "";
  return [
    // The engine keeps a container's /etc/hosts in DATA_ROOT/containers/ID/hosts.
    HostsPath.replace(/\/containers\/[^/]+\/hosts$/, ""),
    ...mounts.map(({ Source }) => firstMountOf(Source, mountTable)),
    ...["/", ...mounts.map(({ Destination }) => Destination)].map((path) => `/proc/${State.Pid}/root${path}`),
  ];
}

/**
 * Returns the first mount point of the file system that is mounted at `path`, or `path` itself if nothing is mounted there.
 * The engine unmounts a volume with a `device` as soon as its container ends, so only the earlier mount can then show that
 * the node has died of a full disk. `mountTable` has the format of proc_pid_mountinfo(5).
 */
export function firstMountOf(path: string, mountTable: string): string {
  const mounts = mountTable.split("\n").map((line) => {
    const [, , device, , escapedPoint = ""] = line.split(" ");
    const point = escapedPoint.replaceAll(/\\(\d{3})/g, (_, octal: string) => String.fromCodePoint(parseInt(octal, 8)));
    return { device, point };
  });

  const own = mounts.findLast(({ point }) => point === path);
  if (own === undefined) return path;
  return mounts.find(({ device }) => device === own.device)?.point ?? path;
}

/** Returns the folders in which the files of a controller may be, with control groups of version 1 or 2. */
export function foldersOf(cgroups: Cgroups, controller: string): readonly string[] {
  const version1Path = cgroups.get(controller);
  // Version 2 has one hierarchy for all controllers, which /proc/PID/cgroup lists with an empty name.
  const version2Path = cgroups.get("");

  const folders: string[] = [];
  if (version1Path !== undefined) {
    folders.push(`${cgroupRoot}/${controller}${version1Path}`);
    if (controller === "cpu") folders.push(`${cgroupRoot}/cpu,cpuacct${version1Path}`);
  }
  if (version2Path !== undefined) folders.push(`${cgroupRoot}${version2Path}`, `${cgroupRoot}/unified${version2Path}`);
  return folders;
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
export function throttledMsOf(cgroups: Cgroups): number | null {
  for (const folder of foldersOf(cgroups, "cpu")) {
    const throttling = parseThrottling(readText(`${folder}/cpu.stat`) ?? "");
    if (throttling !== null) return throttling.ms;
  }
  return null;
}

/** Returns the user and system time of all processes of a container, in ms. */
export const cpuTimeMsOf = (cgroups: Cgroups): number | null =>
  processesOf(cgroups)?.reduce((sum, pid) => sum + (readProcess(pid)?.cpuTimeMs ?? 0), 0) ?? null;

/** The processes of a control group and its subgroups; null if none are visible. */
export function processesOf(cgroups: Cgroups): readonly number[] | null {
  // Any controller lists the same processes. The freezer is used, because the engine needs it to pause a container.
  for (const root of foldersOf(cgroups, "freezer")) {
    const processes = listProcesses(root);
    // The kernel lists a process of another pid namespace as 0, and a signal to 0 would hit Minos' own process group.
    if (processes.length > 0) return processes.includes(0) ? null : processes;
  }
  return null;
}

function listProcesses(root: string): readonly number[] {
  const processes: number[] = [];
  const unvisited = [root];
  for (let count = 0; count < maxGroups; count++) {
    const group = unvisited.pop();
    if (group === undefined) break;
    try {
      processes.push(...readFileSync(join(group, "cgroup.procs"), "utf8").split("\n").filter(Boolean).map(Number));
      for (const entry of readdirSync(group, { withFileTypes: true }))
        if (entry.isDirectory()) unvisited.push(join(group, entry.name));
    } catch {
      // The group has been removed meanwhile, or this machine mounts its control groups elsewhere.
    }
  }
  return processes;
}

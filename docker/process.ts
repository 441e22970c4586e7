// Reads a container's processes from the host's kernel. The answers are null if the host cannot see
// them, as with an engine in a virtual machine. Reads take microseconds and are synchronous.
import type Docker from "dockerode";
import { namesIn, parseCgroups, parseThrottling, readProcess, readText, type Cgroups } from "../cluster/index.js";

const root = "/sys/fs/cgroup";
const maxProcesses = 1_000;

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
  const [own, unified] = [cgroups.get(controller), cgroups.get("")];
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

/** User and system time of a process and its descendants. The first process is only an init. */
export function cpuTimeOfTree(pid: number): number | null {
  if (readProcess(pid) === null) return null;
  return treeOf(pid).reduce((sum, one) => sum + (readProcess(one)?.cpuTimeMs ?? 0), 0);
}

/** A process and its descendants. */
export function treeOf(pid: number): readonly number[] {
  const tree = [pid];
  for (const one of tree) if (tree.length < maxProcesses) tree.push(...childrenOf(one));
  return tree;
}

function childrenOf(pid: number): readonly number[] {
  return namesIn(`/proc/${pid}/task`).flatMap((thread) =>
    numbersIn(readText(`/proc/${pid}/task/${thread}/children`) ?? ""),
  );
}

export const numbersIn = (text: string): readonly number[] => text.split(/\s+/).filter(Boolean).map(Number);

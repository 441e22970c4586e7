// Reads how long the kernel has held a process back because its control group (cgroup) had used up its CPU quota.
// A runner that is throttled in this way looks like a slow system.
import { parseCgroups, parseThrottling, readText, type Throttling } from "../../../cluster/index.js";
import type { RunnerDetails } from "../../../history/index.js";

/** The total throttling of a process's cgroup; null if the kernel does not report it. */
export function readThrottling(pid: number | "self" = "self"): Throttling | null {
  if (process.platform !== "linux") return null;
  for (const path of statFiles(readText(`/proc/${pid}/cgroup`) ?? "")) {
    const parsed = parseThrottling(readText(path) ?? "");
    if (parsed !== null) return parsed;
  }
  return null;
}

/** The throttling since `before`, as history fields; null if unknown. */
export function throttledSince(
  before: Throttling | null,
): Pick<RunnerDetails["runner-load"], "throttled_ms" | "throttled_periods"> | null {
  const now = before === null ? null : readThrottling();
  if (before === null || now === null) return null;
  return { throttled_ms: Math.round(now.ms - before.ms), throttled_periods: now.periods - before.periods };
}

/** The `cpu.stat` files that may belong to a process, from the text of its /proc/PID/cgroup. Version 1 comes first. */
export function statFiles(cgroupText: string): readonly string[] {
  const cgroups = parseCgroups(cgroupText);
  const version1Path = cgroups.get("cpu");
  const version2Path = cgroups.get("");
  return [
    ...statFilesBelow("/sys/fs/cgroup/cpu", version1Path),
    ...statFilesBelow("/sys/fs/cgroup/cpu,cpuacct", version1Path),
    ...statFilesBelow("/sys/fs/cgroup", version2Path),
  ];
}

/**
 * The `cpu.stat` files of the cgroup `path`. Inside a container, the path may be the one that the host uses, while the
 * container's own cgroup is mounted at `root`. So the file in `root` is tried too.
 */
function statFilesBelow(root: string, path: string | undefined): readonly string[] {
  if (path === undefined) return [];
  return path === "/" ? [`${root}/cpu.stat`] : [`${root}${path}/cpu.stat`, `${root}/cpu.stat`];
}

// Reads CPU throttling from the cgroup, because a throttled runner looks like a slow system.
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

/** Candidate `cpu.stat` files for the text of /proc/self/cgroup, version 1 first. */
export function statFiles(groups: string): readonly string[] {
  const cgroups = parseCgroups(groups);
  const first = cgroups.get("cpu");
  const second = cgroups.get("");
  return [
    ...own("/sys/fs/cgroup/cpu", first),
    ...own("/sys/fs/cgroup/cpu,cpuacct", first),
    ...own("/sys/fs/cgroup", second),
  ];
}

/** In a container the path may be the host's. The mounted root is then the container's group. */
function own(root: string, path: string | undefined): readonly string[] {
  if (path === undefined) return [];
  return path === "/" ? [`${root}/cpu.stat`] : [`${root}${path}/cpu.stat`, `${root}/cpu.stat`];
}

// Reads CPU throttling from the cgroup, because a throttled runner looks like a slow system.
import { readText } from "../../cluster/index.js";

export interface Throttling {
  readonly periods: number;
  readonly ms: number;
}

/** The cgroup's total throttling; null if the kernel does not report it. */
export function readThrottling(): Throttling | null {
  const groups = process.platform === "linux" ? readText("/proc/self/cgroup") : null;
  for (const path of groups === null ? [] : statFiles(groups)) {
    const text = readText(path);
    const parsed = text === null ? null : parseThrottling(text);
    if (parsed !== null) return parsed;
  }
  return null;
}

/** The throttling since `before`, as history fields; null if unknown. */
export function throttledSince(
  before: Throttling | null,
): { readonly throttled_ms: number; readonly throttled_periods: number } | null {
  const now = before === null ? null : readThrottling();
  if (before === null || now === null) return null;
  return { throttled_ms: Math.round(now.ms - before.ms), throttled_periods: now.periods - before.periods };
}

/** Candidate `cpu.stat` files for the text of /proc/self/cgroup, version 1 first. */
export function statFiles(groups: string): readonly string[] {
  const of = (wanted: (controllers: readonly string[]) => boolean): readonly string[] =>
    groups.split("\n").flatMap((line) => {
      const [, controllers, path] = /^\d+:([^:]*):(.*)$/.exec(line) ?? [];
      if (controllers === undefined || path === undefined || !wanted(controllers.split(","))) return [];
      return [path === "/" ? "" : path];
    });
  return [
    // In a container the path may be the host's. The mounted root is then the container's group.
    ...of((names) => names.includes("cpu")).flatMap((path) =>
      ["cpu", "cpu,cpuacct"].flatMap((folder) => own(`/sys/fs/cgroup/${folder}`, path)),
    ),
    ...of((names) => names.includes("")).flatMap((path) => own("/sys/fs/cgroup", path)),
  ];
}

function own(root: string, path: string): readonly string[] {
  return path === "" ? [`${root}/cpu.stat`] : [`${root}${path}/cpu.stat`, `${root}/cpu.stat`];
}

/** `cpu.stat`: version 1 counts nanoseconds, version 2 microseconds. */
export function parseThrottling(text: string): Throttling | null {
  const figure = (name: string): number | null => {
    const [, digits] = new RegExp(`^${name} (\\d+)$`, "m").exec(text) ?? [];
    return digits === undefined ? null : Number(digits);
  };
  const periods = figure("nr_throttled");
  const [nanoseconds, microseconds] = [figure("throttled_time"), figure("throttled_usec")];
  if (periods === null) return null;
  if (nanoseconds !== null) return { periods, ms: nanoseconds / 1e6 };
  return microseconds === null ? null : { periods, ms: microseconds / 1e3 };
}

// Parses the files of Linux's control groups, in versions 1 and 2.

/** Paths of control groups by controller; "" for version 2. */
export type Cgroups = ReadonlyMap<string, string>;

/** Reads `/proc/<pid>/cgroup`. */
export function parseCgroups(text: string): Cgroups {
  const paths = new Map<string, string>();
  for (const line of text.trim().split("\n")) {
    const match = /^\d+:([^:]*):(.*)$/.exec(line);
    for (const controller of match?.[1]?.split(",") ?? []) paths.set(controller, match?.[2] ?? "");
  }
  return paths;
}

/** How often and how long the CPU quota has held a group back. */
export interface Throttling {
  readonly periods: number;
  readonly ms: number;
}

/** Reads `cpu.stat`: version 1 counts nanoseconds, version 2 microseconds. */
export function parseThrottling(text: string): Throttling | null {
  const periods = /^nr_throttled (\d+)$/m.exec(text)?.[1];
  const [, unit, count] = /^throttled_(time|usec) (\d+)$/m.exec(text) ?? [];
  if (periods === undefined || count === undefined) return null;
  return { periods: Number(periods), ms: Number(count) / (unit === "time" ? 1e6 : 1e3) };
}

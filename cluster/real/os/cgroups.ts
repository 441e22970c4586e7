// Parses the files of Linux's control groups, in versions 1 and 2.

/** The control groups of a process: the path for each controller, such as `cpu`. Version 2 has only the key "". */
export type Cgroups = ReadonlyMap<string, string>;

/** Parses the text of `/proc/<pid>/cgroup`, whose lines are `ID:CONTROLLER,CONTROLLER:PATH`. */
export function parseCgroups(text: string): Cgroups {
  const paths = new Map<string, string>();
  for (const line of text.trim().split("\n")) {
    const [, controllers, path = ""] = /^\d+:([^:]*):(.*)$/.exec(line) ?? [];
    for (const controller of controllers?.split(",") ?? []) paths.set(controller, path);
  }
  return paths;
}

/** How often and how long the CPU quota has held a group back. */
export interface Throttling {
  /** The number of scheduling periods in which the group used up its quota. */
  readonly periods: number;
  readonly ms: number;
}

/** Parses `cpu.stat`, or returns null if it has no such counters. Version 1 counts nanoseconds, and 2 microseconds. */
export function parseThrottling(text: string): Throttling | null {
  const periods = /^nr_throttled (\d+)$/m.exec(text)?.[1];
  const [, unit, count] = /^throttled_(time|usec) (\d+)$/m.exec(text) ?? [];
  if (periods === undefined || count === undefined) return null;

  const unitsPerMs = unit === "time" ? 1e6 : 1e3;
  return { periods: Number(periods), ms: Number(count) / unitsPerMs };
}

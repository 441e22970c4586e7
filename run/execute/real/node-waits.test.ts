import { expect, test } from "vitest";
import { starvedBetween, type NodeTimes } from "./node-waits.js";

const times = (threads: Record<string, readonly [ranMs: number, waitedMs: number]>): NodeTimes =>
  new Map(Object.entries(threads).map(([name, [ranMs, waitedMs]]) => [name, { ranMs, waitedMs }]));
const before = times({ main: [5_000, 7_000], quota: [0, 9_000] });

test.each<[string, Parameters<typeof times>[0], number | undefined]>([
  ["behind other programs starves", { main: [5_020, 7_900] }, 900],
  ["under a quota starves", { main: [5_020, 7_000], quota: [0, 9_950] }, 950],
  ["that idles or is paused does not starve", { main: [5_000, 7_000], quota: [0, 9_000] }, undefined],
  ["that spins beside five others does not starve", { main: [5_333, 7_667] }, undefined],
  ["that has restarted does not inherit a wait", { other: [10, 8_000] }, undefined],
])("a node %s", (_, after, waitedMs) => {
  expect(starvedBetween(before, times(after))?.waitedMs).toBe(waitedMs);
});

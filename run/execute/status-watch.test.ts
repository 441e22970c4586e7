// The wait for leaders is a part of the boot.
import { expect, test } from "vitest";
import { BootInterrupted, nodeNames, type Runtime, type StatusSample } from "../../cluster/index.js";
import { Recording } from "./recording.js";
import { StatusWatch } from "./status-watch.js";
import type { PreparedTest } from "../prepare/test.js";

test("a signal during the wait for leaders is an interruption, and no crash", async () => {
  const interrupt = new AbortController();
  const nothing = (): void => undefined;
  const runtime = { nowMs: () => 0, sample: nothing, idle: async () => interrupt.abort() } as unknown as Runtime;
  const watch = new StatusWatch({
    runtime,
    recording: new Recording(nothing),
    onSample: nothing,
    onDivergence: nothing,
  });
  const prepared = {
    plan: { nodes: 3, replication: 3 },
    system: { timing: { bootTimeoutMs: 60_000 } },
  } as PreparedTest;
  await expect(watch.start(prepared, interrupt.signal, null)).rejects.toThrow(BootInterrupted);
});

test.for([
  ["a system that elects no leaders is not waited for, although its statuses say `leader: null`", false, 1_000, 0],
  ["a system that elects leaders gets its whole boot time for the first one", true, 61_000, 1],
] as const)("%s", async ([, electsLeaders, expectedMs, expectedLeaderless]) => {
  const nodes = nodeNames(3);
  const groups = [{ group: 0, members: nodes, leader: null }];
  const samples = nodes.map((node) => ({ node, time_ns: 0, status: { node, ready: true, groups } }));

  let nowMs = 0;
  let onSamples: (taken: readonly Partial<StatusSample>[]) => void = () => undefined;
  const runtime = {
    nowMs: () => nowMs,
    sample(listener: typeof onSamples) {
      onSamples = listener;
    },
    async idle() {
      nowMs += 1_000;
      onSamples(samples);
    },
  } as unknown as Runtime;
  const nothing = (): void => undefined;
  const watch = new StatusWatch({
    runtime,
    recording: new Recording(nothing),
    onSample: nothing,
    onDivergence: nothing,
  });
  const prepared = { plan: { nodes: 3, replication: 3 }, system: { electsLeaders, timing: { bootTimeoutMs: 60_000 } } };

  const leaderless = await watch.start(prepared as PreparedTest, new AbortController().signal, null);

  expect([nowMs, leaderless.length]).toEqual([expectedMs, expectedLeaderless]);
});

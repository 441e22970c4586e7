import { expect, test } from "vitest";
import { nodeNames } from "../../../cluster/index.js";
import { untilLeadersAreFresh, untilMachineHasTime, type Leaders } from "./hooks.js";

/** The old leader has restarted and follows no node. The others name it until `renamedMs`. */
async function waitedMs(renamedMs: number): Promise<number> {
  let nowMs = 0;
  const layout = { group: 0, members: nodeNames(3) };
  const [old = null, next = null] = layout.members;
  const leaders: Leaders = {
    groups: () => [layout],
    leaderOf: () => (nowMs < renamedMs ? old : next),
    statusOf: (node) => ({ ...layout, leader: node === old ? null : leaders.leaderOf(0) }),
  };
  const runtime = {
    nowMs: () => nowMs,
    delay: async (ms: number) => {
      nowMs += ms;
    },
  };
  await untilLeadersAreFresh(leaders, runtime, new AbortController().signal);
  return nowMs;
}

test("the next fault waits until the named leader names itself, but at most a second", async () => {
  expect(await Promise.all([0, 80, Infinity].map(waitedMs))).toEqual([0, 80, 1_000]);
});

test.each([
  ["begins at once on a calm machine", 0, 0],
  ["waits while the machine is congested", 1_000, 1_000],
  ["begins after eight seconds on a machine that stays congested", Infinity, 8_000],
])("the next trial %s", async (_, congestedMs, expectedMs) => {
  let nowMs = 0;
  const delay = async (ms: number): Promise<void> => {
    nowMs += ms;
  };
  const context = {
    runtime: { nowMs: () => nowMs, delay },
    isCongested: () => nowMs < congestedMs,
    bursts: { changeTo: () => undefined },
  };

  await untilMachineHasTime(context, new AbortController().signal);

  expect(nowMs).toBe(expectedMs);
});

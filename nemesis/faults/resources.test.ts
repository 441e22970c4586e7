// Tests which CPU readings confirm the start and end of a quota.
import { expect, test } from "vitest";
import { nodeNames } from "../../cluster/index.js";
import { confirmCpuUnthrottled, confirmCpuThrottled } from "./resources.js";
import type { Confirmation } from "./confirmation.js";
import type { Sample } from "./observe.js";

const [n1 = expect.fail("no node")] = nodeNames(1);

function sample(atMs: number, cpuTimeMs: number, throttledMs: number | null, incarnation = "1"): Sample {
  const process = {
    node: n1,
    state: "running" as const,
    pid: 1,
    incarnation,
    cpuTimeMs,
    throttledMs,
    exitCode: null,
    exitSignal: null,
  };
  return {
    startedMs: atMs,
    endedMs: atMs,
    processes: new Map([[n1, process]]),
    ready: new Map([[n1, true]]),
    links: new Map(),
    attempts: new Map(),
    failures: [],
  };
}
const last = (confirmation: Confirmation, samples: readonly Sample[]): boolean =>
  samples.map((sample) => confirmation.evaluate(sample).confirmed).at(-1) ?? expect.fail("no sample");
const held = (...samples: readonly Sample[]): boolean => last(confirmCpuThrottled([n1], 0.1), samples);
const free = (...samples: readonly Sample[]): boolean => last(confirmCpuUnthrottled([n1], sample(0, 0, 0)), samples);

test("a quota is confirmed when throttled time grows and usage stays within it", () => {
  expect(held(sample(0, 500, 0), sample(400, 540, 300))).toBe(true);
});

test("too little time, no throttling, too much CPU time or an unreadable count confirms nothing", () => {
  expect(held(sample(0, 500, 0), sample(399, 540, 300))).toBe(false);
  expect(held(sample(0, 500, 7), sample(400, 540, 7))).toBe(false);
  expect(held(sample(0, 500, 0), sample(400, 571, 300))).toBe(false);
  expect(held(sample(0, 500, null), sample(400, 540, null))).toBe(false);
});

test("CPU time from before the quota restarts the measurement", () => {
  expect(held(sample(0, 0, 0), sample(50, 400, 0), sample(450, 440, 300))).toBe(true);
});

test("the end is confirmed when the same process works for a while without throttling", () => {
  expect(free(sample(0, 0, 9), sample(400, 10, 9))).toBe(true);
  expect(free(sample(0, 0, 9), sample(200, 10, 10), sample(500, 20, 10))).toBe(false);
  expect(free(sample(0, 0, 9), sample(400, 0, 9))).toBe(false);
  expect(free(sample(0, 0, 9, "2"), sample(400, 10, 9, "2"))).toBe(false);
});

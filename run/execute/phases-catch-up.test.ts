// A run waits only for lagging replicas, and beyond the bound only while they move.
import { expect, test } from "vitest";
import type { GroupStatus, NodeName } from "../../cluster/index.js";
import { waitForCatchUp } from "./phases.js";

const ahead = "n1" as NodeName;
const behind = "n2" as NodeName;
const groups = [{ group: 0, members: [ahead, behind] }];

/** Time passes by pauses of 20 ms; `decided` says what the replica that is behind has by then. */
async function waited(
  decided: (nowMs: number) => number | null | Pick<GroupStatus, "decidedIndex">,
  signal?: AbortSignal,
) {
  let nowMs = 0;
  const all = await waitForCatchUp({
    groups,
    // The group keeps deciding, but that does not extend the wait.
    statusOf: (node) => {
      const decidedIndex = node === ahead ? 9 + nowMs : decided(nowMs);
      return typeof decidedIndex === "number" ? { decidedIndex } : decidedIndex;
    },
    healedMs: 0,
    boundMs: 2_000,
    nowMs: () => nowMs,
    pause: async () => {
      nowMs += 20;
    },
    ...(signal === undefined ? {} : { signal }),
  });
  return { all, nowMs };
}

test("does not wait for replicas that are up to date", async () => {
  expect(await waited(() => 9)).toEqual({ all: true, nowMs: 0 });
});

test("waits until a lagging replica has what the group had at the start", async () => {
  expect(await waited((nowMs) => (nowMs < 500 ? 5 : 9))).toEqual({ all: true, nowMs: 500 });
});

test("gives up on a lagging or silent node one second after the bound", async () => {
  expect(await waited(() => 5)).toEqual({ all: false, nowMs: 3_000 });
  expect(await waited(() => null)).toEqual({ all: false, nowMs: 3_000 });
});

test("a replica that moves late in its bound is watched until it has stood still for half a bound", async () => {
  expect(await waited((nowMs) => (nowMs < 1_800 ? 5 : 6))).toEqual({ all: false, nowMs: 3_800 });
});

test("a replica that falls back and returns gains no time", async () => {
  expect(await waited((nowMs) => (nowMs > 1_500 && nowMs < 1_800 ? null : 5))).toEqual({ all: false, nowMs: 3_000 });
});

test("gives up on a replica that keeps moving, but never arrives", async () => {
  expect(await waited((nowMs) => nowMs / 1_000)).toEqual({ all: false, nowMs: 7_000 });
});

test("ignores a node that reports no decided index", async () => {
  expect(await waited(() => ({}))).toEqual({ all: true, nowMs: 0 });
});

test("an interrupted run does not wait", async () => {
  expect(await waited(() => 5, AbortSignal.abort())).toEqual({ all: false, nowMs: 0 });
});

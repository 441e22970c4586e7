// Shows that directed faults are drawn from the seed alone.
import { expect, test } from "vitest";
import { createRandom } from "../../../common/index.js";
import type { Trigger } from "../../../nemesis/index.js";
import { drawTriggers } from "./triggers.js";

const names = ["Prepare", "Promise", "Accept"];
const draw = (seed: number): readonly Trigger[] => drawTriggers(createRandom(seed, "test"), names, 10_000, 500);

test("triggers depend only on the seed; some seeds have none, and every message and action occurs", () => {
  const all = Array.from({ length: 200 }, (_, seed) => draw(seed));
  expect(all).toEqual(Array.from({ length: 200 }, (_, seed) => draw(seed)));
  const drawn = all.flat();
  expect(all.filter((triggers) => triggers.length === 0).length).toBeGreaterThan(50);
  expect(new Set(drawn.map(({ on }) => on))).toEqual(new Set(names));
  expect([...new Set(drawn.map((trigger) => trigger.do))].sort()).toEqual([
    "cut",
    "disk-full",
    "fail-fsync",
    "kill",
    "pause",
    "slow-call",
  ]);
});

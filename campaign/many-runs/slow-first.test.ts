// Shards begin with the slow runs, and get equal shares of them.
import { expect, test } from "vitest";
import { campaignOf } from "./campaign-file.js";
import { runsOfShard } from "./slow-first.js";
import "../../extensions/simulation/extension.js";

const matrix = [
  { seed: "1..2", plan: { on: "simulation", time_limit_ms: "1m" } },
  { seed: "1..2" },
  { seed: "1..3", plan: { time_limit_ms: 600_000 } },
];
const asked = { ...campaignOf({ matrix }), words: {} };

test("each shard makes its slow runs first, and the first shard is the slowest", () => {
  const shards = [1, 2].map((index) => runsOfShard(asked, { index, of: 2 }));
  expect(shards).toEqual([
    [4, 6, 3, 1],
    [5, 2, 0],
  ]);
});

test("a campaign without shards keeps the order of its file", () => {
  expect(runsOfShard(asked, null)).toEqual([0, 1, 2, 3, 4, 5, 6]);
});

// Shows that scenes are drawn from the seed alone, and how many a load has.
import { expect, test } from "vitest";
import { createRandom } from "../../../common/index.js";
import { isConnectivity, type Scene } from "../../../nemesis/index.js";
import { drawScenes } from "./scenes.js";

const draw = (seed: number): readonly Scene[] =>
  drawScenes(createRandom(seed, "test"), { groups: 2, timeLimitMs: 10_000, electionTimeoutMs: 500 });

test("a seed draws the same scenes again; most draw none, and every kind comes up", () => {
  const all = Array.from({ length: 300 }, (_, seed) => draw(seed));
  expect(all).toEqual(Array.from({ length: 300 }, (_, seed) => draw(seed)));
  expect(all.filter((scenes) => scenes.length === 0).length).toBeGreaterThan(150);
  const kinds = new Set(all.flat().map(({ scene }) => scene));
  expect([...kinds].toSorted()).toEqual(["chained", "constrained-election", "hand-over", "leads-twice", "quorum-loss"]);
});

test("a long load has a scene for every ten seconds of it, in order, and those of one seed are all of one kind", () => {
  const all = Array.from({ length: 60 }, (_, seed) =>
    drawScenes(createRandom(seed, "test"), { groups: 2, timeLimitMs: 60_000, electionTimeoutMs: 500 }),
  ).filter((scenes) => scenes.length > 0);
  expect(all.length).toBeGreaterThan(8);
  for (const scenes of all) {
    expect(scenes).toHaveLength(6);
    expect(new Set(scenes.map(isConnectivity)).size).toBe(1);
    for (const [index, { at_ms }] of scenes.entries()) expect(Math.floor(at_ms / 10_000)).toBe(index);
  }
});

import { expect, test } from "vitest";
import { cases } from "../../test/testing/cases.js";
import { compareWhileGrowing } from "../testing/growing-case.js";
// Some cases name a model or a workload of this extension.
import "../../extensions/objects/extension.js";

test("a growing history gets the verdict of each whole prefix, whatever its cuts chose", () => {
  const seeds = Array.from({ length: cases(6_000, 250) }, (_, seed) => seed);
  const wrong = seeds.filter(compareWhileGrowing).length;
  expect(wrong).toBeGreaterThan(seeds.length / 5);
  expect(wrong).toBeLessThan(seeds.length * 0.7);
});

// Shows that nothing in the simulation asks the machine for time or chance. What is allowed, and why, is listed.
import { expect, test } from "vitest";
import { forbidden, impuritiesOf, sourcesIn } from "../../../test/testing/purity.js";

const allowed: Readonly<Record<string, readonly string[]>> = {
  // Replaces them by virtual ones.
  "extensions/simulation/cluster/machine.ts": ["the date", "the machine's clock", "chance"],
  // Lets promises go on between slices of a fixed number of events.
  "extensions/simulation/cluster/world.ts": ["timers"],
};

test("no source of the simulation uses the machine's time, chance, timers or files", () => {
  const files = sourcesIn("extensions/simulation/cluster");
  expect(files.length).toBeGreaterThan(14);

  const expected = Object.entries(allowed).flatMap(([path, whats]) => whats.map((what) => `${path}: ${what}`));
  expect(impuritiesOf(files).toSorted()).toEqual(expected.toSorted());
});

test("the search sees each forbidden thing", () => {
  const samples = [
    "const now = Date.now();",
    "performance.now()",
    "Math.random()",
    "setTimeout(f, 1)",
    "for (const key in object) f(key)",
    'import { readFileSync } from "node:fs";',
  ];
  expect(samples.map((sample, at) => forbidden[at]?.[1].test(sample))).toEqual(samples.map(() => true));
});

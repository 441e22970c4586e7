// Tests the preset `varied`: seeds enable different features, and together cover every pair of
// kinds. ../presets.test.ts checks its schedules against the rules.
import { expect, test } from "vitest";
import { nodeNames, type Capabilities } from "../../cluster/index.js";
import { createRandom } from "../../common/index.js";
import { builtInKinds, type Fault } from "../faults/index.js";
import { drawn, systemWith } from "../testing/schedule-limits.js";
import { allCapabilities } from "../testing/fake-cluster.js";
import { drawEnabled, isVaried, variedFamilies } from "./varied.js";
import { contexts, stepsDrawnBy } from "../testing/scripts.js";

const varied = [...builtInKinds().values()].filter(isVaried);
const variedKinds = varied.map(({ kind }) => kind);
const members = nodeNames(3);
const seeds = Array.from({ length: 400 }, (_, seed) => seed);
const draw = (seed: number, capabilities: Capabilities = allCapabilities): readonly Fault[] =>
  drawn({
    system: systemWith({}),
    kinds: builtInKinds(),
    seed,
    nemesis: "varied",
    nodes: members,
    groups: [{ group: 0, members }],
    timeLimitMs: 60_000,
    operationTimeoutMs: 500,
    electionTimeoutMs: 500,
    capabilities,
  });
const kindsOf = (faults: readonly Fault[]): readonly string[] =>
  [...new Set(faults.map(({ kind }) => kind))].toSorted();

test("a seed has some kinds and lacks most, and over many seeds each kind meets each other", () => {
  const pairs = new Set<string>();
  for (const seed of seeds) {
    const kinds = kindsOf(draw(seed));
    expect(kinds.length).toBeGreaterThan(0);
    expect(kinds.length).toBeLessThan(variedKinds.length);
    for (const one of kinds) for (const other of kinds) if (one < other) pairs.add(`${one} ${other}`);
  }
  const sorted = variedKinds.toSorted();
  const missing = sorted.flatMap((one, index) =>
    sorted.slice(index + 1).flatMap((other) => (pairs.has(`${one} ${other}`) ? [] : [`${one} ${other}`])),
  );
  // A disk that can be filled cannot be slowed in the same run.
  expect(missing).toEqual(["disk-full disk-slow"]);
});

test("nothing harms a disk for good, whatever the cluster can do", () => {
  const forGood = ["wipe-disk", "damage-file", "latent-error"];
  expect(varied.filter(({ needs }) => needs.some((name) => forGood.includes(name)))).toEqual([]);
});

test("kinds that the cluster cannot do are never on, and others take their place", () => {
  const no = { able: false, reason: "not here" } as const;
  const few = { ...allCapabilities, clock: no, "packet-loss": no, "disk-full": no, "cut-drop": no };
  const seen = new Set(seeds.flatMap((seed) => kindsOf(draw(seed, few))));
  for (const kind of [
    "clock-jump",
    "clock-drift",
    "clock-strobe",
    "clock-rate",
    "packet-loss",
    "disk-full",
    "partition",
  ])
    expect(seen).not.toContain(kind);
  expect(seen.size).toBe(variedKinds.length - 7);
  const nothing = Object.fromEntries(Object.keys(allCapabilities).map((name) => [name, no])) as unknown as Capabilities;
  expect(draw(1, nothing)).toEqual([]);
});

test("a seed never draws modes, shapes or kinds that it disabled", () => {
  const able = varied.filter(({ kind }) => ["partition", "kill", "pause"].includes(kind));
  const kinds = new Map(able.map((definition) => [definition.kind, definition]));

  for (const [seed, context] of contexts.entries()) {
    const features = drawEnabled(createRandom(seed), able);
    const families = variedFamilies({ ...context.limits, kinds }, createRandom(seed));
    const draws = families.flatMap((family) => Array.from({ length: 10 }, () => stepsDrawnBy(family.draw, context)));

    for (const fault of draws.flat()) {
      expect(features.kinds.map(({ kind }) => kind)).toContain(fault.kind);
      if (!("shape" in fault)) continue;
      expect(features.modes).toContain(fault.mode);
      expect(features.shapes).toContain(fault.shape);
    }
  }
});

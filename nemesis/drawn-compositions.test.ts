// Tests `any` and `mix` over many seeds, sizes and lengths: rules, determinism, weights, overlaps
// and errors.
import { describe, expect, test } from "vitest";
import { nodeNames } from "../cluster/index.js";
import type { JsonValue } from "../history/index.js";
import { checkSchedule, type ScheduleLimits } from "./check-schedule.js";
import { any, mix } from "./drawn-compositions.js";
import { builtInKinds, type Fault } from "./faults/index.js";
import { checkFaults } from "./parse.js";
import { allCapabilities } from "./testing/fake-cluster.js";
import { parseBuiltIn } from "./testing/schedule-limits.js";
import { cases } from "../test/testing/cases.js";

function limitsOf(groups: number, members: number, timeLimitMs = 30_000): ScheduleLimits {
  const nodes = nodeNames(groups * members);
  return {
    kinds: builtInKinds,
    nodes,
    groups: Array.from({ length: groups }, (_, group) => ({
      group,
      members: nodes.slice(group * members, (group + 1) * members),
    })),
    timeLimitMs,
    operationTimeoutMs: 500,
    electionTimeoutMs: 500,
    capabilities: allCapabilities,
  };
}
const two = limitsOf(2, 3);
const seeds = Array.from({ length: 60 }, (_, seed) => seed);
const draw = (composition: object, seed: number, limits = two): readonly Fault[] =>
  parseBuiltIn([composition as JsonValue], { seed, limits });

const leader = { by: "leader", group: "random" };
const halves = { kind: "partition", shape: "halves", mode: "stall", group: "random", scope: "group" };
const everyWay = [
  { kind: "kill", target: leader },
  { kind: "pause", target: { by: "minority", group: 0 }, for_ms: 1_700 },
  { kind: "clock-jump", target: { by: "all" }, offset_ms: 5_000 },
  { kind: "roll-back", target: { by: "name", nodes: ["n1"] }, forgets_ms: 500 },
  halves,
  { ...halves, scope: "all", weight: 0.2 },
  { composition: "flapping", fault: { kind: "kill", target: leader }, on_ms: 200, off_ms: 300, times: 3 },
  { composition: "crash-loop", target: { by: "leader", group: 0 }, on_ms: 200, off_ms: 300, times: 3 },
  { composition: "black-hole", from: "n1", to: "n2" },
  { composition: "any", of: [halves, { kind: "terminate", target: leader }] },
  {
    composition: "swizzle",
    mode: "drop",
    among: ["n1", "n2", "n3"],
    nodes: ["n1", "n2"],
    release: ["n2", "n1"],
    step_ms: 400,
    hold_ms: 500,
  },
];

describe("a drawn composition", () => {
  test.each([
    ["one group of three", limitsOf(1, 3)],
    ["two groups of three", two],
    ["one group of five for a minute", limitsOf(1, 5, 60_000)],
    ["three groups of three", limitsOf(3, 3, 20_000)],
  ])("on %s obeys the rules for schedules and stays in its time", (_, limits) => {
    for (const seed of seeds.slice(0, cases(200)))
      for (const at_once of [1, 3]) {
        const until_ms = limits.timeLimitMs - 1_000;
        const faults = draw({ composition: "mix", of: everyWay, at_ms: 1_000, until_ms, at_once }, seed, limits);
        expect(checkSchedule(faults, limits), `seed ${seed}, ${at_once} at once`).toEqual([]);
        expect(faults.length).toBeGreaterThan(2);
        expect(Math.min(...faults.map(({ at_ms }) => at_ms))).toBeGreaterThanOrEqual(1_000);
        expect(Math.max(...faults.map(({ at_ms, for_ms }) => at_ms + for_ms))).toBeLessThanOrEqual(until_ms);
        const one = draw({ composition: "any", of: everyWay, at_ms: 1_000, for_ms: 2_000 }, seed, limits);
        expect(checkSchedule(one, limits), `any of seed ${seed}`).toEqual([]);
      }
  });

  test("is decided by the seed and the place in the list", () => {
    for (const composition of [any.example, mix.example]) {
      for (const seed of seeds) expect(draw(composition, seed)).toEqual(draw(composition, seed));
      expect(new Set(seeds.map((seed) => JSON.stringify(draw(composition, seed)))).size).toBeGreaterThan(2);
    }
    const twice = { ...mix.example, until_ms: 12_000 };
    const faults = parseBuiltIn([twice, { ...twice, at_ms: 16_000, until_ms: 27_000 }] as JsonValue, {
      seed: 1,
      limits: two,
    });
    const [early, late] = [faults.filter(({ at_ms }) => at_ms < 12_000), faults.filter(({ at_ms }) => at_ms > 12_000)];
    expect(late.map(({ at_ms }) => at_ms - 15_000)).not.toEqual(early.map(({ at_ms }) => at_ms));
  });

  test("is a list of plain faults, which is read back without a seed", () => {
    const faults = draw({ composition: "mix", of: everyWay, at_ms: 0 }, 5);
    expect(parseBuiltIn(JSON.parse(JSON.stringify(faults)) as JsonValue)).toEqual(faults);
  });
});

describe("any", () => {
  test("draws by weight, and fills in missing times", () => {
    const own = { kind: "pause", target: leader, at_ms: 9_000, for_ms: 1_600 };
    const of = [{ weight: 9, kind: "kill", target: leader }, own];
    const drawn = seeds.flatMap((seed) => draw({ composition: "any", of, at_ms: 3_000, for_ms: 2_000 }, seed));
    const kills = drawn.filter(({ kind }) => kind === "kill");
    expect(kills.length).toBeGreaterThan(45);
    expect(kills.length).toBeLessThan(60);
    expect(new Set(kills.map(({ at_ms, for_ms }) => `${at_ms} ${for_ms}`))).toEqual(new Set(["3000 2000"]));
    expect(drawn.find(({ kind }) => kind === "pause")).toMatchObject({ at_ms: 9_000, for_ms: 1_600 });
  });

  const fault = {
    composition: "any",
    of: [
      { kind: "kill", target: leader },
      { kind: "pause", target: leader },
    ],
  };
  const repeated = { fault, at_ms: 1_000, on_ms: 300, off_ms: 2_000, times: 8 };
  const kindsIn = (composition: string, seed: number): number =>
    new Set(draw({ composition, ...repeated }, seed).map(({ kind }) => kind)).size;
  test("is drawn once in flapping, and each time in an interval", () => {
    expect(Math.max(...seeds.map((seed) => kindsIn("flapping", seed)))).toBe(1);
    expect(seeds.filter((seed) => kindsIn("interval", seed) === 2).length).toBeGreaterThan(54);
    expect(new Set(seeds.map((seed) => draw({ composition: "flapping", ...repeated }, seed)[0]?.kind)).size).toBe(2);
  });
});

describe("a mix", () => {
  const mostAtOnce = (faults: readonly Fault[]): number =>
    Math.max(
      ...faults.map(
        ({ at_ms }) => faults.filter((other) => other.at_ms <= at_ms && other.at_ms + other.for_ms > at_ms).length,
      ),
    );
  const of = [halves, { kind: "kill", target: { by: "minority", group: "random" } }];
  const overlaps = (at_once: number | undefined, limits: ScheduleLimits): number =>
    Math.max(
      ...seeds.map((seed) =>
        mostAtOnce(
          draw({ composition: "mix", of, at_ms: 500, ...(at_once === undefined ? {} : { at_once }) }, seed, limits),
        ),
      ),
    );
  test("lets faults overlap only where it is asked to, and never more than that", () => {
    expect(overlaps(undefined, two)).toBe(1);
    expect(overlaps(2, two)).toBe(2);
    expect(overlaps(3, two)).toBe(3);
    expect(overlaps(2, limitsOf(1, 3))).toBe(2);
  });

  test("in one group stops processes while links are cut, and never cuts links of stopped ones", () => {
    for (const seed of seeds) {
      const faults = draw({ composition: "mix", of, at_ms: 500, at_once: 4 }, seed, limitsOf(1, 3));
      for (const [index, fault] of faults.entries()) {
        const before = faults[index - 1];
        if (before !== undefined && before.at_ms + before.for_ms > fault.at_ms)
          expect([before.kind, fault.kind]).toEqual(["partition", "kill"]);
      }
    }
  });

  test("lasts for for_ms, or by default to the end of the load", () => {
    const last = (more: object) =>
      Math.max(
        ...seeds
          .flatMap((seed) => draw({ composition: "mix", of, at_ms: 500, ...more }, seed))
          .map(({ at_ms, for_ms }) => at_ms + for_ms),
      );
    expect(last({})).toBeGreaterThan(28_500);
    expect(last({})).toBeLessThanOrEqual(29_400);
    expect(last({ for_ms: 9_500 })).toBeGreaterThan(9_000);
    expect(last({ for_ms: 9_500 })).toBeLessThanOrEqual(10_000);
  });
});

const kill = { kind: "kill", target: leader };
const wrong: readonly (readonly [string, object, string])[] = [
  ["an empty list", { composition: "any", of: [] }, "faults[0].of: expected a list"],
  [
    "a choice that is none",
    { composition: "any", of: [kill, 3], at_ms: 0, for_ms: 1 },
    "faults[0].of[1]: expected a fault",
  ],
  ["a weight of nothing", { composition: "any", of: [{ ...kill, weight: 0 }] }, "faults[0].of[0].weight: expected"],
  [
    "a wrong fault that is hardly ever drawn",
    { composition: "any", of: [{ ...kill, weight: 1e9 }, { kind: "flood" }], at_ms: 0, for_ms: 1 },
    "faults[0].of[1].kind: expected one of",
  ],
  ["a choice without a time", { composition: "any", of: [kill], for_ms: 2_000 }, "faults[0].of[0].at_ms: expected"],
  [
    "a time inside a mix",
    { composition: "mix", of: [{ ...kill, at_ms: 5 }], at_ms: 0 },
    "faults[0].of[0].at_ms: the mix",
  ],
  [
    "a mix in a mix",
    { composition: "mix", of: [{ composition: "mix", of: [kill] }], at_ms: 0 },
    "faults[0].of[0]: a mix",
  ],
  [
    "two ends",
    { composition: "mix", of: [kill], at_ms: 0, until_ms: 9_000, for_ms: 9 },
    'faults[0]: expected "until_ms" or',
  ],
  ["half a fault at once", { composition: "mix", of: [kill], at_ms: 0, at_once: 1.5 }, "faults[0].at_once: expected"],
  ["a field too many", { composition: "mix", of: [kill], at_ms: 0, times: 3 }, "faults[0]: unknown field times"],
  [
    "a mix where one fault is repeated",
    { composition: "flapping", fault: { composition: "mix", of: [kill] }, at_ms: 0, on_ms: 1, off_ms: 1, times: 2 },
    "faults[0].fault.composition: expected one of any",
  ],
];
test.each(wrong)("refuses %s, before there is a seed and after", (_, composition, message) => {
  expect(() => checkFaults([composition as JsonValue])).toThrow(message);
  expect(() => draw(composition, 1)).toThrow(message);
});

test("refuses a mix that outlasts the load, and one that has no room", () => {
  expect(() => draw({ composition: "mix", of: [kill], at_ms: 0, until_ms: 30_001 }, 1)).toThrow(
    "faults[0]: the mix ends at 30001 ms, after the load (30000 ms)",
  );
  expect(() => draw({ composition: "mix", of: [kill], at_ms: 0, for_ms: 1_400 }, 1)).toThrow(
    "faults[0]: no fault of the list fits between 0 and 1400 ms",
  );
});

test("refuses what the cluster cannot do, even if the seed does not draw it", () => {
  const capabilities = { ...allCapabilities, pause: { able: false, reason: "not here" } } as const;
  const of = [
    { ...kill, weight: 1e9 },
    { kind: "pause", target: leader },
  ];
  const inner = { composition: "any", of };
  for (const [composition, where] of [
    [{ composition: "mix", of, at_ms: 0 }, "faults[0].of[1]"],
    [{ composition: "any", of, at_ms: 0, for_ms: 2_000 }, "faults[0].of[1]"],
    [{ composition: "flapping", fault: inner, at_ms: 0, on_ms: 9, off_ms: 9, times: 2 }, "faults[0].fault.of[1]"],
  ] as const)
    expect(() => draw(composition, 1, { ...two, capabilities })).toThrow(
      `${where}: the cluster cannot do "pause": not here`,
    );
});

test("drawing needs a seed, and nesting is limited", () => {
  expect(() => parseBuiltIn([any.example])).toThrow("faults[0]: is drawn from a seed, and there is none");
  let deep: object = { ...kill, at_ms: 0, for_ms: 1_500 };
  for (let depth = 0; depth < 7; depth += 1) deep = { composition: "any", of: [deep] };
  expect(() => checkFaults([deep as JsonValue])).toThrow("more than 5 nested compositions");
});

// Tests what the names of `--nemesis` mean when they stand side by side.
import { expect, test } from "vitest";
import { familyNames } from "../families/index.js";
import { builtInKinds, kindsWith } from "../faults/index.js";
import { namesOf } from "../faults/roles.js";
import { defineFault } from "../faults/user-defined.js";
import { presetNames } from "../presets.js";
import {
  drawn,
  drawnTrials,
  limitsOf,
  problemsOfDrawn,
  systemWith,
  unable,
  type Asked,
} from "../testing/schedule-limits.js";
import { stepsOf } from "../trial.js";
import { mixOf } from "./mix.js";

const asking = (nemesis: string, more: Partial<Asked> = {}): Asked => ({
  ...limitsOf(3, 3),
  seed: 1,
  nemesis,
  ...more,
});
const kindsOf = (asked: Asked) => new Set(drawn(asked).map(({ kind }) => kind));

test("no name has two meanings", () => {
  const names = [...presetNames, ...familyNames(), ...builtInKinds().keys()];

  expect(names.filter((name, index) => names.indexOf(name) !== index)).toEqual([]);
});

test("a family, a preset and a kind take turns in the order of their names", () => {
  const order = drawnTrials(asking("churn,partitions,kill")).map(({ family }) => family);

  expect(order.slice(0, 3)).toEqual(["churn", "partition", "kill"]);
  expect(new Set(order)).toEqual(new Set(["churn", "partition", "kill"]));
});

test("in a mix, only the trials of a family may miss, and the others stay spaced", () => {
  for (const { family, may_miss, gap_ms } of drawnTrials(asking("churn,partitions,kill"))) {
    expect(may_miss === true).toBe(family === "churn");
    expect(gap_ms === undefined).toBe(family === "churn");
  }
});

test.for(presetNames)("the preset %s can run beside a family and a kind", (preset) => {
  expect(problemsOfDrawn(asking(`${preset},churn,kill`, limitsOf(6, 3)))).toEqual([]);
});

test.for(["kill", "churn"])(
  "after %s, each preset and kind gets a required trial, although the time is up",
  (first) => {
    const trials = drawnTrials(asking(`${first},pause,latency,partitions,terminate`, { timeLimitMs: 5_000 }));

    const required = trials.filter((trial) => trial.required).map(({ family }) => family);
    expect(required).toEqual(expect.arrayContaining(["pause", "latency", "partition", "terminate"]));
  },
);

test("kinds bring no sequences of several faults", () => {
  const trials = drawnTrials(asking("kill,partition", { timeLimitMs: 120_000 }));

  expect(new Set(trials.map((trial) => stepsOf(trial).length))).toEqual(new Set([1]));
});

test.for(["partitions,partitions", "none,partitions"])(
  "%s has the trials and the requirements of partitions",
  (names) => {
    expect(drawnTrials(asking(names))).toEqual(drawnTrials(asking("partitions")));
    expect(mixOf(names.split(",")).requirementsBeyond).toEqual(mixOf(["partitions"]).requirementsBeyond);
  },
);

test("a mix has the longest time limit of its names, and waives what any of them waives", () => {
  const mix = mixOf(["churn", "damage", "crashes"]);

  expect(mix.timeLimitMs).toBe(mixOf(["damage"]).timeLimitMs);
  expect(Object.keys(mix.requirementsBeyond ?? {})).toEqual(expect.arrayContaining(["node_share", "sent_to_deposed"]));
});

test("a family draws no kind that excludes a named one", () => {
  const durable = { system: systemWith({ claimsDurability: true }) };

  expect(kindsOf(asking("restarts,kill", durable))).toContain("power-cut");
  expect(kindsOf(asking("restarts,disk-full", durable))).not.toContain("power-cut");
});

test("named kinds that exclude each other are refused, and neither is left out silently", () => {
  expect(problemsOfDrawn(asking("power-cut,disk-full"))).not.toEqual([]);
});

test.for<[string, Partial<Asked>, string]>([
  ["kill,flood", {}, 'got "flood"'],
  ["churn,pause", { capabilities: unable("pause") }, "pause: this fault cannot be injected here: no such thing here"],
  ["kill,members", { capabilities: unable("change-members") }, "cannot change the members"],
  ["kill,churn", limitsOf(1, 1), "does not support the family churn"],
  ["kill,elections", limitsOf(2, 2), "elections cannot be injected into groups of this size"],
  ["kill,latency", limitsOf(1, 1), "latency cannot be injected into groups of this size"],
  ["kill,partition", limitsOf(1, 1), "partition cannot be injected"],
])("%s is refused if its second name cannot run", ([nemesis, more, message]) => {
  expect(() => drawnTrials(asking(nemesis, more))).toThrow(message);
});

test.for(["churn", "gentle"])("the name %s is refused if a kind of the user's has it too", (kind) => {
  const kinds = kindsWith([
    defineFault({ kind, start: () => ({ seenOn: () => true, heal() {}, seenOff: () => true }) }),
  ]);

  expect(() => drawnTrials(asking(kind, { kinds }))).toThrow("give your kind of fault another name");
  expect(problemsOfDrawn(asking("kill", { kinds }))).toEqual([]);
});

test("in a system of two tiers without a leader, each kind reaches each tier", () => {
  const system = systemWith({ electsLeaders: false, services: { n1: "app", n2: "db" } });

  const faults = drawn(asking("kill,pause", { ...limitsOf(2, 2, 30_000), system }));

  const hits = new Set(faults.map((fault) => `${fault.kind} ${namesOf(fault).join()}`));
  expect(hits).toEqual(new Set(["kill n1", "kill n2", "pause n1", "pause n2"]));
});

test("a kind with many rows gets no more trials of a long run than one with few", () => {
  const kinds = drawn(asking("kill,partition", limitsOf(3, 3, 600_000))).map(({ kind }) => kind);

  expect(kinds.filter((kind) => kind === "kill").length / kinds.length).toBeCloseTo(0.5, 1);
});

test("a run of standard with room for only two trials has a kill", () => {
  const slow = { timeLimitMs: 30_000, electionTimeoutMs: 2_000, operationTimeoutMs: 2_000 };

  for (let seed = 1; seed <= 20; seed += 1) {
    expect(drawnTrials(asking("standard", { ...slow, seed }))).toHaveLength(2);
    expect(kindsOf(asking("standard", { ...slow, seed }))).toContain("kill");
  }
});

test("the first power cut of a run is one that can show a missing fsync", () => {
  for (let seed = 1; seed <= 20; seed += 1) {
    const [first] = drawn(asking("power-cut", { seed }));

    expect(first).toHaveProperty("unsynced", expect.stringMatching(/^(drop|zero)$/));
  }
});

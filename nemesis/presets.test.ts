// Drawn schedules obey the rules, depend only on the seed, and contain the faults that find bugs.
import { describe, expect, test } from "vitest";
import { nodeName } from "../cluster/index.js";
import { builtInKinds, unseatsLeader } from "./faults/index.js";
import { groupsDisturbed } from "./faults/roles.js";
import { presetNames } from "./presets.js";
import {
  drawn,
  limitsOf,
  drawnTrials,
  problemsOfDrawn,
  systemWith,
  unable,
  type Asked,
  type DrawnFault,
} from "./testing/schedule-limits.js";
import { cases } from "../test/testing/cases.js";
import { parseTrials } from "./parse.js";
import { plannedMsOf, stepsOf, type Sequence, type Step } from "./trial.js";

const seeds = Array.from({ length: cases(800, 50) }, (_, seed) => seed);
const draw = (seed: number, more: Partial<Asked> = {}): readonly DrawnFault[] =>
  drawn({ ...limitsOf(), seed, nemesis: "standard", ...more });
const trialsOf = (seed: number, more: Partial<Asked> = {}) =>
  drawnTrials({ ...limitsOf(), seed, nemesis: "standard", ...more });

describe("a drawn schedule", () => {
  test("passes the check for every seed, size and length", () => {
    for (const [nodes, replication] of [
      [3, 3],
      [6, 3],
      [9, 3],
      [5, 5],
      [10, 5],
    ] as const)
      for (const timeLimitMs of [10_000, 20_000, 30_000, 60_000])
        for (const seed of seeds.slice(0, cases(40, 2))) {
          const limits = limitsOf(nodes, replication, timeLimitMs);
          expect(problemsOfDrawn({ ...limits, seed, nemesis: "standard" })).toEqual([]);
        }
  });

  test("cuts a leader off for two election timeouts, however long these are", () => {
    for (const seed of seeds.slice(0, 20))
      for (const fault of draw(seed, { timeLimitMs: 120_000, electionTimeoutMs: 5_000, nemesis: "partitions" }))
        expect(fault.for_ms).toBeGreaterThanOrEqual(10_000);
  });

  test("deposes a leader even if slow elections leave room for only two trials", () => {
    const slow = { ...limitsOf(3, 3, 50_000), electionTimeoutMs: 5_000 };
    expect(seeds.filter((seed) => !draw(seed, slow).some((fault) => unseatsLeader(fault, builtInKinds())))).toEqual([]);
  });

  test.each(presetNames)("of preset %s passes the check", (preset) => {
    for (const [nodes, replication] of [
      [3, 3],
      [6, 3],
      [5, 5],
    ] as const)
      for (const seed of seeds.slice(0, cases(60, 2))) {
        const limits = limitsOf(nodes, replication);
        const faults = drawn({ ...limits, seed, nemesis: preset });
        expect(problemsOfDrawn({ ...limits, seed, nemesis: preset }), `seed ${seed}`).toEqual([]);
        expect(faults.length > 0).toBe(preset !== "none");
      }
  });

  test.each(presetNames)("of preset %s passes the check for a long run of a slow system", (preset) => {
    for (const [operationTimeoutMs, electionTimeoutMs] of [
      [1_000, 1_000],
      [1_000, 5_000],
      [3_000, 2_000],
    ] as const)
      for (const seed of seeds.slice(0, cases(40, 1))) {
        const limits = { ...limitsOf(3, 3, 600_000), operationTimeoutMs, electionTimeoutMs };
        expect(problemsOfDrawn({ ...limits, seed, nemesis: preset }), `seed ${seed}`).toEqual([]);
      }
  });

  test("of preset gentle touches one follower at a time", () => {
    for (const seed of seeds)
      for (const fault of draw(seed, { nemesis: "gentle" }))
        expect("target" in fault && fault.target.by, JSON.stringify(fault)).toBe("follower");
  });

  test("of preset brutal flaps, loops crashes, takes majorities and leaves partial connectivity", () => {
    const seen = new Set<string>();
    const repeats: number[] = [];
    for (const seed of seeds) {
      const bySeries = new Map<string, number>();
      for (const fault of draw(seed, { nemesis: "brutal" })) {
        if (fault.series !== undefined) bySeries.set(fault.series, (bySeries.get(fault.series) ?? 0) + 1);
        const what = fault.kind === "partition" ? fault.shape : "target" in fault && fault.target.by;
        seen.add(`${fault.series === undefined ? "" : "series of "}${fault.kind} ${what}`);
      }
      repeats.push(...bySeries.values());
    }
    for (const what of [
      "series of partition isolate-leader",
      "series of kill leader",
      "series of kill name",
      "series of terminate name",
      "kill majority",
      "pause majority",
      "bandwidth leader",
      "partition quorum-loss",
      "partition chained",
      "partition random-graph",
    ])
      expect(seen).toContain(what);
    expect(Math.min(...repeats)).toBeGreaterThanOrEqual(2);
    expect(Math.max(...repeats)).toBeLessThanOrEqual(5);
  });

  test("of preset links has every link fault and no other", () => {
    const seen = new Set<string>();
    for (const seed of seeds)
      for (const fault of draw(seed, { nemesis: "links" }))
        seen.add(fault.kind === "partition" ? fault.shape : fault.kind);
    expect([...seen].toSorted()).toEqual(
      "bandwidth custom latency limit-data one-way-in one-way-out reset slicing".split(" "),
    );
  });

  test("of kinds asked for by name never takes a majority of a group", () => {
    for (const seed of seeds)
      for (const fault of draw(seed, { nemesis: "kill,pause,bandwidth" }))
        expect(["leader", "follower", "minority"]).toContain("target" in fault && fault.target.by);
  });

  test("holds at least 6 faults in 20 s, 9 in 30 s and 20 in 60 s on six nodes", () => {
    for (const [timeLimitMs, min] of [
      [20_000, 6],
      [30_000, 9],
      [60_000, 20],
    ] as const)
      for (const seed of seeds) expect(draw(seed, limitsOf(6, 3, timeLimitMs)).length).toBeGreaterThanOrEqual(min);
  });

  test("is decided by its seed", () => {
    for (const seed of seeds) expect(draw(seed)).toEqual(draw(seed));
    expect(new Set(seeds.map((seed) => JSON.stringify(draw(seed)))).size).toBe(seeds.length);
  });

  test("has required trials that fit into the load, with four election timeouts between them", () => {
    for (const seed of seeds) {
      const trials = trialsOf(seed, { timeLimitMs: 30_000 });
      const totalMs = trials.reduce((sum, trial) => sum + (trial.gap_ms ?? 0) + plannedMsOf(trial), 0);

      expect(totalMs).toBeLessThan(30_000);
      expect(trials.filter(({ required, may_miss }) => !required || may_miss)).toEqual([]);
      for (const { gap_ms } of trials.slice(1)) expect(gap_ms).toBeGreaterThanOrEqual(2_000);
    }
  });

  test("always cuts a leader off by stall and by drop, kills one and pauses one", () => {
    for (const seed of seeds) {
      const serialised = draw(seed).map((fault) => JSON.stringify(fault));
      for (const part of ['"isolate-leader","mode":"stall"', '"isolate-leader","mode":"drop"'])
        expect(serialised.some((text) => text.includes(part))).toBe(true);
      for (const kind of ["kill", "pause"])
        expect(serialised.some((text) => text.startsWith(`{"kind":"${kind}","target":{"by":"leader"`))).toBe(true);
    }
  });

  test("over many seeds shows every shape in every mode, and every kind of the preset", () => {
    const seen = new Set<string>();
    for (const seed of seeds)
      for (const fault of draw(seed, { timeLimitMs: 60_000 }))
        seen.add(fault.kind === "partition" ? `${fault.shape}/${fault.mode}` : fault.kind);
    for (const shape of ["isolate-one", "halves", "majorities-ring", "one-way-in", "one-way-out"])
      for (const mode of ["reset", "drop", "stall"]) expect(seen).toContain(`${shape}/${mode}`);
    for (const kind of ["kill", "pause", "latency"]) expect(seen).toContain(kind);
  });

  test("takes down a quorum only within a sequence, while links are cut or slow", () => {
    let sequences = 0;
    for (const seed of seeds) {
      const faults = draw(seed);
      for (const fault of faults) {
        if (fault.kind !== "kill" && fault.kind !== "pause") continue;
        if (["leader", "follower", "minority"].includes(fault.target.by)) continue;
        sequences += 1;
        const isCut = (other: DrawnFault): boolean =>
          other.trial === fault.trial &&
          (other.kind === "partition" || other.kind === "latency") &&
          other.at_ms < fault.at_ms &&
          other.at_ms + other.for_ms > fault.at_ms;
        expect(faults.some((other) => isCut(other))).toBe(true);
      }
    }
    expect(sequences).toBeGreaterThan(seeds.length);
  });

  test("with five trials or more ends with a stalled leader in one and short connections in the other", () => {
    const ends = (seed: number, more: Partial<Asked>) =>
      [0, 1].map((group) => {
        const lastSteps = trialsOf(seed, { timeLimitMs: 30_000, ...more })
          .slice(-1)
          .flatMap(stepsOf);
        const together = lastSteps.filter((fault) => {
          const disturbed = groupsDisturbed(fault, limitsOf().groups);
          return disturbed === "all" || disturbed.has(group);
        });
        return together.map((fault) => {
          if ("shape" in fault) return `${fault.shape} by ${fault.mode}${fault.for_ms <= 20 ? " for a moment" : ""}`;
          return fault.kind === "limit-data" ? `${fault.kind} of a ${fault.target.by}` : "another";
        });
      });
    const resets = Array.from({ length: 3 }, () => "isolate-leader by reset for a moment");
    const lives = ["limit-data of a leader"];
    const late = ["isolate-leader by stall"];
    const seen = new Set<string>();
    for (const seed of seeds) {
      const both = ends(seed, {});
      expect(both.filter((one) => one.join() === late.join())).toHaveLength(1);
      seen.add(both.map(String).join("; "));
      // Where connections count no bytes.
      const fewer = ends(seed, { capabilities: unable("shape-limit-data") });
      expect([
        [resets, late],
        [late, resets],
      ]).toContainEqual(fewer);
    }
    const short = [resets, lives].map(String);
    expect(seen).toEqual(new Set(short.flatMap((one) => [`${one}; ${String(late)}`, `${String(late)}; ${one}`])));
  });

  test("leaves out what the cluster cannot do", () => {
    for (const seed of seeds.slice(0, 50)) {
      expect(draw(seed, { capabilities: unable("pause") }).map(({ kind }) => kind)).not.toContain("pause");
    }
  });

  test("holds only the kinds that were named, also for groups too small for the preset", () => {
    expect(new Set(draw(1, { nemesis: "terminate" }).map(({ kind }) => kind))).toEqual(new Set(["terminate"]));
    expect(draw(1, { nemesis: "none" })).toEqual([]);
    const single = limitsOf(1, 1);
    expect(drawn({ ...single, seed: 1, nemesis: "standard" })).toEqual([]);
    const killed = drawn({ ...single, seed: 1, nemesis: "kill" });
    expect(killed.length).toBeGreaterThan(0);
    expect(problemsOfDrawn({ ...single, seed: 1, nemesis: "kill" })).toEqual([]);
  });

  test.each(["kill,pause,partition", "kill,partition", "kill,latency", "kill,power-cut,terminate"])(
    "of the kinds %s has only well-formed faults for a pair of nodes",
    (nemesis) => {
      const limits = limitsOf(2, 2);

      for (const seed of seeds.slice(0, 50)) {
        expect(problemsOfDrawn({ ...limits, seed, nemesis })).toEqual([]);
      }
    },
  );

  test.each([
    [1, ["kill", "pause"]],
    [2, ["kill", "partition", "pause"]],
  ])("of the standard preset targets %i nodes without a leader with %j", (nodes, kinds) => {
    const limits = { ...limitsOf(nodes, nodes), system: systemWith({ electsLeaders: false }) };
    const asked = seeds.slice(0, 5).map((seed) => ({ ...limits, seed, nemesis: "standard" }));
    expect(asked.flatMap(problemsOfDrawn)).toEqual([]);
    expect(new Set(asked.flatMap(drawn).map(({ kind }) => kind))).toEqual(new Set(kinds));
  });

  test("contains every named kind, or says why it cannot", () => {
    const defaults = limitsOf();
    const spares = [nodeName("spare")];
    const groups = defaults.groups.map((layout) => (layout.group === 0 ? { ...layout, spares } : layout));
    const limits = { ...defaults, groups, callingLinks: [{ from: nodeName("n2"), to: nodeName("n1") }] };
    const inPlansOnly = ["latent-error", "wipe-disk", "fail-fsync", "upgrade-node", "cells"];
    for (const kind of builtInKinds().keys()) {
      // Only an election has candidates that could be paused.
      const fitting = kind === "client-pause" ? { ...limits, leaseMs: 1_000 } : limits;
      const ask = () => drawn({ ...fitting, seed: 3, nemesis: kind });
      if (inPlansOnly.includes(kind)) {
        expect(ask).toThrow(
          `${kind}: --nemesis cannot choose this kind of fault by itself; list it under faults in a plan file`,
        );
        continue;
      }
      expect(problemsOfDrawn({ ...fitting, seed: 3, nemesis: kind })).toEqual([]);
      expect(new Set(ask().map((fault) => fault.kind))).toEqual(new Set([kind]));
    }
    expect(() => draw(1, { nemesis: "kill,pause", capabilities: unable("pause") })).toThrow(
      /^--nemesis: pause: this fault cannot be injected here: no such thing here$/,
    );
  });

  test("is read back from JSON as it was", () => {
    for (const seed of seeds.slice(0, 50)) {
      const trials = trialsOf(seed);
      expect(parseTrials(JSON.parse(JSON.stringify(trials)), builtInKinds())).toEqual(trials);
    }
  });
});

describe("over a few long runs", () => {
  /** The kinds of a sequence's steps, in their order. A partition is called by its shape. */
  const outlineOf = (steps: readonly Step[]): string =>
    steps.map((step) => ("shape" in step ? step.shape : step.kind)).join(" ");

  const sequencesByPreset = new Map<string, readonly Sequence[]>();

  /** The sequences of eight runs. Several tests read them, so they are drawn only once. */
  function sequencesOf(nemesis: string): readonly Sequence[] {
    const limits = limitsOf(3, 3, nemesis === "all" ? 300_000 : 90_000);
    const ofSeed = (seed: number) => trialsOf(seed, { ...limits, nemesis }).flatMap(({ sequences }) => sequences);

    const sequences = sequencesByPreset.get(nemesis) ?? [1, 2, 3, 4, 5, 6, 7, 8].flatMap(ofSeed);
    sequencesByPreset.set(nemesis, sequences);
    return sequences;
  }

  const ofConnections = "closed-connections late-requests lost-answers silent-connections";
  const ofLinks = "bandwidth latency limit-data partition reset slicing";
  const ofBrutal = `${ofLinks} client-death duplicate-requests kill pause terminate`;

  test.for([
    ["gentle", "kill latency pause terminate"],
    ["partitions", "partition"],
    ["crashes", "kill pause terminate"],
    ["links", ofLinks],
    ["standard", "kill latency limit-data partition pause"],
    ["elections", "duplicate-requests kill latency partition pause"],
    ["brutal", ofBrutal],
    ["all", `${ofBrutal} power-cut`],
    ["connections", ofConnections],
    ["clocks", "clock-drift clock-jump clock-rate clock-strobe partition"],
    ["members", "kill member-remove member-replace member-shrink partition"],
    ["upgrade", "kill partition pause upgrade-node"],
    ["deep", `${ofConnections} crash-point kill-again late-answers operation partition pause`],
    ["damage", "damage-file kill terminate"],
  ] as const)("the preset %s draws exactly its kinds", ([preset, kinds]) => {
    const steps = stepsOf({ sequences: sequencesOf(preset) });

    expect(new Set(steps.map(({ kind }) => kind))).toEqual(new Set(kinds.split(" ")));
  });

  test.for([
    ["a lagging leader", "custom kill kill", ["standard", "elections"]],
    ["two elections", "isolate-leader pause kill", ["standard", "elections"]],
    ["a restart after a promise", "custom kill custom kill", ["standard", "elections"]],
    ["restarts behind slow links", "latency kill kill", ["standard", "elections"]],
    ["brief resets", "isolate-leader isolate-leader isolate-leader", ["standard"]],
    ["a restart between two leaders", "custom custom custom custom kill", ["elections"]],
    ["the death of a leader amid writes", "kill duplicate-requests kill kill", ["elections"]],
    ["a swizzle", "custom custom", ["links"]],
    ["flapping links", "isolate-leader isolate-leader", ["brutal"]],
    ["a crash loop", "kill kill", ["brutal"]],
    ["a rolling restart", "terminate terminate terminate", ["brutal"]],
  ] as const)("the sequence for %s (%s) is drawn by %j and by the preset all", ([, outline, presets]) => {
    for (const preset of [...presets, "all"])
      expect(
        sequencesOf(preset).map(({ steps }) => outlineOf(steps)),
        preset,
      ).toContain(outline);
  });

  test.for(["standard", "all"])("the preset %s slows links and ends their connections in one fault", (preset) => {
    expect(stepsOf({ sequences: sequencesOf(preset) }).some((step) => "sent_limit_bytes" in step)).toBe(true);
  });
});

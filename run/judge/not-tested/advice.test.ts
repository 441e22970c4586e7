// Follows each piece of advice. In the simulation, the advised run must take the entry off the list. For real nodes,
// Minos must accept the advice, and draw a fault that can test the entry.
import { describe, expect, test } from "vitest";
import { adviceLines, type NotTested } from "../../../checker/index.js";
import type { System } from "../../../cluster/index.js";
import { simulation } from "../../../extensions/simulation/cluster/index.js";
import { parseDuration } from "../../../common/index.js";
import { builtInKinds, drawSchedule, faults, faultsOf, type ScheduleLimits } from "../../../nemesis/index.js";
import { limitsOf, systemWith, unable } from "../../../nemesis/testing/schedule-limits.js";
import { store } from "../../../system/index.js";
import { builtInWorkloads } from "../../../workloads/index.js";
import { simulate } from "../../../extensions/simulation/run/simulate.js";
import { prepare } from "../../prepare/prepare.js";
import type { Test } from "../../prepare/test.js";
import { verdictOf } from "../verdict.js";
import { isNightly } from "../../../test/testing/cases.js";
import { listedSchedule } from "../../../test/testing/schedules.js";
import { withAdvice } from "./advice.js";
import { judgeRecord } from "./testing/records.js";
import { deterministicOf } from "../../../extensions/simulation/index.js";

/** The options that a piece of advice names. */
function optionsIn(advice = "") {
  const [, nemesis = "", timeLimit] = /^--nemesis (\S+)(?: --time-limit (\S+))?/.exec(advice) ?? [];
  return { nemesis, timeLimitMs: timeLimit === undefined ? undefined : parseDuration(timeLimit, "advice") };
}

const advisedIn = (entries: readonly NotTested[]) => entries.filter(({ advice }) => advice !== undefined);

describe("in the simulation", () => {
  async function notTestedBy(overrides: Partial<Test>): Promise<readonly NotTested[]> {
    const system = await store();
    const base = { system, on: simulation(), workload: builtInWorkloads.readWrite, nodes: 3, seed: 1 };
    const prepared = await prepare({ ...base, nemesis: faults("none"), load: { timeLimitMs: 2_000 }, ...overrides });
    const run = await simulate({ ...prepared, deterministic: await deterministicOf(system) });
    return verdictOf(run, prepared, run.history, { corruptions: { count: 0 } }).notTested ?? [];
  }

  // Three nodes get several pieces of advice that each need minutes of simulated time.
  test.for(isNightly ? [1, 3] : [1])("each advice for %d nodes takes its entry off the list", async (nodes) => {
    const advised = advisedIn(await notTestedBy({ nodes }));
    expect(advised.length).toBeGreaterThan(0);

    for (const { id, advice } of advised) {
      const { nemesis, timeLimitMs } = optionsIn(advice);
      const left = await notTestedBy({ nodes, nemesis: faults(nemesis), load: { timeLimitMs, ratePerS: 50 } });
      expect
        .soft(
          left.find((entry) => entry.id === id),
          advice,
        )
        .toBeUndefined();
    }
  });
});

describe("on real nodes", () => {
  const withoutLeader = judgeRecord([]).notTested;
  const everything: readonly NotTested[] = withoutLeader.filter(({ id }) => id !== "elections");

  function adviceOn(limits: ScheduleLimits, entries = everything, nemesis = "none"): readonly NotTested[] {
    const plan = {
      nemesis: { ...listedSchedule([]), name: nemesis },
      time_limit_ms: limits.timeLimitMs,
      operation_timeout_ms: 500,
    };
    return advisedIn(withAdvice(entries, { ...limits, plan, isOpaque: false }));
  }

  function cluster(nodes: number, fields: Partial<System> = {}, timeLimitMs = 3_000): ScheduleLimits {
    const system = systemWith({ claimsDurability: true, ...fields });
    const limits = {
      ...limitsOf(nodes, nodes, timeLimitMs),
      system,
      electionTimeoutMs: system.timing.electionTimeoutMs,
    };
    return nodes === 1 ? { ...limits, capabilities: unable("cut-drop") } : limits;
  }

  test.for([
    ["one node", cluster(1)],
    ["two nodes without a leader", cluster(2, { electsLeaders: false })],
    ["three nodes", cluster(3)],
    ["five nodes without a claim of durability", cluster(5, { claimsDurability: false })],
    ["three nodes that need a survivor", cluster(3, { needsSurvivor: true })],
    ["three nodes whose power cannot be cut", { ...cluster(3), capabilities: unable("power-cut") }],
  ] as const)("each advice for %s draws a fault that can test its entry", ([, limits]) => {
    for (const { id, advice } of adviceOn(limits)) {
      const { nemesis, timeLimitMs = limits.timeLimitMs } = optionsIn(advice);
      const drawn = faultsOf(drawSchedule(faults(nemesis), 1, { ...limits, timeLimitMs }));

      const kinds = drawn.flatMap((fault) => builtInKinds().get(fault.kind)?.countsAs?.(fault) ?? [fault.kind]);
      expect
        .soft(
          kinds.flatMap((kind) => builtInKinds().get(kind)?.tests ?? []),
          advice,
        )
        .toContain(id);
    }
  });

  test("one node gets its three most valuable entries, and none that needs peers", () => {
    expect(adviceLines(adviceOn(cluster(1, {}, 30_000)))).toEqual([
      "missing fsyncs: --nemesis power-cut",
      "recovery from disk: --nemesis kill",
      "disk errors: --nemesis deep --time-limit 180s",
    ]);
    expect(adviceOn(cluster(1)).map(({ id }) => id)).not.toContain("paused-leaders");
  });

  test("a system that says nothing of its durability is told the field, and one that denies it gets no power cut", () => {
    const { claimsDurability: _, ...silent } = systemWith({});
    const fsyncAdvice = (limits: ScheduleLimits) => adviceOn(limits).find(({ id }) => id === "missing-fsyncs")?.advice;

    expect(fsyncAdvice({ ...cluster(1), system: silent })).toContain("x-minos.claims_durability: true");
    expect(fsyncAdvice(cluster(1, { claimsDurability: false }))).toBeUndefined();
  });

  test("if no status names a leader, the advice also names the field without which the faults would be skipped", () => {
    const lines = adviceLines(adviceOn(cluster(1, {}, 30_000), withoutLeader));

    expect(lines[0]).toBe("missing fsyncs: --nemesis power-cut");
    expect(lines[1]).toMatch(/^recovery from disk: --nemesis kill, with `electsLeaders: false`/);
  });

  test("the user of a client command is not told to set a field that only a module has", () => {
    const limits = cluster(1, { clientCommand: "python3 client.py", electsLeaders: true }, 30_000);

    expect(adviceLines(adviceOn(limits, withoutLeader))[1]).toMatch(/kill, with a `leader` in the status, or without/);
  });

  test("a run that has followed the advice in vain does not get it again", () => {
    const [first] = adviceOn(cluster(1, {}, 30_000), everything, "power-cut");
    expect(first).toMatchObject({
      id: "missing-fsyncs",
      advice: "no fault of this run could show such a bug; the report says why",
    });
  });

  test("a workload that misses lost writes is told to change that, and gets no advice that it could not follow", () => {
    const blind = [...everything, { id: "lost-writes", topic: "lost writes", message: "" }];
    const advised = adviceOn(cluster(1), blind);

    expect(advised[0]?.advice).toBe("--workload read-write");
    expect(advised.map(({ id }) => id)).not.toContain("missing-fsyncs");
  });
});

// The check refuses schedules that break a rule.
import { describe, expect, test } from "vitest";
import { checkSchedule, checkStep, type ScheduleLimits } from "./check-schedule.js";
import { limitsOf, problemsOf, unable } from "./testing/schedule-limits.js";
import type { ListedFault } from "./written-list.js";
import type { Trial } from "./trial.js";

describe("the check of a written list", () => {
  const limits = limitsOf();
  const kill: ListedFault = { kind: "kill", target: { by: "leader", group: 0 }, at_ms: 1_000, for_ms: 1_500 };
  const cut: ListedFault = {
    kind: "partition",
    shape: "halves",
    mode: "drop",
    group: 0,
    scope: "group",
    at_ms: 1_000,
    for_ms: 1_500,
  };
  const problems = (faults: readonly ListedFault[], more: Partial<ScheduleLimits> = {}) =>
    problemsOf(faults, { ...limits, ...more });

  test("accepts a fault of exactly three operation timeouts and a gap of exactly four election timeouts", () => {
    expect(problems([kill, { ...cut, at_ms: 4_500 }])).toEqual([]);
  });

  test("refuses a fault shorter than three operation timeouts, unless it is a glitch", () => {
    expect(problems([{ ...kill, for_ms: 1_499 }])).toEqual([
      'faults[0] (kill): lasts 1499 ms, less than three operation timeouts (1500 ms); raise for_ms, or add "glitch: true" if it is meant to be that short',
    ]);
    expect(problems([{ ...kill, for_ms: 100, glitch: true }])).toEqual([]);
  });

  test("refuses a gap shorter than four election timeouts in one group, but not between groups", () => {
    expect(problems([kill, { ...cut, at_ms: 4_499 }])).toEqual([
      "faults[1]: starts 1999 ms after faults[0] ends in group 0, less than four election timeouts (2000 ms)",
    ]);
    expect(problems([kill, { ...cut, group: 1, at_ms: 3_000 }])).toEqual([]);
    expect(problems([kill, { ...cut, scope: "all", at_ms: 3_000 }])).toHaveLength(1);
  });

  test("adds the time until a power cut begins to its length", () => {
    const late = (hang_ms: number): ListedFault => ({
      ...kill,
      kind: "power-cut",
      at_ms: 18_000,
      for_ms: 1_500,
      hang_ms,
    });
    expect(problems([late(500)])).toEqual([]);
    expect(problems([late(501)])).toEqual([
      "faults[0] (power-cut): ends at 20001 ms, which is after the time limit (20000 ms)",
    ]);
  });

  test("refuses wipe-disk in a run with disk-full", () => {
    const full: ListedFault = { ...kill, kind: "disk-full" };
    const wipe: ListedFault = { ...kill, kind: "wipe-disk", at_ms: 8_000 };
    const about = (faults: readonly ListedFault[]) =>
      problems(faults).filter((problem) => problem.includes("disk-full cannot"));
    expect(about([full, wipe])).toEqual(["faults[1] (wipe-disk): a run with disk-full cannot wipe disks"]);
    expect([...about([full]), ...about([wipe])]).toEqual([]);
  });

  test("counts faults that overlap in one group as one disturbance", () => {
    const long = { ...kill, for_ms: 6_000 };
    const inside = { ...cut, at_ms: 3_000 };
    expect(problems([long, inside, { ...cut, at_ms: 9_000 }])).toEqual([]);
    expect(problems([long, inside, { ...cut, at_ms: 8_000 }])).toEqual([
      "faults[2]: starts 1000 ms after faults[0] ends in group 0, less than four election timeouts (2000 ms)",
    ]);
  });

  test("refuses paced faults beside faults with fixed times", () => {
    expect(problems([kill, { ...cut, paced: true }])).toEqual([expect.stringContaining("faults[0]: is not paced")]);
  });

  test("refuses what outlasts the load", () => {
    expect(problems([{ ...kill, at_ms: 19_000 }])).toEqual([
      "faults[0] (kill): ends at 20500 ms, which is after the time limit (20000 ms)",
    ]);
  });

  test("refuses what the cluster cannot do, with the cluster's reason", () => {
    expect(problems([cut], { capabilities: unable("cut-drop") })).toEqual([
      'faults[0] (partition): the cluster cannot do "cut-drop": no such thing here',
    ]);
    expect(problems([{ ...cut, mode: "stall" }], { capabilities: unable("cut-drop") })).toEqual([]);
  });

  test("refuses a shape in a group too small for it, and custom links of nodes that are not there", () => {
    const pair = { ...limitsOf(2, 2) };
    const bridge: ListedFault = { ...cut, shape: "bridge" };
    expect(problemsOf([bridge], pair)).toEqual([
      'faults[0] (partition): the shape "bridge" needs 3 nodes, and there are only 2',
    ]);
    expect(problemsOf([cut], pair)).toEqual([]);
    const timed = { at_ms: 1_000, for_ms: 1_500 };
    const custom = (links: readonly string[]): ListedFault => ({
      kind: "partition",
      shape: "custom",
      mode: "drop",
      links,
      ...timed,
    });
    expect(problems([custom(["n1>n2", "n9>n1", "n1>n9"])])).toEqual(["faults[0] (partition): there is no node n9"]);
  });

  test("knows the groups that custom links disturb", () => {
    const links: ListedFault = {
      kind: "partition",
      shape: "custom",
      mode: "drop",
      links: ["n1>n2"],
      at_ms: 3_000,
      for_ms: 1_500,
    };
    expect(problems([kill, links])).toHaveLength(1);
    expect(problems([{ ...kill, target: { by: "leader", group: 1 } }, links])).toEqual([]);
  });

  test("refuses nodes, groups and minorities that are not there", () => {
    const at = (target: Extract<ListedFault, { kind: "kill" }>["target"]): ListedFault => ({ ...kill, target });
    expect(problems([at({ by: "name", nodes: ["n1", "n9"] })])).toEqual(["faults[0] (kill): there is no node n9"]);
    expect(problems([at({ by: "leader", group: 2 })])).toEqual(["faults[0] (kill): there is no group 2"]);
    expect(problems([at({ by: "random", count: 7 })])).toEqual([
      "faults[0] (kill): the target asks for 7 nodes, but the cluster has only 6",
    ]);
    expect(problemsOf([at({ by: "minority", group: 0 })], limitsOf(2, 2))).toEqual([
      "faults[0] (kill): the target is a minority, but a group of fewer than three nodes has no minority",
    ]);
  });
});

describe("the check of trials", () => {
  const kill = { kind: "kill", target: { by: "leader", group: 0 }, for_ms: 100 } as const;
  const trial: Trial = { family: "a", sequences: [{ steps: [kill] }] };
  const problems = (...trials: readonly Trial[]) => checkSchedule({ type: "trials", trials }, limitsOf());

  test("names the path to each step that the cluster cannot take", () => {
    const wrong = { ...kill, target: { by: "leader", group: 2 } } as const;

    expect(problems(trial, { family: "b", background: [wrong], sequences: [{ steps: [kill, wrong] }] })).toEqual([
      "trials[1].background[0] (kill): there is no group 2",
      "trials[1].sequences[0].steps[1] (kill): there is no group 2",
    ]);
  });

  test("refuses a trial with a fixed time that outlasts the load", () => {
    expect(problems({ ...trial, at_ms: 19_900 })).toEqual([]);
    expect(problems({ ...trial, at_ms: 19_901 })).toEqual([expect.stringContaining("ends at 20001 ms")]);
  });

  test("lets only a step of an exact sequence wait for an event", () => {
    const steps = [{ ...kill, until: "new-leader" } as const];

    expect(problems({ ...trial, sequences: [{ exact: true, steps }] })).toEqual([]);
    expect(problems({ ...trial, sequences: [{ steps }] })).toEqual([expect.stringContaining('"exact: true"')]);
  });
});

test.each([
  [{ linger_ms: 10 }, "name that event in the field until"],
  [{ write_count: 3, until: "new-leader" }, "add until: writes"],
] as const)("a step with %j is refused, because the field would do nothing", (fields, advice) => {
  const step = { kind: "kill", target: { by: "leader", group: 0 }, for_ms: 1_500, ...fields } as const;

  expect(checkStep(step, limitsOf())).toEqual([expect.stringContaining(advice)]);
});

test("a fault cannot stop the load if only the load can show that another one has ended", () => {
  const ofAll = { target: { by: "all" }, for_ms: 1_000 } as const;
  const sequences = [{ steps: [{ ...ofAll, kind: "kill", stops_load: true }] }] as const;
  const trial: Trial = { family: "a", background: [{ ...ofAll, kind: "load-pause", of: "writes" }], sequences };

  expect(checkSchedule({ type: "trials", trials: [trial] }, limitsOf())).toEqual([
    "trials[0].sequences[0].steps[0] (kill): has stops_load, but Minos needs the load to see the fault load-pause end",
  ]);
});

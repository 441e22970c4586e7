import { expect, test } from "vitest";
import { cases } from "../../test/testing/cases.js";
import type { Fault } from "./index.js";
import { presets } from "../generators/timetable/presets.js";
import { drawn, limitsOf, parseBuiltIn, problemsOf, systemWith } from "../testing/schedule-limits.js";

const limits = { ...limitsOf(6, 3, 60_000), system: systemWith({ electsLeaders: false }) };
const outline = (faults: readonly Fault[]) => faults.map(({ kind, at_ms, for_ms }) => [kind, at_ms, for_ms]);

// `deep` leaves out the late answers to a leader; deep.test.ts covers it.
test.for(Object.keys(presets))("without a leader, the preset %s keeps its faults but retargets them", (preset) => {
  for (let seed = 0; seed < cases(10); seed += 1) {
    const faults = drawn({ ...limits, seed, nemesis: preset });
    expect(JSON.stringify(faults)).not.toMatch(/leader|follower|role-/);
    expect(problemsOf(parseBuiltIn(faults), limits)).toEqual([]);
    expect(outline(faults)).toEqual(outline(drawn({ ...limits, seed, nemesis: preset, system: systemWith({}) })));
  }
});

test.for([
  ["leader", { kind: "kill", target: { by: "leader", group: 0 } }],
  ["follower", { kind: "pause", target: { by: "follower", group: 0 } }],
  ["role-2-of-0", { kind: "kill", target: { by: "name", nodes: ["n1", "role-2-of-0"] } }],
  ["chained", { kind: "partition", shape: "chained", mode: "drop", group: 0, scope: "group" }],
] as const)("a plan that names %s is refused only without a leader", ([part, fault]) => {
  const faults = [{ ...fault, at_ms: 1_000, for_ms: 5_000 }];
  expect(problemsOf(faults, limits)).toEqual([expect.stringContaining(`no leader, so replace "${part}"`)]);
  expect(problemsOf(faults, limitsOf())).toEqual([]);
});

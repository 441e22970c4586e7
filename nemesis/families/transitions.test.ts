// Checks what the families of transitions can draw, and what they never draw for a system that promises less.
import { expect, test } from "vitest";
import type { System } from "../../cluster/index.js";
import { createRandom } from "../../common/index.js";
import { namesOf } from "../faults/roles.js";
import { limitsOf, systemWith } from "../testing/schedule-limits.js";
import type { Family } from "./common/family.js";
import { lastingChange } from "./lasting-changes.js";
import {
  duringCatchUp,
  duringElection,
  duringShutdown,
  duringSnapshotTransfer,
  duringStart,
  stopsDuringStart,
  successiveLeaders,
} from "./transitions.js";
import { stepsOf, type Step } from "../trial.js";

/** The sequences that a family draws in many turns. */
function sequencesOf(draw: Family["draw"], promises: Partial<System> = {}): readonly (readonly Step[])[] {
  const system = systemWith({ electsLeaders: true, claimsDurability: true, snapshotLines: { sent: /x/ }, ...promises });
  const limits = { ...limitsOf(5, 5, 60_000), system };
  const [group = { group: 0, members: [] }] = limits.groups;
  const random = createRandom(1);
  return Array.from({ length: 70 }, (_, turn) =>
    stepsOf({ sequences: draw({ limits, group, random, randomOfRun: createRandom(2), turn }) }),
  );
}

const families = [
  ["election", duringElection],
  ["catch-up", duringCatchUp],
  ["snapshot-transfer", duringSnapshotTransfer],
  ["start", duringStart],
  ["shutdown", duringShutdown],
] as const;

test.for(families)("cuts, pauses, kills and power cuts all aim at the transition %s", ([transition, draw]) => {
  const steps = sequencesOf(draw).flat();
  const kinds = steps.filter(({ when }) => when === transition).map(({ kind }) => kind);

  expect(kinds).toEqual(expect.arrayContaining(["partition", "pause", "kill", "power-cut"]));
});

test("a system that needs survivors and claims no durability loses one node at most, and never its power", () => {
  const draws = [duringCatchUp, duringShutdown, duringElection, successiveLeaders, lastingChange];
  const sequences = draws.flatMap((draw) => sequencesOf(draw, { needsSurvivor: true, claimsDurability: false }));

  for (const steps of sequences) {
    const victims = steps.filter((step) => "target" in step).flatMap((step) => namesOf(step));
    expect(new Set(victims).size).toBeLessThanOrEqual(1);
    expect(steps.flatMap((step) => namesOf(step))).not.toContain("transition-peer");
    expect(steps.map(({ kind }) => kind)).not.toContain("power-cut");
  }
});

test("a kill may be followed by a power cut of the same node", () => {
  const isChain = ([first, second]: readonly Step[]): boolean =>
    first?.kind === "kill" && second?.kind === "power-cut" && namesOf(second).includes("transition-node");

  expect(sequencesOf(duringStart).some(isChain)).toBe(true);
});

test("the same program may stand still on a leader and on its successor, and four leaders may follow each other", () => {
  const sequences = sequencesOf(successiveLeaders, {
    timing: { electionTimeoutMs: 500, bootTimeoutMs: 1, leaseMs: 900 },
  });

  expect(sequences.some(([, second]) => second?.kind === "pause-program" && second.when === "new-leader")).toBe(true);
  expect(sequences.some((steps) => steps.filter(({ until }) => until === "new-leader").length >= 4)).toBe(true);
});

test("a node that was stopped is told to stop again during each of its next three starts", () => {
  const [steps = []] = sequencesOf(stopsDuringStart);

  expect(steps.map(({ when }) => when)).toEqual([undefined, "start", "start", "start"]);
  expect(new Set(steps.map(({ kind }) => kind))).toEqual(new Set(["terminate"]));
});

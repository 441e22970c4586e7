// The two presets that consist of trials (`draw.ts`). They differ only in their families.
//
// - `explore` has the faults of a *hunt*, a search through many short runs (docs/hunt.md). It takes all families in an
//   order that the seed draws. `explore,churn,recovery` takes only these two, and gives them their first trials in this
//   order.
// - `deep` concentrates on crashes at exact moments (docs/deep.md). Its order is fixed and it has no backgrounds, so
//   that a bug that shows early has few possible causes.
import { createRandom, type Random } from "../../../common/index.js";
import type { ScheduleLimits } from "../../check-schedule.js";
import type { Fault } from "../../faults/index.js";
import { tiersOf } from "../../faults/view.js";
import type { Nemesis } from "../nemesis.js";
import { faultCountToFillRun, waivedForPacedFaults } from "../paced/common.js";
import { backgrounds } from "./backgrounds.js";
import { crashesDuringAdminAction, crashUnderWatchers } from "./crashes.js";
import { canTake, drawTrials, minMsPerDisturbance } from "./draw.js";
import { families } from "./families.js";
import type { Family, FaultFamily } from "./family.js";
import { cannotLoseMember } from "./fit.js";

/** The families that a test can take. Two of them may still exclude each other, and the one that is named first wins. */
export const exploredFamilies = (limits: ScheduleLimits): readonly FaultFamily[] =>
  families.filter((family) => canTake(family, limits));

const familiesNamed = (names: readonly string[]): readonly Family[] =>
  [...new Set(names)].flatMap((name) => families.filter((family) => family.name === name));

/** A hunt has many families to try, so a trial that repeats its faults does that only for about this long. */
const enoughTrialMs = 15_000;

/** The nemesis that takes the families with these `names`, in this order. Without names, it takes all. */
export const explore = (...names: readonly string[]): Nemesis => ({
  name: ["explore", ...names].join(","),
  description:
    "The faults of a hunt, in a single run. It goes through all [families of faults](hunt.md#families-of-faults), or through those that you name. For example, `explore,churn,recovery` begins with `churn`, and has only these two families.",
  timeLimitMs: 60_000,
  drawsGroups: true,
  drawsThresholds: true,
  requirementsBeyond: waivedForPacedFaults,
  draw(seed, limits) {
    const random = createRandom(seed, "nemesis");
    const chosen = chooseFamilies(names, limits, random);
    const options = { families: chosen, backgrounds, drawsFirstTurns: true, enoughTrialMs };
    return { timing: "paced", faults: drawTrials(options, limits, random) };
  },
});

/** Throws an Error if the test cannot take a named family, or can take none. */
function chooseFamilies(names: readonly string[], limits: ScheduleLimits, random: Random): readonly Family[] {
  const possibleNames = exploredFamilies(limits).map(({ name }) => name);
  const impossibleName = names.find((name) => !possibleNames.includes(name));
  if (impossibleName !== undefined || possibleNames.length === 0) {
    const refused = impossibleName ?? "any fault";
    const alternatives = possibleNames.join(", ") || "more faults if you give it three nodes";
    throw new Error(`--nemesis explore: this test does not support ${refused}; it supports ${alternatives}`);
  }

  const opening = familiesNamed(possibleNames).filter(({ opensEachRun }) => opensEachRun === true);
  const chosenNames = names.length > 0 ? names : random.shuffle(possibleNames);
  return familiesNamed([...opening.map(({ name }) => name), ...chosenNames]);
}

export const deep = {
  name: "deep",
  description:
    "Crashes nodes at exact moments, such as just before they change a file, in the middle of a compaction, or while they recover. See [faults at exact moments](deep.md).",
  timeLimitMs: 180_000,
  drawsThresholds: true,
  requirementsBeyond: waivedForPacedFaults,
  draw(seed, limits) {
    assertDeepCanRun(limits);
    const options = { families: familiesOfDeep(limits), backgrounds: [], drawsFirstTurns: false };
    return { timing: "paced", faults: requireCrashPoint(drawTrials(options, limits, createRandom(seed, "nemesis"))) };
  },
} as const satisfies Nemesis;

/** Throws an Error if the cluster has no crash points, a group cannot lose any member, or the run is too long. */
function assertDeepCanRun(limits: ScheduleLimits): void {
  const capability = limits.capabilities["crash-points"];
  if (!capability.able) throw new Error(`--nemesis deep needs crash points: ${capability.reason}`);
  faultCountToFillRun("deep", limits, minMsPerDisturbance);

  const hasNoTarget = limits.groups.some((group) =>
    tiersOf(group, limits.system.services).every((tier) => cannotLoseMember(limits, tier)),
  );
  if (hasNoTarget)
    throw new Error(
      "--nemesis deep kills nodes, but this system needs some nodes to keep running at all times: give each group three or more nodes",
    );
}

/** The families of `deep` in the order of their first trials, with weights of its own. */
function familiesOfDeep({ system }: ScheduleLimits): readonly Family[] {
  const crashes = { compactions: 8, "crash-points": 5, recovery: 2.5, "admin-actions": 4 };
  // Where safety rests on a lease, an outage of the leader is the first thing to try, and gets half of the time.
  const weights: Readonly<Record<string, number>> =
    system.timing.leaseMs === undefined
      ? { ...crashes, failovers: 2, connections: 0.4 }
      : { failovers: 14, ...crashes, connections: 0.4 };

  // With so few families, a trial can be longer than in a hunt. Whether a deposed leader misjudges its lease is often a
  // race, and a slow system may get only one trial of failovers. So that trial has each of the three outages.
  const longerTrials: Readonly<Record<string, Partial<Family>>> = {
    compactions: { drawsPerTrial: 6, draw: crashUnderWatchers },
    "crash-points": { drawsPerTrial: 5 },
    recovery: { drawsPerTrial: 2 },
    "admin-actions": { draw: crashesDuringAdminAction },
    ...(system.timing.leaseMs !== undefined && { failovers: { drawsPerTrial: 3 } }),
  };

  return familiesNamed(Object.keys(weights)).map((family) => ({
    ...family,
    ...longerTrials[family.name],
    weight: weights[family.name] ?? 1,
  }));
}

/**
 * Keeps the time limit from dropping the first fault at a crash point. A run with such a required fault is unknown
 * unless some fault meets its point.
 */
function requireCrashPoint(faults: readonly Fault[]): readonly Fault[] {
  const first = faults.find(({ kind }) => kind === "crash-point");
  return faults.map((fault) => {
    const { droppable: _droppable, ...required } = fault;
    return fault === first ? required : fault;
  });
}

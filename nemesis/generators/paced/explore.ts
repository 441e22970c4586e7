// The preset `explore`, which draws the faults of one run of a *hunt* on real nodes. A hunt searches for bugs through
// many short runs (docs/hunt.md). The faults are *paced*: each begins as soon as the system serves again (`common.ts`).
//
// Its faults belong to *families*, such as `absence` (a leader that is deposed without knowing it) or `crash-points`.
// A run takes only a few families, since in a constant mix one kind of fault repairs what another has broken
// (Groce et al., "Swarm Testing", 2012). The many runs of a hunt together cover the combinations.
// The families come from `sequences.ts`, from the rounds of `deep.ts`, and from `connections.ts` and `clocks.ts`.
import type { GroupLayout } from "../../../cluster/index.js";
import { createRandom, type Random } from "../../../common/index.js";
import type { ScheduleLimits } from "../../check-schedule.js";
import { connectionFaults } from "../../faults/client-control.js";
import type { Fault } from "../../faults/index.js";
import { withoutLeader } from "../../faults/leaderless.js";
import { maxFaults } from "../../parse.js";
import type { Nemesis } from "../nemesis.js";
import { drawClockRound } from "./clocks.js";
import { canInject, droppableAfter, waivedForPacedFaults, type Disturbance } from "./common.js";
import { connectionFault } from "./connections.js";
import { DeepRound, fitToSystem } from "./deep.js";
import { SequenceBuilder } from "./sequence-builder.js";
import { churn, memberChangeDuringOutage, staleLeader } from "./sequences.js";
import { drawAcrossTiers } from "./tiers.js";

/** What a hunt needs to know of a family of faults to choose among them. */
export interface FaultFamily {
  /** The name that `--nemesis explore,NAME` takes. */
  readonly name: string;
  /** How often the family is worth a run, relative to the others. */
  readonly weight: number;
  /** Whether its faults restart nodes, and so take as long as the system needs to start. */
  readonly restarts: boolean;
}

/**
 * Draws one *round* of a family, which is one pass through its faults, against one group. The round is empty if the
 * system, the cluster or the workload does not allow the family.
 */
type DrawRound = (limits: ScheduleLimits, group: GroupLayout, roundIndex: number, random: Random) => Disturbance[];

interface DrawableFamily extends FaultFamily {
  readonly drawRound: DrawRound;
}

/** The rounds of `deep` vary with their index. `partOfDeep` draws one of the first this many, to get that variety. */
const distinctDeepRounds = 6;

/** A family that is one part of the rounds of `deep`. */
function partOfDeep(part: Exclude<keyof DeepRound, "drawAll">): DrawRound {
  return (limits, group, roundIndex, random) => {
    // A short run gets through few rounds, and would never reach the later ones of `deep`. So their index is drawn at
    // random. Only the faults against watchers keep their order, because their first round has the most compactions.
    const deepIndex = part === "drawAgainstWatchers" ? roundIndex : random.integer(0, distinctDeepRounds - 1);
    const faults = new DeepRound(limits, group, deepIndex, random)[part]();
    return fitToSystem(faults, limits, group, random).map((fault) => [fault]);
  };
}

/** The number of sequences in a round. With it, such a round takes about as long as one of the other families. */
const sequencesPerRound = 3;

/**
 * A family of *sequences*, which are lists of overlapping faults (`sequences.ts`). `seriesPrefix` becomes the first
 * word of the field `series` of each of these faults.
 */
function sequencesOf(seriesPrefix: string, drawSequence: (builder: SequenceBuilder) => readonly Fault[]): DrawRound {
  return (limits, group, roundIndex, random) => {
    // Two members serve only together, so neither can be out while the other goes on.
    if (group.members.length < 3) return [];

    const sequences = Array.from({ length: sequencesPerRound }, (_, index) => {
      const series = `${seriesPrefix} ${roundIndex}.${index} of ${group.group}`;
      const steps = drawSequence(new SequenceBuilder(limits, group, series, random));
      return limits.system.electsLeaders === false ? withoutLeader(steps, group, random) : steps;
    });
    return sequences.filter((steps) => steps.length > 0);
  };
}

const drawMemberChangeRound: DrawRound = (limits, group, roundIndex, random) => {
  if (!limits.capabilities["change-members"].able) return [];
  return sequencesOf("change", memberChangeDuringOutage)(limits, group, roundIndex, random);
};

const drawConnectionRound: DrawRound = (limits, group, _roundIndex, random) =>
  random
    .shuffle(connectionFaults)
    .map((kind) => connectionFault(kind, group.members, 1_000))
    .filter((fault) => canInject(fault, limits))
    .map((fault) => [fault]);

const families: readonly DrawableFamily[] = [
  { name: "absence", weight: 4, restarts: false, drawRound: sequencesOf("absence", staleLeader) },
  { name: "churn", weight: 5, restarts: false, drawRound: sequencesOf("churn", churn) },
  { name: "member-changes", weight: 1, restarts: true, drawRound: drawMemberChangeRound },
  { name: "crash-points", weight: 1.5, restarts: true, drawRound: partOfDeep("drawWhileServing") },
  { name: "admin-actions", weight: 1.5, restarts: true, drawRound: partOfDeep("drawDuringAdminActions") },
  { name: "recovery", weight: 1.5, restarts: true, drawRound: partOfDeep("drawDuringRecovery") },
  { name: "connections", weight: 1, restarts: false, drawRound: drawConnectionRound },
  { name: "clocks", weight: 1, restarts: false, drawRound: drawClockRound },
  // Only a load with watchers can take this family. Its weight is high, because little else changes what they see.
  { name: "compactions", weight: 30, restarts: true, drawRound: partOfDeep("drawAgainstWatchers") },
];

export const familyNames: readonly string[] = families.map(({ name }) => name);

/** Draws one round of a family against all tiers of a group. A tier is the members that run the same service. */
function drawFamilyRound(
  family: DrawableFamily,
  limits: ScheduleLimits,
  group: GroupLayout,
  roundIndex: number,
  random: Random,
): readonly Disturbance[] {
  return drawAcrossTiers(limits, group, random, (tierLimits, tier, tierRandom) =>
    family.drawRound(tierLimits, tier, roundIndex, tierRandom),
  );
}

/** The families that a test can take: those for which a trial round against some group is not empty. */
export function exploredFamilies(limits: ScheduleLimits): readonly FaultFamily[] {
  return families.filter((family) =>
    limits.groups.some((group) => drawFamilyRound(family, limits, group, 0, createRandom(0)).length > 0),
  );
}

/** The least time that any system needs for a fault or a sequence. It decides how many are drawn to fill a run. */
const minMsPerDisturbance = 400;
/** This many first faults are injected even if the time limit has passed, so that a slow system gets some too. */
const minRequiredFaults = 3;

const familyListInMarkdown = familyNames.map((name) => `\`${name}\``).join(", ");

/** The nemesis that takes the families with these `names`. Without names, the seed draws one or two families. */
export const explore = (...names: readonly string[]): Nemesis => ({
  name: ["explore", ...names].join(","),
  description: `The faults of one run of a [hunt](hunt.md). The seed draws some of the families ${familyListInMarkdown}; \`explore,churn\` names them.`,
  timeLimitMs: 60_000,
  drawsThresholds: true,
  drawsGroups: true,
  requirementsBeyond: waivedForPacedFaults,
  draw(seed, limits) {
    const random = createRandom(seed, "nemesis");
    const chosen = chooseFamilies(names, limits, random);
    // The rounds of `deep` mark all their faults as droppable, but here the first faults are required.
    const faults = drawRounds(chosen, limits, random).map(({ droppable: _droppable, ...fault }) => fault);

    // If a run was to test crash points and injects no such fault, its verdict is unknown. So all faults up to the
    // first `crash-point` are required too.
    const firstCrashPoint = faults.findIndex(({ kind }) => kind === "crash-point");
    const requiredCount = Math.max(minRequiredFaults, firstCrashPoint + 1);
    return { timing: "paced", faults: droppableAfter(requiredCount, faults) };
  },
});

/**
 * Returns the named families. Without names, it draws twice by weight, and both draws may give the same family. Throws
 * an Error if the test does not allow a named family, or allows none.
 */
function chooseFamilies(names: readonly string[], limits: ScheduleLimits, random: Random): readonly DrawableFamily[] {
  const possible = exploredFamilies(limits);
  const possibleNames = possible.map(({ name }) => name);
  const impossibleName = names.find((name) => !possibleNames.includes(name));
  if (impossibleName !== undefined || possible.length === 0) {
    const refused = impossibleName ?? "any fault";
    const alternatives = possibleNames.join(", ") || "more with three nodes";
    throw new Error(`--nemesis explore: this test cannot take ${refused}; it can take ${alternatives}`);
  }

  const weights = possible.map(({ name, weight }) => [name, weight] as const);
  const chosenNames = names.length > 0 ? names : [random.pickWeighted(weights), random.pickWeighted(weights)];
  return families.filter(({ name }) => chosenNames.includes(name));
}

/**
 * Draws rounds until they outlast the time limit, or have half as many faults as a plan can hold. The groups take
 * turns.
 */
function drawRounds(chosen: readonly DrawableFamily[], limits: ScheduleLimits, random: Random): readonly Fault[] {
  const { groups, timeLimitMs } = limits;
  const disturbances: Disturbance[] = [];
  const needsMore = (): boolean =>
    disturbances.length * minMsPerDisturbance < timeLimitMs && disturbances.flat().length < maxFaults / 2;

  for (let turn = 0; needsMore(); turn += 1) {
    const group = groups[turn % groups.length];
    if (group === undefined) break;
    const roundIndex = Math.floor(turn / groups.length);

    const rounds = chosen.map((family) =>
      drawFamilyRound(family, limits, group, roundIndex, random.fork(`${family.name} ${turn}`)),
    );
    disturbances.push(...mergeEvenly(rounds));
  }
  return disturbances.flat();
}

/**
 * Merges the rounds of several families so that all advance at the same rate, because a slow system may not get
 * through one round. For example, `a1 a2` and `b1 b2 b3 b4` become `a1 b1 b2 a2 b3 b4`.
 */
function mergeEvenly(rounds: readonly (readonly Disturbance[])[]): readonly Disturbance[] {
  return rounds
    .flatMap((round) => round.map((disturbance, index) => ({ disturbance, progress: index / round.length })))
    .toSorted((one, other) => one.progress - other.progress)
    .map(({ disturbance }) => disturbance);
}

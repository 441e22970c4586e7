// The nemesis of a hunt in the simulation. Each seed gets one of three sorts of schedules:
//
// - Most seeds get random faults that overlap (`random-faults.ts`), perhaps with wrong clocks (`clocks.ts`), damaged
//   disks, membership changes (`members.ts`) and quiet periods (`quiet-periods.ts`).
// - Some get scenes (nemesis/scenes.ts).
// - Some get a *directed* schedule, which repeats one rare situation (`directed.ts`).
//
// Many seeds also get triggers (nemesis/triggers.ts). Each of these parts has a random stream of its own, so a change
// to one part leaves the draws of the others as they are.
import type { DeterministicSystem } from "../../../cluster/index.js";
import { drawSettings } from "../cluster/index.js";
import { createRandom } from "../../../common/index.js";
import {
  builtInKinds,
  huntNemesisName,
  isConnectivity,
  parseFaults,
  type Scene,
  type Schedule,
  type ScheduleLimits,
} from "../../../nemesis/index.js";
import { drawClocks } from "./clocks.js";
import {
  drawLateAnswers,
  drawLeaseDuels,
  drawSlowLeaders,
  drawSplits,
  flakyNetworkSettings,
  longFollowerOutage,
  type DirectedSchedule,
} from "./directed.js";
import type { HuntInput, HuntFault } from "./input.js";
import { drawChangeTriggers, drawMemberChanges, drawSpares } from "./members.js";
import { drawQuietPeriods, insertQuietPeriods, totalQuietMs } from "./quiet-periods.js";
import { drawDamage, drawRandomFaults, minFaultsOf } from "./random-faults.js";
import { drawScenes } from "./scenes.js";
import { drawFileTriggers, drawTriggers } from "./triggers.js";
import type { HuntLimits, HuntNemesis } from "../hunt/plan-of-hunt.js";

/** What a hunt has drawn for a seed before it asks for the faults (extensions/simulation/hunt/hunt-plan.ts). */
export interface HuntShape {
  /** The number of groups in the cluster. */
  readonly groups: number;
  /** Whether the system has only one node, which gets only kills and pauses. */
  readonly isSingleNode?: boolean;
  /** The directed schedule that replaces the random faults, or null. */
  readonly directed: DirectedSchedule | null;
  /** The bound on how wrong a clock may be, or null if the system trusts no clock. */
  readonly boundMs: number | null;
}

export interface HuntOptions extends HuntShape {
  /** The system's code for the simulation, which also declares its kinds of messages, its storage and its leases. */
  readonly deterministic: DeterministicSystem;
  /** The system's settings, as `NAME=VALUE,NAME=VALUE`. */
  readonly settings: string;
  /** The number of nodes that belong to no group at first, and can join one. */
  readonly spares: number;
}

/** The first decisions about the faults of a seed. They are made early, because the number of nodes depends on them. */
export interface HuntOutline {
  readonly scenes: readonly Scene[];
  /**
   * Whether the schedule works only if all members stay available. If so, the seed gets no damage to disks, and no
   * random triggers on messages.
   */
  readonly needsAllMembers: boolean;
  /** Whether the seed's scenes or its directed schedule run without random faults. */
  readonly skipsRandomFaults: boolean;
  /** How many spare nodes the seed wants, or null if it changes no members. */
  readonly wantedSpares: number | null;
}

/** Draws the scenes of a seed, and what follows from them. A hunt calls this before it decides the number of nodes. */
export function outlineOfHunt(
  seed: number,
  { groups, directed, isSingleNode = false }: HuntShape,
  { system, timeLimitMs }: Pick<ScheduleLimits, "system" | "timeLimitMs">,
): HuntOutline {
  const input = { groups, timeLimitMs, electionTimeoutMs: system.timing.electionTimeoutMs };
  const scenes = directed === null && !isSingleNode ? drawScenes(createRandom(seed, "scenes"), input) : [];

  // A scene of partial connectivity requires the group to keep serving, and for that it needs all its members.
  const needsAllMembers = directed !== null || scenes.some(isConnectivity);
  // Other faults would ruin a scene's setup, so most scenes run alone.
  const runsScenesAlone = scenes.length > 0 && createRandom(seed, "hunt").fork("alone").chance(0.7);
  const skipsRandomFaults = needsAllMembers || runsScenesAlone;

  const mayChangeMembers = !skipsRandomFaults && !isSingleNode && system.membership !== undefined;
  return { scenes, needsAllMembers, skipsRandomFaults, wantedSpares: mayChangeMembers ? drawSpares(seed) : null };
}

export const huntNemesis = (options: HuntOptions): HuntNemesis => ({
  name: huntNemesisName,
  draw: (seed, limits) => drawHuntSchedule(seed, options, limits),
});

/**
 * The settings of the simulated disks in a run whose triggers wait for a new file. With them, most crashes tear the
 * data that was not synced, leaving only a part of it.
 */
const fragileFileSettings = { usesFiles: 1, keptAtCrashChance: 0.2, tornAtCrashChance: 0.6 };

function drawHuntSchedule(seed: number, options: HuntOptions, limits: HuntLimits): Schedule {
  const { deterministic, directed } = options;
  const { timeLimitMs } = limits;
  const { electionTimeoutMs } = limits.system.timing;
  const outline = outlineOfHunt(seed, options, limits);
  const { skipsRandomFaults, needsAllMembers } = outline;

  // The faults are drawn for a load without the quiet periods, and moved later to make room for them afterwards.
  const quietPeriods = skipsRandomFaults ? [] : drawQuietPeriods(createRandom(seed, "rests"), timeLimitMs);
  const input: HuntInput = {
    seed,
    groups: options.groups,
    timeLimitMs: timeLimitMs - totalQuietMs(quietPeriods),
    electionTimeoutMs,
    minFaults: minFaultsOf(timeLimitMs),
  };

  const hasStorage = deterministic.storage !== undefined;
  const mayTriggerOnFiles = hasStorage && !skipsRandomFaults;
  const fileTriggers = mayTriggerOnFiles
    ? drawFileTriggers(createRandom(seed, "files"), timeLimitMs, electionTimeoutMs)
    : [];
  // `drawSettings` gives the simulation's own random settings for this seed, in which 1 stands for true.
  const hasFiles = hasStorage && (fileTriggers.length > 0 || drawSettings(seed).usesFiles === 1);

  const timedFaults = insertQuietPeriods(drawTimedFaults(input, options, outline, hasFiles), quietPeriods);
  const sortedFaults = timedFaults.toSorted((one, other) => one.at_ms - other.at_ms);
  const faults = parseFaults(sortedFaults, builtInKinds());

  const mayTriggerOnMessages = !needsAllMembers && deterministic.nameOf !== undefined;
  const messageNames = mayTriggerOnMessages ? (deterministic.messageNames ?? []) : [];
  return {
    type: "overlapping",
    faults,
    triggers: [
      ...drawTriggers(createRandom(seed, "triggers"), messageNames, timeLimitMs, electionTimeoutMs),
      ...fileTriggers,
      ...drawChangeTriggers(input, faults, deterministic.changeMessageNames ?? []),
    ],
    scenes: outline.scenes,
    options: {
      ...(fileTriggers.length > 0 ? { settings: { ...fragileFileSettings } } : {}),
      ...(directed === "flaky-links" ? { settings: flakyNetworkSettings(input) } : {}),
    },
  };
}

/** Draws all faults that begin at a fixed time, unsorted. */
function drawTimedFaults(
  input: HuntInput,
  options: HuntOptions,
  { skipsRandomFaults, needsAllMembers, wantedSpares }: HuntOutline,
  hasFiles: boolean,
): readonly HuntFault[] {
  const { deterministic, directed } = options;

  if (options.isSingleNode === true) return drawRandomFaults(input).map(forSingleNode);

  let mainFaults: readonly HuntFault[] = [];
  if (directed !== null) mainFaults = drawDirected(directed, input, options);
  else if (!skipsRandomFaults) mainFaults = drawRandomFaults(input);

  const mayDamageDisks = deterministic.survivesLostDisks === true && !needsAllMembers;
  // The directed schedule `duels` tests leases, so it is the only one that also gets wrong clocks.
  const mayChangeClocks = !skipsRandomFaults || directed === "duels";
  return [
    ...mainFaults,
    ...(mayDamageDisks ? drawDamage(input, hasFiles) : []),
    ...(mayChangeClocks ? drawClocks(input, mainFaults, options.boundMs) : []),
    ...(wantedSpares === null ? [] : drawMemberChanges(input, options.spares)),
  ];
}

/** A single node has no links, and no peer from which it could get lost data back. */
function forSingleNode({ kind, at_ms: atMs, for_ms: forMs }: HuntFault): HuntFault {
  const isPause = kind === "pause" || kind === "latency";
  return { kind: isPause ? "pause" : "kill", at_ms: atMs, for_ms: forMs, glitch: true, target: { by: "all" } };
}

function drawDirected(name: DirectedSchedule, input: HuntInput, options: HuntOptions): readonly HuntFault[] {
  switch (name) {
    case "absence":
      return longFollowerOutage(input);
    case "duels":
      return drawLeaseDuels(input, options.boundMs ?? 0);
    case "late-answers":
      return drawLateAnswers(input, options.deterministic.leaseOf?.(options.settings)?.waitMs ?? 0);
    case "splits":
      return drawSplits(input);
    case "flaky-links":
      return drawSlowLeaders(input);
  }
}

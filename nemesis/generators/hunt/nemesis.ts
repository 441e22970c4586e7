// The nemesis of a hunt in the simulation. Each part has a random stream of its own, so a new part leaves the others as
// they are.
import type { DeterministicSystem } from "../../../cluster/index.js";
import { drawSettings } from "../../../cluster/simulation/index.js";
import { createRandom, type Random } from "../../../common/index.js";
import type { ScheduleLimits } from "../../check-schedule.js";
import { builtInKinds, type Fault } from "../../faults/index.js";
import { parseFaults } from "../../parse.js";
import { isConnectivity } from "../../scenes.js";
import { huntNemesisName } from "../../schedule.js";
import type { HuntNemesis } from "../nemesis.js";
import { drawClocks, drawDuels } from "./clocks.js";
import {
  drawDamage,
  drawLateAnswers,
  drawRandomFaults,
  drawSlowLeaders,
  drawSplits,
  flakyWorld,
  longAbsence,
  minFaultsOf,
} from "./random-faults.js";
import { drawChanges, drawChangeTriggers, drawSpares } from "./members.js";
import { drawScenes } from "./scenes.js";
import { drawFileTriggers, drawTriggers } from "./triggers.js";

/** What the faults of a seed depend on, of the cluster and the load that it has drawn. */
export interface HuntShape {
  readonly groups: number;
  /** A schedule that replaces the random one. It repeats a situation that chance seldom reaches. */
  readonly directed: "absence" | "duels" | "late-answers" | "splits" | "flaky-links" | null;
  /** How wrong a clock may be; null if the system trusts none. */
  readonly boundMs: number | null;
}

export interface HuntOptions extends HuntShape {
  readonly deterministic: DeterministicSystem;
  /** The system's settings, as `NAME=VALUE,NAME=VALUE`. */
  readonly settings: string;
  readonly spares: number;
}

/**
 * Draws the scenes of a seed, and what follows from them. `wantedSpares` is null unless the seed changes
 * members. A hunt asks for it before it decides the number of nodes.
 */
export function outlineOfHunt(
  seed: number,
  { groups, directed }: HuntShape,
  { system, timeLimitMs }: Pick<ScheduleLimits, "system" | "timeLimitMs">,
) {
  const input = { groups, timeLimitMs, electionTimeoutMs: system.timing.electionTimeoutMs };
  const scenes = directed === null ? drawScenes(createRandom(seed, "scenes"), input) : [];
  // Connectivity scenes require service, so the group needs all its members.
  const needsAllMembers = directed !== null || scenes.some(isConnectivity);
  // Other faults would ruin a scene's setup, so most scenes run alone.
  const isAlone = needsAllMembers || (scenes.length > 0 && createRandom(seed, "hunt").fork("alone").chance(0.7));
  const wantedSpares = isAlone || system.membership === undefined ? null : drawSpares(seed);
  return { scenes, needsAllMembers, isAlone, wantedSpares };
}

export const hunt = (options: HuntOptions): HuntNemesis => ({
  name: huntNemesisName,
  draw(seed, limits) {
    const { deterministic, settings, spares, groups, directed, boundMs } = options;
    const { timeLimitMs } = limits;
    const { electionTimeoutMs } = limits.system.timing;
    const { scenes, needsAllMembers, isAlone, wantedSpares } = outlineOfHunt(seed, options, limits);
    const rests = isAlone ? [] : drawRests(createRandom(seed, "rests"), timeLimitMs);
    const busyMs = timeLimitMs - restMs(rests);
    const input = { seed, groups, timeLimitMs: busyMs, electionTimeoutMs, minFaults: minFaultsOf(timeLimitMs) };
    const hasStorage = deterministic.storage !== undefined;
    const onFiles =
      isAlone || !hasStorage ? [] : drawFileTriggers(createRandom(seed, "files"), timeLimitMs, electionTimeoutMs);
    const hasFiles = hasStorage && (onFiles.length > 0 || drawSettings(seed).usesFiles === 1);
    const damaged = deterministic.survivesLostDisks === true && !needsAllMembers ? drawDamage(input, hasFiles) : [];
    const directedFaults = {
      absence: () => longAbsence(input),
      duels: () => drawDuels(input, boundMs ?? 0),
      "late-answers": () => drawLateAnswers(input, deterministic.leaseOf?.(settings)?.waitMs ?? 0),
      splits: () => drawSplits(input),
      "flaky-links": () => drawSlowLeaders(input),
    };
    const main = directed !== null ? directedFaults[directed]() : isAlone ? [] : drawRandomFaults(input);
    const clocks = isAlone && directed !== "duels" ? [] : drawClocks(input, main, boundMs);
    const changes = wantedSpares === null ? [] : drawChanges(input, spares);
    const drawn = putRests([...main, ...damaged, ...clocks, ...changes], rests);
    const faults = parseFaults(
      drawn.toSorted((one, other) => one.at_ms - other.at_ms),
      builtInKinds,
    );
    const names = needsAllMembers || deterministic.nameOf === undefined ? [] : (deterministic.messageNames ?? []);
    return {
      timing: "overlapping",
      faults,
      triggers: [
        ...drawTriggers(createRandom(seed, "triggers"), names, timeLimitMs, electionTimeoutMs),
        ...onFiles,
        ...drawChangeTriggers(input, faults, deterministic.changeMessageNames ?? []),
      ],
      scenes,
      options: {
        ...(onFiles.length === 0 ? {} : { settings: { usesFiles: 1, keptAtCrashChance: 0.2, tornAtCrashChance: 0.6 } }),
        ...(directed === "flaky-links" ? { settings: flakyWorld(input) } : {}),
      },
    };
  },
});

// Inserts rests into a long schedule. Under constant faults a store answers little, and some bugs
// show only after a quiet period.

/** A period without faults. `atMs` is a time of the original schedule. */
interface Rest {
  readonly atMs: number;
  readonly lastsMs: number;
}

/** Shorter loads have no rest. */
const loadMs = 30_000;
const shortestMs = 10_000;
const longestMs = 12_000;

/** Draws one rest of 10 to 12 s for each full 30 s of load. */
export function drawRests(random: Random, timeLimitMs: number): readonly Rest[] {
  const count = Math.floor(timeLimitMs / loadMs);
  const lengths = Array.from({ length: count }, () => random.integer(shortestMs, longestMs));
  const busyMs = timeLimitMs - lengths.reduce((sum, length) => sum + length, 0);
  return lengths.map((lastsMs, at) => ({ atMs: Math.floor((busyMs * (at + random.unit())) / count), lastsMs }));
}

export const restMs = (rests: readonly Rest[]): number => rests.reduce((sum, { lastsMs }) => sum + lastsMs, 0);

/** Inserts rests, which must be sorted. A fault that would overlap a rest ends early. */
export function putRests<Timed extends Pick<Fault, "at_ms" | "for_ms">>(
  faults: readonly Timed[],
  rests: readonly Rest[],
): readonly Timed[] {
  return faults.map((fault) => {
    const endMs = fault.at_ms + fault.for_ms;
    const next = rests.find(({ atMs }) => atMs > fault.at_ms);
    const shiftMs = restMs(rests.filter(({ atMs }) => atMs <= fault.at_ms));
    const for_ms = next === undefined ? fault.for_ms : Math.min(endMs, next.atMs) - fault.at_ms;
    return { ...fault, at_ms: fault.at_ms + shiftMs, for_ms };
  });
}

// A nemesis decides which faults a run gets, and when. The executor carries its schedule out.
import { createRandom, messageOf, type JsonValue, type Random } from "../../history/index.js";
import { nodeNames, UnsupportedFault } from "../../cluster/index.js";
import { kindsOn, type Card } from "./timetable/templates.js";
import { checkSchedule, type ScheduleLimits } from "../check-schedule.js";
import { damage } from "./paced/damage.js";
import { deep } from "./paced/deep.js";
import { builtInKinds, definitionOf, needsOf, type Fault, type FaultDefinition } from "../faults/index.js";
import { members } from "./paced/members.js";
import { parseFaults } from "../parse.js";
import { unseatsLeader } from "../faults/unseats-leader.js";
import type { FloorsBeyond } from "../../checker/index.js";
import { deckOfKinds, hasCard, keepsLeaders, presets, type Preset } from "./timetable/presets.js";
import { dealSchedule, fitsFewElections } from "./timetable/slots.js";
import { upgrade } from "./paced/upgrade.js";

/** These deal no cards, because they have no timetable. */
export const pacedPresets = { members, upgrade, deep, damage } as const;
export type PresetName = keyof typeof presets | keyof typeof pacedPresets;
export const presetNames = Object.keys({ ...presets, ...pacedPresets }) as readonly PresetName[];
const isDealt = (name: PresetName): name is keyof typeof presets => name in presets;

/** The faults of a run. Their times count from the start of the load. */
export type Schedule = readonly Fault[];

/** Draws the faults of a run. `faults` and `schedule` make the usual ones. */
export interface Nemesis {
  /** Its label in the plan and in the report. */
  readonly name: string;
  /** The kinds that it adds to those of Minos and of the system. */
  readonly kinds?: readonly FaultDefinition[];
  /** The default length of the load, in place of the system's. */
  readonly timeLimitMs?: number;
  /** The same seed and limits must give the same schedule. Throws an Error if there can be none. */
  draw(seed: number, limits: ScheduleLimits): Schedule;
  /** Makes the faults a swarm, which needs no gaps, and draws its `triggers`. Only a cluster of programs takes it. */
  drawSwarmOptions?(seed: number, limits: ScheduleLimits): Readonly<Record<string, JsonValue>>;
  /** The further floors of test strength that its faults cannot reach. Absent: it promises none. */
  readonly floorsBeyond?: FloorsBeyond;
  /** The seed also draws a value for each of the system's `thresholds`. Default: false. */
  readonly drawsThresholds?: boolean;
}

/** Draws the schedule of a run. Throws an Error that names each rule that it breaks. */
export function drawSchedule(nemesis: Nemesis, seed: number, limits: ScheduleLimits): Schedule {
  const drawn = nemesis.draw(seed, limits);
  // Anybody may write a nemesis, and the stored plan must be readable again.
  parsed(drawn, limits);
  const problems = checkSchedule(drawn, { ...limits, isSwarm: nemesis.drawSwarmOptions !== undefined });
  if (problems.length === 0) return drawn;
  const isUnsupported = drawn.some((fault) =>
    needsOf(fault, limits.kinds).some((name) => !limits.capabilities[name].able),
  );
  throw new (isUnsupported ? UnsupportedFault : Error)(`the schedule of faults cannot run: ${problems.join("; ")}`);
}

/** Why a nemesis drew no fault, and what gives it room for one. */
export function whyNoFaults(nemesis: Nemesis, seed: number, limits: ScheduleLimits): string {
  const { timeLimitMs, groups } = limits;
  const draws = (other: Partial<ScheduleLimits>): boolean => nemesis.draw(seed, { ...limits, ...other }).length > 0;
  for (let longerMs = 1000 * (Math.floor(timeLimitMs / 1000) + 1); longerMs <= amplyMs(limits); longerMs += 1000)
    if (draws({ timeLimitMs: longerMs }))
      return `a load of ${timeLimitMs} ms has no room for one: raise --time-limit to at least ${longerMs / 1000}s`;
  const size = Math.max(0, ...groups.map(({ members }) => members.length));
  const nodes = nodeNames(3);
  return size < 3 && draws({ nodes, groups: [{ group: 0, members: nodes }], timeLimitMs: amplyMs(limits) })
    ? `a group of ${size} is too small for them: use --nodes 3 --replication 3, or --nemesis kill,pause`
    : "its schedule is empty on this cluster: name faults that the cluster can do (docs/faults.md)";
}

/** A time limit with room for any fault. */
const amplyMs = (limits: ScheduleLimits): number =>
  20_000 + 4 * (limits.operationTimeoutMs + 2 * limits.electionTimeoutMs);

function parsed(list: readonly JsonValue[], limits: ScheduleLimits): Schedule {
  try {
    return parseFaults(list, limits.kinds);
  } catch (error) {
    throw new Error(`the schedule of faults: ${messageOf(error)}`, { cause: error });
  }
}

/**
 * A nemesis that carries out a list of faults and compositions (docs/faults.md). To repeat the faults
 * of a run, give it `nemesis.faults` of the stored plan. `kinds` are those of your own that the list
 * names. `run` refuses a list with an unknown kind or a wrong field before anything starts.
 */
export const schedule = (list: readonly JsonValue[], ...kinds: readonly FaultDefinition[]): Nemesis => ({
  name: "listed",
  kinds,
  draw: (_, limits) => parsed(list, limits),
});

/**
 * A nemesis that draws faults from the run's seed. Give it one preset, as in `faults("standard")`, or
 * kinds of faults, as in `faults("kill", "partition", myFault)`; docs/faults.md lists both. `run`
 * refuses a kind that is unknown or that the cluster cannot do, and a load too short for your own kinds.
 */
export function faults(...asked: readonly (string | FaultDefinition)[]): Nemesis {
  const names = asked.map((one) => (typeof one === "string" ? one : one.kind));
  const name = names.join(",");
  const preset = presetNames.find((one) => asked.includes(one));
  if (names.length === 0 || (preset !== undefined && names.length > 1))
    throw new Error(`faults(${name}): expected one preset, such as "none", or kinds of faults`);
  if (preset !== undefined) return isDealt(preset) ? ofPreset(preset, presets[preset]) : pacedPresets[preset];
  return {
    name,
    kinds: asked.filter((one) => typeof one !== "string"),
    floorsBeyond: {
      ...keepsLeaders(`only faults of kind ${names.join(", ")} were asked for`),
      ...(names.includes("partition") ? {} : { cut_links_proved: "no fault that cuts links was asked for" }),
    },
    draw(seed, limits) {
      demand(names, limits);
      // A run without the fault that its author is trying out must not pass for one with it.
      const own = names.filter((kind) => !builtInKinds.has(kind));
      const hasOwn = (drawn: Schedule): boolean => own.every((kind) => drawn.some((fault) => fault.kind === kind));
      const deck = playable(deckOfKinds(names, limits.groups), limits);
      const isGood = (drawn: Schedule): boolean => drawn.length > 0 && hasOwn(drawn);
      const drawn = drawUntil(isGood, seed, (random) => dealSchedule(deck, limits, random));
      // The other kinds must not cover for one that no seed and no time limit would give this cluster.
      const unfit =
        drawn.length === 0
          ? []
          : names.filter((kind) => !drawn.some((one) => one.kind === kind) && !canDraw(kind, limits));
      if (unfit.length > 0)
        throw new Error(
          `--nemesis: ${unfit.join(", ")} cannot strike groups of this size: use more nodes, or leave it out`,
        );
      if (hasOwn(drawn)) return drawn;
      throw new Error(`a load of ${limits.timeLimitMs} ms has no room for ${own.join(", ")}: raise the time limit`);
    },
  };
}

function canDraw(kind: string, limits: ScheduleLimits): boolean {
  const [deck, ample] = [
    playable(deckOfKinds([kind], limits.groups), limits),
    { ...limits, timeLimitMs: amplyMs(limits) },
  ];
  return (
    drawUntil(
      (drawn) => drawn.length > 0,
      0,
      (random) => dealSchedule(deck, ample, random),
    ).length > 0
  );
}

const mostDraws = 200;

/** The first schedule of a seed that is good, or else its first one. */
function drawUntil(isGood: (drawn: Schedule) => boolean, seed: number, draw: (random: Random) => Schedule): Schedule {
  for (let attempt = 0; attempt < mostDraws; attempt += 1) {
    const drawn = draw(createRandom(seed, attempt === 0 ? "nemesis" : `nemesis ${attempt}`));
    if (isGood(drawn)) return drawn;
  }
  return draw(createRandom(seed, "nemesis"));
}

const ofPreset = (name: string, { deck, marks = [], deposes = false, suitsFew, floorsBeyond }: Preset): Nemesis => ({
  name,
  floorsBeyond,
  draw(seed, limits) {
    demand(marks, limits);
    const able = [...limits.kinds.values()].filter(
      ({ kind, layer }) => whyUnable(kind, limits) === null && (layer !== "clocks" || limits.areClocksUntried !== true),
    );
    // A smaller group cannot lose a member, so it gets only faults that are asked for by name.
    const large = limits.groups.filter(({ members }) => members.length >= 3);
    // A system without a leader may have no majority to keep, such as an application and its database.
    const isFew = suitsFew === true && limits.isLeaderless === true && large.length === 0;
    const groups = isFew ? limits.groups : large;
    const fits = (card: Card): boolean => !isFew || (card.essential === true && kindsOn(card).length === 1);
    // A few cards may all leave the leader in its place, and such a run is too weak to be valid.
    const isStrong = (drawn: Schedule): boolean =>
      deposes && fitsFewElections(limits)
        ? drawn.some((fault) => unseatsLeader(fault, limits.kinds))
        : drawn.length > 0 || name === "none";
    return drawUntil(isStrong, seed, (random) => {
      const cards = typeof deck === "function" ? deck(random.fork("features"), able) : deck;
      return dealSchedule(playable(cards.filter(fits), limits), { ...limits, groups }, random);
    });
  },
});

/** Why the cluster cannot run some mode of the kind; null if it can run all. */
export function whyUnable(kind: string, { kinds, capabilities }: ScheduleLimits): string | null {
  const reasons = definitionOf({ kind }, kinds).needs.flatMap((name) => {
    const capability = capabilities[name];
    return capability.able ? [] : [capability.reason];
  });
  return reasons.length === 0 ? null : [...new Set(reasons)].join("; ");
}

const playable = (deck: readonly Card[], limits: ScheduleLimits): readonly Card[] =>
  deck.filter(
    (card) =>
      kindsOn(card).every((kind) => whyUnable(kind, limits) === null) &&
      (card.needs ?? []).every((name) => limits.capabilities[name].able),
  );

/** Throws an Error with one sentence for each of the kinds that no schedule would contain. */
function demand(kinds: readonly string[], limits: ScheduleLimits): void {
  const missing = kinds.flatMap((kind) => {
    const isDrawn = hasCard(kind) || definitionOf({ kind }, limits.kinds).draw !== undefined;
    const unable = whyUnable(kind, limits);
    if (unable !== null) return `${kind}: the cluster cannot do it: ${unable}`;
    return isDrawn ? [] : `${kind}: this kind is never drawn; list it under faults in a plan file`;
  });
  const isUnsupported = kinds.some((kind) => whyUnable(kind, limits) !== null);
  if (missing.length > 0) throw new (isUnsupported ? UnsupportedFault : Error)(`--nemesis: ${missing.join("; ")}`);
}

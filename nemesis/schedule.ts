// A *schedule* is what a nemesis draws and an executor carries out: all faults of a run, and when they begin. This file
// also stores a schedule as the field `nemesis` of a plan, and reads it again.
import type { JsonValue } from "../history/index.js";
import { parseFaults, parseTrials } from "./parse.js";
import type { FaultKinds } from "./faults/index.js";
import { parseScenes, type Scene } from "./scenes.js";
import { beginsAtOnce, stepsOf, type Step, type Trial } from "./trial.js";
import { parseTriggers, type Trigger } from "./triggers.js";
import type { ListedFault } from "./written-list.js";

type Options = { readonly [name: string]: JsonValue };

/** The usual schedule. The system recovers after each trial, and is checked (`trial.ts`). */
export interface TrialSchedule {
  readonly type: "trials";
  readonly trials: readonly Trial[];
  /** What the run must know about these faults, such as the moment from which their times count. */
  readonly options?: Options;
}

/**
 * Faults that begin at their times, even during other faults. This needs faults that begin and end at once, so only the
 * simulation and Maelstrom programs take it.
 */
export interface OverlappingSchedule {
  readonly type: "overlapping";
  readonly faults: readonly ListedFault[];
  /** Faults that wait for a message. */
  readonly triggers?: readonly Trigger[];
  /** Scripts of faults that wait for events of the protocol. Only the simulation takes them. */
  readonly scenes?: readonly Scene[];
  /** What the cluster must know about these faults, such as the settings of a simulated world. */
  readonly options?: Options;
}

/** The faults of a run. Their times count from the start of the load. */
export type Schedule = TrialSchedule | OverlappingSchedule;

/**
 * The field `nemesis` of a plan. Repeating the plan draws nothing anew. Triggers and scenes are among the `options`.
 */
export type StoredSchedule = { readonly name: string; readonly options: Options } & (
  | Pick<TrialSchedule, "type" | "trials">
  | Pick<OverlappingSchedule, "type" | "faults">
);

/**
 * The name that a plan gives to the nemesis of a simulated hunt. The word comes from swarm testing, where each seed has
 * its own mix of faults.
 */
export const huntNemesisName = "swarm";

/** All faults of a schedule, in the order in which the history numbers them. */
export const faultsOf = (schedule: Schedule): readonly Step[] =>
  schedule.type === "trials" ? schedule.trials.flatMap(stepsOf) : schedule.faults;

/** The trials of a schedule. An overlapping one has none. */
export const trialsIn = (schedule: Schedule): readonly Trial[] => (schedule.type === "trials" ? schedule.trials : []);

/**
 * Whether some trials follow each other back to back. The system is then down for much of the run, and nobody knows in
 * advance how many trials will fit into it.
 */
export const isBackToBack = (schedule: Schedule): boolean => trialsIn(schedule).some(beginsAtOnce);

/** The same schedule without its faults. Its options stay. */
export const withoutFaults = (stored: StoredSchedule): StoredSchedule =>
  stored.type === "trials" ? { ...stored, trials: [] } : { ...stored, faults: [] };

/** Turns a schedule into the `nemesis` of a plan. */
export function storedSchedule(name: string, schedule: Schedule): StoredSchedule {
  if (schedule.type === "trials")
    return { name, type: "trials", options: { ...schedule.options }, trials: schedule.trials };

  const { type, faults, triggers = [], scenes = [], options } = schedule;
  const storedScenes = scenes.length === 0 ? {} : { scenes };
  return { name, type, options: { triggers, ...storedScenes, ...options }, faults };
}

/**
 * Reads the triggers and the scenes from the options of a stored schedule. Throws an Error that names a wrong field.
 */
export function triggersAndScenesOf(stored: Pick<StoredSchedule, "options">) {
  const { triggers, scenes, ...options } = stored.options;
  return { scenes: parseScenes(scenes), triggers: parseTriggers(triggers), options };
}

/** The `nemesis` of a plan as a file has it. Its trials may also be written as a flat list of `faults`. */
export interface WrittenSchedule extends Pick<StoredSchedule, "name" | "options"> {
  readonly type?: Schedule["type"] | undefined;
  readonly trials?: readonly JsonValue[] | undefined;
  readonly faults?: readonly JsonValue[] | undefined;
}

/**
 * Validates the `nemesis` of a plan. `kinds` is null until the system is loaded. Throws an Error that names the field.
 */
export function parseSchedule(written: WrittenSchedule, kinds: FaultKinds | null): StoredSchedule {
  const { name, type = "trials", options, trials, faults = null } = written;
  const { triggers, scenes } = triggersAndScenesOf(written);
  if (type === "overlapping") return { name, type, options, faults: parseFaults(faults, kinds) };

  if (triggers.length + scenes.length > 0)
    throw new Error('nemesis: faults with triggers or scenes form no trials, so add "type": "overlapping"');
  return { name, type, options, trials: parseTrials(trials ?? faults, kinds) };
}

/** Whether the load rests between bursts in some trial. */
export const hasBursts = (schedule: Schedule): boolean =>
  trialsIn(schedule).some(({ load }) => load === "bursts" || load === "heavy");

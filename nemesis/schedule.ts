// A schedule is what a nemesis draws and an executor carries out. This file also stores one in a plan, and reads it
// again.
import type { Plan } from "../cluster/index.js";
import type { JsonValue } from "../history/index.js";
import type { Fault } from "./faults/index.js";
import { parseScenes, type Scene } from "./scenes.js";
import { parseTriggers, type Trigger } from "./triggers.js";

export const timings = ["timetable", "paced", "overlapping"] as const;

/** The faults of a run. Their times count from the start of the load. */
export interface Schedule {
  /**
   * When the faults begin.
   * - `timetable`: on a fixed schedule. They begin at their times, with gaps between those of one group.
   * - `paced`: in the order of the list, each when the system has served again. Each has `paced: true`.
   * - `overlapping`: at their times, whatever else is on. Only the simulation and Maelstrom programs act that fast.
   */
  readonly timing: (typeof timings)[number];
  readonly faults: readonly Fault[];
  /** Faults that wait for a message. Only an overlapping schedule has them. */
  readonly triggers?: readonly Trigger[];
  /** Faults of several steps that follow the protocol. Only an overlapping schedule in the simulation has them. */
  readonly scenes?: readonly Scene[];
  /** What the cluster must know about these faults, such as the settings of a simulated world. */
  readonly options?: { readonly [name: string]: JsonValue };
}

/** The name of a hunt's nemesis in a plan, after swarm testing. */
export const huntNemesisName = "swarm";

type Stored = Plan["nemesis"];

/** The `nemesis` of a plan. It has no field for the timing, so an overlapping schedule always lists its triggers. */
export function storedSchedule(name: string, schedule: Schedule): Stored {
  const { timing, faults, triggers = [], scenes = [], options } = schedule;
  const overlapping = timing === "overlapping" ? { triggers, ...(scenes.length === 0 ? {} : { scenes }) } : {};
  return { name, options: { ...overlapping, ...options }, faults };
}

/** The timing of a stored schedule, or of a plain list of faults. Nothing else may infer it. */
export function timingOf({ name, options = {}, faults }: Pick<Stored, "faults"> & Partial<Stored>): Schedule["timing"] {
  if (name === huntNemesisName || "triggers" in options) return "overlapping";
  return faults.some(({ paced }) => paced === true) ? "paced" : "timetable";
}

/** Reads the `nemesis` of a plan. Throws an Error that names the wrong field of a trigger or a scene. */
export function readSchedule(stored: Stored): Required<Schedule> {
  const { triggers, scenes, ...options } = stored.options;
  const { faults } = stored;
  return { timing: timingOf(stored), faults, scenes: parseScenes(scenes), triggers: parseTriggers(triggers), options };
}

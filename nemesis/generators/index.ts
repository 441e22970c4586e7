// All generators of faults. Each is a `Nemesis`, which draws a schedule from a seed. They share no algorithm, because
// each is tuned to find bugs in its own setting. A *preset* is a nemesis with a name, and a *hunt* is a search through
// many short runs.
//
// - `timetable/`: most presets, such as `standard`. One disturbance at a time, at fixed times.
// - `paced/`: `members`, `damage` and others. Each fault begins as soon as the system serves again.
// - `trials/`: `deep`, and `explore` for a hunt on real nodes. Their faults are paced too, and come in short trials of
//   many families.
// - `hunt/`: a hunt in the simulation, with many faults that overlap.
// - `alternating.ts` and `rough/`: Maelstrom programs.
import type { JsonValue } from "../../history/index.js";
import type { FaultDefinition } from "../faults/index.js";
import { timingOf } from "../schedule.js";
import { alternating } from "./alternating.js";
import { hunt } from "./hunt/nemesis.js";
import { parseListed, type Nemesis } from "./nemesis.js";
import { clocks } from "./paced/clocks.js";
import { connections } from "./paced/connections.js";
import { damage } from "./paced/damage.js";
import { members } from "./paced/members.js";
import { upgrade } from "./paced/upgrade.js";
import { rough } from "./rough/rounds.js";
import { nemesisOfKinds, timetablePresets } from "./timetable/nemesis.js";
import { deep, explore } from "./trials/presets.js";

/** The nemeses that `--nemesis` knows by name, gentlest first. */
export const presets: readonly Nemesis[] = [
  ...timetablePresets,
  connections,
  clocks,
  members,
  upgrade,
  deep,
  explore(),
  damage,
];
export const presetNames = presets.map(({ name }) => name);

/**
 * Returns a nemesis that injects exactly the faults in `list` (docs/faults.md). To repeat the faults of a run, give it
 * `nemesis.faults` of the stored plan. If the list names kinds from `defineFault`, pass those as `kinds`.
 *
 * `run` refuses a list with an unknown kind or a wrong field before anything starts.
 *
 * @example
 * ```ts
 * import { schedule } from "minos-suite";
 *
 * // Kills the leader 3 s after the load begins, and starts it again 5 s later.
 * const nemesis = schedule([{ kind: "kill", target: { by: "leader", group: 0 }, at_ms: 3000, for_ms: 5000 }]);
 * ```
 */
export const schedule = (list: readonly JsonValue[], ...kinds: readonly FaultDefinition[]): Nemesis => ({
  name: "listed",
  keepsTimes: true,
  kinds,
  draw(_seed, limits) {
    const listed = parseListed(list, limits);
    return { timing: timingOf({ faults: listed }), faults: listed };
  },
});

/**
 * Returns a nemesis that draws its faults from the run's seed. Give it either one preset, as in `faults("standard")`,
 * or kinds of faults, as in `faults("kill", "partition", myFault)`. Both are listed in docs/faults.md.
 *
 * `run` refuses a kind that is unknown, or that the backend cannot inject. It also refuses a load that is too short to
 * fit the kinds that you have defined yourself.
 *
 * @example
 * ```ts
 * import { faults } from "minos-suite";
 *
 * const preset = faults("standard");
 * const killsAndPartitions = faults("kill", "partition");
 * ```
 */
export function faults(...asked: readonly (string | FaultDefinition)[]): Nemesis {
  const names = asked.map((entry) => (typeof entry === "string" ? entry : entry.kind));
  // The names after `explore` are not kinds, but the families of faults that it shall draw from, such as `churn`.
  if (names[0] === "explore") return explore(...names.slice(1));

  const preset = presets.find(({ name }) => asked.includes(name));
  const combinesPreset = preset !== undefined && names.length > 1;
  if (names.length === 0 || combinesPreset)
    throw new Error(`faults(${names.join(",")}): expected one preset, such as "none", or kinds of faults`);
  if (preset !== undefined) return preset;

  const userKinds = asked.filter((entry) => typeof entry !== "string");
  return { ...nemesisOfKinds(names), kinds: userKinds };
}

/** Every way to make a nemesis. */
export const generators = {
  /** Presets and named kinds, for any system. */
  faults,
  /** A list that somebody wrote. */
  schedule,
  /** Overlapping faults, triggers and scenes, for a hunt in the simulation. */
  hunt,
  /** Overlapping faults and triggers for Maelstrom programs, whose protocol Minos does not know. */
  rough,
  /** One fault at a time, as Maelstrom does it. */
  alternating,
} as const satisfies Record<string, (...options: never[]) => Nemesis>;

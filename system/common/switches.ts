// A *switch* is a threshold that stands for a setting whose value is no number, or that is best left at its default in
// most runs. Operators change such settings for speed, and so run code that the defaults never reach. With 1, a run has
// the setting. As with any threshold, the system must promise the same either way.
import type { NodeContext, System } from "../../cluster/index.js";

/** For the name of each switch, the flags or the lines of a configuration file that turn it on. */
export type Switches = Readonly<Record<string, readonly string[]>>;

/** The thresholds of these switches. Each is on in one of four runs. */
export const thresholdsOfSwitches = (switches: Switches): NonNullable<System["thresholds"]> =>
  Object.fromEntries(Object.keys(switches).map((name) => [name, [0, 0, 0, 1]] as const));

/** The settings for the thresholds of a run. `ofNumber` gives those of a threshold that is no switch. */
export function settingsOf(
  thresholds: NodeContext["thresholds"],
  switches: Switches,
  ofNumber: (name: string, value: number) => string | readonly string[],
): readonly string[] {
  return Object.entries(thresholds).flatMap(([name, value]) => {
    const settings = switches[name];
    if (settings === undefined) return ofNumber(name, value);
    return value === 0 ? [] : settings;
  });
}

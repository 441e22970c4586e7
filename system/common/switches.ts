// A *switch* is a threshold that stands for a setting whose value is no number, or that is best left at its default in
// most runs. Operators change such settings for speed, and so run code that the defaults never reach. With 1, a run has
// the setting. As with any threshold, the system must promise the same either way.
import type { NodeContext, System } from "../../cluster/index.js";

/** For the name of each switch, the settings that turn it on, such as flags or the lines of a configuration file. */
export type Switches<Setting = string> = Readonly<Record<string, readonly Setting[]>>;

type Choices = NonNullable<System["thresholds"]>;

/** The thresholds of these switches. By default, each is on in one of four runs. */
export const thresholdsOfSwitches = (switches: Switches<unknown>, values: Choices[string] = [0, 0, 0, 1]): Choices =>
  Object.fromEntries(Object.keys(switches).map((name) => [name, values]));

/** The settings for the thresholds of a run. `ofNumber` gives those of a threshold that is no switch. */
export function settingsOf<Setting>(
  thresholds: NodeContext["thresholds"],
  switches: Switches<Setting>,
  ofNumber: (name: string, value: number) => NoInfer<Setting> | readonly NoInfer<Setting>[],
): readonly Setting[] {
  return Object.entries(thresholds).flatMap(([name, value]) => {
    const settings = switches[name];
    if (settings === undefined) return ofNumber(name, value);
    return value === 0 ? [] : settings;
  });
}

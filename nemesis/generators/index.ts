// The two common ways to make a `Nemesis`, which draws a schedule from a seed: from a written list, and from the
// presets, families and kinds of `../draw/`.
import type { JsonValue } from "../../history/index.js";
import type { FaultDefinition } from "../faults/index.js";
import { mixOf } from "../draw/mix.js";
import { scheduleOfList, type Nemesis } from "./nemesis.js";

/**
 * Returns a nemesis that injects exactly the faults or trials in `list` (docs/faults.md). To repeat the faults of a
 * run, give it `nemesis.trials` of the stored plan. If the list names kinds from `defineFault`, pass those as `kinds`.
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
  draw: (_seed, limits) => scheduleOfList(list, limits),
});

/**
 * Returns a nemesis that draws its faults from the run's seed. Give it any mix of presets, families and kinds, as in
 * `faults("standard")` or `faults("churn", "kill", myFault)`. docs/faults.md lists them.
 *
 * `run` refuses a name that is unknown, or whose faults the backend cannot inject. It also refuses a load that is too
 * short for a fault.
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
  if (names.length === 0) throw new Error('faults(): expected presets, families or kinds of faults, such as "none"');

  const userKinds = asked.filter((entry) => typeof entry !== "string");
  return { ...mixOf(names), kinds: userKinds };
}

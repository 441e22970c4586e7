// Chooses the thresholds of a run. A threshold is a limit of the system, such as the number of entries between two
// snapshots. With its usual value, a short run never reaches the limit, and so never runs the code that handles it. So
// `System.thresholds` lists small values for it, and some presets of faults draw one of them from the seed
// (docs/deep.md#small-thresholds).
import { unknownName, UsageError, createRandom } from "../../common/index.js";
import { thresholdsIn, type Plan } from "../../cluster/index.js";
import { hasWatchers } from "../../workloads/index.js";
import type { CompleteTest } from "./test.js";

/**
 * The plan's `thresholds`, as `NAME=NUMBER,…`: the values that the test states, and drawn ones if its nemesis wants
 * them. Throws UsageError for a stated one that no node would get.
 */
export function thresholdsOf(
  test: Pick<CompleteTest, "system" | "on" | "nemesis" | "thresholds"> & Partial<Pick<CompleteTest, "workload">>,
  seed: number,
): Pick<Plan, "thresholds"> {
  const { system, on, nemesis, workload } = test;
  const ofWorkload = workload !== undefined && hasWatchers(workload) ? system.watchThresholds : {};
  // A system applies its thresholds when it launches a process, and a simulation launches none.
  const declared = on.isVirtual === true ? {} : { ...system.thresholds, ...ofWorkload };
  const names = Object.keys(declared);

  const stated = thresholdsIn(test.thresholds);
  const unknown = Object.keys(stated).find((name) => !names.includes(name));
  if (unknown !== undefined)
    throw names.length === 0
      ? new UsageError(`--thresholds: ${system.name} has none on ${on.name}`, "see docs/deep.md#small-thresholds")
      : unknownName(`threshold of ${system.name}`, unknown, names, "--thresholds: ");

  const pairs: string[] = [];
  for (const [name, values] of Object.entries(declared)) {
    // Each name has its own random stream, so two versions of a system agree on the thresholds that they share.
    const drawn = nemesis?.drawsThresholds === true ? createRandom(seed, `threshold ${name}`).pick(values) : null;
    const value = stated[name] ?? drawn;
    if (value !== null) pairs.push(`${name}=${value}`);
  }
  return pairs.length === 0 ? {} : { thresholds: pairs.join(",") };
}

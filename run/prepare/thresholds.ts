// Chooses the small thresholds of a run, so that rare code of the system runs often.
import { unknownName, UsageError, createRandom } from "../../common/index.js";
import { thresholdsIn, type Plan } from "../../cluster/index.js";
import { hasWatchers } from "../../workloads/index.js";
import type { CompleteTest } from "./test.js";

/** The test's own values, and drawn ones if its nemesis wants them. Throws UsageError for one that no node would get. */
export function thresholdsOf(
  test: Pick<CompleteTest, "system" | "on" | "nemesis" | "thresholds"> & Partial<Pick<CompleteTest, "workload">>,
  seed: number,
): Pick<Plan, "thresholds"> {
  const { system, on, nemesis, workload } = test;
  const ofWorkload = workload !== undefined && hasWatchers(workload) ? system.watchThresholds : {};
  // Only `launch` applies them, and a simulation launches nothing.
  const declared = on.isVirtual === true ? {} : { ...system.thresholds, ...ofWorkload };
  const names = Object.keys(declared);
  const stated = thresholdsIn(test.thresholds);
  const unknown = Object.keys(stated).find((name) => !names.includes(name));
  if (unknown !== undefined)
    throw names.length === 0
      ? new UsageError(`--thresholds: ${system.name} has none on ${on.name}`, "see docs/deep.md#small-thresholds")
      : unknownName(`threshold of ${system.name}`, unknown, names, "--thresholds: ");
  const pairs = Object.entries(declared).flatMap(([name, values]) => {
    // Each name has its own stream, so two versions of a system agree on those that they share.
    const drawn = nemesis?.drawsThresholds === true ? createRandom(seed, `threshold ${name}`).pick(values) : null;
    const value = stated[name] ?? drawn;
    return value === null ? [] : `${name}=${value}`;
  });
  return pairs.length === 0 ? {} : { thresholds: pairs.join(",") };
}

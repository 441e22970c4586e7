// Writes the plan for one run of a simulated hunt, from what its seed has drawn.
import { nodeNames } from "../../../cluster/index.js";
import type { Nemesis, ScheduleLimits } from "../../../nemesis/index.js";
import { numbersOf, planOf, type CompleteTest, type Plan } from "../../../run/index.js";
import { simulation } from "../cluster/index.js";

/**
 * The nemesis of a hunt, a search through many short runs, needs only these limits. So the plan for a seed can be drawn
 * without making a cluster.
 */
export type HuntLimits = Pick<ScheduleLimits, "system" | "nodes" | "timeLimitMs">;
export type HuntNemesis = Nemesis<HuntLimits>;

/** One test of a hunt, which is a search through many short simulated runs. Each is drawn from a seed. */
export interface HuntTest extends Omit<CompleteTest, "on"> {
  readonly nemesis: HuntNemesis;
  readonly requirements: Plan["requirements"];
}

/** The fields of a hunt's plan, in the order that replay files have. */
// prettier-ignore
const fieldsOfHunt = [
  "version", "name", "system", "program", "settings", "build", "on", "nodes", "replication", "seed", "workload",
  "consistency", "nemesis", "time_limit_ms", "rate_per_s", "concurrency", "keys", "operation_timeout_ms",
  "recovery_bound_ms", "assumed_recovery_bound_ms", "requirements", "checker",
] as const satisfies readonly (keyof Plan)[];

/**
 * Makes the plan for one seed of a hunt. A hunt makes hundreds of plans in a second, so this skips the checks of
 * `prepare`.
 */
export function planOfHunt(huntTest: HuntTest): Plan {
  const test = { ...huntTest, name: "hunt", on: simulation(), budget: { timeMs: 20_000, memoryMb: 512 } };
  const { system, nemesis, requirements, labels, load } = test;
  const numbers = numbersOf(test);
  const drawn = nemesis.draw(numbers.seed, {
    system,
    nodes: nodeNames(numbers.nodes),
    timeLimitMs: numbers.time_limit_ms,
  });

  // The settings are those that the seed has drawn (`labels`), and not those with which the system was loaded.
  const plan = {
    ...planOf(test, { numbers, options: load?.options ?? {}, drawn, requirements: { requirements } }),
    settings: labels?.settings,
  };
  const fields = fieldsOfHunt.filter((field) => plan[field] !== undefined);
  return Object.fromEntries(fields.map((field) => [field, plan[field]])) as unknown as Plan;
}

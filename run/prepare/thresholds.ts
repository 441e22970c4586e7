// Chooses the thresholds of a run. A threshold is a limit of the system, such as the number of entries between two
// snapshots. With its usual value, a short run never reaches the limit, and so never runs the code that handles it. So
// `System.thresholds` lists small values for it, and some presets of faults draw one of them from the seed
// (docs/faults.md#small-thresholds).
import { createRandom, plural, unknownName, UsageError } from "../../common/index.js";
import { goProcessorsThreshold, groupsThreshold, thresholdsIn, nameInMessages } from "../../cluster/index.js";
import { faultsOf, hasBursts, type Schedule } from "../../nemesis/index.js";
import { hasWatchers } from "../../workloads/index.js";
import type { Plan } from "./plan.js";
import type { CompleteTest } from "./test.js";

/** Each name has its own random stream, so two versions of a system agree on the thresholds that they share. */
const drawnValueOf = (name: string, values: readonly number[], seed: number): number =>
  createRandom(seed, `threshold ${name}`).pick(values);

/**
 * Another value for each threshold that all these seeds draw alike, as `NAME=NUMBER,…`, or null if there is none. The number of
 * groups and the thresholds for watchers are left out, because they do not depend on the seed alone.
 */
export function thresholdsUnlike(seeds: readonly number[], system: CompleteTest["system"]): string | null {
  const { thresholds = {}, watchThresholds = {} } = system;

  const pairs = Object.entries(thresholds).flatMap(([name, values]) => {
    if (name === groupsThreshold || name in watchThresholds) return [];

    const drawn = new Set(seeds.map((seed) => drawnValueOf(name, values, seed)));
    const other = values.find((value) => !drawn.has(value));
    return drawn.size === 1 && other !== undefined ? `${name}=${other}` : [];
  });
  return pairs.length === 0 ? null : pairs.join(",");
}

/**
 * The plan's `thresholds`, as `NAME=NUMBER,…`: the values that the test states, and drawn ones if its nemesis wants
 * them. Throws UsageError for a stated one that no node would get.
 */
export function thresholdsOf(
  test: Pick<CompleteTest, "system" | "on" | "nemesis" | "thresholds"> &
    Partial<Pick<CompleteTest, "workload" | "load">>,
  seed: number,
  schedule?: Schedule,
): Pick<Plan, "thresholds"> {
  const { system, on, nemesis } = test;
  // A system applies its thresholds when it launches a process, and a simulation launches none.
  const declared = on.isVirtual === true ? {} : { ...system.thresholds, ...thresholdsForWatchers(test) };
  const names = Object.keys(declared);

  const stated = thresholdsIn(test.thresholds);
  const unknown = Object.keys(stated).find((name) => !names.includes(name));
  if (unknown !== undefined)
    throw names.length === 0
      ? new UsageError(
          `--thresholds: ${nameInMessages(system)} has no thresholds that Minos can set on ${on.name}`,
          "leave the option out, or declare them (docs/faults.md#small-thresholds)",
        )
      : unknownName(`threshold of ${nameInMessages(system)}`, unknown, names, "--thresholds: ");

  const { maxGroups, why } = groupLimitOf(test);
  const statedGroups = stated[groupsThreshold] ?? 1;
  if (statedGroups < 1 || statedGroups > maxGroups)
    throw new UsageError(
      `--thresholds: ${groupsThreshold}=${statedGroups} is not possible in this test, which allows at most ${plural(maxGroups, "group")}`,
      why,
    );

  const draw = (name: string, values: readonly number[]): number | null => {
    const pick = (): number => drawnValueOf(name, values, seed);
    if (name === groupsThreshold) return nemesis?.drawsGroups === true ? Math.min(pick(), maxGroups) : null;
    if (name === goProcessorsThreshold && pick() === 1 && needsParallelThreads(schedule)) return null;
    return nemesis?.drawsThresholds === true ? pick() : null;
  };

  const pairs: string[] = [];
  for (const [name, values] of Object.entries(declared)) {
    const value = stated[name] ?? draw(name, values);
    if (value !== null) pairs.push(`${name}=${value}`);
  }
  return pairs.length === 0 ? {} : { thresholds: pairs.join(",") };
}

/** Without a second processor, no thread could overtake one that is held. And a steady load is meant to make threads race. */
const needsParallelThreads = (schedule?: Schedule): boolean =>
  schedule === undefined || !hasBursts(schedule) || faultsOf(schedule).some(({ kind }) => kind === "hold-threads");

/**
 * The system's other values for a workload with watchers. They may be costly, as tiny batches of a compaction are. So if
 * further workloads share the run, these values do not replace the usual ones, and are drawn in about half of the runs.
 */
function thresholdsForWatchers({ system, workload }: Pick<CompleteTest, "system"> & Partial<CompleteTest>) {
  const { thresholds = {}, watchThresholds = {} } = system;
  if (workload === undefined || !hasWatchers(workload)) return {};
  if (workload.parts === undefined) return watchThresholds;

  const joined = Object.entries(watchThresholds).map(([name, values]) => {
    return [name, [...(thresholds[name] ?? []), ...values]] as const;
  });
  return Object.fromEntries(joined);
}

/** The most groups that may share the same nodes in this test, and the advice for a test that states more. */
function groupLimitOf({ system, load }: Pick<CompleteTest, "system" | "load">): { maxGroups: number; why: string } {
  // A node that leads one group would have to answer the final reads of the groups that it only follows.
  if (system.onlyLeaderServes === true)
    return {
      maxGroups: 1,
      why: "with several groups, let the client find each leader, and set `clientsRoute` in place of `onlyLeaderServes`",
    };

  // A group without a key would get no request, so the run could not tell whether it has recovered.
  return {
    maxGroups: load?.keys ?? Infinity,
    why: "a run needs at least one group, and at least as many --keys as groups",
  };
}

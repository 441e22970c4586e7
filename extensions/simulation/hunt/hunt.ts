// A simulated hunt looks for a bug by running one seed after another in virtual time. Each seed draws a whole plan
// (`hunt-plan.ts`), which a worker thread simulates. If the system is a user's program that speaks Maelstrom's
// protocol, its plans are drawn by `system.parts.huntPlan` instead.
//
// In this file, the `load` of a hunt means the user's options that hold for all of its runs, such as the system, the
// workload and the rate (`loadSchema` in `campaign/record/header.ts`).
import { SystemFailed, type System } from "../../../cluster/index.js";
import { inRealTime, listsAmong, loadBuild, signOfProject, sourceOf, type Build } from "../../../plan/index.js";
import { UsageError } from "../../../common/index.js";
import { knownBugsOf, type Plan, type SystemWithParts } from "../../../run/index.js";
import { assertHasVerdict, needsWatchdog, type TryRun } from "./guard.js";
import type { HuntWork, Runner } from "../../../campaign/index.js";
import { huntPlan, defaultLoad, type HuntBase } from "./hunt-plan.js";
import { deterministicOf } from "../systems.js";

/** A simulated hunt whose system is loaded. */
export interface Hunt {
  readonly system: System;
  /** What a worker thread needs to load the same system. */
  readonly build: Build;
  /** Draws the plan of a seed. Throws UsageError if the options do not fit the system. */
  readonly planOf: (seed: number) => Plan;
}

/** The hunt of a system whose nodes can run in the simulated world, such as the included store. */
export const huntFromBase = (base: HuntBase): Hunt => ({
  system: base.system,
  build: { system: base.system.name, settings: base.settings },
  planOf: (seed) => huntPlan(seed, base),
});

/**
 * Loads the system and draws one plan, so that a wrong name or list of known bugs is reported before any thread starts.
 */
export async function huntOf(work: Pick<HuntWork, "load" | "first_seed">): Promise<Hunt> {
  const { load } = work;
  const seed = work.first_seed;
  const system = await loadBuild(load, "simulation");
  const drawPlan = system.parts?.huntPlan;
  const hunt: Hunt =
    drawPlan === undefined
      ? huntFromBase(await baseOf(load, system))
      : { system, build: load, planOf: (runSeed) => drawPlan(runSeed, load) };

  if (load.knownBugs !== listsAmong(load.knownBugs))
    throw new UsageError(
      "--known-bugs names a folder of regressions, but only a bug on real nodes can be parked there",
      "for a hunt in simulation, describe the bug in a list (docs/hunt.md#known-bugs)",
    );

  // The result is not needed. The call throws if the user's list of known bugs is invalid.
  knownBugsOf({ system, plan: hunt.planOf(seed) }, load.knownBugs);
  return hunt;
}

async function baseOf(load: HuntWork["load"], system: System): Promise<HuntBase> {
  const { timeLimitMs = defaultLoad.timeLimitMs, ratePerS = defaultLoad.ratePerS } = load;
  const deterministic = await deterministicOf(system);
  const { electionTimeoutMs } = system.timing;
  // A hunt ends its faults one election timeout before the load ends, so a shorter load could have none.
  if (timeLimitMs <= electionTimeoutMs)
    throw new UsageError(
      `a --time-limit of ${timeLimitMs} ms is too short to inject a fault and recover from it`,
      `raise --time-limit well above the election timeout of ${electionTimeoutMs} ms`,
    );
  return { ...load, timeLimitMs, ratePerS, system, deterministic };
}

/**
 * Checks that a user's Maelstrom program is deterministic, by running its plan twice. Throws SystemFailed if it cannot
 * run in virtual time, or gives two different histories. Does nothing for any other system.
 */
export async function assertRepeatable(plan: Plan, tryRun: TryRun): Promise<void> {
  if (!needsWatchdog(plan)) return;
  const hash = async () => assertHasVerdict(await tryRun(plan)).history_sha256;
  if ((await hash()) !== (await hash())) throw notRepeatable(plan);
}

/**
 * Adapts the settings of a hunt to a Maelstrom program that is slow to start serving. Short runs show when its first
 * operation succeeds. The hunt stores the returned load, so that each seed gets the same plan again after a resume.
 */
export async function fittedLoad(load: HuntWork["load"], { parts }: SystemWithParts, tryRun: TryRun) {
  const settings = await parts?.fitHunt?.(load, async (plan) => (await tryRun(plan)).first_ok_ms);
  return settings === undefined ? load : { ...load, settings };
}

/** The error for a plan that has given two different simulated runs. */
export const notRepeatable = (plan: Plan): SystemFailed =>
  new SystemFailed(
    `the seed ${plan.seed} gave two different runs: ${plan.system} depends on something that is not simulated`,
    inRealTime(plan),
  );

/** Tells `performSession` how to make the runs of a simulated hunt: run `n` simulates the seed `firstSeed + n`. */
export function huntRunner({ first_seed: firstSeed, load: { knownBugs } }: HuntWork, hunt: Hunt): Runner {
  return {
    requestOf: (run) => ({ plan: hunt.planOf(firstSeed + run), build: hunt.build, knownBugs }),
    // Repeating a run would be of no use, because a seed gives the same run again.
    isFinal: () => true,
  };
}

/** The options of `minos hunt` for a load, without those that have their defaults. */
export function argsOfLoad(load: HuntWork["load"], defaultSystem: string): readonly string[] {
  const { system, workload, consistency, settings, nodes, concurrency, keys, nemesis } = load;
  const source = sourceOf(load);
  // The hunt of a Maelstrom program draws its rate and its length, so it has no defaults for them.
  const defaults = source.drawsLoad ? null : defaultLoad;
  const timeLimitMs = load.timeLimitMs === defaults?.timeLimitMs ? undefined : load.timeLimitMs;

  const options = {
    // In a project, a hunt without --system would test the project's own, or be refused.
    system: system === defaultSystem && signOfProject() === undefined ? null : system,
    ...source.options,
    workload,
    consistency,
    set: settings,
    nodes,
    concurrency,
    keys,
    nemesis,
    rate: load.ratePerS === defaults?.ratePerS ? null : load.ratePerS,
    "time-limit": timeLimitMs === undefined ? null : `${timeLimitMs}ms`,
    // The user has chosen the length of the runs, so the default time for the whole hunt may be too short for them.
    budget: timeLimitMs === undefined || defaults === null ? null : "1h",
  };
  return Object.entries(options)
    .filter(([, value]) => value != null)
    .flatMap(([name, value]) => [`--${name}`, String(value)]);
}

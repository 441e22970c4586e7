// Works out what a hunt on real nodes can draw: the sizes of the cluster, the workloads, and the families of faults
// (such as kills or partitions) that each combination supports. Every combination is prepared once here, so one that
// the system refuses is dropped before it can cost a run. `draw.ts` then picks among them by their weights.
import { defaultIsolation, implies, isolationLevelNamed } from "../../checker/index.js";
import type { System } from "../../cluster/index.js";
import { exploredFamilies, timingOf } from "../../nemesis/index.js";
import { sourceOf, testOf, workloadsOf, type ClusterSettings } from "../../plan/index.js";
import { prepare, scheduleLimits, type OptionValues, type PreparedTest } from "../../run/index.js";
import { formOf, type Workload } from "../../workloads/index.js";

/** One combination of a size and a workload that a hunt can draw. */
interface Choice {
  readonly size: Size;
  /** The relative probability of drawing this size. */
  readonly sizeWeight: number;
  /** The name of the workload, or null if the user has chosen one for all runs. */
  readonly workload: string | null;
  /** The relative probability of drawing this workload. */
  readonly workloadWeight: number;
  /** The families of faults that work with this combination. Empty if the user has chosen a nemesis. */
  readonly families: ReturnType<typeof exploredFamilies>;
}

/** What a hunt on real nodes can draw. */
export interface RealHunt {
  /** The test with the user's options, before anything is drawn. */
  readonly prepared: PreparedTest;
  readonly choices: readonly Choice[];
  /** The range of the length of a run's load. All three are equal if the hunt may not change it. */
  readonly timeLimits: { readonly minMs: number; readonly defaultMs: number; readonly maxMs: number };
  /** The range of the rate of operations, or null if the hunt may not change it. */
  readonly rates: { readonly minPerS: number; readonly defaultPerS: number } | null;
  /** Identifies the system's code or version, so that a resume can tell whether it has changed. */
  readonly build: string | null;
}

/**
 * The shortest and the slowest load to which a hunt reduces a run. Below these, Minos would waive the run's minimums of
 * test strength, such as a number of confirmed faults, and a valid verdict would mean less.
 */
const minLoad = { timeLimitMs: 20_000, ratePerS: 100 } as const;
const maxTimeLimitMs = 180_000;

/** Each of the user's `options` holds for all runs, and is not drawn. Throws what `minos run` would throw with them. */
export async function realHuntOf(options: OptionValues, cluster: ClusterSettings = {}): Promise<RealHunt> {
  const test = await testOf({ flags: { nemesis: "explore", ...options }, file: null }, cluster);
  const prepared = await prepare(test);
  const { plan, system } = prepared;

  // Paced faults begin whenever the system serves again, and so fit any time limit. Faults at fixed times need the
  // limit for which they were scheduled, so the hunt must keep it.
  // `fixedMs` is the length that every run must have, or null if the hunt may choose it.
  const fixedMs = options.time_limit_ms ?? (timingOf(plan.nemesis) === "paced" ? null : plan.time_limit_ms);
  const defaultMs =
    fixedMs ?? Math.min(maxTimeLimitMs, Math.max(minLoad.timeLimitMs, 12 * system.timing.electionTimeoutMs));
  const minMs = fixedMs ?? Math.max(minLoad.timeLimitMs, Math.round(defaultMs / 2));
  const timeLimits = { minMs, defaultMs, maxMs: fixedMs ?? maxTimeLimitMs };

  const workloads = options.workload === undefined ? workloadsFor(prepared, options) : [[test.workload, 1] as const];
  // Prepare a test for each combination of a size and a workload. A promise rejects if the system refuses that test.
  const attempts = sizesFor(prepared, options).flatMap(([size, sizeWeight]) =>
    workloads.map(async ([workload, workloadWeight]) => {
      const { nodes = plan.nodes, replication = plan.replication, concurrency = plan.concurrency } = size;
      const load = { ...test.load, concurrency, timeLimitMs: minMs };
      const limits = await scheduleLimits(await prepare({ ...test, workload, nodes, replication, load }));
      const families = options.nemesis === undefined ? exploredFamilies(limits) : [];
      return {
        size,
        sizeWeight,
        workload: options.workload === undefined ? workload.name : null,
        workloadWeight,
        families,
      };
    }),
  );

  const outcomes = await Promise.allSettled(attempts);
  const choices = outcomes.filter((outcome) => outcome.status === "fulfilled").map(({ value }) => value);
  // If all were refused, this throws the first reason.
  if (choices.length === 0) await Promise.all(attempts);
  const rates = ratesFor(prepared, options);
  return { prepared, choices, timeLimits, rates, build: plan.build ?? plan.system_version ?? null };
}

/**
 * The workloads with their weights. The system's default workload gets 0.3. Similar workloads, which call the same
 * functions as the default one or read with `get`, share 0.15. All others share up to 0.55.
 */
function workloadsFor({ system, workload: defaultWorkload }: PreparedTest, options: OptionValues) {
  const others = workloadsSupportedBy(system, defaultWorkload, options).filter(
    ({ name }) => name !== defaultWorkload.name,
  );
  const alike = others.filter(
    ({ functions }) => functions.includes("get") || functions.join() === defaultWorkload.functions.join(),
  );
  const rest = others.filter((workload) => !alike.includes(workload));

  // The weight of each remaining workload grows with its number of pairs of functions, because each pair may reach
  // other code of the system. A pair gets at most 0.04, so that a single remaining workload does not get all of the
  // 0.55.
  const functionPairsOf = ({ functions }: Workload): number => functions.length ** 2;
  const perPair = Math.min(0.04, 0.55 / rest.reduce((sum, workload) => sum + functionPairsOf(workload), 0));
  return [
    [defaultWorkload, 0.3] as const,
    ...alike.map((workload) => [workload, 0.15 / alike.length] as const),
    ...rest.map((workload) => [workload, perPair * functionPairsOf(workload)] as const),
  ];
}

/** The workloads that call only functions that the system has, and need no stronger isolation than it claims. */
export function workloadsSupportedBy(
  system: System,
  defaultWorkload: Workload,
  { consistency }: OptionValues,
): readonly Workload[] {
  const claimed = isolationLevelNamed(consistency ?? system.defaults?.consistency ?? "") ?? defaultIsolation;
  const all = workloadsOf(system);
  const builtIn = workloadsOf();
  // If a system brings its own default workload, its `get` or `put` may promise less than the built-in workloads
  // require. The built-in workloads would report false violations, so only the system's own are used then.
  const candidates = builtIn.some(({ name }) => name === defaultWorkload.name)
    ? all
    : all.filter((workload) => !builtIn.includes(workload));
  // Also left out are workloads that bring their own faults, and those that write the same few values again and again.
  // Under many faults, a few indeterminate writes of such values could explain every read.
  return candidates
    .map((workload) => formOf(workload, system))
    .filter(
      (workload) => workload.ownFaults === null && workload.functions.every((name) => system.functions.includes(name)),
    )
    .filter(({ repeatsValues }) => repeatsValues !== true)
    .filter(({ needsIsolation }) => needsIsolation === undefined || implies(claimed, needsIsolation));
}

/** The range in which a hunt may choose the rate, or null if it must keep it. */
function ratesFor({ plan: { rate_per_s: rate } }: PreparedTest, options: OptionValues) {
  const isFixed = rate === "max" || options.rate_per_s !== undefined || rate <= minLoad.ratePerS;
  return isFixed ? null : { minPerS: minLoad.ratePerS, defaultPerS: rate };
}

/** The fields of a plan that change with the size of the cluster. An absent one keeps the value of the plan. */
interface Size {
  readonly nodes?: number;
  readonly replication?: number;
  readonly concurrency?: number;
  readonly rate_per_s?: number;
}

/**
 * The sizes with their weights: the system's default, and five, four and one node. Five nodes let two fall behind at
 * once, a group of four can split in half, and systems often handle a single node with special code.
 */
function sizesFor(prepared: PreparedTest, options: OptionValues): readonly (readonly [Size, weight: number])[] {
  if (options.nodes !== undefined || sourceOf(options).fixesNodes) return [[{}, 1]];
  const { plan } = prepared;
  const rates = ratesFor(prepared, options);

  const sizeOf = (nodes: number): Size => {
    const growth = nodes / plan.nodes;
    const size = { nodes, ...(options.replication === undefined && growth !== 1 && { replication: nodes }) };
    if (growth <= 1) return size;
    // A larger cluster gets more clients, so that each node still has some. It also gets a lower rate, because all
    // nodes run on this machine, and each of them processes every write.
    return {
      ...size,
      ...(options.concurrency === undefined && { concurrency: Math.ceil(plan.concurrency * growth) }),
      ...(rates !== null && { rate_per_s: Math.max(rates.minPerS, Math.round(rates.defaultPerS / growth)) }),
    };
  };

  // The weights by the number of nodes. The default size gets 0.35, on top of any weight that it has here.
  const weights: Record<number, number> = { 5: 0.4, 4: 0.15, 1: 0.1 };
  weights[plan.nodes] = 0.35 + (weights[plan.nodes] ?? 0);
  return Object.entries(weights).map(([nodes, weight]) => [sizeOf(Number(nodes)), weight]);
}

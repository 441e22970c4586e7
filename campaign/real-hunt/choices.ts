// What a hunt on real nodes can draw. It prepares each workload at each size first, so a refusal never costs a run.
import { defaultIsolation, implies, isolationLevelNamed } from "../../checker/index.js";
import type { System } from "../../cluster/index.js";
import { exploredFamilies, timingOf } from "../../nemesis/index.js";
import { sourceOf, testOf, workloadsOf, type ClusterSettings } from "../../plan/index.js";
import { prepare, scheduleLimits, type OptionValues, type PreparedTest } from "../../run/index.js";
import { formOf, type Workload } from "../../workloads/index.js";

export type RealHunt = Awaited<ReturnType<typeof realHuntOf>>;

/** Below these, a run would not have to meet the test-strength requirements of a preset. */
const min = { timeLimitMs: 20_000, ratePerS: 100 } as const;
const maxTimeLimitMs = 180_000;

/** Each option in `given` holds for all runs. Throws what `minos run` would throw with them. */
export async function realHuntOf(given: OptionValues, cluster: ClusterSettings = {}) {
  const test = await testOf({ flags: { nemesis: "explore", ...given }, file: null }, cluster);
  const prepared = await prepare(test);
  const { plan, system } = prepared;
  // A timetable needs the time for which it was made.
  const fixedMs = given.time_limit_ms ?? (timingOf(plan.nemesis) === "paced" ? null : plan.time_limit_ms);
  const defaultMs =
    fixedMs ?? Math.min(maxTimeLimitMs, Math.max(min.timeLimitMs, 12 * system.timing.electionTimeoutMs));
  const minMs = fixedMs ?? Math.max(min.timeLimitMs, Math.round(defaultMs / 2));
  const timeLimits = { minMs, defaultMs, maxMs: fixedMs ?? maxTimeLimitMs };
  const workloads = given.workload === undefined ? workloadsFor(prepared, given) : [[test.workload, 1] as const];
  const attempts = sizesFor(prepared, given).flatMap(([size, sizeWeight]) =>
    workloads.map(async ([workload, workloadWeight]) => {
      const { nodes = plan.nodes, replication = plan.replication, concurrency = plan.concurrency } = size;
      const load = { ...test.load, concurrency, timeLimitMs: minMs };
      const limits = await scheduleLimits(await prepare({ ...test, workload, nodes, replication, load }));
      const families = given.nemesis === undefined ? exploredFamilies(limits) : [];
      return {
        size,
        sizeWeight,
        workload: given.workload === undefined ? workload.name : null,
        workloadWeight,
        families,
      };
    }),
  );
  const choices = (await Promise.allSettled(attempts)).flatMap((one) => (one.status === "fulfilled" ? one.value : []));
  // If all were refused, this throws the first reason.
  if (choices.length === 0) await Promise.all(attempts);
  const rates = ratesFor(prepared, given);
  return { prepared, choices, timeLimits, rates, build: plan.build ?? plan.system_version ?? null };
}

/** About half of the weight goes to the default workload and to those that read like it, or with `get`. */
function workloadsFor({ system, workload: first }: PreparedTest, given: OptionValues) {
  const others = promisedBy(system, first, given).filter(({ name }) => name !== first.name);
  const alike = others.filter(
    ({ functions }) => functions.includes("get") || functions.join() === first.functions.join(),
  );
  const rest = others.filter((one) => !alike.includes(one));
  // A workload reaches code for each pair of its functions. The limit keeps a lone one, such as `bank`, from taking all.
  const pairsOf = ({ functions }: Workload): number => functions.length ** 2;
  const perPair = Math.min(0.04, 0.55 / rest.reduce((sum, one) => sum + pairsOf(one), 0));
  return [
    [first, 0.3] as const,
    ...alike.map((one) => [one, 0.15 / alike.length] as const),
    ...rest.map((one) => [one, perPair * pairsOf(one)] as const),
  ];
}

/** The workloads that call only the system's functions, and require no more than it claims. */
export function promisedBy(system: System, first: Workload, { consistency }: OptionValues): readonly Workload[] {
  const claimed = isolationLevelNamed(consistency ?? system.defaults?.consistency ?? "") ?? defaultIsolation;
  const all = workloadsOf(system);
  const shipped = workloadsOf();
  // A system whose default workload is its own may promise less than ours require of the same functions.
  const known = shipped.some(({ name }) => name === first.name) ? all : all.filter((one) => !shipped.includes(one));
  return known
    .map((one) => formOf(one, system))
    .filter((one) => one.ownFaults === null && one.functions.every((name) => system.functions.includes(name)))
    .filter(({ repeatsValues }) => repeatsValues !== true)
    .filter(({ needsIsolation }) => needsIsolation === undefined || implies(claimed, needsIsolation));
}

/** The range in which a hunt may choose the rate, or null if it must keep it. */
function ratesFor({ plan: { rate_per_s: rate } }: PreparedTest, given: OptionValues) {
  const isFixed = rate === "max" || given.rate_per_s !== undefined || rate <= min.ratePerS;
  return isFixed ? null : { minPerS: min.ratePerS, defaultPerS: rate };
}

type Size = Partial<Record<"nodes" | "replication" | "concurrency" | "rate_per_s", number>>;

/** Five nodes let two fall behind at once. A group of four can split in half, and a lone member has code of its own. */
function sizesFor(prepared: PreparedTest, given: OptionValues): readonly (readonly [Size, weight: number])[] {
  if (given.nodes !== undefined || sourceOf(given).fixesNodes) return [[{}, 1]];
  const { plan } = prepared;
  const rates = ratesFor(prepared, given);
  const sized = (nodes: number): Size => {
    const growth = nodes / plan.nodes;
    const size = { nodes, ...(given.replication === undefined && growth !== 1 && { replication: nodes }) };
    if (growth <= 1) return size;
    // Each node needs its clients, and each one replicates every write on the same processors.
    return {
      ...size,
      ...(given.concurrency === undefined && { concurrency: Math.ceil(plan.concurrency * growth) }),
      ...(rates !== null && { rate_per_s: Math.max(rates.minPerS, Math.round(rates.defaultPerS / growth)) }),
    };
  };
  const weights: Record<number, number> = { 5: 0.4, 4: 0.15, 1: 0.1 };
  weights[plan.nodes] = 0.35 + (weights[plan.nodes] ?? 0);
  return Object.entries(weights).map(([nodes, weight]) => [sized(Number(nodes)), weight]);
}

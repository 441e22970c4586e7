// Turns flags and plan files into a test, and a stored plan into a test that runs as it is.
import { isWeaker } from "../checker/index.js";
import type { System } from "../cluster/index.js";
import { transactionFunction } from "../history/index.js";
import { withCanary, onViolationOf, whyNotApplicable } from "../run/canary/index.js";
import { faults, readSchedule, schedule, huntNemesisName, timingOf, type Nemesis } from "../nemesis/index.js";
import { UsageError } from "../common/index.js";
import {
  afterFirstWrite,
  copiedOptions,
  parseOption,
  prepare,
  serverCountOf,
  withKindsLoaded,
  type Plan,
  type PreparedTest,
  type Provenance,
  type SystemWithParts,
  type CompleteTest,
} from "../run/index.js";
import { withSyncedCopies } from "../run/synced-copies/index.js";
import { formOf, hasTransactions } from "../workloads/index.js";
import { backendNamed, defaultWorkloadOf, workloadNamed, nemesisNamed, type ClusterSettings } from "./names.js";
import { givenOptions, type PlanRequest } from "./request.js";
import { provenanceOf } from "./rerun.js";
import { sourceOf } from "./sources/index.js";
import { reportSubjectOf } from "./systems.js";

export interface PreparedRun extends PreparedTest {
  readonly provenance: Provenance;
}

/** A stored plan with the values that it names. Throws UsageError for an unknown name. */
export function storedTest(plan: Plan, system: System): PreparedTest {
  return withKindsLoaded({
    plan,
    system,
    subject: reportSubjectOf(plan),
    on: backendNamed(plan.on, system),
    workload: formOf(workloadNamed(plan.workload.name, system), system, plan.workload.options),
  });
}

/** Throws UsageError or ClusterError. */
export async function prepareRun(request: PlanRequest, settings: ClusterSettings = {}): Promise<PreparedRun> {
  const prepared = await prepare(await testOf(request, settings));
  return { ...prepared, subject: reportSubjectOf(prepared.plan), provenance: provenanceOf(request, prepared) };
}

/** Canaries and the tags of synced copies replace the values of registers, so they need the form by cas. */
function workloadOf(request: PlanRequest, system: SystemWithParts) {
  const given = givenOptions(request);
  const named = workloadNamed(given.workload ?? defaultWorkloadOf(system, given.consistency), system);
  const needsCas = named.native !== undefined && (given.canary !== undefined || given.synced_copies === "on");
  const options = { ...(needsCas ? { form: "cas" } : {}), ...request.file?.workloadOptions };
  return { workload: formOf(named, system, options), options };
}

/** The values that a request names. `prepare` fills in all defaults. A dry run asks no client. Throws UsageError. */
export async function testOf(
  request: PlanRequest,
  cluster: ClusterSettings = {},
  isDryRun = false,
): Promise<CompleteTest> {
  const given = givenOptions(request);
  const { canary, concurrency, nodes } = given;
  const source = sourceOf(given);
  source.assertNemesis?.(given.nemesis);
  const system = await source.load(isDryRun);
  const { workload, options } = workloadOf(request, system);
  const promised = given.consistency ?? system.defaults?.consistency;
  const why = canary === undefined ? null : whyNotApplicable(canary, workload.functions, promised);
  if (why !== null) throw new UsageError(`--canary ${canary}: ${why} in ${workload.name} on ${system.name}`);
  const onViolation = given.on_violation ?? system.defaults?.on_violation ?? "end";
  const threadsOf = (perNode: string): number => {
    const threads = Number.parseInt(perNode, 10) * serverCountOf({ system, workload, nodes });
    return Number(parseOption("concurrency", threads, `--concurrency ${perNode}`));
  };
  // One plan file may serve the workloads of a system with and without transactions.
  const isOther = !hasTransactions(workload) && system.functions.includes(transactionFunction);
  const isIdleLevel = isOther && promised !== "linearizable" && !isWeaker(promised);
  const test: CompleteTest = {
    system: canary === undefined ? system : withCanary(system, canary),
    on: backendNamed(given.on ?? "auto", system, cluster, "--on: "),
    workload,
    nemesis: nemesisOf(request, system),
    upgradeTo: given.upgrade_to,
    seed: given.seed,
    name: given.name,
    nodes,
    replication: given.replication,
    thresholds: given.thresholds,
    load: {
      timeLimitMs: given.time_limit_ms,
      ratePerS: given.rate_per_s,
      concurrency: typeof concurrency === "string" ? threadsOf(concurrency) : concurrency,
      keys: given.keys,
      operationTimeoutMs: given.operation_timeout_ms,
      recoveryBoundMs: given.recovery_bound_ms,
      options,
    },
    consistency: isIdleLevel ? request.flags.consistency : given.consistency,
    convergence: given.convergence,
    requirements: request.file?.requirements,
    onViolation: canary === undefined ? onViolation : onViolationOf(canary, onViolation),
    budget: { timeMs: given.checker_time_ms, memoryMb: given.checker_memory_mb },
    knownBugs: given.known_bugs,
    labels: copiedOptions(given),
  };
  if (given.synced_copies !== "on") return test;
  if (test.on.name !== "local")
    throw new UsageError(`--synced-copies cannot trace nodes on ${test.on.name}`, "use --system with --on local");
  if ((request.file?.faults?.length ?? 0) > 0)
    throw new UsageError("--synced-copies needs a run without faults", "remove the faults from the plan");
  return withSyncedCopies(test);
}

/** Undefined if the user chose none, so that a workload's own schedule applies. */
function nemesisOf(request: PlanRequest, system: SystemWithParts): Nemesis | undefined {
  const { file } = request;
  const { nemesis: chosen } = givenOptions(request);
  // A hunt may have shrunk all faults of a run away.
  if (file?.faults?.length === 0 && chosen === huntNemesisName) return faults("none");
  if (file?.faults != null) {
    const name = chosen ?? system.defaults?.nemesis ?? "standard";
    const options = file.nemesisOptions ?? {};
    const listed = { ...schedule(file.faults), name, keepsTimes: options[afterFirstWrite] !== true };
    if (system.parts?.nemesis === undefined || timingOf({ name, options, faults: [] }) !== "overlapping") return listed;
    return {
      ...listed,
      draw: (seed, limits) => readSchedule({ name, options, faults: listed.draw(seed, limits).faults }),
    };
  }
  return chosen === undefined ? undefined : (system.parts?.nemesis?.(chosen) ?? nemesisNamed(chosen, system));
}

// Turns what a user asked for into a test that can run. There are two ways in:
//
// - A run request (`request.ts`) leaves many options open. `testOf` turns its names into a system, a backend, a
//   workload and a nemesis. `prepareRun` then also fills in the defaults and draws the faults.
// - A stored plan has decided everything already. `storedTest` only looks up its backend and its workload by name.
import { isWeaker } from "../checker/index.js";
import type { System } from "../cluster/index.js";
import { installedExtensions, UsageError } from "../common/index.js";
import { transactionFunction } from "../history/index.js";
import { faults, schedule, huntNemesisName, parseFaults, triggersAndScenesOf, type Nemesis } from "../nemesis/index.js";
import {
  afterFirstWrite,
  copiedOptions,
  requireSelfTest,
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
import { hasTransactions, withDefaultOptions, formOf, type Workload } from "../workloads/index.js";
import { backendNamed, defaultWorkloadOf, workloadNamed, nemesisNamed, type ClusterSettings } from "./names.js";
import { listsAmong, withParkedBugs } from "./parked-bugs.js";
import { givenOptions, type PlanRequest } from "./request.js";
import { controlRunOf, provenanceOf } from "./rerun.js";
import { parseSettingPairs } from "./settings.js";
import { slowedDown } from "./slow-down.js";
import { sourceOf } from "./sources/index.js";
import { reportSubjectOf } from "./systems.js";

export interface PreparedRun extends PreparedTest {
  /** Where each value of the plan came from, such as a flag or a default. */
  readonly provenance: Provenance;
}

/** Throws UsageError if an extension that a plan names is not installed, although the modules of its test are loaded. */
function assertInstalled(names: readonly string[] = []): void {
  const missing = names.find((name) => !installedExtensions().some((extension) => extension.name === name));
  if (missing === undefined) return;

  throw new UsageError(
    `the plan needs your extension "${missing}", which is not installed`,
    'run the script that installs it, or install it in the module of --system; to run without its checks, remove it from "extensions" in the plan',
  );
}

/** Finds the backend and the workload that a stored plan names. Throws UsageError for an unknown name or extension. */
export function storedTest(plan: Plan, system: System): PreparedTest {
  assertInstalled(plan.extensions);
  return withKindsLoaded({
    plan,
    system,
    subject: reportSubjectOf(plan),
    on: backendNamed(plan.on, system),
    workload: formOf(workloadNamed(plan.workload.name, system), system, plan.workload.options),
  });
}

/** Turns a request into a test with its complete plan. Throws UsageError or ClusterError. */
export async function prepareRun(request: PlanRequest, settings: ClusterSettings = {}): Promise<PreparedRun> {
  const prepared = await prepare(await testOf(request, settings));
  return {
    ...withParkedBugs(prepared, givenOptions(request).known_bugs),
    subject: reportSubjectOf(prepared.plan),
    provenance: provenanceOf(request, prepared),
  };
}

/** The command of a control run (see `controlRunOf`). Undefined if there is none, or if Minos would refuse it. */
export async function controlLine(plan: Plan, provenance: Provenance | null): Promise<string | undefined> {
  // The user's client chooses its isolation level by itself. A control at a weaker level could fail for that reason
  // alone, and so blame the database. A system without this setting refuses the stricter run.
  const isLevelGiven = parseSettingPairs(plan.settings).some(([name]) => name === "isolation");
  const settings = [plan.settings ?? [], "isolation=serializable"].flat().join();
  const strict = isLevelGiven
    ? undefined
    : controlRunOf({ ...plan, settings }, provenance, ["settings", "consistency"]);

  return (await commandIfAccepted(strict)) ?? commandIfAccepted(controlRunOf(plan, provenance));
}

async function commandIfAccepted(control: ReturnType<typeof controlRunOf>): Promise<string | undefined> {
  if (control === undefined) return undefined;

  return prepareRun(control.request).then(
    () => control.command,
    () => undefined,
  );
}

/**
 * Loads the system, and finds the backend, the workload and the nemesis that a request names. Options that it leaves
 * open stay undefined, for `prepare` to fill in. With `isDryRun`, a compose file needs no client.
 * Throws UsageError.
 */
export async function testOf(
  asked: PlanRequest,
  cluster: ClusterSettings = {},
  isDryRun = false,
): Promise<CompleteTest> {
  const request = slowedDown(asked);
  const options = givenOptions(request);
  const { canary, nodes } = options;
  const source = sourceOf(options);
  source.assertNemesis?.(options.nemesis);
  const system = await source.load(isDryRun);
  assertInstalled(request.file?.extensions);
  const { workload, workloadOptions } = chooseWorkload(request, system);

  const consistency = options.consistency ?? system.defaults?.consistency;
  const onViolation = options.on_violation ?? system.defaults?.on_violation ?? "end";

  // If a system has transactions, one plan file may be used both for workloads with transactions and for workloads
  // without. A workload without transactions ignores an isolation level that the file gives as `consistency`. A level
  // that a flag names is never ignored.
  const leavesTransactionsUnused = !hasTransactions(workload) && system.functions.includes(transactionFunction);
  const ignoresLevelOfFile = leavesTransactionsUnused && consistency !== "linearizable" && !isWeaker(consistency);

  const test: CompleteTest = {
    system,
    on: backendNamed(options.on ?? "auto", system, cluster, "--on: "),
    workload,
    nemesis: chooseNemesis(request, system),
    upgradeTo: options.upgrade_to,
    seed: options.seed,
    name: options.name,
    nodes,
    replication: options.replication,
    thresholds: options.thresholds,
    speed: options.speed,
    load: {
      timeLimitMs: options.time_limit_ms,
      ratePerS: options.rate_per_s,
      concurrency: clientCountOf(options, system, workload),
      keys: options.keys,
      operationTimeoutMs: options.operation_timeout_ms,
      recoveryBoundMs: options.recovery_bound_ms,
      options: workloadOptions,
    },
    consistency: ignoresLevelOfFile ? request.flags.consistency : options.consistency,
    convergence: options.convergence,
    requirements: request.file?.requirements,
    onViolation,
    budget: { timeMs: options.checker_time_ms, memoryMb: options.checker_memory_mb },
    knownBugs: listsAmong(options.known_bugs),
    labels: { ...copiedOptions(options), ...(request.file?.experiments && { experiments: request.file.experiments }) },
  };
  return canary === undefined ? test : requireSelfTest().apply(test, canary);
}

/**
 * Chooses the workload and its *form*. Some workloads, such as `set`, can use a system's native sets, or build them
 * from registers with compare-and-set. A self-test falsifies the values of registers, so it needs the second form.
 */
function chooseWorkload(request: PlanRequest, system: SystemWithParts) {
  const options = givenOptions(request);
  const workload = workloadNamed(options.workload ?? defaultWorkloadOf(system, options.consistency), system);

  const changesRegisters = options.canary !== undefined;
  const requiredForm = ({ native }: Workload) => (native !== undefined && changesRegisters ? { form: "cas" } : {});
  const workloadOptions = withDefaultOptions(workload, request.file?.workloadOptions ?? {}, requiredForm);
  return { workload: formOf(workload, system, workloadOptions), workloadOptions };
}

/** The number of concurrent clients. As in Jepsen, `--concurrency 2n` means two for each node that gets clients. */
function clientCountOf(options: PlanRequest["flags"], system: SystemWithParts, workload: Workload): number | undefined {
  const { concurrency, nodes } = options;
  if (typeof concurrency !== "string") return concurrency;

  const count = Number.parseInt(concurrency, 10) * serverCountOf({ system, workload, nodes });
  return Number(parseOption("concurrency", count, `--concurrency ${concurrency}`));
}

/** Chooses the nemesis. Returns undefined if the user chose none, so that the default applies later. */
function chooseNemesis(request: PlanRequest, system: SystemWithParts): Nemesis | undefined {
  const { file } = request;
  const { nemesis: chosenName } = givenOptions(request);
  if (file?.faults == null) {
    if (chosenName === undefined) return undefined;
    return system.parts?.nemesis?.(chosenName) ?? nemesisNamed(chosenName, system);
  }

  // The plan file lists its faults. If it comes from a hunt, which is a search through many short runs, the list may be
  // empty: a hunt shrinks a failing plan by removing faults, and the bug may need none.
  if (file.faults.length === 0 && chosenName === huntNemesisName) return faults("none");
  const name = chosenName ?? system.defaults?.nemesis ?? "standard";
  const options = file.nemesisOptions ?? {};
  const listed = { ...schedule(file.faults), name, keepsTimes: options[afterFirstWrite] !== true };

  // A stored plan may also hold triggers, which are faults that wait for a message. Only a system that brings its own
  // nemeses, such as a Maelstrom program, can repeat them here. Its schedule is read together with the stored options.
  const repeatsTriggers = system.parts?.nemesis !== undefined && file.isOverlapping === true;
  if (!repeatsTriggers) return listed;
  return {
    ...listed,
    draw: (_seed, { kinds }) => ({
      type: "overlapping",
      faults: parseFaults(file.faults, kinds),
      ...triggersAndScenesOf({ options }),
    }),
  };
}

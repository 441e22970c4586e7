// The first stage of a run: turns a test into a plan, and finds every reason to refuse it before anything starts.
//
// A test leaves most things open. Its plan has every number, the seed, the drawn faults and the requirements, so that
// the plan alone decides the run, and can be stored and repeated.
import { randomInt } from "node:crypto";
import { parse } from "node:path";
import { assertChecker } from "../../checker/index.js";
import {
  atSpeed,
  capabilitiesOf,
  completeSystem,
  groupsPerNodeSet,
  nodeSetCountOf,
  hasOneNode,
  nodesOn,
  servingOf,
  sparesOf,
  thresholdsIn,
  upgradeStepsOf,
  type GroupLayout,
  type Serving,
  type System,
} from "../../cluster/index.js";
import { ownExtensionNames, messageOf, UsageError } from "../../common/index.js";
import {
  faultsOf,
  builtInKinds,
  drawSchedule,
  faults,
  hasAppointedLeader,
  hasUpgrade,
  kindsWith,
  needsOf,
  parseSchedule,
  schedule,
  storedSchedule,
  whyNoFaults,
  type Nemesis,
  type Schedule,
  type ScheduleLimits,
} from "../../nemesis/index.js";
import {
  defaultThreadsPerNode,
  partsOf,
  withDefaultOptions,
  adviceOnApplications,
  fittingWorkload,
  noWorkloadFits,
  allWorkloads,
  formOf,
  type Workload,
  type WorkloadOptions,
} from "../../workloads/index.js";
import { consistencyOf, convergenceOf } from "./consistency.js";
import type { Plan } from "./plan.js";
import { requirementsOf } from "./requirements.js";
import { assertCanShare } from "./sharing.js";
import { knownBugsOf } from "./known-bugs.js";
import { optionTable } from "./options/table.js";
import { assertSpeedFits } from "./speed.js";
import { checkTest, type PreparedTest, type CompleteTest, type Test } from "./test.js";
import { thresholdsOf } from "./thresholds.js";
import { maxPlannedOperations } from "./history-limit.js";

/**
 * The name of an option of a plan's nemesis. If it is true, the times of the faults count from the first acknowledged
 * write.
 */
export const afterFirstWrite = "after_first_write";

/**
 * Prepares a test without starting it: fills in its defaults, draws its faults, and sets its test-strength
 * requirements. You can give the result to `run`.
 *
 * Throws UsageError if the test is wrong, and ClusterError if this machine cannot run it.
 *
 * @example
 * ```ts
 * import { local, prepare, run, store, workloads } from "minos-suite";
 *
 * const prepared = await prepare({ system: await store(), on: local(), workload: workloads.register, seed: 7 });
 * console.log(prepared.plan.nemesis);
 * const { verdict } = await run(prepared);
 * ```
 */
export async function prepare(test: Test): Promise<PreparedTest> {
  checkTest(test);
  const completeTest = withCompleteParts(test);
  const { on, workload } = completeTest;
  const system = withFaultKindsOfNemesis(completeTest);

  const numbers = numbersOf(completeTest);
  const { nodes, replication, seed } = numbers;
  assertSizeFits({ ...completeTest, system }, numbers);
  assertRateFits(completeTest, numbers);
  on.assertMachineSuffices?.(numbers);
  assertFunctionsSupported(workload, system);
  for (const { name, checker } of [...partsOf(workload), system]) {
    if (checker !== undefined) orRefusal(() => assertChecker(checker, `the "checker" of ${name}`), "library");
  }

  await assertSpeedFits({ system, on, plan: numbers }, test.speed);
  assertCanShare(completeTest);

  const upgrade = await upgradeOf(completeTest);
  const partialPlan = {
    ...numbers,
    ...speedFieldOf(test),
    ...upgrade,
    workload: { name: workload.name, options: completeTest.load?.options ?? {} },
  };
  const limits = await scheduleLimits({ system, on, workload, plan: partialPlan });
  const options = workloadOptionsOf({ system, on, plan: partialPlan }, limits.groups);
  const problems = workload.problems(options);
  if (problems.length > 0) throw new UsageError(problems.join("; "));

  const workloadFaults = workload.ownFaults?.(options);
  const nemesis =
    test.nemesis ??
    (test.upgradeTo === undefined ? defaultNemesis({ system, workload }, nodes, workloadFaults) : faults("upgrade"));
  const drawn = orRefusal(() => drawSchedule(nemesis, seed, limits));
  assertHasFaults(completeTest, nemesis, drawn, () => whyNoFaults(nemesis, seed, limits));

  const testWithNemesis = { ...completeTest, system, nemesis, isLeaderAppointed: hasAppointedLeader(limits) };
  const { needsBursts, ...requirements } = requirementsOf(testWithNemesis, options, replication, drawn);
  const burstOf = ({ ownOptions }: Workload) =>
    needsBursts && ownOptions.some(({ name }) => name === "burst") ? { burst: burstSize } : {};
  const workloadOptions = withDefaultOptions(workload, options.own, burstOf);
  const plan = planOf(testWithNemesis, { numbers, upgrade, options: workloadOptions, drawn, requirements });
  return { system, on, workload, plan, bugs: knownBugsOf({ system, plan }, test.knownBugs) };
}

/**
 * If the load comes in bursts, each has this many operations, which start together. Operations then overlap all the
 * time, and not only while the system stalls.
 */
const burstSize = 3;

/** The plan's `speed`, which is absent at normal speed. */
const speedFieldOf = ({ speed = 1 }: Pick<Test, "speed">): Pick<Plan, "speed"> => (speed === 1 ? {} : { speed });

/**
 * Fills in the defaults of the system, gives it the times of the test's speed, adds the system's options for the
 * workload, and chooses the form of the workload that fits the system's functions.
 */
function withCompleteParts(test: Test): CompleteTest {
  const system = atSpeed(completeSystem(test.system), speedFieldOf(test));
  const { workload: preferredName, workload_options: preferredOptions } = system.defaults ?? {};
  const optionsOfSystem = ({ name }: Workload) => (name === preferredName ? (preferredOptions ?? {}) : {});
  const options = withDefaultOptions(test.workload, test.load?.options ?? {}, optionsOfSystem);
  return { ...test, system, workload: formOf(test.workload, system, options), load: { ...test.load, options } };
}

/** Throws UsageError if the system cannot have this many nodes, or if some server would get no client. */
function assertSizeFits(test: CompleteTest, { nodes, replication, concurrency }: PlanNumbers): void {
  const { system } = test;
  const problem = system.refuses(nodes, replication);
  if (problem !== null) throw new UsageError(problem, `this run has --nodes ${nodes} and --replication ${replication}`);

  const serverCount = serverCountOf(test);
  const hasDuplicateServers = new Set(system.servers).size < (system.servers?.length ?? 0);
  if (serverCount === 0 || hasDuplicateServers)
    throw new UsageError(`the field "servers" of ${system.name} must name at least one node, and no node twice`);

  if (concurrency < serverCount) {
    const servers = serverCount === nodes ? "nodes" : "nodes that get clients";
    throw new UsageError(
      `--concurrency: ${concurrency} is less than the ${serverCount} ${servers}`,
      `each node needs a client thread of its own for the final reads, so use at least --concurrency ${serverCount}`,
    );
  }
}

/** Throws UsageError if the load would have more operations than a history holds. */
function assertRateFits({ on }: CompleteTest, { rate_per_s: ratePerS, time_limit_ms: timeLimitMs }: PlanNumbers): void {
  if (ratePerS === "max" && on.isVirtual === true)
    throw new UsageError(
      "--rate max needs real nodes, because a simulation has no highest rate",
      "give a number, or run real nodes with --on local",
    );

  // A load without a rate limits itself (history-limit.ts).
  const operationCount = ratePerS === "max" ? 0 : Math.round((ratePerS * timeLimitMs) / 1000);
  if (operationCount > maxPlannedOperations)
    throw new UsageError(
      `--rate and --time-limit ask for ${operationCount} operations, but one run holds at most ${maxPlannedOperations}`,
      "lower one of them, use --rate max, or make several runs with minos campaign",
    );
}

/** The size, the seed and the load of a plan. */
type PlanNumbers = Pick<
  Plan,
  | "nodes"
  | "replication"
  | "seed"
  | "time_limit_ms"
  | "rate_per_s"
  | "concurrency"
  | "keys"
  | "operation_timeout_ms"
  | "recovery_bound_ms"
>;

/** What is decided about a test before its plan is written. */
interface Decided {
  readonly numbers: PlanNumbers;
  readonly upgrade?: Pick<Plan, "upgrade_to">;
  /** The workload's own options. */
  readonly options: Plan["workload"]["options"];
  /** The faults that the seed has drawn. */
  readonly drawn: Schedule;
  readonly requirements: Pick<Plan, "requirements" | "requirements_not_asked">;
}

/** The limit of the option `name`. The names of several workloads together may be longer. */
const maxNameLength = 64;

/** The default name of a run. A workload from a module is named by its path, of which only the file's name is kept. */
function runNameOf({ name }: Workload): string {
  const parts = name.split(",").map((part) => parse(part).name.toLowerCase());
  return parts
    .join("-")
    .replaceAll(/[^a-z0-9]+/g, "-")
    .slice(0, maxNameLength);
}

/**
 * Whether nobody has said how long the test's system may take to recover. The bound of a third party's server says nothing
 * about the application on top of it, or about a backend that assumes a bound of its own.
 */
function isBoundAssumed({ system, workload, load }: CompleteTest): boolean {
  if (load?.recoveryBoundMs !== undefined) return false;
  if (system.defaults?.recovery_bound_ms === undefined) return true;

  const hasApplication =
    system.clientCommand !== undefined ||
    workload.functions.includes("submit") ||
    workload.awaitsTicks === true ||
    workload.leaseMsOf !== undefined;
  const isThirdParty = system.buildHash === null && system.version !== "";
  return isThirdParty && (hasApplication || system.defaults.assumed_recovery_bound_ms !== undefined);
}

/** Writes the plan. A field that has its default is left out, and the order of the fields is that of plan files. */
export function planOf(
  test: CompleteTest & { readonly nemesis: Nemesis },
  { numbers, upgrade, options, drawn, requirements }: Decided,
): Plan {
  const { system, on, workload, nemesis, labels = {} } = test;
  const onViolation = test.onViolation ?? system.defaults?.on_violation ?? "end";
  const waitsForFirstWrite = on.isVirtual !== true && nemesis.keepsTimes !== true && faultsOf(drawn).length > 0;
  const timed = waitsForFirstWrite ? { ...drawn, options: { ...drawn.options, [afterFirstWrite]: true } } : drawn;
  const extensions = ownExtensionNames();

  return {
    version: 2,
    name: test.name ?? runNameOf(workload),
    system: system.name,
    // A third-party release is identified by its version. The included store and users' modules have a hash of their
    // build.
    ...(system.buildHash === null && system.version !== "" ? { system_version: system.version } : {}),
    ...upgrade,
    build: system.buildHash,
    ...(system.settings === undefined ? {} : { settings: system.settings }),
    ...(system.clientCommand === undefined ? {} : { client: system.clientCommand }),
    ...labels,
    ...thresholdsOf(test, numbers.seed, drawn),
    ...speedFieldOf(test),
    ...(onViolation === "end" ? {} : { on_violation: onViolation }),
    on: on.name,
    ...numbers,
    ...(isBoundAssumed(test) && { assumed_recovery_bound_ms: numbers.recovery_bound_ms }),
    workload: { name: workload.name, options },
    ...consistencyOf(workload, system, test.consistency),
    ...convergenceOf(test),
    nemesis: storedSchedule(nemesis.name, timed),
    ...requirements,
    ...(extensions.length > 0 && { extensions }),
    checker: {
      time_ms: test.budget?.timeMs ?? optionTable.checker_time_ms.default,
      memory_mb: test.budget?.memoryMb ?? optionTable.checker_memory_mb.default,
    },
  };
}

/**
 * Checks a test that already has its plan, and returns it unchanged. Throws UsageError if the plan has a user-defined
 * kind of fault whose code is not loaded.
 */
export function withKindsLoaded(test: PreparedTest): PreparedTest {
  const { nemesis } = test.plan;
  if (faultsOf(nemesis).some(({ kind }) => !builtInKinds().has(kind)))
    orRefusal(() => parseSchedule(nemesis, kindsWith(test.system.faults)));
  return test;
}

/** Throws UsageError if a stored plan, which was made for another cluster, has faults that this one cannot inject. */
export async function assertFaultsSupported(test: PreparedTest): Promise<void> {
  const limits = await scheduleLimits(test);
  const reasons = faultsOf(test.plan.nemesis).flatMap((fault) =>
    needsOf(fault, limits.kinds).flatMap((name) => {
      const capability = limits.capabilities[name];
      return capability.able ? [] : `${fault.kind}: ${capability.reason}`;
    }),
  );

  if (reasons.length > 0)
    throw new UsageError(
      `--on ${test.on.name} cannot inject all faults of this run: ${[...new Set(reasons)].join("; ")}`,
      "choose other faults with --nemesis, or another backend with --on; docs/faults.md says where each fault works",
    );
}

/** Throws UsageError if the test asks for faults and the seed has drawn none. The run would be valid without any. */
function assertHasFaults(test: CompleteTest, nemesis: Nemesis, drawn: Schedule, whyNone: () => string): void {
  if (test.upgradeTo !== undefined && !hasUpgrade(faultsOf(drawn)))
    throw new UsageError(
      `--upgrade-to: the faults (${nemesis.name}) upgrade no node`,
      "leave --nemesis out, or list faults of the kind upgrade-node (docs/systems.md#test-a-rolling-upgrade)",
    );
  if (faultsOf(drawn).length === 0 && nemesis.name !== "none") {
    const asks = test.nemesis === undefined ? "by default a run has faults" : "the plan asks for faults";
    throw new UsageError(
      `${asks} (${nemesis.name}), but ${orRefusal(whyNone)}`,
      "to run without faults, add --nemesis none",
    );
  }
}

/**
 * The plan's `upgrade_to`. It has the exact versions, and not abbreviations such as 3.5, so that the plan means the
 * same on another machine.
 */
async function upgradeOf({ system, upgradeTo }: CompleteTest): Promise<Pick<Plan, "upgrade_to">> {
  const steps = await upgradeStepsOf(system, upgradeTo);
  return steps.length === 0 ? {} : { upgrade_to: steps.map(({ version }) => version).join(",") };
}

/**
 * Returns the system with the user-defined kinds of faults that the nemesis brings. They are added to `system.faults`,
 * because all later code looks for such kinds there.
 */
function withFaultKindsOfNemesis({ system, nemesis }: CompleteTest): CompleteTest["system"] {
  const { kinds = [] } = nemesis ?? {};
  return kinds.length === 0 ? system : { ...system, faults: [...(system.faults ?? []), ...kinds] };
}

/**
 * The nemesis of a test that names none: the workload's own faults, else the one that the workload prefers, else the
 * system's preset, else that of Minos.
 */
function defaultNemesis(
  {
    system: { defaults, electsLeaders, unsupportedFaults },
    workload: { prefers },
  }: Pick<CompleteTest, "system" | "workload">,
  nodes: number,
  workloadFaults: Parameters<typeof schedule>[0] | undefined,
): Nemesis {
  // The preset `standard` injects no faults into a group that needs each of its members for a majority. So such a group
  // gets single kinds of faults. A single node has no links, and its pause would only block all clients.
  const kindsForSmallGroup = nodes === 1 ? "kill" : "kill,pause,partition";
  const isTooSmall = nodes === 1 ? electsLeaders !== false : nodes < 3 && electsLeaders === true;
  const fallback = isTooSmall ? kindsForSmallGroup : "standard";
  // A workload prefers faults of its clients' connections, which a system that already runs cannot have.
  const preferred = unsupportedFaults?.["break-connections"] === undefined ? prefers?.nemesis : undefined;
  const name = workloadFaults?.length === 0 ? "none" : (preferred ?? defaults?.nemesis ?? fallback);
  return workloadFaults === undefined
    ? orRefusal(() => faults(...name.split(",")))
    : { ...schedule(workloadFaults), name };
}

/** Calls `read`, and turns its error into a UsageError that begins with `place` and points to this page in docs/. */
export function orRefusal<T>(read: () => T, page = "faults", place = ""): T {
  try {
    return read();
  } catch (error) {
    throw error instanceof UsageError ? error : new UsageError(`${place}${messageOf(error)}`, `see docs/${page}.md`);
  }
}

/** The number of a test's nodes. */
const nodeCountOf = ({ system, workload, nodes }: Pick<CompleteTest, "system" | "workload" | "nodes">): number =>
  nodes ?? (hasOneNode(system) ? 1 : (workload.prefers?.nodes ?? system.defaults?.nodes ?? optionTable.nodes.default));

/** How many of a test's nodes and other servers get clients. */
export const serverCountOf = (test: Pick<CompleteTest, "system" | "workload" | "nodes">): number =>
  test.system.servers?.length ?? nodeCountOf(test);

/** Who gets the operations of a test. */
export const servingIn = ({ system, on, plan }: SizedTest): Serving => servingOf(system, nodesOn(on, plan.nodes));

/** The size and the load of a test, with all defaults. A test without a seed gets a random one. */
export function numbersOf(test: CompleteTest): PlanNumbers {
  const { defaults } = test.system;
  const { prefers } = test.workload;
  const { load = {} } = test;
  const defaultOf = (name: "replication" | "time_limit_ms" | "keys" | "operation_timeout_ms"): number =>
    defaults?.[name] ?? optionTable[name].default;
  const nodes = nodeCountOf(test);
  // If a system has `defaults` without a replication, all its nodes form one group.
  const replication = defaults === undefined ? defaultOf("replication") : (defaults.replication ?? nodes);
  const size = { nodes, replication: test.replication ?? (nodes === 1 ? 1 : replication) };
  const seed = test.seed ?? randomInt(optionTable.seed.type.max);

  // If several groups share their nodes, each of them gets a key, even under a workload that prefers fewer keys.
  const sharingGroups = groupsPerNodeSet(thresholdsIn(thresholdsOf(test, seed).thresholds));
  const minKeys = sharingGroups === 1 ? 1 : sharingGroups * nodeSetCountOf(size, test.system);
  // `keys` holds for each of several workloads, so they share the system's default, down to that of Minos.
  const sharedKeys = Math.max(optionTable.keys.default, Math.ceil(defaultOf("keys") / partsOf(test.workload).length));
  const preferredKeys = prefers?.keys ?? Math.min(defaultOf("keys"), sharedKeys, test.nemesis?.maxKeys ?? Infinity);

  const minTimeLimitMs = test.workload.minTimeLimitMsOf?.(load.options ?? {}) ?? 0;
  const defaultTimeLimitMs = Math.max(defaultOf("time_limit_ms"), minTimeLimitMs);

  return {
    ...size,
    seed,
    time_limit_ms: load.timeLimitMs ?? test.nemesis?.timeLimitMs ?? defaultTimeLimitMs,
    rate_per_s: load.ratePerS ?? defaults?.rate_per_s ?? optionTable.rate_per_s.default,
    concurrency: load.concurrency ?? defaultConcurrencyOf(test),
    keys: load.keys ?? Math.max(preferredKeys, minKeys),
    operation_timeout_ms: load.operationTimeoutMs ?? defaultOf("operation_timeout_ms"),
    recovery_bound_ms:
      load.recoveryBoundMs ??
      defaults?.recovery_bound_ms ??
      defaults?.assumed_recovery_bound_ms ??
      optionTable.recovery_bound_ms.default,
  };
}

/** The number of candidates in an election on a single server. */
const candidatesOfSingleServer = 3;

function defaultConcurrencyOf(test: CompleteTest): number {
  const serverCount = serverCountOf(test);
  // A client may only pass on what its node believes. Two such clients of one node would look like two leaders.
  if (test.workload.leaseMsOf !== undefined) return serverCount === 1 ? candidatesOfSingleServer : serverCount;

  const ofSingle = test.system.defaults?.concurrency ?? 3 * serverCount;
  const { parts } = test.workload;
  return parts === undefined ? ofSingle : serverCount * defaultThreadsPerNode(parts, Math.ceil(ofSingle / serverCount));
}

/** A test whose plan has its size and its load. */
interface SizedTest extends Pick<CompleteTest, "system" | "on"> {
  readonly plan: PlanNumbers & Pick<Plan, "workload" | "consistency">;
}

interface TestToSchedule extends Pick<CompleteTest, "system" | "on">, Partial<Pick<CompleteTest, "workload">> {
  readonly plan: Pick<
    Plan,
    "nodes" | "replication" | "time_limit_ms" | "operation_timeout_ms" | "upgrade_to" | "speed"
  > &
    Partial<Pick<Plan, "workload">>;
}

/** What a schedule of faults must respect. This creates a cluster to ask for its abilities, but does not start it. */
export async function scheduleLimits(test: TestToSchedule): Promise<ScheduleLimits> {
  const { on, workload, plan } = test;
  const system = atSpeed(test.system, plan);
  const { replication } = plan;
  const nodes = nodesOn(on, plan.nodes);
  const cluster = await on.create({ system, nodes, replication, runId: "capabilities", directory: "." });
  return {
    system,
    workload,
    workloadOptions: plan.workload?.options,
    leaseMs: workload?.leaseMsOf?.(plan.workload?.options ?? {}),
    isVirtual: on.isVirtual,
    kinds: orRefusal(() => kindsWith(system.faults)),
    nodes,
    groups: expectedGroups(nodes, replication, sparesOf(system)),
    timeLimitMs: plan.time_limit_ms,
    operationTimeoutMs: plan.operation_timeout_ms,
    electionTimeoutMs: system.timing.electionTimeoutMs,
    capabilities: capabilitiesOf(cluster, system),
    adminActions: cluster.adminActions?.offered ?? [],
    callingLinks: cluster.serviceConnections?.links,
    hasReplicatedPeers: cluster.hasReplicatedPeers,
    hasPlatform: cluster.platform !== undefined,
    upgradeTo: plan.upgrade_to?.split(","),
  };
}

/**
 * Predicts the groups at which faults aim, to draw a schedule before boot. Only their number and size matter. Further
 * groups that share the same nodes are left out, because a fault that hits one of them hits them all.
 */
export function expectedGroups(nodes: GroupLayout["members"], size: number, spareCount = 0): readonly GroupLayout[] {
  // The last nodes are spares, which may join a group later. They are dealt out to the groups in rotation.
  const count = Math.floor((nodes.length - spareCount) / size);
  return Array.from({ length: count }, (_, group) => {
    const spares = nodes.slice(nodes.length - spareCount).filter((_name, index) => index % count === group);
    const members = nodes.slice(group * size, (group + 1) * size);
    return { group, members, ...(spares.length === 0 ? {} : { spares }) };
  });
}

/** The workload's view of a test. */
export function workloadOptionsOf(test: SizedTest, groups: readonly GroupLayout[]): WorkloadOptions {
  const { system, plan } = test;
  return {
    nodes: servingIn(test).servers,
    groups,
    groupOfKey: (key) => system.groupOfKey(key, groups),
    concurrency: plan.concurrency,
    keys: plan.keys,
    ratePerS: plan.rate_per_s === "max" ? Infinity : plan.rate_per_s,
    timeLimitMs: plan.time_limit_ms,
    operationTimeoutMs: plan.operation_timeout_ms,
    functions: system.functions,
    consistency: plan.consistency,
    own: plan.workload.options,
  };
}

/** Throws UsageError if the system cannot run the workload. */
export function assertFunctionsSupported(workload: Workload, system: System): void {
  for (const part of workload.parts ?? []) assertFunctionsSupported(part, system);

  const lacking = workload.functions.filter((name) => !system.functions.includes(name));
  if (lacking.length === 0) return;

  const isBuiltIn = allWorkloads().has(workload.name);
  const fitsAny =
    system.clientRule !== undefined || fittingWorkload([...allWorkloads().values()], system) !== undefined;
  // A client that has some of the functions is probably meant for this workload.
  if (isBuiltIn && !fitsAny && lacking.length === workload.functions.length) throw noWorkloadFits(system);

  const lacks = system.clientCommand === undefined ? `${system.name} lacks` : "the client's answer to describe lacks";
  throw new UsageError(
    `the workload ${workload.name} calls ${lacking.join(", ")}, which ${lacks}`,
    `add the missing functions to the client, or choose a --workload that calls only ${system.functions.join(", ")} (docs/workloads.md)${fitsAny ? "" : `; ${adviceOnApplications}`}`,
  );
}

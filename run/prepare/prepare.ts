// Completes the plan of a test, and finds every reason to refuse it before anything starts.
import { randomInt } from "node:crypto";
import { assertChecker } from "../../checker/index.js";
import {
  capabilitiesOf,
  completeSystem,
  nodeNames,
  nodesOn,
  servingOf,
  sparesOf,
  upgradeStepsOf,
  type GroupLayout,
  type Plan,
  type Serving,
  type System,
} from "../../cluster/index.js";
import { simulation } from "../../cluster/simulation/index.js";
import { messageOf, UsageError } from "../../common/index.js";
import {
  builtInKinds,
  drawSchedule,
  faults,
  hasUpgrade,
  kindsWith,
  needsOf,
  parseFaults,
  schedule,
  storedSchedule,
  whyNoFaults,
  type HuntNemesis,
  type Nemesis,
  type Schedule,
  type ScheduleLimits,
} from "../../nemesis/index.js";
import { formOf, type Workload, type WorkloadOptions } from "../../workloads/index.js";
import { consistencyOf, convergenceOf } from "./consistency.js";
import { requirementsOf } from "./requirements.js";
import { knownBugsOf } from "./known-bugs.js";
import { optionTable } from "./options/table.js";
import { checkTest, type PreparedTest, type CompleteTest, type Test } from "./test.js";
import { thresholdsOf } from "./thresholds.js";
import { maxPlannedOperations } from "./history-limit.js";

/** In the options of a plan's nemesis: the times of its faults count from the first acknowledged write. */
export const afterFirstWrite = "after_first_write";

/**
 * Fills in the defaults of a test, draws its faults and sets its test-strength requirements. It starts nothing.
 * Throws UsageError for a test that cannot run, and ClusterError if this machine cannot run it.
 */
export async function prepare(given: Test): Promise<PreparedTest> {
  checkTest(given);
  const completed = completeSystem(given.system);
  const test = { ...given, system: completed, workload: formOf(given.workload, completed, given.load?.options) };
  const { on, workload } = test;
  const system = withKindsOf(test);
  const numbers = numbersOf(test);
  const { nodes, replication, concurrency, seed } = numbers;
  const problem = system.refuses(nodes, replication);
  if (problem !== null) throw new UsageError(problem, `nodes ${nodes}, replication ${replication}`);
  const servers = serverCountOf(test);
  if (servers === 0 || new Set(system.servers).size < (system.servers?.length ?? 0))
    throw new UsageError(`the servers of ${system.name} must be one or more different names`);
  if (concurrency < servers) {
    throw new UsageError(
      `--concurrency: ${concurrency} is less than the ${servers} nodes${servers === nodes ? "" : " that get clients"}`,
      "each node needs a thread of its own for the final reads",
    );
  }
  if (numbers.rate_per_s === "max" && on.isVirtual === true)
    throw new UsageError(
      "--rate max: in virtual time, no processor sets a limit",
      "give a number, or run real nodes with --on local",
    );
  const planned = numbers.rate_per_s === "max" ? 0 : Math.round((numbers.rate_per_s * numbers.time_limit_ms) / 1000);
  if (planned > maxPlannedOperations)
    throw new UsageError(
      `--rate and --time-limit ask for ${planned} operations, and one run holds ${maxPlannedOperations}`,
      "lower one of them, use --rate max, or make several runs with minos campaign",
    );
  on.assertMachineSuffices?.(numbers);
  assertFunctionsSupported(workload, system);
  for (const { name, checker } of [workload, system])
    if (checker !== undefined) orRefusal(() => assertChecker(checker, `the "checker" of ${name}`), "library");
  const upgrade = await upgradeOf(test);
  const sized = { ...numbers, ...upgrade, workload: { name: workload.name, options: test.load?.options ?? {} } };
  const limits = await scheduleLimits({ system, on, workload, plan: sized });
  const options = workloadOptionsOf({ system, on, plan: sized }, limits.groups);
  const problems = workload.problems(options);
  if (problems.length > 0) throw new UsageError(problems.join("; "));
  const own = workload.ownFaults?.(options);
  const nemesis =
    test.nemesis ?? (test.upgradeTo === undefined ? defaultNemesis(system, nodes, own) : faults("upgrade"));
  const drawn = orRefusal(() => drawSchedule(nemesis, seed, limits));
  assertHasFaults(test, nemesis, drawn, () => whyNoFaults(nemesis, seed, limits));
  const { needsBursts, ...requirements } = requirementsOf({ ...test, system, nemesis }, options, replication, drawn);
  const burst = needsBursts ? { burst: 3 } : {};
  const decided = { numbers, upgrade, options: { ...burst, ...options.own }, drawn, requirements };
  const plan = planOf({ ...test, system, nemesis }, decided);
  return { system, on, workload, plan, bugs: knownBugsOf({ system, plan }, test.knownBugs) };
}

/** What is decided about a test before its plan is written. */
interface Decided {
  readonly numbers: ReturnType<typeof numbersOf>;
  readonly upgrade?: Pick<Plan, "upgrade_to">;
  /** The workload's own options. */
  readonly options: Plan["workload"]["options"];
  readonly drawn: Schedule;
  readonly requirements: Pick<Plan, "requirements" | "requirements_not_asked">;
}

function planOf(
  test: CompleteTest & { readonly nemesis: Nemesis },
  { numbers, upgrade, options, drawn, requirements }: Decided,
): Plan {
  const { system, on, workload, nemesis, labels = {} } = test;
  const onViolation = test.onViolation ?? system.defaults?.on_violation ?? "end";
  const waits = on.isVirtual !== true && nemesis.keepsTimes !== true && drawn.faults.length > 0;
  return {
    version: 2,
    name: test.name ?? workload.name,
    system: system.name,
    // A release of the catalogue has a version. The store and modules have the hash of their build.
    ...(system.buildHash === null && system.version !== "" ? { system_version: system.version } : {}),
    ...upgrade,
    build: system.buildHash,
    ...(system.settings === undefined ? {} : { settings: system.settings }),
    ...(system.clientCommand === undefined ? {} : { client: system.clientCommand }),
    ...labels,
    ...thresholdsOf(test, numbers.seed),
    ...(onViolation === "end" ? {} : { on_violation: onViolation }),
    on: on.name,
    ...numbers,
    workload: { name: workload.name, options },
    ...consistencyOf(workload, system, test.consistency),
    ...convergenceOf(test),
    nemesis: storedSchedule(
      nemesis.name,
      waits ? { ...drawn, options: { ...drawn.options, [afterFirstWrite]: true } } : drawn,
    ),
    ...requirements,
    checker: {
      time_ms: test.budget?.timeMs ?? optionTable.checker_time_ms.default,
      memory_mb: test.budget?.memoryMb ?? optionTable.checker_memory_mb.default,
    },
  };
}

/** A test that a hunt has drawn from a seed. */
export interface HuntTest extends Omit<CompleteTest, "on"> {
  readonly nemesis: HuntNemesis;
  readonly requirements: Plan["requirements"];
}

/** The fields of a hunt's plan, in the order that replay files have. */
// prettier-ignore
const fieldsOfHunt = [
  "version", "name", "system", "program", "settings", "build", "on", "nodes", "replication", "seed", "workload",
  "consistency", "nemesis", "time_limit_ms", "rate_per_s", "concurrency", "keys", "operation_timeout_ms",
  "recovery_bound_ms", "requirements", "checker",
] as const satisfies readonly (keyof Plan)[];

/** Completes the plan of a hunt's seed. A hunt makes hundreds in a second, so this skips the checks of `prepare`. */
export function planOfHunt(given: HuntTest): Plan {
  const test = { ...given, name: "hunt", on: simulation(), budget: { timeMs: 20_000, memoryMb: 512 } };
  const { system, nemesis, requirements, labels, load } = test;
  const numbers = numbersOf(test);
  const drawn = nemesis.draw(numbers.seed, {
    system,
    nodes: nodeNames(numbers.nodes),
    timeLimitMs: numbers.time_limit_ms,
  });
  // The seed has drawn the settings, whatever the system was loaded with.
  const plan = {
    ...planOf(test, { numbers, options: load?.options ?? {}, drawn, requirements: { requirements } }),
    settings: labels?.settings,
  };
  const fields = fieldsOfHunt.filter((field) => plan[field] !== undefined);
  return Object.fromEntries(fields.map((field) => [field, plan[field]])) as unknown as Plan;
}

/** Returns a test with a stored plan as it is. Throws UsageError if a kind of its faults is not loaded. */
export function withKindsLoaded(test: PreparedTest): PreparedTest {
  const { faults: planned } = test.plan.nemesis;
  if (planned.some(({ kind }) => !builtInKinds.has(kind)))
    orRefusal(() => parseFaults(planned, kindsWith(test.system.faults)));
  return test;
}

/** Throws UsageError if a stored plan, which was made for another cluster, has faults that this one cannot inject. */
export async function assertFaultsSupported(test: PreparedTest): Promise<void> {
  const limits = await scheduleLimits(test);
  const reasons = test.plan.nemesis.faults.flatMap((fault) =>
    needsOf(fault, limits.kinds).flatMap((name) => {
      const capability = limits.capabilities[name];
      return capability.able ? [] : `${fault.kind}: ${capability.reason}`;
    }),
  );
  if (reasons.length > 0)
    throw new UsageError(
      `--on ${test.on.name} cannot inject all faults of this run: ${[...new Set(reasons)].join("; ")}`,
      "see docs/faults.md",
    );
}

/** Throws UsageError, because the run would otherwise be valid under faults that never were. */
function assertHasFaults(
  test: CompleteTest,
  nemesis: Nemesis,
  { faults: drawn }: Schedule,
  whyNone: () => string,
): void {
  if (test.upgradeTo !== undefined && !hasUpgrade(drawn))
    throw new UsageError(
      `--upgrade-to: the faults (${nemesis.name}) upgrade no node`,
      "leave --nemesis out, or list faults of the kind upgrade-node (docs/upgrades.md)",
    );
  if (drawn.length === 0 && nemesis.name !== "none") {
    const asks = test.nemesis === undefined ? "by default a run has faults" : "the plan asks for faults";
    throw new UsageError(`${asks} (${nemesis.name}), but ${orRefusal(whyNone)}`, "--nemesis none runs without faults");
  }
}

/** The plan keeps the exact versions, so that it means the same on another machine. */
async function upgradeOf({ system, upgradeTo }: CompleteTest): Promise<Pick<Plan, "upgrade_to">> {
  const steps = await upgradeStepsOf(system, upgradeTo);
  return steps.length === 0 ? {} : { upgrade_to: steps.map(({ version }) => version).join(",") };
}

/** From here on, the system has all kinds of faults that are not built in. */
function withKindsOf({ system, nemesis }: CompleteTest): System {
  const { kinds = [] } = nemesis ?? {};
  return kinds.length === 0 ? system : { ...system, faults: [...(system.faults ?? []), ...kinds] };
}

function defaultNemesis(
  { defaults, electsLeaders }: System,
  nodes: number,
  own: Parameters<typeof schedule>[0] | undefined,
): Nemesis {
  // `standard` injects no faults into a group that cannot lose a member. A pause of its only node would block all
  // clients.
  const fallback = nodes === 1 && electsLeaders === true ? "kill" : "standard";
  const name = own?.length === 0 ? "none" : (defaults?.nemesis ?? fallback);
  return own === undefined ? orRefusal(() => faults(...name.split(","))) : { ...schedule(own), name };
}

/** Turns an error into a UsageError that begins with `place` and points to a page in docs/. */
export function orRefusal<T>(read: () => T, page = "faults", place = ""): T {
  try {
    return read();
  } catch (error) {
    throw error instanceof UsageError ? error : new UsageError(`${place}${messageOf(error)}`, `see docs/${page}.md`);
  }
}

/** The number of a test's nodes. */
const nodeCountOf = ({ system, workload, nodes }: Pick<CompleteTest, "system" | "workload" | "nodes">): number =>
  nodes ?? workload.prefers?.nodes ?? system.defaults?.nodes ?? optionTable.nodes.default;

/** How many of a test's nodes and other servers get clients. */
export const serverCountOf = (test: Pick<CompleteTest, "system" | "workload" | "nodes">): number =>
  test.system.servers?.length ?? nodeCountOf(test);

/** Who gets the operations of a test. */
export const servingIn = ({ system, on, plan }: SizedTest): Serving => servingOf(system, nodesOn(on, plan.nodes));

/** The size and the load of a test, with all defaults. */
function numbersOf(test: CompleteTest) {
  const [{ defaults }, { prefers }, load = {}] = [test.system, test.workload, test.load];
  const defaultOf = (
    name: "replication" | "time_limit_ms" | "keys" | "operation_timeout_ms" | "recovery_bound_ms",
  ): number => defaults?.[name] ?? optionTable[name].default;
  const nodes = nodeCountOf(test);
  const replication = defaults === undefined ? defaultOf("replication") : (defaults.replication ?? nodes);
  return {
    nodes,
    replication: test.replication ?? (nodes === 1 ? 1 : replication),
    seed: test.seed ?? randomInt(optionTable.seed.type.max),
    time_limit_ms: load.timeLimitMs ?? test.nemesis?.timeLimitMs ?? defaultOf("time_limit_ms"),
    rate_per_s: load.ratePerS ?? defaults?.rate_per_s ?? optionTable.rate_per_s.default,
    concurrency: load.concurrency ?? defaults?.concurrency ?? 3 * serverCountOf(test),
    keys: load.keys ?? prefers?.keys ?? Math.min(defaultOf("keys"), test.nemesis?.maxKeys ?? Infinity),
    operation_timeout_ms: load.operationTimeoutMs ?? defaultOf("operation_timeout_ms"),
    recovery_bound_ms: load.recoveryBoundMs ?? defaultOf("recovery_bound_ms"),
  };
}

/** A test whose plan has its size and its load. */
interface SizedTest extends Pick<CompleteTest, "system" | "on"> {
  readonly plan: Pick<Plan, keyof ReturnType<typeof numbersOf> | "workload" | "consistency">;
}

interface TestToSchedule extends Pick<CompleteTest, "system" | "on">, Partial<Pick<CompleteTest, "workload">> {
  readonly plan: Pick<Plan, "nodes" | "replication" | "time_limit_ms" | "operation_timeout_ms" | "upgrade_to">;
}

/** What a schedule of faults must respect. */
export async function scheduleLimits({ system, on, workload, plan }: TestToSchedule): Promise<ScheduleLimits> {
  const { replication } = plan;
  const nodes = nodesOn(on, plan.nodes);
  const cluster = await on.create({ system, nodes, replication, runId: "capabilities", directory: "." });
  return {
    system,
    workload,
    isVirtual: on.isVirtual,
    kinds: orRefusal(() => kindsWith(system.faults)),
    nodes,
    groups: expectedGroups(nodes, replication, sparesOf(system)),
    timeLimitMs: plan.time_limit_ms,
    operationTimeoutMs: plan.operation_timeout_ms,
    electionTimeoutMs: system.timing.electionTimeoutMs,
    capabilities: capabilitiesOf(cluster, system),
    adminActions: cluster.adminActions?.offered ?? [],
    upgradeTo: plan.upgrade_to?.split(","),
  };
}

/** Predicts the groups, to draw a schedule before boot. Only their number and size matter. */
export function expectedGroups(nodes: GroupLayout["members"], size: number, spareCount = 0): readonly GroupLayout[] {
  const count = Math.floor((nodes.length - spareCount) / size);
  return Array.from({ length: count }, (_, group) => {
    const spares = nodes.slice(nodes.length - spareCount).filter((_name, at) => at % count === group);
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
  const lacking = workload.functions.filter((name) => !system.functions.includes(name));
  if (lacking.length === 0) return;
  const lacks = system.clientCommand === undefined ? `${system.name} lacks` : "the client's answer to describe lacks";
  throw new UsageError(
    `the workload ${workload.name} calls ${lacking.join(", ")}, which ${lacks}`,
    `choose a workload that calls only ${system.functions.join(", ")}`,
  );
}

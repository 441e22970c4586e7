// Resolves a request to a complete plan, and records the origin of each value.
import { randomInt } from "node:crypto";
import { isolationLevels, isTransactionModel } from "../checker/index.js";
import {
  nodeNames,
  sparesOf,
  type Capabilities,
  type GroupLayout,
  type PlanDefaults,
  type System,
} from "../cluster/index.js";
import {
  checkSchedule,
  drawSchedule,
  faultKinds,
  parseFaults,
  presetNames,
  unseatsLeader,
  whyNotDrawn,
  type Drawing,
  type Fault,
  type FaultKind,
  type PresetName,
} from "../nemesis/index.js";
import { messageOf, type JsonValue } from "../history/index.js";
import { programWorkloads, workloads, type Workload } from "../workloads/index.js";
import { unknownWord, UsageError } from "../run/exit-code.js";
import { knobs, ofNodes, type KnobName, type KnobValue, type KnobValues } from "./run-flags.js";
import { onViolationOf } from "../lies/canary.js";
import { lieNames, whyNotApplicable } from "../lies/lies.js";
import { noFloors, type Floors, type Plan } from "../run/plan.js";
import { faultsOfProgram } from "../maelstrom/programs.js";
import { floorsOfPreset } from "../run/preset-floors.js";

/** Where a knob's value came from. */
export type Origin = "default" | "system" | "plan" | "flag" | "seed" | "derived";
export type Provenance = Readonly<Record<string, { readonly value: unknown; readonly from: Origin }>>;

export interface PlanRequest {
  readonly flags: KnobValues;
  /** Fields of a plan file, already checked. */
  readonly file: PlanFile | null;
}

export interface PlanFile {
  readonly knobs: KnobValues;
  /** A validated schedule that replaces the drawn one. The seed decides its random parts. */
  readonly faults: readonly JsonValue[] | null;
  readonly floors: Partial<Floors>;
  readonly workloadOptions: Plan["workload"]["options"];
}

/** The knobs with their values, before the system and the cluster are known. */
export interface ResolvedKnobs {
  readonly values: Readonly<Record<KnobName, KnobValue>>;
  readonly provenance: Record<string, { value: unknown; from: Origin }>;
}

/** What the flags and the plan file say. Flags win, and `--set` adds to the file's settings. */
export function givenKnobs({ flags, file }: PlanRequest): KnobValues {
  const settings = [file?.knobs.settings ?? [], flags.settings ?? []].flat().join(",");
  return { ...file?.knobs, ...flags, ...(settings === "" ? {} : { settings }) };
}

/** `defaults` are those of the system. */
export function resolveKnobs(request: PlanRequest, defaults?: PlanDefaults): ResolvedKnobs {
  const provenance: Record<string, { value: unknown; from: Origin }> = {};
  const values = {} as Record<KnobName, KnobValue>;
  const set = (name: KnobName, value: KnobValue, from: Origin): void => {
    values[name] = value;
    provenance[name] = { value, from };
  };
  const given = givenKnobs(request);
  const ofSystem: KnobValues = { ...defaults };
  const isProgram = typeof given.program === "string";
  const prefers = isProgram ? {} : preferencesOf(String(given.workload ?? ofSystem.workload ?? "register"));
  for (const knob of knobs) {
    const asked = given[knob.name];
    const suitable = ofSystem[knob.name];
    const preferred = prefers[knob.name];
    if (asked !== undefined) set(knob.name, asked, knob.name in request.flags ? "flag" : "plan");
    else if (preferred !== undefined) set(knob.name, preferred, "derived");
    else if (suitable !== undefined) set(knob.name, suitable, "system");
    else set(knob.name, knob.default, "default");
  }
  if (defaults !== undefined && provenance["replication"]?.from === "default")
    set("replication", values.nodes, "system");
  if (values.seed === null) set("seed", randomInt(2 ** 32 - 1), "derived");
  if (values.concurrency === null) set("concurrency", 3 * Number(values.nodes), "derived");
  const threads = ofNodes("concurrency", values.concurrency, Number(values.nodes));
  if (threads !== values.concurrency) set("concurrency", threads, provenance["concurrency"]?.from ?? "derived");
  if (values.name === null) set("name", values.workload, "derived");
  if (values.on === "auto") set("on", isProgram ? "stdio" : "local", "derived");
  return { values, provenance };
}

/** Throws UsageError for an unknown name. */
export function workloadNamed(name: string, place = "", on?: KnobValue): Workload {
  const workload = workloadsOn(on).get(name);
  if (workload !== undefined) return workload;
  throw unknownWord("workload", name, workloadsOn(on).keys(), place);
}

/** Programs have Maelstrom's workloads, and all other systems those of Minos. */
export const workloadsOn = (on?: KnobValue): typeof workloads => (on === "stdio" ? programWorkloads : workloads);

function preferencesOf(workload: string): KnobValues {
  const { keys, nodes } = workloadNamed(workload).prefers ?? {};
  return { ...(keys === undefined ? {} : { keys }), ...(nodes === undefined ? {} : { nodes }) };
}

/** The system and cluster that will run the plan. */
export interface PlanSurroundings {
  readonly system: System;
  readonly capabilities: Capabilities;
}

/** Predicts the groups, to draw a schedule before boot. Only their number and size matter. */
export function expectedGroups(
  nodes: number,
  replication: number,
  spareCount = 0,
  on?: string,
): readonly GroupLayout[] {
  const names = nodeNames(nodes, on);
  const count = Math.floor((nodes - spareCount) / replication);
  return Array.from({ length: count }, (_, group) => {
    const spares = names.slice(nodes - spareCount).filter((_name, at) => at % count === group);
    const members = names.slice(group * replication, (group + 1) * replication);
    return { group, members, ...(spares.length === 0 ? {} : { spares }) };
  });
}

/** Parses a preset, or comma-separated kinds of faults. Throws UsageError. */
export function parseNemesis(
  text: string,
  place = "--nemesis: ",
): {
  readonly preset: PresetName;
  readonly kinds: readonly FaultKind[] | null;
} {
  const preset = presetNames.find((name) => name === text);
  if (preset !== undefined) return { preset, kinds: null };
  const known = Object.values(faultKinds).map(({ kind }) => kind);
  const kinds = text.split(",").map((word) => {
    const kind = known.find((name) => name === word);
    if (kind === undefined) throw unknownWord("preset or kind of fault", word, [...presetNames, ...known], place);
    return kind;
  });
  return { preset: "standard", kinds };
}

/**
 * The full plan. Throws UsageError if the system, the cluster or the rules of schedules forbid it.
 */
export function resolvePlan(request: PlanRequest, resolved: ResolvedKnobs, around: PlanSurroundings): Plan {
  const { values } = resolved;
  const { system } = around;
  const { faults: givenFaults = null, floors: givenFloors = {}, workloadOptions = {} } = request.file ?? {};
  const number = (name: KnobName): number => Number(values[name]);
  const on = values.on as Plan["on"];
  const size = { on, nodes: number("nodes"), replication: number("replication"), seed: number("seed") };
  const load = {
    time_limit_ms: number("time_limit_ms"),
    rate_per_s: number("rate_per_s"),
    concurrency: number("concurrency"),
    keys: number("keys"),
    operation_timeout_ms: number("operation_timeout_ms"),
    recovery_bound_ms: number("recovery_bound_ms"),
  };
  const { nodes, replication } = size;
  const refusal = system.refuses(nodes, replication);
  if (refusal !== null) throw new UsageError(refusal, `nodes ${nodes}, replication ${replication}`);
  if (load.concurrency < nodes) {
    throw new UsageError(
      `--concurrency: ${load.concurrency} is less than the ${nodes} nodes`,
      "each node needs a thread of its own for the final reads",
    );
  }
  const workload = workloadNamed(String(values.workload), "", on);
  demandFunctions(workload, system);
  const lie = lieNames.find((name) => name === values.canary) ?? null;
  if (lie !== null) {
    const why = whyNotApplicable(lie, functionsOf(workload, system));
    if (why !== null) throw new UsageError(`--canary ${lie}: ${why} in ${workload.name} on ${system.name}`);
  }
  const sized = { ...size, ...load, workload: { name: workload.name, options: workloadOptions } };
  const groups = expectedGroups(nodes, replication, sparesOf(system), on);
  // The user's nemesis overrides the workload's own schedule.
  const yields = request.flags.nemesis !== undefined || request.file?.knobs.nemesis !== undefined;
  const ownFaults = yields ? null : (workload.ownFaults?.(workloadOptionsOf(sized, system, groups)) ?? null);
  const nemesis = parseNemesis(String(values.nemesis));
  const drawn = on === "stdio" ? faultsOfProgram(system, String(values.nemesis), sized) : ownFaults;
  const faults = scheduleOf(givenFaults ?? drawn, nemesis, size.seed, scheduleLimits(sized, around));
  const electsLeaders = system.electsLeaders === true;
  // A scripted load has its own floors.
  const further =
    givenFaults === null && workload.ownFaults == null && workload.floors === undefined
      ? floorsOfPreset({
          ...nemesis,
          cutsLinks: faults.some(({ kind }) => kind === "partition"),
          faults: faults.length,
          deposingFaults: faults.filter(unseatsLeader).length,
          on,
          timeLimitMs: load.time_limit_ms,
          ratePerS: load.rate_per_s,
          electsLeaders,
          electionTimeoutMs: system.timing.electionTimeoutMs,
          beyondLoad: workload.floorsBeyond ?? {},
        })
      : null;
  // Bursts of two make operations overlap all the time, not only while the system stalls.
  const isBursty = workload.ownOptions.some(({ name }) => name === "burst");
  const bursts = !isBursty || Object.keys(further?.asked ?? {}).length === 0 ? {} : { burst: 2 };
  const onViolation = lie === null ? values.on_violation : onViolationOf(lie, String(values.on_violation));
  const plan: Plan = {
    version: 1,
    name: String(values.name),
    system: system.name,
    ...variantOf(system, values),
    build: system.buildHash,
    mutant: values.mutant === null ? null : String(values.mutant),
    ...(lie === null ? {} : { canary: lie }),
    ...(onViolation === "continue" || onViolation === "freeze" ? { on_violation: onViolation } : {}),
    ...size,
    workload: { name: workload.name, options: { ...bursts, ...workloadOptions } },
    ...isolationOf(workload, values.isolation, request.flags.isolation !== undefined),
    nemesis: { name: String(values.nemesis), options: {}, faults },
    ...load,
    floors: {
      ...floorsOfSize(sized, faults.length, system),
      ...floorsOfWorkload(workload, sized),
      ...further?.asked,
      ...(on !== "simulation" && electsLeaders && faults.some(unseatsLeader) ? { leaders_deposed: 1 } : {}),
      ...givenFloors,
    },
    ...(further === null ? {} : { floors_not_asked: further.notAsked }),
    checker: { time_ms: number("checker_time_ms"), memory_mb: number("checker_memory_mb") },
  };
  const options = workloadOptionsOf(plan, system, groups);
  const problems = workload.problems(options);
  if (problems.length > 0) throw new UsageError(problems.join("; "));
  const { provenance } = resolved;
  provenance["nemesis.faults"] = { value: faults.length, from: givenFaults === null ? "seed" : "plan" };
  if (Object.keys(givenFloors).length > 0) provenance["floors"] = { value: givenFloors, from: "plan" };
  if (Object.keys(workloadOptions).length > 0)
    provenance["workload.options"] = { value: workloadOptions, from: "plan" };
  const own = workload.floors?.(options);
  if (own === undefined) return plan;
  const floors = { completed_operations: own.completedOperations, operations_per_node: own.operationsPerNode };
  return { ...plan, floors: { ...plan.floors, ...floors, ...givenFloors } };
}

/** A release of the catalogue has a version. The store and modules have the hash of their build. */
const variantOf = ({ buildHash, version }: System, { program, settings }: ResolvedKnobs["values"]) => ({
  ...(program === null ? {} : { program: String(program) }),
  ...(buildHash === null ? { system_version: version } : {}),
  ...(settings === null ? {} : { settings: String(settings) }),
});

/** The plan's isolation level. Throws UsageError if it is unknown, or asked for in vain. */
export function isolationOf({ name, model }: Workload, level: KnobValue, isAsked: boolean): Pick<Plan, "isolation"> {
  if (!isTransactionModel(model)) {
    if (!isAsked) return {};
    throw new UsageError(`--isolation: the workload ${name} has no transactions`, "add --workload list-append");
  }
  const isolation = isolationLevels.find((one) => one === level);
  if (isolation === undefined) throw unknownWord("isolation level", String(level), isolationLevels);
  return { isolation };
}

const maxRunnerLagMs = 2000;

/** Transactions that never meet need no isolation. One in 200 must, and at least five. */
function floorsOfWorkload({ model }: Workload, load: Sized): Partial<Floors> {
  // A program promises no answers, unless its settings say so, and tutorials ask for few operations.
  // So only the runner's lag tells a slow program from a run that stood still for most of its load.
  if (load.on === "stdio")
    return {
      max_info_share: noFloors.max_info_share,
      max_runner_lag_ms: Math.min(maxRunnerLagMs, Math.max(maxRunnerLagMs, load.time_limit_ms) / 2),
    };
  const arrivals = (load.time_limit_ms / 1000) * load.rate_per_s;
  return isTransactionModel(model) ? { contended_transactions: Math.max(5, Math.floor(arrivals / 200)) } : {};
}

/** The functions that both the workload and the system have. */
export function functionsOf(workload: Workload, system: System): readonly string[] {
  return workload.functions.filter((name) => system.functions.includes(name));
}

/** Throws UsageError if the system cannot run the workload. */
export function demandFunctions(workload: Workload, system: System): void {
  if (functionsOf(workload, system).length === 0)
    throw new UsageError(
      `${system.name} has no function of the workload ${workload.name}: ${workload.functions.join(", ")}`,
    );
}

type Sized = Omit<
  Plan,
  "nemesis" | "floors" | "checker" | "version" | "name" | "system" | "build" | "mutant" | "on"
> & { readonly on?: Plan["on"] };

/** What a schedule of faults must respect. */
export const scheduleLimits = (
  plan: Pick<Sized, "on" | "nodes" | "replication" | "time_limit_ms" | "operation_timeout_ms">,
  { system, capabilities }: PlanSurroundings,
): Drawing["limits"] => ({
  nodes: nodeNames(plan.nodes, plan.on),
  groups: expectedGroups(plan.nodes, plan.replication, sparesOf(system), plan.on),
  timeLimitMs: plan.time_limit_ms,
  operationTimeoutMs: plan.operation_timeout_ms,
  electionTimeoutMs: system.timing.electionTimeoutMs,
  capabilities,
  isLeaderless: system.electsLeaders === false,
});

/** If only leaders serve, they get their share of the load, and a node may complete nothing. */
function floorsOfSize(
  {
    time_limit_ms,
    rate_per_s,
    nodes,
    replication,
  }: Pick<Plan, "time_limit_ms" | "rate_per_s" | "nodes" | "replication">,
  faults: number,
  { onlyLeaderServes = false }: System,
): Plan["floors"] {
  if (!onlyLeaderServes) return defaultFloors(time_limit_ms, rate_per_s, faults, nodes);
  return { ...defaultFloors(time_limit_ms, rate_per_s / replication, faults, nodes), operations_per_node: 0 };
}

/** A preset must not quietly go without the faults that set it apart. */
const marksOf: Partial<Record<PresetName, readonly FaultKind[]>> = { all: ["power-cut"], members: ["member-remove"] };

function scheduleOf(
  given: JsonValue,
  { preset, kinds }: ReturnType<typeof parseNemesis>,
  seed: number,
  limits: Drawing["limits"],
): readonly Fault[] {
  const missing = given === null ? whyNotDrawn(kinds ?? marksOf[preset] ?? [], limits) : [];
  if (missing.length > 0) throw new UsageError(`--nemesis: ${missing.join("; ")}`, "docs/faults.md has a table");
  const faults =
    given === null
      ? drawSchedule({ ...limits, seed, preset, ...(kinds === null ? {} : { kinds }) })
      : givenFaults(given, { seed, limits });
  const problems = checkSchedule(faults, limits);
  if (problems.length > 0) throw new UsageError(`the schedule of faults cannot run: ${problems.join("; ")}`);
  return faults;
}

/** Expands the given schedule. This can fail if a mix does not fit into the run. */
function givenFaults(given: JsonValue, drawing: Drawing): readonly Fault[] {
  try {
    return parseFaults(given, drawing);
  } catch (error) {
    throw new UsageError(`the schedule of faults: ${messageOf(error)}`);
  }
}

/** The workload's view of a plan. */
export function workloadOptionsOf(plan: Sized, system: System, groups: readonly GroupLayout[]) {
  return {
    nodes: nodeNames(plan.nodes, plan.on),
    groups,
    groupOfKey: (key: Parameters<System["groupOfKey"]>[0]) => system.groupOfKey(key, groups),
    initialValue: system.initialValue,
    concurrency: plan.concurrency,
    keys: plan.keys,
    ratePerS: plan.rate_per_s,
    timeLimitMs: plan.time_limit_ms,
    operationTimeoutMs: plan.operation_timeout_ms,
    own: plan.workload.options,
  };
}

/** Requires a quarter of the operations, every scheduled fault, and requests to each node. */
function defaultFloors(timeLimitMs: number, ratePerS: number, faults: number, nodes: number): Floors {
  const arrivals = (timeLimitMs / 1000) * ratePerS;
  return {
    completed_operations: Math.max(1, Math.floor(arrivals / 4)),
    confirmed_faults: faults,
    operations_per_node: Math.max(1, Math.floor(arrivals / nodes / 20)),
    max_info_share: 0.1,
    max_runner_lag_ms: maxRunnerLagMs,
  };
}

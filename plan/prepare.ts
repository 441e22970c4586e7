// Turns flags and plan files into a test, and a stored plan into a test that runs as it is.
import { relative } from "node:path";
import { hasTransactions } from "../workloads/index.js";
import { isolationLevels } from "../checker/index.js";
import type { System } from "../cluster/index.js";
import { backendNamed, type ClusterSettings } from "./clusters.js";
import { lying, onViolationOf } from "../lies/canary.js";
import { lieNames, whyNotApplicable } from "../lies/lies.js";
import { quoted } from "../run/command-line.js";
import type { Provenance } from "../run/environment.js";
import { unknownWord, UsageError } from "../run/exit-code.js";
import { allowingCode } from "./foreign-plan.js";
import { knobs } from "./run-flags.js";
import { kindsWith, parseFaults, schedule, type Nemesis } from "../nemesis/index.js";
import { nemesisNamed } from "./nemeses.js";
import type { Plan } from "../run/plan.js";
import { functionsOf, orRefusal, prepare } from "../run/prepare.js";
import type { PreparedTest, Test } from "../run/test.js";
import { faultsOfProgram, systemOfProgram } from "../maelstrom/programs.js";
import { givenKnobs, resolveKnobs, workloadNamed, type PlanRequest, type ResolvedKnobs } from "./resolve-plan.js";
import { isPath, systemNamed } from "./systems.js";

export interface PreparedRun extends PreparedTest {
  readonly provenance: Provenance;
}

/** A stored plan with the values that it names. Throws UsageError for an unknown name. */
export function storedTest(plan: Plan, system: System): PreparedTest {
  orRefusal(() => parseFaults(plan.nemesis.faults, kindsWith(system.faults)));
  return { plan, system, on: backendNamed(plan.on), workload: workloadNamed(plan.workload.name, "", plan.on) };
}

/** Loads the system that the flags and the plan file name, in their version and settings. */
export function systemOfRequest(request: PlanRequest): Promise<System> {
  const given = Object.entries(givenKnobs(request)).filter(([, value]) => value !== null);
  const words = Object.fromEntries(given.map(([name, value]) => [name, String(value)]));
  if (words["program"] !== undefined) return Promise.resolve(systemOfProgram(words["program"], words));
  if (words["on"] === "stdio") throw new UsageError("--on stdio needs --program", "see docs/maelstrom.md");
  return systemNamed(words["system"] ?? "store", words);
}

/** Throws UsageError or ClusterError. */
export async function prepareRun(request: PlanRequest, settings: ClusterSettings = {}): Promise<PreparedRun> {
  // Load the system first, because it may add workloads and defaults.
  const system = await systemOfRequest(request);
  const { values, provenance } = resolveKnobs(request, system.defaults);
  const prepared = await prepare(testOf(request, values, system, settings));
  const { faults = null, floors = {}, workloadOptions = {} } = request.file ?? {};
  provenance["nemesis.faults"] = {
    value: prepared.plan.nemesis.faults.length,
    from: faults === null ? "seed" : "plan",
  };
  if (Object.keys(floors).length > 0) provenance["floors"] = { value: floors, from: "plan" };
  if (Object.keys(workloadOptions).length > 0)
    provenance["workload.options"] = { value: workloadOptions, from: "plan" };
  return { ...prepared, provenance };
}

function testOf(request: PlanRequest, values: ResolvedKnobs["values"], system: System, cluster: ClusterSettings): Test {
  const { on, program, settings } = values;
  const workload = workloadNamed(String(values.workload), "", on);
  const canary = lieNames.find((name) => name === values.canary);
  const why = canary === undefined ? null : whyNotApplicable(canary, functionsOf(workload, system));
  if (why !== null) throw new UsageError(`--canary ${canary}: ${why} in ${workload.name} on ${system.name}`);
  const onViolation = canary === undefined ? values.on_violation : onViolationOf(canary, String(values.on_violation));
  const isolation = isolationLevels.find((level) => level === values.isolation);
  const hasIsolation = hasTransactions(workload) || request.flags.isolation !== undefined;
  if (hasIsolation && isolation === undefined)
    throw unknownWord("isolation level", String(values.isolation), isolationLevels);
  return {
    system: canary === undefined ? system : lying(system, canary),
    on: backendNamed(String(on), cluster),
    workload,
    nemesis: nemesisOf(request, values, system),
    seed: Number(values.seed),
    name: String(values.name),
    nodes: Number(values.nodes),
    replication: Number(values.replication),
    load: {
      timeLimitMs: Number(values.time_limit_ms),
      ratePerS: Number(values.rate_per_s),
      concurrency: Number(values.concurrency),
      keys: Number(values.keys),
      operationTimeoutMs: Number(values.operation_timeout_ms),
      recoveryBoundMs: Number(values.recovery_bound_ms),
      options: request.file?.workloadOptions ?? {},
    },
    ...(hasIsolation && isolation !== undefined ? { isolation } : {}),
    floors: request.file?.floors ?? {},
    onViolation: onViolation === "continue" || onViolation === "freeze" ? onViolation : "end",
    budget: { timeMs: Number(values.checker_time_ms), memoryMb: Number(values.checker_memory_mb) },
    labels: {
      ...(program === null ? {} : { program: String(program) }),
      ...(settings === null ? {} : { settings: String(settings) }),
      ...(canary === undefined ? {} : { canary }),
    },
  };
}

/** Undefined if the user chose none, so that a workload's own schedule applies. */
function nemesisOf(request: PlanRequest, values: ResolvedKnobs["values"], system: System): Nemesis | undefined {
  const name = String(values.nemesis);
  const written = request.file?.faults ?? null;
  if (written !== null) return { ...schedule(written), name };
  if (values.on !== "stdio") return givenKnobs(request).nemesis === undefined ? undefined : nemesisNamed(name, system);
  const size = { nodes: Number(values.nodes), time_limit_ms: Number(values.time_limit_ms), seed: Number(values.seed) };
  return { ...schedule(faultsOfProgram(system, name, size)), name };
}

/** The shortest command that repeats this plan: with flags if possible, else with the file. */
export function rerunLine(plan: Plan, provenance: Provenance | null, planFile: string): string {
  if (provenance === null || beyondFlags.some((name) => provenance[name]?.from === "plan"))
    return allowingCode(`minos run --plan ${quoted(shortPath(planFile))}`, plan);
  const given: Record<string, unknown> = {
    ...plan,
    workload: plan.workload.name,
    nemesis: plan.nemesis.name,
    checker_time_ms: plan.checker.time_ms,
    checker_memory_mb: plan.checker.memory_mb,
  };
  const parts = knobs.flatMap((knob) => {
    const value = given[knob.name];
    if (typeof value !== "string" && typeof value !== "number") return [];
    if (knob.name === "name" && value === plan.workload.name) return [];
    if (plan.program !== undefined && (knob.name === "system" || knob.name === "on")) return [];
    const from = provenance[knob.name]?.from;
    if (from === "system") return [];
    const usual = knob.name === "concurrency" ? 3 * plan.nodes : knob.usual;
    // The user may have asked for Minos' default to override that of another system.
    const mayOverride = plan.system !== "store" && (from === "flag" || from === "plan");
    if (knob.name !== "on" && value === usual && !mayOverride) return [];
    const word = knob.type.wordOf(value);
    return [`--${knob.flag} ${quoted(knob.name === "system" && isPath(word) ? shortPath(word) : word)}`];
  });
  return ["minos run", ...parts].join(" ");
}

const beyondFlags = ["nemesis.faults", "floors", "workload.options"];

/** Makes a path relative if it is below the working directory. */
function shortPath(path: string): string {
  const short = relative(process.cwd(), path);
  if (short.startsWith("..")) return path;
  // The slash distinguishes a path from a system's name.
  return short.includes("/") ? short : `./${short}`;
}

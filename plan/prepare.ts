// Prepares a run, and finds every reason to refuse it before anything starts.
import { relative } from "node:path";
import type { System } from "../cluster/index.js";
import { capabilitiesOf, clusterFactory, type ClusterFactory, type ClusterSettings } from "./clusters.js";
import { lying } from "../lies/canary.js";
import { lieNames } from "../lies/lies.js";
import { quoted } from "../run/command-line.js";
import { UsageError } from "../run/exit-code.js";
import { allowingCode } from "./foreign-plan.js";
import { knobs } from "./run-flags.js";
import { refuseTooFewFiles } from "../run/open-files.js";
import type { Plan } from "../run/plan.js";
import { systemOfProgram } from "../maelstrom/programs.js";
import { givenKnobs, resolveKnobs, resolvePlan, type PlanRequest, type Provenance } from "./resolve-plan.js";
import { isPath, systemNamed } from "./systems.js";

export interface PreparedRun {
  readonly plan: Plan;
  readonly provenance: Provenance;
  readonly system: System;
  readonly createCluster: ClusterFactory;
}

/** Loads the system that the flags and the plan file name, in their version and settings. */
export function systemOfRequest(request: PlanRequest): Promise<System> {
  const given = Object.entries(givenKnobs(request)).filter(([, value]) => value !== null);
  const words = Object.fromEntries(given.map(([name, value]) => [name, String(value)]));
  if (words["program"] !== undefined) return Promise.resolve(systemOfProgram(words["program"], words));
  if (words["on"] === "stdio") throw new UsageError("--on stdio needs --program", "see docs/maelstrom.md");
  return systemNamed(words["system"] ?? "store", words)(words["mutant"] ?? null);
}

/** Throws UsageError, ClusterError or PatchError. */
export async function prepareRun(request: PlanRequest, settings: ClusterSettings): Promise<PreparedRun> {
  // Load the system first, because it may add workloads and defaults.
  const system = await systemOfRequest(request);
  const resolved = resolveKnobs(request, system.defaults);
  const { values } = resolved;
  if (process.platform === "win32" && (values.on === "local" || values.on === "docker"))
    throw new UsageError(`the cluster ${values.on} needs Linux or macOS`, "use --on simulation, --program, or WSL");
  const createCluster = await clusterFactory(values.on as Plan["on"], settings);
  const size = { nodes: Number(values.nodes), replication: Number(values.replication) };
  const plan = resolvePlan(request, resolved, { system, capabilities: capabilitiesOf(createCluster, system, size) });
  refuseTooFewFiles(plan);
  const lie = lieNames.find((name) => name === plan.canary);
  return {
    plan,
    provenance: resolved.provenance,
    system: lie === undefined ? system : lying(system, lie),
    createCluster,
  };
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
    const usual = knob.name === "concurrency" ? 3 * plan.nodes : knob.default;
    // The user may have asked for Minos' default to override that of another system.
    const mayOverride = plan.system !== "store" && (from === "flag" || from === "plan");
    if (knob.name !== "on" && value === usual && !mayOverride) return [];
    const word = knob.kind === "duration" ? durationWord(Number(value)) : String(value);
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

const durationWord = (milliseconds: number): string =>
  milliseconds % 1000 === 0 ? `${milliseconds / 1000}s` : `${milliseconds}ms`;

// Where each value of a plan came from, and the command that repeats the plan.
import { relative } from "node:path";
import {
  quoted,
  runOptions,
  type OptionName,
  type OptionValue,
  type Origin,
  type Plan,
  type PreparedTest,
  type Provenance,
} from "../run/index.js";
import { allowingCode } from "./foreign-plan.js";
import { readPlanFields } from "./plan-file.js";
import { givenOptions, type PlanRequest } from "./request.js";
import { sourceOf } from "./sources/index.js";
import { isPath } from "./sources/source.js";

const optionValuesOf = (plan: Plan): Partial<Record<OptionName, OptionValue>> => ({
  ...plan,
  workload: plan.workload.name,
  nemesis: plan.nemesis.name,
  checker_time_ms: plan.checker.time_ms,
  checker_memory_mb: plan.checker.memory_mb,
});

export function provenanceOf(request: PlanRequest, { plan, system }: PreparedTest): Provenance {
  const { faults = null, requirements = {}, workloadOptions = {}, options: ofFile = {} } = request.file ?? {};
  const values = optionValuesOf(plan);
  const given = givenOptions(request);
  const ofSystem: Partial<Record<OptionName, OptionValue>> = { ...system.defaults };
  const ofOptions = runOptions.map(({ name, default: byDefault = null }) => {
    const value = values[name] ?? given[name] ?? byDefault;
    let from: Origin = value === byDefault ? "default" : "derived";
    if (value === ofSystem[name]) from = "system";
    if (name in given) from = name in ofFile && !(name in request.flags) ? "plan" : "flag";
    return [name, { value, from }] as const;
  });
  return {
    ...Object.fromEntries(ofOptions),
    "nemesis.faults": { value: plan.nemesis.faults.length, from: faults === null ? "seed" : "plan" },
    ...(Object.keys(requirements).length === 0 ? {} : { requirements: { value: requirements, from: "plan" } }),
    ...(Object.keys(workloadOptions).length === 0
      ? {}
      : { "workload.options": { value: workloadOptions, from: "plan" } }),
  };
}

const beyondFlags = ["nemesis.faults", "requirements", "workload.options"];

/** The command that repeats this plan: with flags if possible, else with the file. */
export function rerunLine(plan: Plan, provenance: Provenance | null, planFile: string): string {
  if (!hasFlags(provenance)) return allowingCode(`minos run --plan ${quoted(shortPath(planFile))}`, plan);
  const values = optionValuesOf(plan);
  const { implied = [] } = sourceOf(plan);
  const args = runOptions.flatMap(({ name, flag, type }) => {
    const value = values[name];
    const from = provenance[name]?.from;
    if (value == null || implied.includes(name)) return [];
    // All other values follow from the user's in the same way again.
    if (from !== "flag" && from !== "plan" && !["on", "seed", "system_version"].includes(name)) return [];
    const formatted = type.format(value);
    return [`--${flag} ${quoted(name === "system" && isPath(formatted) ? shortPath(formatted) : formatted)}`];
  });
  return ["minos run", ...args].join(" ");
}

/** The same run with the system's own client in place of the user's, if there is one and flags can say that. */
export function controlLine(plan: Plan, provenance: Provenance | null): string | undefined {
  const own = sourceOf(plan).withOwnClient?.(plan);
  if (own === undefined || !hasFlags(provenance)) return undefined;
  // The client may have chosen the workload.
  return rerunLine(own, { ...provenance, workload: { value: plan.workload.name, from: "flag" } }, "");
}

/** A test in code has no flags. */
const hasFlags = (provenance: Provenance | null): provenance is Provenance =>
  provenance?.["seed"] !== undefined && beyondFlags.every((name) => provenance[name]?.from !== "plan");

/** The command that repeats the stored run in this folder. */
export function rerunOfStored(folder: string): string {
  const planFile = `${folder}/plan.json`;
  const command = `minos run --plan ${quoted(planFile)}`;
  try {
    return allowingCode(command, readPlanFields(planFile));
  } catch {
    // The command says what is wrong with its plan.
    return command;
  }
}

/** The plan for another checkout, with paths from the working directory. */
export const withRelativePaths = (plan: Plan): Plan => ({ ...plan, ...sourceOf(plan).relocate(process.cwd()) });

/** Makes a path relative if it is below the working directory. */
function shortPath(path: string): string {
  const short = relative(process.cwd(), path);
  if (short.startsWith("..")) return path;
  // The slash distinguishes a path from a system's name.
  return short.includes("/") ? short : `./${short}`;
}

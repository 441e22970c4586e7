// Builds the command that repeats a run. That command should be as short as the one that the user typed, so it names
// only the options that the user chose. For that, a run keeps its *provenance*: the origin of each value of its plan.
import { existsSync } from "node:fs";
import { basename, relative } from "node:path";
import { orElse } from "../common/index.js";
import {
  optionNamed,
  quoted,
  readStoredPlan,
  runDirectoryAt,
  runOptions,
  type OptionName,
  type OptionValue,
  type Origin,
  type Plan,
  type PreparedTest,
  type Provenance,
} from "../run/index.js";
import { commandOnFile, withContext } from "./foreign-plan.js";
import { readPlanFields } from "./plan-file.js";
import { readProjectFile } from "./project-file.js";
import { givenOptions, type PlanRequest } from "./request.js";
import { signOfProject } from "./signs-of-project.js";
import { sourceOf } from "./sources/index.js";
import { namedSystems } from "./sources/named.js";
import { isPath } from "./sources/paths.js";
import { faultsOf } from "../nemesis/index.js";

/** The values of a plan by the names of their options. A plan nests some of them. */
const optionValuesOf = (plan: Plan): Partial<Record<OptionName, OptionValue>> => ({
  ...plan,
  workload: plan.workload.name,
  nemesis: plan.nemesis.name,
  checker_time_ms: plan.checker.time_ms,
  checker_memory_mb: plan.checker.memory_mb,
});

/**
 * Finds the origin of each value of a plan: a `flag`, the `plan` file, the `system`'s defaults, the option's `default`,
 * or `derived` from other values. The faults come from the plan file or from the `seed`.
 */
export function provenanceOf(request: PlanRequest, { plan, system }: PreparedTest): Provenance {
  const { faults = null, requirements = {}, workloadOptions = {}, options: fileOptions = {} } = request.file ?? {};
  const planValues = optionValuesOf(plan);
  const userOptions = givenOptions(request);
  const systemDefaults: Partial<Record<OptionName, OptionValue>> = { ...system.defaults };

  function originOf(name: OptionName, value: unknown, defaultValue: unknown): Origin {
    if (name in userOptions) return name in fileOptions && !(name in request.flags) ? "plan" : "flag";
    if (value === systemDefaults[name]) return "system";
    return value === defaultValue ? "default" : "derived";
  }

  const entries = runOptions.map(({ name, default: defaultValue = null }) => {
    const value = planValues[name] ?? userOptions[name] ?? defaultValue;
    return [name, { value, from: originOf(name, value, defaultValue) }] as const;
  });

  const hasRequirements = Object.keys(requirements).length > 0;
  const hasWorkloadOptions = Object.keys(workloadOptions).length > 0;
  return {
    ...Object.fromEntries(entries),
    "nemesis.faults": { value: faultsOf(plan.nemesis).length, from: faults === null ? "seed" : "plan" },
    ...(hasRequirements ? { requirements: { value: requirements, from: "plan" } } : {}),
    ...(hasWorkloadOptions ? { "workload.options": { value: workloadOptions, from: "plan" } } : {}),
    ...(plan.experiments && { experiments: { value: Object.keys(plan.experiments), from: "plan" } }),
  };
}

/** The parts of a plan file for which there is no flag. */
const fieldsWithoutFlag = ["nemesis.faults", "requirements", "workload.options", "experiments"];

/**
 * The options that the command names even if the user did not. Their defaults may be different the next time, or on
 * another machine.
 */
const alwaysNamedOptions = ["on", "seed", "system_version"];

/**
 * The command that repeats this plan. It uses flags if they can express all that the user chose, and otherwise names
 * `planFile`, the path of the stored plan.
 */
export function rerunLine(plan: Plan, provenance: Provenance | null, planFile: string): string {
  const options = canRepeatWithFlags(provenance) ? optionsToRepeat(plan, provenance) : null;
  if (options === null || wouldProjectAddTo(options.map(({ option }) => option.name)))
    return commandOnFile("minos run --plan", shortPath(planFile), plan);

  const words = options.map(({ option: { name, flag, type }, value }) => {
    const text = type.format(value);
    const argument = name === "system" && isPath(text) ? shortPath(text) : text;
    return `--${flag} ${quoted(argument)}`;
  });
  return withContext(["minos run", ...words].join(" "), plan);
}

/** Whether a command with these options would take further ones from the project file, and so make another run. */
function wouldProjectAddTo(named: readonly string[]): boolean {
  if (named.includes("system") || named.includes("program")) return false;

  const project = orElse(null, readProjectFile) ?? {};
  return Object.keys(project).some((name) => !named.includes(name));
}

/** The options that the command for a rerun names, with their values. */
function optionsToRepeat(plan: Plan, provenance: Provenance) {
  const values = optionValuesOf(plan);
  // Some options follow from others, as `--on` follows from `--compose`. The command need not name these implied ones.
  const { implied = [] } = sourceOf(plan);

  return runOptions.flatMap((option) => {
    const { name } = option;
    const value = values[name];
    if (value == null || implied.includes(name)) return [];

    // An option that the user did not choose is left out. The next run derives the same value from the chosen ones.
    const origin = provenance[name]?.from;
    const isChosenByUser = origin === "flag" || origin === "plan";
    return isChosenByUser || alwaysNamedOptions.includes(name) ? { option, value } : [];
  });
}

/**
 * A control run: the same run with the system's own client in place of the user's. It shows whether a violation is the
 * client's fault. Undefined if the system has no client of its own, or if the run needs a plan file. The system's own
 * client may still lack the workload, so the caller must try to prepare `request` before it suggests `command`.
 * `changed` names the fields of `plan` that the command must state, although the user has not.
 */
export function controlRunOf(
  plan: Plan,
  provenance: Provenance | null,
  changed: readonly ("settings" | "consistency")[] = [],
) {
  const controlPlan = sourceOf(plan).withOwnClient?.(plan);
  if (controlPlan === undefined || !canRepeatWithFlags(provenance)) return undefined;

  // The default workload may depend on the client. So the command names the workload, to get the same one.
  const stated = Object.fromEntries(
    changed.map((name) => [name, { value: plan[name] ?? null, from: "flag" } as const]),
  );
  const ofControl: Provenance = { ...provenance, ...stated, workload: { value: plan.workload.name, from: "flag" } };
  const flags = optionsToRepeat(controlPlan, ofControl).map(({ option, value }) => [option.name, value]);
  const request: PlanRequest = { flags: Object.fromEntries(flags) as PlanRequest["flags"], file: null };
  return { command: rerunLine(controlPlan, ofControl, ""), request };
}

/**
 * Whether flags can express all that the user chose. They cannot for a test that was written in code, whose provenance
 * has no entries for options such as the seed.
 */
const canRepeatWithFlags = (provenance: Provenance | null): provenance is Provenance =>
  provenance?.["seed"] !== undefined && fieldsWithoutFlag.every((name) => provenance[name]?.from !== "plan");

/** The command that repeats the stored run in this folder. */
export function rerunOfStored(folder: string): string {
  const planFile = `${folder}/plan.json`;
  const directory = runDirectoryAt(folder);
  try {
    if (!existsSync(directory.replayFile)) return commandOnFile("minos run --plan", planFile, readPlanFields(planFile));
    return commandOnFile("minos replay", `${folder}/${basename(directory.replayFile)}`, readStoredPlan(directory));
  } catch {
    // The plan cannot be read. The user learns why by running the command.
    return `minos run --plan ${quoted(planFile)}`;
  }
}

/** The hunt for further bugs in the system of a plan. It names that system, unless `minos hunt` takes the right one by itself. */
export function huntCommandOf(plan: Plan): string {
  if (orElse(null, readProjectFile) !== null) return withContext("minos hunt", plan);

  const { options, isEditedInPlace } = sourceOf(plan);
  const isDefault = plan.system === optionNamed("system").default && signOfProject() === undefined;
  const isNamed = isPath(plan.system) || namedSystems().has(plan.system);
  const values: Partial<Record<OptionName, unknown>> = {
    ...(isEditedInPlace === true ? { workload: plan.workload.name } : isNamed && !isDefault && { system: plan.system }),
    ...options,
  };

  const words = runOptions.flatMap(({ name, flag }) => {
    const value = values[name];
    return typeof value === "string" ? `--${flag} ${quoted(value)}` : [];
  });
  return withContext(["minos hunt", ...words].join(" "), plan);
}

/** Makes the paths in a plan relative to the working directory, so that the plan also works in another checkout. */
export const withRelativePaths = (plan: Plan): Plan => ({ ...plan, ...sourceOf(plan).relocate(process.cwd()) });

/** Makes a path relative if it is below the working directory. */
function shortPath(path: string): string {
  const short = relative(process.cwd(), path);
  if (short.startsWith("..")) return path;
  // `--system` takes a value without a slash for the name of a system, so a bare file name gets "./".
  return short.includes("/") ? short : `./${short}`;
}

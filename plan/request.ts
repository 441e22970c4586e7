// A *run request* is what a user asks for: flags, and perhaps a plan file. Unlike a plan, it may leave any option open.
import type { JsonValue } from "../history/index.js";
import { builtInKinds } from "../nemesis/index.js";
import type { Requirements, OptionValues, Plan } from "../run/index.js";
import { backendNamed, workloadNamed, nemesisNamed } from "./names.js";
import { validatedFaults } from "./plan-file.js";
import { patchFileOf, assertKnownMutant, settingOfMutant } from "./mutants.js";
import { sourceOf } from "./sources/index.js";

export interface PlanRequest {
  readonly flags: OptionValues;
  /** Fields of a plan file, already checked. */
  readonly file: PlanFile | null;
}

/** The content of a plan file (docs/plans.md). */
export interface PlanFile {
  /** The fields that also exist as flags. */
  readonly options: OptionValues;
  /** A validated list of faults that replaces the drawn schedule, or null. The seed still picks any random targets. */
  readonly faults: readonly JsonValue[] | null;
  /** What a stored plan keeps beside these faults, such as its triggers, which are faults that wait for a message. */
  readonly nemesisOptions?: Plan["nemesis"]["options"];
  /** Whether the file is the stored plan of an overlapping schedule, whose faults form no trials. */
  readonly isOverlapping?: boolean;
  /** The names of the user's own extensions without which the plan must not run. */
  readonly extensions?: readonly string[];
  readonly experiments?: NonNullable<Plan["experiments"]>;
  /** The test-strength requirements that the file sets, such as how many leader changes a valid run must have had. */
  readonly requirements: Partial<Requirements>;
  readonly workloadOptions: Plan["workload"]["options"];
}

/** Merges the options of the plan file and the flags. Flags win, except that `--set` adds to the file's settings. */
export function givenOptions({ flags, file }: PlanRequest): OptionValues {
  const merged = { ...file?.options, ...flags };
  const systemName = sourceOf(merged).name;

  // `--mutant`, which plants a deliberate bug, becomes one more setting. If a setting comes twice, its last value
  // counts. So the flags' settings are put after the file's.
  const parts: string[] = [];
  for (const { settings, mutant } of [file?.options ?? {}, flags]) {
    if (settings != null) parts.push(settings);
    if (mutant != null) parts.push(settingOfMutant(systemName, mutant));
  }
  const settings = parts.join(",");
  return settings === "" ? merged : { ...merged, settings };
}

/**
 * Checks the names in a request without loading its system, which may exist only on the machine that will run it. If
 * the system may bring its own workloads, backends or faults, nothing is checked. Throws a UsageError that begins with
 * `errorPrefix`.
 */
export function assertKnownNames(options: OptionValues, errorPrefix = "", faults: PlanFile["faults"] = null): void {
  const { system = "store", workload, nemesis, on, settings = "" } = options;
  if (sourceOf(options).bringsNames) return;

  workloadNamed(workload, undefined, errorPrefix);
  if (on !== undefined) backendNamed(on, undefined, {}, errorPrefix);
  if (nemesis !== undefined) nemesisNamed(nemesis, undefined, errorPrefix);
  if (faults !== null) validatedFaults(faults, `${errorPrefix}faults`, builtInKinds());
  assertKnownMutant({ system, settings });
}

/** What a machine needs for a run besides Minos. */
export interface MachineNeeds {
  /** Whether the run asks for the backend `docker`. */
  readonly docker: boolean;
  /** Descriptions of the programs and files, such as "the system etcd". */
  readonly files: string[];
}

export function needsOf(options: OptionValues): MachineNeeds {
  const { on, system = "store", settings = "" } = options;
  const files = [...sourceOf(options).needs];

  const patch = patchFileOf({ system, settings });
  if (patch !== null) files.push(`the patch ${patch}`);

  // The list `shipped` comes with Minos, and any other list of known bugs is a file.
  const knownBugLists = options.known_bugs?.split(",") ?? [];
  files.push(...knownBugLists.filter((list) => list !== "shipped"));
  return { docker: on === "docker", files };
}

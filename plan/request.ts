// What a user asks for: flags, and perhaps a plan file.
import type { JsonValue } from "../history/index.js";
import { builtInKinds } from "../nemesis/index.js";
import type { Requirements, OptionValues, Plan } from "../run/index.js";
import { backendNamed, workloadNamed, nemesisNamed } from "./names.js";
import { faultsFrom } from "./plan-file.js";
import { patchFileOf, assertKnownMutant, settingOfMutant } from "./mutants.js";
import { sourceOf } from "./sources/index.js";

export interface PlanRequest {
  readonly flags: OptionValues;
  /** Fields of a plan file, already checked. */
  readonly file: PlanFile | null;
}

export interface PlanFile {
  readonly options: OptionValues;
  /** A validated schedule that replaces the drawn one. The seed decides its random parts. */
  readonly faults: readonly JsonValue[] | null;
  /** The triggers that go with these faults, and the like. */
  readonly nemesisOptions?: Plan["nemesis"]["options"];
  readonly requirements: Partial<Requirements>;
  readonly workloadOptions: Plan["workload"]["options"];
}

/** What the flags and the plan file say. Flags win, and `--set` adds to the file's settings. */
export function givenOptions({ flags, file }: PlanRequest): OptionValues {
  const given = { ...file?.options, ...flags };
  const system = sourceOf(given).name;
  const settings = [file?.options ?? {}, flags]
    .flatMap(({ settings: set, mutant }) => [set ?? [], mutant == null ? [] : settingOfMutant(system, mutant)])
    .flat()
    .join(",");
  return { ...given, ...(settings === "" ? {} : { settings }) };
}

/**
 * Checks the names without loading anything, because workers may have what this machine lacks.
 * Some sources bring names of their own. Throws UsageError that begins with `place`.
 */
export function assertKnownNames(options: OptionValues, place = "", faults: PlanFile["faults"] = null): void {
  const { system = "store", workload, nemesis, on, settings = "" } = options;
  if (sourceOf(options).bringsNames) return;
  workloadNamed(workload, undefined, place);
  if (on !== undefined) backendNamed(on, undefined, {}, place);
  if (nemesis !== undefined) nemesisNamed(nemesis, undefined, place);
  if (faults !== null) faultsFrom(faults, `${place}faults`, builtInKinds);
  assertKnownMutant({ system, settings });
}

/** What a machine needs for such a run besides Minos. `files` are descriptions, such as "the system etcd". */
export function needsOf(options: OptionValues) {
  const { on, system = "store", settings = "" } = options;
  const patch = patchFileOf({ system, settings });
  const lists = options.known_bugs?.split(",").filter((one) => one !== "shipped") ?? [];
  return {
    docker: on === "docker",
    files: [...sourceOf(options).needs, ...(patch === null ? [] : [`the patch ${patch}`]), ...lists],
  };
}

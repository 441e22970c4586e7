// Plan files: YAML or JSON with any fields of a plan; a stored plan.json is one too. Unknown fields
// are errors, because a misspelt one would silently take its default.
import * as v from "valibot";
import type { JsonValue } from "../history/index.js";
import { parseFaults, type FaultKinds } from "../nemesis/index.js";
import { UsageError, orUsageError } from "../common/index.js";
import {
  assertNotOutdated,
  optionNamed,
  parseYaml,
  planVersion,
  readText,
  runOptions,
  schemaOf,
  type Requirements,
  type OptionName,
} from "../run/index.js";
import { requirementNames } from "../checker/index.js";
import type { PlanFile } from "./request.js";

type Fields = Readonly<Record<string, unknown>>;

const isFields = (value: unknown): boolean => typeof value === "object" && value !== null && !Array.isArray(value);
const fields = v.custom<Fields>(isFields, ({ input }) => `expected fields, got ${JSON.stringify(input)}`);
const only = <E extends v.ObjectEntries>(entries: E, unknown = "no plan has this field") =>
  v.pipe(fields, v.strictObject(entries, unknown));

/** A stored plan writes null where nothing was chosen. */
const option = (name: OptionName) => v.nullish(schemaOf(optionNamed(name)));

/** `workload: set` is short for `workload: { name: set }`. */
const named = <E extends v.ObjectEntries>(name: OptionName, entries: E) =>
  v.nullish(
    v.pipe(
      v.unknown(),
      v.transform((given) => (typeof given === "object" ? given : { name: given })),
      only({ name: option(name), options: v.nullish(fields), ...entries }),
    ),
  );

const requirement = v.optional(v.pipe(v.number("expected a number"), v.minValue(0, "expected a number")));

const planFile = only({
  ...Object.fromEntries(runOptions.map(({ name }) => [name, option(name)])),
  workload: named("workload", {}),
  nemesis: named("nemesis", { faults: v.optional(v.unknown()) }),
  faults: v.optional(v.unknown()),
  requirements: v.optional(
    only(v.entriesFromList(requirementNames, requirement), "no such test-strength requirement"),
    {},
  ),
  checker: v.optional(only({ time_ms: option("checker_time_ms"), memory_mb: option("checker_memory_mb") }), {}),
  // A stored plan has these for its readers. A rerun only checks that the version is not outdated.
  ...v.entriesFromList(["version", "build", "requirements_not_asked"], v.optional(v.unknown())),
});

/** Reads the fields of a plan file, and checks them. Throws UsageError naming the file and the field. */
export function readPlanFields(path: string): Fields {
  const text = readText(path, `the plan ${path}`);
  const value = parseYaml(text, path);
  planFileOf(value, path);
  return value as Fields;
}

export const readPlanFile = (path: string): PlanFile => planFileOf(readPlanFields(path), path);

/** Throws UsageError naming the file and the field. */
export const parsePlanFile = (text: string, path: string): PlanFile => planFileOf(parseYaml(text, path), path);

/** Like `parsePlanFile`, for a value that is already parsed. */
export function planFileOf(value: unknown, path: string): PlanFile {
  assertNotOutdated(value, path, planVersion);
  const read = v.safeParse(planFile, value, { abortEarly: true });
  if (!read.success) {
    const [issue] = read.issues;
    const field = v.getDotPath(issue);
    const hint = issue.expected === "never" ? hintForField(field ?? "") : null;
    throw new UsageError([path, field ?? [], issue.message].flat().join(": "), hint);
  }
  const { workload, nemesis, faults = nemesis?.faults, requirements, checker } = read.output;
  const inside = { checker_time_ms: checker.time_ms, checker_memory_mb: checker.memory_mb };
  const sources: readonly Fields[] = [inside, { ...read.output, workload: workload?.name, nemesis: nemesis?.name }];
  const given = sources.flatMap((source) => runOptions.map(({ name }) => [name, source[name]] as const));
  return {
    options: Object.fromEntries(given.filter(([, one]) => one != null)),
    faults: faults === undefined ? null : faultsFrom(faults, `${path}: faults`),
    ...(nemesis?.options == null ? {} : { nemesisOptions: nemesis.options as Readonly<Record<string, JsonValue>> }),
    requirements: requirements as Partial<Requirements>,
    workloadOptions: (workload?.options ?? {}) as Readonly<Record<string, JsonValue>>,
  };
}

/** Users often leave out the unit of a field, or write the name of its option. */
function hintForField(given: string): string {
  const meant = runOptions.find(({ flag }) => flag === given.replaceAll("_", "-"));
  return meant === undefined ? "see docs/plans.md" : `did you mean ${meant.name}? See docs/plans.md`;
}

/** Without `kinds`, any kind passes, because the system may bring it. Throws UsageError. */
export function faultsFrom(given: unknown, what: string, kinds: FaultKinds | null = null): PlanFile["faults"] {
  orUsageError(what, () => parseFaults(given as JsonValue, kinds));
  // Compositions stay as they are written, so that later errors name the entries of the file.
  return given as readonly JsonValue[];
}

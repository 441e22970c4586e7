// Reads plan files (docs/plans.md). A plan file is YAML or JSON with any of the fields of a plan, so the plan.json of a
// stored run is one too. An unknown field is an error, because a misspelt one would silently take its default.
import * as v from "valibot";
import type { JsonValue } from "../history/index.js";
import { parseTrials, type FaultKinds } from "../nemesis/index.js";
import { UsageError, orUsageError } from "../common/index.js";
import {
  assertNotOutdated,
  convertedPlan,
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

const isObject = (value: unknown): boolean => typeof value === "object" && value !== null && !Array.isArray(value);
const anyObject = v.custom<Fields>(isObject, ({ input }) => `expected fields, got ${JSON.stringify(input)}`);

/** The schema of an object that has no other fields than these. */
const objectWithOnly = <E extends v.ObjectEntries>(entries: E, unknownFieldMessage = "no plan has this field") =>
  v.pipe(anyObject, v.strictObject(entries, unknownFieldMessage));

/**
 * The schema of an option of `minos run`. It allows null, which a stored plan writes where nothing was chosen. It is
 * lazy, because an extension may bring the option's choices.
 */
const optionSchema = (name: OptionName) => v.nullish(v.lazy(() => schemaOf(optionNamed(name))));

/**
 * The schema of a workload or a nemesis: a name with options. `workload: set` is short for `workload: { name: set }`.
 */
const namedPartSchema = <E extends v.ObjectEntries>(name: OptionName, furtherEntries: E) =>
  v.nullish(
    v.pipe(
      v.unknown(),
      v.transform((value) => (typeof value === "object" ? value : { name: value })),
      objectWithOnly({ name: optionSchema(name), options: v.nullish(anyObject), ...furtherEntries }),
    ),
  );

const requirementSchema = v.optional(v.pipe(v.number("expected a number"), v.minValue(0, "expected a number")));

const topLevelOptions = runOptions.filter(({ field }) => field === undefined);

const planFileSchema = objectWithOnly({
  ...Object.fromEntries(topLevelOptions.map(({ name }) => [name, optionSchema(name)])),
  workload: namedPartSchema("workload", {}),
  nemesis: namedPartSchema("nemesis", {
    type: v.optional(v.picklist(["trials", "overlapping"])),
    trials: v.optional(v.unknown()),
    faults: v.optional(v.unknown()),
  }),
  faults: v.optional(v.unknown()),
  requirements: v.optional(
    v.lazy(() =>
      objectWithOnly(v.entriesFromList(requirementNames(), requirementSchema), "no such test-strength requirement"),
    ),
    {},
  ),
  checker: v.optional(
    objectWithOnly({ time_ms: optionSchema("checker_time_ms"), memory_mb: optionSchema("checker_memory_mb") }),
    {},
  ),
  assumed_recovery_bound_ms: v.optional(v.number()),
  extensions: v.optional(v.array(v.string("expected a name"), "expected a list of names")),
  experiments: v.optional(anyObject),
  // A stored plan also has these fields, which are for people to read. Of them, only `version` is checked, in
  // `planFileOf`.
  ...v.entriesFromList(["version", "build", "requirements_not_asked"], v.optional(v.unknown())),
});

/**
 * Validates a plan file, and returns its fields as they are written, or converted if an earlier build has stored them.
 * Throws UsageError naming the file and the field.
 */
export function readPlanFields(path: string): Fields {
  const text = readText(path, `the plan ${path}`);
  const value = parseYaml(text, path);
  planFileOf(value, path);
  return convertedPlan(value) as Fields;
}

/** Reads a plan file. Throws UsageError naming the file and the field. */
export const readPlanFile = (path: string): PlanFile => planFileOf(readPlanFields(path), path);

/** Parses the text of a plan file. Throws UsageError naming the file and the field. */
export const parsePlanFile = (text: string, path: string): PlanFile => planFileOf(parseYaml(text, path), path);

/** Like `parsePlanFile`, for a value that is already parsed. */
export function planFileOf(value: unknown, path: string): PlanFile {
  assertNotOutdated(value, path, planVersion);

  const result = v.safeParse(planFileSchema, convertedPlan(value), { abortEarly: true });
  if (!result.success) throw errorOfIssue(result.issues[0], path);
  const { workload, nemesis, requirements, checker, extensions, experiments } = result.output;

  // A stored plan must not turn a default into a promise. So such a bound is derived anew, unless the user has edited it.
  const fields: Fields = result.output;
  const isBoundAssumed = fields["recovery_bound_ms"] === fields["assumed_recovery_bound_ms"];

  const options = optionsIn({
    ...fields,
    ...(isBoundAssumed && { recovery_bound_ms: undefined }),
    workload: workload?.name,
    nemesis: nemesis?.name,
    checker_time_ms: checker.time_ms,
    checker_memory_mb: checker.memory_mb,
  });

  // People write `faults` at the top, and a stored plan has them in its nemesis.
  const { faults = nemesis?.trials ?? nemesis?.faults } = result.output;
  return {
    options,
    faults: faults === undefined ? null : validatedFaults(faults, `${path}: faults`),
    ...(nemesis?.options == null ? {} : { nemesisOptions: nemesis.options as Readonly<Record<string, JsonValue>> }),
    ...(nemesis?.type === "overlapping" && { isOverlapping: true }),
    ...(extensions !== undefined && { extensions }),
    ...(experiments !== undefined && { experiments: experiments as Readonly<Record<string, JsonValue>> }),
    requirements: requirements as Partial<Requirements>,
    workloadOptions: (workload?.options ?? {}) as Readonly<Record<string, JsonValue>>,
  };
}

/** The fields of the file that are options of `minos run` and have a value. */
function optionsIn(fields: Fields): PlanFile["options"] {
  const entries = runOptions.map(({ name }) => [name, fields[name]] as const);
  return Object.fromEntries(entries.filter(([, value]) => value != null));
}

function errorOfIssue(issue: v.BaseIssue<unknown>, path: string): UsageError {
  const field = v.getDotPath(issue);
  const location = field === null ? path : `${path}: ${field}`;
  // This is how Valibot reports a field that a strict object does not allow.
  const isUnknownField = issue.expected === "never";
  return new UsageError(`${location}: ${issue.message}`, isUnknownField ? hintForField(field ?? "") : null);
}

/** A field of a plan, spelt as a flag without its dashes. */
const flagOf = (field: string): string => field.replaceAll("_", "-");

/** Suggests the field that was meant. Users often write the flag's name, such as `time_limit` for `time_limit_ms`. */
function hintForField(field: string): string {
  const meant = runOptions.find(({ flag }) => flag === flagOf(field));
  return meant === undefined
    ? "docs/plans.md lists the fields of a plan"
    : `did you mean ${meant.field ?? meant.name}? See docs/plans.md`;
}

/**
 * Validates a list of faults, and returns it unchanged. Without `kinds`, a fault of an unknown kind passes, because the
 * system may define that kind. Throws a UsageError that begins with `errorPrefix`.
 */
export function validatedFaults(
  value: unknown,
  errorPrefix: string,
  kinds: FaultKinds | null = null,
): PlanFile["faults"] {
  orUsageError(errorPrefix, () => parseTrials(value as JsonValue, kinds));
  // The parsed list is dropped, because it has each shorthand such as `crash-loop` expanded into several faults. Later
  // errors must count the entries as the file has them.
  return value as readonly JsonValue[];
}

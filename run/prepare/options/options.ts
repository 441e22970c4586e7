// What follows from the table of options in table.ts: their flags and parsers, and their fields in a plan. The types
// here are computed from the table, so a new row needs no change in this file.
import * as v from "valibot";
import { UsageError } from "../../../common/index.js";
import { optionTable, type OptionRow } from "./table.js";

type Table = typeof optionTable;
export type OptionName = keyof Table;
export type OptionValue = number | string | null;
type ValueOf<Name extends OptionName> = v.InferOutput<Table[Name]["type"]["schema"]>;
/** The values that a user gives. Missing options take their defaults. */
export type OptionValues = { [Name in OptionName]?: ValueOf<Name> };

/** The names of the options whose row has this `inPlan`. */
type NameWith<InPlan> = { [Name in OptionName]: Table[Name] extends { inPlan: InPlan } ? Name : never }[OptionName];
/** The options with these names, as fields of a stored plan. */
type Fields<Names extends OptionName> = { readonly [Name in Names]: v.InferOutput<Table[Name]["type"]["stored"]> };
/** The options that a plan holds as the user gave them. */
export type CopiedOptions = Partial<Fields<Exclude<OptionName, NameWith<string>>>>;
/** The fields of a plan that are options. docs/plans.md explains each. */
export type PlanOptions = Fields<NameWith<"always">> & Partial<Fields<NameWith<"sometimes">>> & CopiedOptions;

export interface RunOption extends OptionRow {
  /** The field of a plan. */
  readonly name: OptionName;
  /**
   * The flag of the command line, without its leading dashes. The flag's name has no unit, because the user writes the
   * unit in the value, as in `--time-limit 30s`.
   */
  readonly flag: string;
}

/** The row of an option, with its name and its flag. The name `time_limit_ms` gives the flag `time-limit`. */
export function optionNamed(name: OptionName): RunOption {
  return { name, flag: name.replace(/_(?:ms|mb|per_s)$/, "").replaceAll("_", "-"), ...optionTable[name] };
}

export const runOptions: readonly RunOption[] = (Object.keys(optionTable) as OptionName[]).map(optionNamed);

/** Reads and checks what a flag or a plan file gives for an option. */
export const schemaOf = ({ type }: RunOption) => v.pipe(v.unknown(), v.transform(type.read), type.schema);

/** Reads and checks the value of an option. Throws UsageError, whose message begins with `label`. */
export function parseOption<Name extends OptionName>(name: Name, value: unknown, label: string): ValueOf<Name> {
  const result = v.safeParse(schemaOf(optionNamed(name)), value);
  if (result.success) return result.output;
  throw new UsageError(`${label}: ${result.issues[0].message}`);
}

/** Picks the values that go into the plan unchanged: those without `inPlan` that differ from their default. */
export function copiedOptions(values: OptionValues): CopiedOptions {
  const copied = runOptions.filter(
    (option) => option.inPlan === undefined && (values[option.name] ?? option.default) !== option.default,
  );
  return Object.fromEntries(copied.map(({ name }) => [name, values[name]]));
}

/** The schemas of `PlanOptions` in a stored plan. */
export const storedOptionSchemas: v.ObjectEntries = Object.fromEntries(
  runOptions
    .filter(({ inPlan }) => inPlan !== "elsewhere")
    .map(({ name, inPlan, type }) => [name, inPlan === "always" ? type.stored : v.optional(type.stored)]),
);

// What follows from the table of options: their flags and parsers, and their fields in a plan.
import * as v from "valibot";
import { UsageError } from "../../../common/index.js";
import { optionTable, type OptionRow } from "./table.js";

type Table = typeof optionTable;
export type OptionName = keyof Table;
export type OptionValue = number | string | null;
type ValueOf<Name extends OptionName> = v.InferOutput<Table[Name]["type"]["schema"]>;
/** The values that a user gives. Missing options take their defaults. */
export type OptionValues = { [Name in OptionName]?: ValueOf<Name> };

type NameWith<InPlan> = { [Name in OptionName]: Table[Name] extends { inPlan: InPlan } ? Name : never }[OptionName];
type Fields<Names extends OptionName> = { readonly [Name in Names]: v.InferOutput<Table[Name]["type"]["stored"]> };
/** The options that a plan holds as the user gave them. */
export type CopiedOptions = Partial<Fields<Exclude<OptionName, NameWith<string>>>>;
/** The fields of a plan that are options. docs/plans.md explains each. */
export type PlanOptions = Fields<NameWith<"always">> & Partial<Fields<NameWith<"sometimes">>> & CopiedOptions;

export interface RunOption extends OptionRow {
  /** The field of a plan. */
  readonly name: OptionName;
  /** On the command line, without dashes. A flag's value carries its own unit. */
  readonly flag: string;
}

export function optionNamed(name: OptionName): RunOption {
  return { name, flag: name.replace(/_(?:ms|mb|per_s)$/, "").replaceAll("_", "-"), ...optionTable[name] };
}

export const runOptions: readonly RunOption[] = (Object.keys(optionTable) as OptionName[]).map(optionNamed);

/** Reads and checks what a flag or a plan file gives for an option. */
export const schemaOf = ({ type }: RunOption) => v.pipe(v.unknown(), v.transform(type.read), type.schema);

/** Throws UsageError that begins with `what`. */
export function parseOption<Name extends OptionName>(name: Name, given: unknown, what: string): ValueOf<Name> {
  const read = v.safeParse(schemaOf(optionNamed(name)), given);
  if (read.success) return read.output;
  throw new UsageError(`${what}: ${read.issues[0].message}`);
}

/** Picks the given values that go into the plan unchanged. */
export function copiedOptions(given: OptionValues): CopiedOptions {
  const copied = runOptions.filter(
    (option) => option.inPlan === undefined && (given[option.name] ?? option.default) !== option.default,
  );
  return Object.fromEntries(copied.map(({ name }) => [name, given[name]]));
}

/** The schemas of `PlanOptions` in a stored plan. */
export const storedOptionSchemas: v.ObjectEntries = Object.fromEntries(
  runOptions
    .filter(({ inPlan }) => inPlan !== "elsewhere")
    .map(({ name, inPlan, type }) => [name, inPlan === "always" ? type.stored : v.optional(type.stored)]),
);

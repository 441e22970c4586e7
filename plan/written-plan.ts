// The type of a plan that a user writes in code. It follows from the table of options, as the reader of plan files does.
import type { JsonValue } from "../history/index.js";
import type { OptionValues, Requirements } from "../run/index.js";

type NestedOption = "workload" | "nemesis" | "checker_time_ms" | "checker_memory_mb";
type Options = Readonly<Record<string, JsonValue>>;
/** Milliseconds, or a text such as "30s". */
type Duration = number | string;

type TopLevelOptions = {
  readonly [Name in keyof OptionValues as Exclude<Name, NestedOption>]?:
    | (Name extends `${string}_ms` ? Duration : OptionValues[Name])
    | null
    | undefined;
};

/** The fields of a plan (docs/plans.md). */
export type WrittenPlan = TopLevelOptions & {
  readonly workload?: string | { readonly name?: string; readonly options?: Options };
  readonly nemesis?: string | { readonly name?: string; readonly options?: Options };
  /** The faults or the trials, in place of a nemesis that draws them (docs/fault-kinds.md). */
  readonly faults?: readonly object[];
  readonly requirements?: Partial<Requirements>;
  readonly checker?: { readonly time_ms?: Duration; readonly memory_mb?: number };
  readonly extensions?: readonly string[];
};

/** TypeScript refuses an unknown field only in a literal. With this type, it also does so in a plan that a variable holds. */
export type ExactPlan<Given> = Given & WrittenPlan & Record<Exclude<keyof Given, keyof WrittenPlan>, never>;

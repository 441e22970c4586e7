// A plan is everything that decides a run, with all defaults filled in and all faults drawn. It is stored as JSON.
// The type is declared here and not in run/, because code that must not import run/ reads plans too, such as the
// simulation and the nemesis. Most of its fields come from the table of options in run/prepare/options/table.ts.
import type { Requirements } from "../checker/index.js";
import type { JsonValue } from "../history/index.js";
import type { Fault } from "../nemesis/index.js";
import type { PlanOptions } from "../run/index.js";

export interface Plan extends PlanOptions {
  readonly version: 2;
  /** Content hash of the system's build. */
  readonly build: string | null;
  readonly workload: { readonly name: string; readonly options: { readonly [name: string]: JsonValue } };
  readonly nemesis: {
    readonly name: string;
    readonly options: { readonly [name: string]: JsonValue };
    /** The faults that were drawn from the seed. They are stored, so that repeating the plan draws nothing anew. */
    readonly faults: readonly Fault[];
  };
  /** The test-strength requirements: the minimums and limits, such as a number of operations, of a valid run. */
  readonly requirements: Requirements;
  /**
   * The default requirements that this run is not held to, by name. Each value is the reason, which the verdict quotes.
   */
  readonly requirements_not_asked?: { readonly [requirement: string]: string };
  /** The limits of time and memory for checking the history. */
  readonly checker: { readonly time_ms: number; readonly memory_mb: number };
}

/** Formats settings as `NAME=VALUE,…`, as a plan keeps them. Undefined if there are none. */
export const settingsText = (pairs: readonly (readonly [string, string])[]): string | undefined =>
  pairs.length === 0 ? undefined : pairs.map((pair) => pair.join("=")).join(",");

// The plan: everything that decides a run, fully resolved and serialisable. Names carry the units.
// Its type is this low because simulations, executors and reports read it.
// Most of its fields are rows of run/prepare/options/table.ts.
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
    /** The schedule that the seed drew, so that a plan file replays without the generator. */
    readonly faults: readonly Fault[];
  };
  readonly requirements: Requirements;
  /** Test-strength requirements of the preset that do not apply, each with the reason for the verdict. */
  readonly requirements_not_asked?: { readonly [requirement: string]: string };
  readonly checker: { readonly time_ms: number; readonly memory_mb: number };
}

/** The `settings` of a plan for these names and values; undefined if there are none. */
export const settingsText = (pairs: readonly (readonly [string, string])[]): string | undefined =>
  pairs.length === 0 ? undefined : pairs.map((pair) => pair.join("=")).join(",");

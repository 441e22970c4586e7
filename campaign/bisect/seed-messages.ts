// Messages between the search and its threads. A look is one batch of seeds on one system.
import type { Validity } from "../../checker/index.js";
import type { Plan } from "../../run/plan.js";
import type { SeenViolation } from "./failure.js";
import type { SystemReference } from "./system-at-commit.js";

export interface SeedThreadData {
  /** The plan of the recorded run. */
  readonly plan: Plan;
}

export type ToSeedThread =
  | { readonly kind: "load"; readonly look: number; readonly system: SystemReference }
  /** Null: the recorded run itself. */
  | { readonly kind: "run"; readonly look: number; readonly seed: number | null }
  /** End a run on real machines cleanly, now. */
  | { readonly kind: "stop" };

export interface SeedResult {
  readonly seed: number | null;
  /** `threw`: the run itself failed, so it has no verdict. */
  readonly valid: Validity | "threw";
  readonly violations: readonly SeenViolation[];
  readonly summary: string;
}

export type FromSeedThread =
  | { readonly kind: "ready"; readonly look: number }
  /** The system cannot be loaded, or cannot run the plan. */
  | { readonly kind: "unfit"; readonly look: number; readonly reason: string }
  | { readonly kind: "ran"; readonly look: number; readonly result: SeedResult };

// Messages between a hunt and its threads. A thread receives each seed as a number.
import type { UnknownReason, Validity, ViolationClass } from "../../checker/index.js";
import type { HuntLoad } from "./hunt-plan.js";

export interface HuntThreadData extends HuntLoad {
  readonly system: string;
  readonly timeLimitMs: number;
  readonly ratePerS: number;
}

/** The result of one seed. */
export interface HuntResult {
  readonly seed: number;
  /** `threw`: the run itself failed, so it has no verdict. */
  readonly valid: Validity | "threw";
  /** The error came from a user's module, not from Minos. */
  readonly byModule?: boolean;
  readonly summary: string;
  /** Codes of the reasons why there is no verdict. */
  readonly unknown: readonly UnknownReason["code"][];
  readonly classes: readonly ViolationClass[];
  readonly checkers: readonly string[];
  /** Names of the invariants that were broken. */
  readonly invariants: readonly string[];
  readonly simulatedMs: number;
  /** Operations with any outcome. */
  readonly operations: number;
  /** Operations with the outcome `ok`. */
  readonly completed: number;
  readonly faults: number;
  readonly skippedFaults: number;
  readonly events: number;
  /** Protocol states that the run went through, see `statesOf`. */
  readonly states: readonly string[];
}

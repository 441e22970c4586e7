// The messages between the threads that judge hard keys and their owner.
import type { JsonValue, Operation } from "../../history/index.js";
import type { BudgetLimits } from "../common/budget.js";
import type { EngineName } from "../engines/engine.js";
import type { LinearizabilityResult } from "../linearizability/linearizability.js";

/** Lets another thread find a model: a built-in name, or a module's export. */
export type ModelReference =
  | { readonly kind: "built-in"; readonly name: string }
  | { readonly kind: "module"; readonly url: string; readonly exported: string };

export interface JudgeWorkerData {
  readonly model: ModelReference;
  readonly initial: JsonValue;
  readonly engine: EngineName | undefined;
  readonly explainMs: number | undefined;
}

export interface ToJudgeWorker {
  readonly operations: readonly Operation[];
  readonly budget: BudgetLimits;
  readonly explainKeys: number;
}

export type FromJudgeWorker =
  /** It has loaded its code. Only now does the budget of its first task begin. */
  | { readonly kind: "started" }
  | { readonly kind: "visited"; readonly configurations: number }
  | { readonly kind: "judged"; readonly result: LinearizabilityResult }
  /** It threw: the checker is broken, or the user's model is. */
  | { readonly kind: "threw"; readonly name: string; readonly message: string; readonly stack: string | undefined };

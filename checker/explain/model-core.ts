// The core of an inconsistent history of any model: few operations that contradict each other, whatever the others did.
import type { Operation } from "../../history/index.js";
import { Budget, withinBudget } from "../common/budget.js";
import { searchWingGong } from "../engines/general-search/wing-gong.js";
import type { Model } from "../common/model.js";
import { minimise, type Core } from "./minimise.js";

/** Null where the budget is too small to find one. Operations of outcome `fail` must have been dropped. */
export function coreOfModel<State>(
  model: Model<State>,
  initial: State,
  operations: readonly Operation[],
  timeMs: number,
): Core | null {
  const deadlineMs = performance.now() + timeMs;
  const positions = operations.flatMap(({ returnNs }, position) => (returnNs === null ? [] : [position]));
  const isCore = (items: readonly number[]): boolean => {
    const inside = new Set(items.map((position) => operations[position]));
    return judgeCore(model, initial, operations, (one) => inside.has(one)) === "inconsistent";
  };
  if (!isCore(positions)) return null;
  const { items, minimal } = minimise(positions, isCore, deadlineMs);
  return { positions: items, context: "open-ended", minimal };
}

/** Do these operations go together, if the others may have happened or not, at any time from their calls on? `unknown`: too much to look. */
export function judgeCore<State>(
  model: Model<State>,
  initial: State,
  operations: readonly Operation[],
  isInside: (operation: Operation) => boolean,
): "consistent" | "inconsistent" | "unknown" {
  const weaker = operations.flatMap((operation) => (isInside(operation) ? [operation] : blindOf(model, operation)));
  const budget = new Budget({ configurations: 20_000, timeMs: 200 });
  const answer = withinBudget(() => searchWingGong(model, initial, weaker, budget));
  if (answer === null) return "unknown";
  return answer.valid ? "consistent" : "inconsistent";
}

/** An operation whose answer is forgotten; none where it can only have looked. */
export function blindOf<State>(model: Model<State>, operation: Operation): readonly Operation[] {
  // Its answer forgotten, even one that changed nothing may have been one that did.
  const blind: Operation = { ...operation, outcome: "info", output: null, returnNs: null };
  return model.isRead(blind) ? [] : [blind];
}

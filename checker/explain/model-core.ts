// Finds a core for any model: a few operations that conflict, whatever the others did.
import type { Operation } from "../../history/index.js";
import { Budget, withinBudget } from "../common/budget.js";
import { searchWingGong } from "../engines/general-search/wing-gong.js";
import type { Model } from "../common/model.js";
import { minimise, type Core } from "./minimise.js";

/**
 * Finds a core, or null if the budget runs out. The caller must drop failed operations.
 * It is grown from the `named` operations, if there are any, and holds the last of them. These are Operation.index.
 */
export function coreOfModel<State>(
  model: Model<State>,
  initial: State,
  operations: readonly Operation[],
  timeMs: number,
  named: readonly number[] = [],
): Core | null {
  const deadlineMs = performance.now() + timeMs;
  const positions = operations.flatMap(({ returnNs }, position) => (returnNs === null ? [] : [position]));
  const isCore = (items: readonly number[]): boolean => {
    const inside = new Set(items.map((position) => operations[position]));
    return judgeCore(model, initial, operations, (one) => inside.has(one), deadlineMs) === "inconsistent";
  };
  const among = (indices: readonly number[]) => positions.filter((at) => indices.includes(operations[at]?.index ?? -1));
  const [first, kept] = [among(named.slice(0, -1)), among(named.slice(-1))];
  const seed = [...first, ...kept];
  const others = seed.length > 0 && isCore(seed) ? [] : positions.filter((position) => !seed.includes(position));
  if (!isCore([...seed, ...others])) return null;
  const grown = minimise(others, (some) => isCore([...seed, ...some]), deadlineMs);
  const needed = minimise(first, (some) => isCore([...some, ...kept, ...grown.items]), deadlineMs);
  const rest = [...needed.items, ...grown.items];
  const minimal = grown.minimal && needed.minimal && (kept.length === 0 || !isCore(rest));
  return { positions: [...rest, ...kept].sort((left, right) => left - right), context: "open-ended", minimal };
}

/** Judges a core, treating all other operations as unknown. Gives `unknown` beyond its budget. */
export function judgeCore<State>(
  model: Model<State>,
  initial: State,
  operations: readonly Operation[],
  isInside: (operation: Operation) => boolean,
  deadlineMs: number,
): "consistent" | "inconsistent" | "unknown" {
  const weaker = operations.flatMap((operation) => (isInside(operation) ? [operation] : blindOf(model, operation)));
  // Until the deadline only the count limits a search, so a busy machine gives the same result.
  const budget = new Budget({ configurations: 20_000, timeMs: Math.max(200, deadlineMs - performance.now()) });
  const answer = withinBudget(() => searchWingGong(model, initial, weaker, budget));
  if (answer === null) return "unknown";
  return answer.valid ? "consistent" : "inconsistent";
}

/** The operation without its answer, or nothing if it is a read. */
export function blindOf<State>(model: Model<State>, operation: Operation): readonly Operation[] {
  // Without its answer, even an operation that changed nothing may have been a write.
  const blind: Operation = { ...operation, outcome: "info", output: null, returnNs: null };
  return model.isRead(blind) ? [] : [blind];
}

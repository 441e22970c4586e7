// Verifies the "core" of a violation: the few operations that are claimed to contradict each other, whatever the other
// operations did. It tries all orders of the core, and lets the others help as far as the claim's context allows.
//
// An order respects real time iff no operation returns before the latest call among those placed so far. So a branch of
// the search needs only the used operations, the model's state, and that latest call.
import type { Operation } from "../../history/index.js";
import { part, text, type Specification } from "./verifier.js";

export interface CoreClaim {
  /** The `Operation.index` of each operation of the core. */
  readonly operations: readonly number[];
  /**
   * What an operation outside the core may do. With "own-window" it may happen any number of times within its interval,
   * and with "any-time" at any time. With "open-ended" it may happen once, at any time after its call.
   */
  readonly context: "own-window" | "any-time" | "open-ended";
}

/** Turns an operation outside the core into an indeterminate one, with the interval that the context gives it. */
function asContextMove(operation: Operation, context: CoreClaim["context"]): Operation {
  const previous =
    operation.outcome === "ok" && context !== "open-ended" ? part(operation.output, "previous") : undefined;
  const change = previous === undefined ? {} : { function: "cas", input: { expected: previous, new: operation.input } };
  const callNs = context === "any-time" ? -Infinity : operation.callNs;
  const returnNs = context === "own-window" ? operation.returnNs : null;
  return { ...operation, ...change, callNs, returnNs, outcome: "info", output: null };
}

/** The outside writes that the core can observe, directly or through a chain of comparisons. */
function observableWrites(others: readonly Operation[], core: readonly Operation[]): readonly Operation[] {
  const writes = others.filter(
    ({ outcome, output }) => outcome === "info" || (part(output, "status") ?? "ok") === "ok",
  );

  const observed = new Set(["null"]);
  for (const { input, output } of core) {
    const reported = [part(output, "observed"), part(output, "previous")];
    // A failed cas that does not say what it found may have seen any write.
    if (part(output, "status") === "mismatch" && reported[0] === undefined) return writes;
    for (const value of [...reported, output, part(input, "expected")]) observed.add(text(value));
  }

  const written = writes.map(({ function: name, input }) => text(name === "put" ? input : part(input, "new")));
  const needs = new Map(written.map((value): [string, string[]] => [value, []]));
  for (const [index, { input, output }] of writes.entries())
    needs.get(written[index] ?? "")?.push(text(part(input, "expected") ?? part(output, "previous")));
  // The loop also visits what it adds.
  for (const value of observed) for (const needed of needs.get(value) ?? []) observed.add(needed);
  return writes.filter((_, index) => observed.has(written[index] ?? ""));
}

/**
 * Decides whether the core is inconsistent in its context, or answers `undecided` after `maxSteps` steps.
 * `onStep` is called for each step and each branch, and may throw to end the search.
 */
export function verifyCore<State>(
  { initial, step, text: identify }: Specification<State>,
  operations: readonly Operation[],
  { operations: indices, context }: CoreClaim,
  maxSteps = 1_000_000,
  onStep: () => void = () => undefined,
): "inconsistent" | "consistent" | "undecided" {
  const inside = new Set(indices);
  const core = operations.filter(({ index, outcome }) => inside.has(index) && outcome !== "fail");
  const others = operations.filter(
    (operation) => !inside.has(operation.index) && operation.outcome !== "fail" && operation.function !== "get",
  );
  const contextOperations = context === "open-ended" ? others : observableWrites(others, core);
  const moves = [...core, ...contextOperations.map((operation) => asContextMove(operation, context))].map(
    (move, id) => {
      const isOnce = id < core.length || context === "open-ended";
      // Among unanswered writes of a register that do the same, the earliest is as good as any other.
      const isAlike = context !== "open-ended" && move.outcome === "info";
      return { move, id, isOnce, kind: isAlike ? `${isOnce} ${move.function} ${text(move.input)}` : id };
    },
  );
  // Two calls at -Infinity differ by NaN.
  moves.sort((one, other) => one.move.callNs - other.move.callNs || 0);

  const earliestCall = new Map<string, number>();
  const waiting: { key: string; state: State; used: readonly number[]; latestCall: number }[] = [];
  const visit = (state: State, used: readonly number[], latestCall: number) => {
    const key = `${used.join()} ${identify(state)}`;
    if ((earliestCall.get(key) ?? Infinity) <= latestCall) return;
    earliestCall.set(key, latestCall);
    waiting.push({ key, state, used, latestCall });
  };

  visit(initial, [], -Infinity);
  let steps = 0;
  for (let branch = waiting.pop(); branch !== undefined; branch = waiting.pop()) {
    const { key, state, used, latestCall } = branch;
    if (earliestCall.get(key) !== latestCall) continue;
    onStep();

    const isUsed = new Set(used);
    const tried = new Set<string | number>();
    const ends = core.map(({ returnNs }, index) => (isUsed.has(index) ? Infinity : (returnNs ?? Infinity)));
    const deadline = ends.reduce((min, end) => Math.min(min, end), Infinity);
    if (deadline === Infinity) return "consistent";

    for (const { move, id, isOnce, kind } of moves) {
      const time = Math.max(move.callNs, latestCall);
      if (time > deadline) break;
      if (time > (move.returnNs ?? Infinity) || isUsed.has(id) || tried.has(kind)) continue;
      tried.add(kind);
      if (++steps > maxSteps) return "undecided";
      onStep();
      const after = step(state, move);
      if (after === undefined) continue;
      visit(after, isOnce ? [...used, id].sort((left, right) => left - right) : used, time);
    }
  }
  return "inconsistent";
}

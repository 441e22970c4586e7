// Verifies the "core" of a violation: the few operations that are claimed to contradict each other, whatever the other
// operations did. It tries all orders of the core. The other operations may be inserted wherever that helps, within the
// limits that `CoreClaim.context` sets.
//
// An order respects real time exactly if no operation returns before the latest call among those placed so far. So a
// branch of the search needs only the operations that it has used, the model's state, and that latest call.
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

/**
 * Turns an operation outside the core into an indeterminate one, with the interval that the context gives it.
 * A put of a register that reports the previous value becomes a cas from that value.
 */
function asContextMove(operation: Operation, context: CoreClaim["context"]): Operation {
  const previous =
    operation.outcome === "ok" && context !== "open-ended" ? part(operation.output, "previous") : undefined;
  const change = previous === undefined ? {} : { function: "cas", input: { expected: previous, new: operation.input } };
  const callNs = context === "any-time" ? -Infinity : operation.callNs;
  const returnNs = context === "own-window" ? operation.returnNs : null;
  return { ...operation, ...change, callNs, returnNs, outcome: "info", output: null };
}

/** The writes outside the core whose values the core can observe, directly or through a chain of cas. */
function observableWrites(others: readonly Operation[], core: readonly Operation[]): readonly Operation[] {
  const writes = others.filter(
    ({ outcome, output }) => outcome === "info" || (part(output, "status") ?? "ok") === "ok",
  );

  const observed = new Set(["null"]);
  for (const { input, output } of core) {
    const reported = [part(output, "observed"), part(output, "previous")];
    // A refused cas that does not say what it found may have seen any write.
    if (part(output, "status") === "mismatch" && reported[0] === undefined) return writes;
    for (const value of [...reported, output, part(input, "expected")]) observed.add(text(value));
  }

  const written = writes.map(({ function: name, input }) => text(name === "put" ? input : part(input, "new")));
  // For each written value, the values that its writes expect.
  const needs = new Map(written.map((value): [string, string[]] => [value, []]));
  for (const [index, { input, output }] of writes.entries())
    needs.get(written[index] ?? "")?.push(text(part(input, "expected") ?? part(output, "previous")));
  // If a value is observed, so are those that its writes expect. The loop also visits the values that it adds.
  for (const value of observed) for (const needed of needs.get(value) ?? []) observed.add(needed);
  return writes.filter((_, index) => observed.has(written[index] ?? ""));
}

/** An operation that the search may place. */
interface Move {
  readonly move: Operation;
  /** The index of the move. Those of the core come first, so for them it is also the index in the core. */
  readonly id: number;
  /** Whether the move can be used only once. */
  readonly isOnce: boolean;
  /** Moves of one kind have the same effect, so each branch tries only the earliest of them. */
  readonly kind: string | number;
}

/** The operations of the core, and the others as the context allows them, in order of call. */
function movesOf(core: readonly Operation[], others: readonly Operation[], context: CoreClaim["context"]): Move[] {
  const usefulOthers = context === "open-ended" ? others : observableWrites(others, core);
  const operations = [...core, ...usefulOthers.map((operation) => asContextMove(operation, context))];

  const moves = operations.map((move, id): Move => {
    const isOnce = id < core.length || context === "open-ended";
    // Indeterminate writes of a register are interchangeable if they have the same input. Any other move is unique.
    const isAlike = context !== "open-ended" && move.outcome === "info";
    return { move, id, isOnce, kind: isAlike ? `${isOnce} ${move.function} ${text(move.input)}` : id };
  });
  // Subtracting two calls at -Infinity gives NaN, which `|| 0` turns into a tie.
  return moves.sort((one, other) => one.move.callNs - other.move.callNs || 0);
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
  const moves = movesOf(core, others, context);

  // For each combination of used moves and state, the least `latestCall` with which a branch has reached it. A branch
  // that reaches it with a later `latestCall` allows nothing more, and is dropped.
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
    // The next move must not be later than the earliest return among the core's operations that are not placed yet. If
    // there is no such return, every answer of the core is explained.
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

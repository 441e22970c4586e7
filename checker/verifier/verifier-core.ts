// Verifies that a core is inconsistent in its context (ViolationCertificate), by trying all orders.
// An order respects real time iff no interval ends before the latest call so far.
import type { Operation } from "../../history/index.js";
import { part, text, type Specification } from "./verifier.js";

export interface CoreClaim {
  readonly operations: readonly number[]; // Operation.index of the core
  readonly context: "own-window" | "any-time" | "open-ended";
}

/** What an operation outside the core may have written, ignoring its answer. */
function shadowOf(one: Operation, context: CoreClaim["context"]): Operation {
  const told = one.outcome === "ok" && context !== "open-ended" ? part(one.output, "previous") : undefined;
  const change = told === undefined ? {} : { function: "cas", input: { expected: told, new: one.input } };
  const callNs = context === "any-time" ? -Infinity : one.callNs;
  const returnNs = context === "own-window" ? one.returnNs : null;
  return { ...one, ...change, callNs, returnNs, outcome: "info", output: null };
}

/** The outside writes that the core can observe, directly or through a chain of comparisons. */
function useful(others: readonly Operation[], core: readonly Operation[]): readonly Operation[] {
  const writes = others.filter(
    ({ outcome, output }) => outcome === "info" || (part(output, "status") ?? "ok") === "ok",
  );
  const observed = new Set(["null"]);
  for (const { input, output } of core) {
    const told = [part(output, "observed"), part(output, "previous")];
    if (part(output, "status") === "mismatch" && told[0] === undefined) return writes;
    for (const value of [...told, output, part(input, "expected")]) observed.add(text(value));
  }
  const written = writes.map(({ function: name, input }) => text(name === "put" ? input : part(input, "new")));
  const needs = new Map(written.map((value): [string, string[]] => [value, []]));
  for (const [at, { input, output }] of writes.entries())
    needs.get(written[at] ?? "")?.push(text(part(input, "expected") ?? part(output, "previous")));
  // The loop also visits what it adds.
  for (const value of observed) for (const needed of needs.get(value) ?? []) observed.add(needed);
  return writes.filter((_, at) => observed.has(written[at] ?? ""));
}

/**
 * Is the core inconsistent in its context? `undecided` after that many steps.
 * It calls `onStep` for each step and each branch, which may throw to end the search.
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
  const others = operations.filter((one) => !inside.has(one.index) && one.outcome !== "fail" && one.function !== "get");
  const helpers = context === "open-ended" ? others : useful(others, core);
  const moves = [...core, ...helpers.map((one) => shadowOf(one, context))].map((move, at) => {
    const isOnce = at < core.length || context === "open-ended";
    // Among unanswered writes of a register that do the same, the earliest is as good as any other.
    const isAlike = context !== "open-ended" && move.outcome === "info";
    return { move, at, isOnce, kind: isAlike ? `${isOnce} ${move.function} ${text(move.input)}` : at };
  });
  moves.sort((one, other) => one.move.callNs - other.move.callNs || 0);
  const best = new Map<string, number>();
  const waiting: { key: string; state: State; used: readonly number[]; latestCall: number }[] = [];
  const meet = (state: State, used: readonly number[], latestCall: number) => {
    const key = `${used.join()} ${identify(state)}`;
    if ((best.get(key) ?? Infinity) <= latestCall) return;
    best.set(key, latestCall);
    waiting.push({ key, state, used, latestCall });
  };
  meet(initial, [], -Infinity);
  let steps = 0;
  for (let branch = waiting.pop(); branch !== undefined; branch = waiting.pop()) {
    const { key, state, used, latestCall } = branch;
    if (best.get(key) !== latestCall) continue;
    onStep();
    const isUsed = new Set(used);
    const tried = new Set<string | number>();
    const ends = core.map(({ returnNs }, at) => (isUsed.has(at) ? Infinity : (returnNs ?? Infinity)));
    const deadline = ends.reduce((min, end) => Math.min(min, end), Infinity);
    if (deadline === Infinity) return "consistent";
    for (const { move, at, isOnce, kind } of moves) {
      const time = Math.max(move.callNs, latestCall);
      if (time > deadline) break;
      if (time > (move.returnNs ?? Infinity) || isUsed.has(at) || tried.has(kind)) continue;
      tried.add(kind);
      if (++steps > maxSteps) return "undecided";
      onStep();
      const after = step(state, move);
      if (after !== undefined) meet(after, isOnce ? [...used, at].sort((a, b) => a - b) : used, time);
    }
  }
  return "inconsistent";
}

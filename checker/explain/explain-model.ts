// Explains a violation of any model other than a register.
//
// The core is a small set of answers that no order explains, even if every other operation is treated as indeterminate.
// The core is found by dropping answers for as long as the general search still fails. The class is found by
// experiment, from the assumption that would make the core consistent:
// - "stale read": its last operation is a read, and may have begun earlier.
// - "read of a failed write": a write that failed may have taken effect.
// - "resurrected write": writes may take effect twice.
//
// The certificate of such a core has the context "open-ended": each operation outside the core may happen once, at any
// time after its call (see verifier/verifier-core.ts).
import type { Operation } from "../../history/index.js";
import { Budget, withinBudget } from "../common/budget.js";
import type { Model, AnyModel } from "../common/model.js";
import { searchWingGong } from "../engines/general-search/wing-gong.js";
import { denial, type Claim, type Classification } from "./claims.js";
import type { ExplainInput } from "./explain-register.js";
import type { UndescribedViolation } from "./describe-violation.js";
import { minimise, type Core } from "./minimise.js";

/** Leaves out the operations that cannot matter: those that failed, and indeterminate reads. */
const relevantOperations = <State>(model: Model<State>, { operations }: ExplainInput): readonly Operation[] =>
  operations.filter(
    (operation) => operation.outcome === "ok" || (operation.outcome === "info" && !model.isRead(operation)),
  );

/** Grows the operations of a violation into a core that the verifier can check, if a short search finds one. */
export function withCore<State>(
  model: Model<State>,
  input: ExplainInput,
  violation: UndescribedViolation,
): UndescribedViolation {
  const kept = relevantOperations(model, input);
  const core = coreOfModel(model, model.initial(input.initial), kept, input.timeMs, violation.operations);
  if (core === null) return violation;
  const operations = core.positions.flatMap((position) => kept[position]?.index ?? []);
  const certificate = { kind: "core", context: "open-ended", minimal: core.minimal, verified: false } as const;
  return { ...violation, operations, certificate };
}

/**
 * Finds the core and the class of a violation. Without time for a core, all operations are reported. `classify` is the
 * model's own way to find the class, if it has one.
 */
export function explainModel<State>(
  model: Model<State>,
  input: ExplainInput,
  classify?: AnyModel["classify"],
): UndescribedViolation {
  const kept = relevantOperations(model, input);
  const initial = model.initial(input.initial);
  const deadlineMs = performance.now() + input.timeMs;
  const core = coreOfModel(model, initial, kept, input.timeMs);
  const members = core === null ? kept : core.positions.flatMap((position) => kept[position] ?? []);
  const operations = members.map(({ index }) => index);

  // The operation that returned last is blamed. There is one, because indeterminate operations alone are consistent.
  const last = members.reduce((latest, operation) =>
    (operation.returnNs ?? -Infinity) > (latest.returnNs ?? -Infinity) ? operation : latest,
  );
  let classification: Classification = { name: "wrong answer", claims: [{ says: "no linearization", operations }] };
  if (core !== null) {
    const byOwnRules = classify?.(last, input.operations, input.initial);
    classification = byOwnRules ?? classifyByChecks(model, input, members, last, deadlineMs);
  }
  const { name, claims } = classification;

  return {
    class: name,
    checker: "linearizability",
    claims,
    key: input.key,
    operations,
    culprit: last.index,
    certificate: { kind: "core", context: "open-ended", minimal: core?.minimal ?? false, verified: false },
    timeNs: last.returnNs,
    fingerprint: `${name}/linearizability/${model.name}/${last.function}`,
  };
}

/** Classifies a violation by the assumption that would make its core (`members`) consistent. `last` is blamed. */
function classifyByChecks<State>(
  model: Model<State>,
  input: ExplainInput,
  members: readonly Operation[],
  last: Operation,
  deadlineMs: number,
): Classification {
  const kept = relevantOperations(model, input);
  const initial = model.initial(input.initial);
  const indices = new Set(members.map(({ index }) => index));
  const isAnswered = ({ outcome }: Operation): boolean => outcome === "ok";

  /** Whether the core's answers are consistent in this history. */
  const explains = (history: readonly Operation[]): boolean =>
    judgeCore(
      model,
      initial,
      history,
      (operation) => isAnswered(operation) && indices.has(operation.index),
      deadlineMs,
    ) === "consistent";
  const claims: readonly Claim[] = [
    { says: "answer", operation: last.index },
    { says: "no order", operations: members.map(({ index }) => index) },
  ];

  const withEarlyLast = kept.map((operation) =>
    operation === last ? { ...operation, callNs: Number.MIN_SAFE_INTEGER } : operation,
  );
  if (model.isRead(last) && explains(withEarlyLast)) return { name: "stale read", claims };

  const denied = input.operations
    .filter(({ outcome, callNs }) => outcome === "fail" && callNs <= (last.returnNs ?? Infinity))
    .slice(-maxDenied)
    .find((operation) => explains([...kept, ...withoutAnswer(model, operation)]));
  if (denied !== undefined) {
    // `denial` returns a claim about a value, followed by advice if the operation timed out. Only the advice is wanted.
    const [, ...advice] = denial(null, last.index, denied);
    return {
      name: "read of a failed write",
      claims: [...claims, { says: "unless denied", operation: denied.index }, ...advice],
    };
  }

  // Dequeues are not repeated: a second dequeue would lose a message, and not bring one back.
  const withRepeats = [
    ...kept,
    ...kept.flatMap((operation) => (operation.function === "dequeue" ? [] : withoutAnswer(model, operation))),
  ];
  // A plainly wrong answer can look like a repetition within the core. So the repetitions must also be compatible with
  // all other answers of the key.
  if (explains(withRepeats) && judgeCore(model, initial, withRepeats, isAnswered, deadlineMs) !== "inconsistent")
    return { name: "resurrected write", claims: [...claims, { says: "unless again" }] };
  return { name: "wrong answer", claims };
}

/** Only this many of the latest failed operations are tried as the one that took effect, since each costs a search. */
const maxDenied = 20;

/**
 * Finds a core, or null if the budget runs out. The caller must drop failed operations.
 * `named` holds the `Operation.index` of the operations that a direct check (common/direct-check.ts) has
 * blamed. The core is grown from them, and always keeps the last of them.
 */
export function coreOfModel<State>(
  model: Model<State>,
  initial: State,
  operations: readonly Operation[],
  timeMs: number,
  named: readonly number[] = [],
): Core | null {
  const deadlineMs = performance.now() + timeMs;
  const positions = [...operations.keys()].filter((position) => operations[position]?.returnNs !== null);
  const isCore = (items: readonly number[]): boolean => {
    const inside = new Set(items.map((position) => operations[position]));
    return judgeCore(model, initial, operations, (operation) => inside.has(operation), deadlineMs) === "inconsistent";
  };

  const positionsOf = (indices: readonly number[]) =>
    positions.filter((position) => indices.includes(operations[position]?.index ?? -1));
  const optional = positionsOf(named.slice(0, -1));
  const culprit = positionsOf(named.slice(-1));
  const seed = [...optional, ...culprit];
  const unnamed = seed.length > 0 && isCore(seed) ? [] : positions.filter((position) => !seed.includes(position));
  if (!isCore([...seed, ...unnamed])) return null;

  // First find the fewest further operations that the named ones need, and then drop the named ones that are spare.
  const grown = minimise(unnamed, (subset) => isCore([...seed, ...subset]), deadlineMs);
  const needed = minimise(optional, (subset) => isCore([...subset, ...culprit, ...grown.items]), deadlineMs);

  const rest = [...needed.items, ...grown.items];
  const minimal = grown.minimal && needed.minimal && (culprit.length === 0 || !isCore(rest));
  return { positions: [...rest, ...culprit].sort((left, right) => left - right), context: "open-ended", minimal };
}

/** Judges the operations that are `isInside` the core, while all others count as indeterminate. */
function judgeCore<State>(
  model: Model<State>,
  initial: State,
  operations: readonly Operation[],
  isInside: (operation: Operation) => boolean,
  deadlineMs: number,
): "consistent" | "inconsistent" | "unknown" {
  const weaker = operations.flatMap((operation) =>
    isInside(operation) ? [operation] : withoutAnswer(model, operation),
  );
  // The limit that normally ends this search is a count and not a time, so a busy machine gives the same result.
  const budget = new Budget({ configurations: 20_000, timeMs: Math.max(200, deadlineMs - performance.now()) });
  const answer = withinBudget(() => searchWingGong(model, initial, weaker, budget));
  if (answer === null) return "unknown";
  return answer.valid ? "consistent" : "inconsistent";
}

/**
 * A list with an indeterminate copy of the operation. It is empty for a read, which means nothing without its answer.
 */
export function withoutAnswer<State>(model: Model<State>, operation: Operation): readonly Operation[] {
  // Ask the model about the copy: a refused cas is a read, but without its answer it may have been a write.
  const blind: Operation = { ...operation, outcome: "info", output: null, returnNs: null };
  return model.isRead(blind) ? [] : [blind];
}

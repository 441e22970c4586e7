// Finds the core and the class of a violation for models other than registers. It reports a class
// only if that anomaly would make the operations consistent.
import type { Operation } from "../../history/index.js";
import type { Model } from "../common/model.js";
import type { ViolationClass } from "../common/verdict.js";
import { denial, type Claim } from "./claims.js";
import type { ExplainInput } from "./explain-register.js";
import type { UndescribedViolation } from "./describe-violation.js";
import { hasOldToken, heldTwice, releasedWhileFree } from "./locks.js";
import { blindOf, coreOfModel, judgeCore } from "./model-core.js";

const keptOf = <State>(model: Model<State>, { operations }: ExplainInput): readonly Operation[] =>
  operations.filter((one) => one.outcome === "ok" || (one.outcome === "info" && !model.isRead(one)));

/** Grows the operations of a violation into a core that the verifier can check, if a short search finds one. */
export function withCore<State>(
  model: Model<State>,
  input: ExplainInput,
  violation: UndescribedViolation,
): UndescribedViolation {
  const kept = keptOf(model, input);
  const core = coreOfModel(model, model.initial(input.initial), kept, input.timeMs, violation.operations);
  if (core === null) return violation;
  const operations = core.positions.flatMap((position) => kept[position]?.index ?? []);
  const certificate = { kind: "core", context: "open-ended", minimal: core.minimal, verified: false } as const;
  return { ...violation, operations, certificate };
}

export function explainModel<State>(model: Model<State>, input: ExplainInput): UndescribedViolation {
  const kept = keptOf(model, input);
  const initial = model.initial(input.initial);
  const deadlineMs = performance.now() + input.timeMs;
  const core = coreOfModel(model, initial, kept, input.timeMs);
  const members = core === null ? kept : core.positions.flatMap((position) => kept[position] ?? []);
  const operations = members.map(({ index }) => index);
  // An inconsistent core has at least one answered operation.
  const last = members.reduce((latest, one) =>
    (one.returnNs ?? -Infinity) > (latest.returnNs ?? -Infinity) ? one : latest,
  );
  const { name, claims }: Kind =
    core === null
      ? { name: "wrong answer", claims: [{ says: "no linearization", operations }] }
      : (classifyByCounting(model.name, last, input) ??
        classifyByChecks(new ModelCheck(model, initial, kept, members, deadlineMs), last, input));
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

interface Kind {
  readonly name: ViolationClass;
  readonly claims: readonly Claim[];
}

/** Classifies a violation by counting, if possible. */
function classifyByCounting(model: string, last: Operation, { operations, initial }: ExplainInput): Kind | null {
  const answer: Claim = { says: "answer", operation: last.index };
  if (model === "mutex") {
    const held = heldTwice(last, operations, initial);
    if (held !== null) return { name: "lock held twice", claims: [answer, held] };
    if (hasOldToken(last, operations)) return { name: "token not rising", claims: [answer] };
    const free = releasedWhileFree(last, operations, initial);
    return free === null ? null : { name: "wrong answer", claims: [answer, free] };
  }
  return null;
}

/** Classifies a violation by the assumption that would make its core consistent. */
function classifyByChecks<State>(check: ModelCheck<State>, last: Operation, { operations }: ExplainInput): Kind {
  const { model, members } = check;
  const claims: readonly Claim[] = [
    { says: "answer", operation: last.index },
    { says: "no order", operations: members.map(({ index }) => index) },
  ];
  if (model.isRead(last) && check.explains(check.earlier(last))) return { name: "stale read", claims };
  const denied = operations
    .filter(({ outcome, callNs }) => outcome === "fail" && callNs <= (last.returnNs ?? Infinity))
    .slice(-maxDenied)
    .find((one) => check.explains([...check.operations, ...blindOf(model, one)]));
  if (denied !== undefined) {
    const [, ...advice] = denial(null, last.index, denied);
    return {
      name: "read of a failed write",
      claims: [...claims, { says: "unless denied", operation: denied.index }, ...advice],
    };
  }
  // A dequeue that takes a second message loses that one. It brings nothing back.
  const repeated = check.operations.flatMap((one) => (one.function === "dequeue" ? [] : blindOf(model, one)));
  const again = [...check.operations, ...repeated];
  // A plainly wrong answer can look like a repetition, but then the other answers refute it.
  if (check.explains(again) && !check.refutes(again))
    return { name: "resurrected write", claims: [...claims, { says: "unless again" }] };
  return { name: "wrong answer", claims };
}

const maxDenied = 20;

class ModelCheck<State> {
  constructor(
    readonly model: Model<State>,
    readonly initial: State,
    readonly operations: readonly Operation[],
    readonly members: readonly Operation[],
    readonly deadlineMs: number,
  ) {}

  /** The history with one operation called before all others. */
  earlier(operation: Operation): readonly Operation[] {
    return this.operations.map((one) => (one === operation ? { ...one, callNs: Number.MIN_SAFE_INTEGER } : one));
  }

  /** Whether the core's answers are consistent in this history. */
  explains(operations: readonly Operation[]): boolean {
    const indices = new Set(this.members.map(({ index }) => index));
    const isInside = ({ index, outcome }: Operation): boolean => outcome === "ok" && indices.has(index);
    return judgeCore(this.model, this.initial, operations, isInside, this.deadlineMs) === "consistent";
  }

  /** Whether all answers together are inconsistent. */
  refutes(operations: readonly Operation[]): boolean {
    const isAnswered = ({ outcome }: Operation): boolean => outcome === "ok";
    return judgeCore(this.model, this.initial, operations, isAnswered, this.deadlineMs) === "inconsistent";
  }
}

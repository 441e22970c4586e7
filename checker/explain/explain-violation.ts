// The entry to this folder: builds the full explanation of a key that has no linearization.
//
// explain-register.ts or explain-model.ts finds the core (the few operations that contradict each other) and the class.
// This file adds the details: how stale a read was, partial linearizations, the weaker models that still hold, and a
// legend of all operations that these mention.
import { toArray, type Operation, type ReadonlyList } from "../../history/index.js";
import type { EngineAnswer } from "../engines/engine.js";
import type { AnyModel } from "../common/model.js";
import type { Contradiction } from "../engines/register/columns.js";
import {
  isWrite,
  normaliseRegister,
  observedValue,
  type NormalisedRegister,
  type RegisterOperation,
} from "../engines/register/normalise.js";
import type { Explanation, Violation } from "../common/verdict.js";
import { explainModel, withCore } from "./explain-model.js";
import { explainRegister, type ExplainInput } from "./explain-register.js";
import { describeViolation, legendOf, undescribed } from "./describe-violation.js";
import { partialLinearizations, type ViolatedKey } from "./partials.js";
import type { Found } from "../common/direct-check.js";
import type { WeakerModelsJudge } from "../common/weaker-models.js";

export interface ViolationInput extends ExplainInput {
  readonly judgeWeaker: WeakerModelsJudge;
}

/**
 * Explains a violation. `found` is the engine's answer.
 * `asked` holds the original operations, if they were translated into register operations.
 */
export function explainViolation(
  model: AnyModel,
  input: ViolationInput,
  found: EngineAnswer & { readonly valid: false },
  asked: readonly Operation[] = input.operations,
): Violation {
  const { initial, operations } = input;
  const normal = model.register ? normaliseRegister(operations, initial) : null;
  const violation =
    normal === null
      ? model.open((opened) => explainModel(opened, input, model.classify))
      : explainRegister(input, normal, found);
  return withDetails(describeViolation(violation, asked), { ...input, model, asked, normal });
}

/** A set, counter or queue with more operations than this gets no core and no details, which would need a search. */
const maxSearched = 200;

/**
 * Explains what a direct check (common/direct-check.ts) has found in the `operations` of a key. `known` is the rest of the
 * input. Only the first finding gets the details.
 */
export function explainFound(
  model: AnyModel,
  known: Omit<ViolationInput, "operations">,
  operations: ReadonlyList<Operation>,
  findings: readonly Found[],
): readonly Violation[] {
  return findings.map((found, rank) => {
    const shape = `${model.name}/${found.operations.at(-1)?.function ?? ""}`;
    const plain = undescribed("linearizability", shape, found, operations);
    const blamed = { ...plain, culprit: plain.operations.at(-1) ?? -1 };
    if (operations.length > maxSearched || rank > 0) return describeViolation(blamed, operations);

    const input = { ...known, operations: toArray(operations) };
    // A finding of the kind "order" has no simple reason. The experiments of explain-model.ts may still find its class.
    const general = found.kind === "order" ? model.open((opened) => explainModel(opened, input, model.classify)) : null;
    const best =
      general?.certificate?.minimal === true ? general : model.open((opened) => withCore(opened, input, blamed));
    return withDetails(describeViolation(best, operations), { ...input, model, asked: input.operations, normal: null });
  });
}

/** If the time limit for explaining is below this, the details are skipped. */
const minTimeMs = 1_000;
/** The legend describes at most this many operations. */
const maxLegend = 200;

interface DetailsInput extends ViolatedKey {
  /** The normalised operations of a register. Null for other models. */
  readonly normal: NormalisedRegister | Contradiction | null;
  readonly judgeWeaker: WeakerModelsJudge;
}

/** Adds `explanation` to a violation, if there is time, and if the violation blames an operation (its `culprit`). */
export function withDetails(violation: Violation, input: DetailsInput): Violation {
  const { model, initial, operations, asked, timeMs, normal } = input;
  const { culprit, timeNs } = violation;
  if (timeMs < minTimeMs || culprit === undefined || timeNs === null) return violation;

  const core = violation.operations;
  const weaker = input.judgeWeaker(model, operations, initial, timeMs / 10, normal);
  const partials = partialLinearizations({ ...input, core, culprit, timeNs, timeMs: timeMs / 10 });

  const named = new Set([
    ...core,
    culprit,
    ...(violation.related ?? []),
    ...weaker.sequential.witness,
    ...weaker.guarantees.flatMap(({ witness }) => witness),
    ...partials.flatMap(({ order, notPlaced }) => [...order, ...notPlaced.map(({ operation }) => operation)]),
  ]);
  const legend = legendOf(new Set([...named].slice(0, maxLegend)), asked);
  const explanation: Explanation = { legend, stalenessMs: staleness(violation, culprit, input), partials, weaker };
  return { ...violation, explanation };
}

/** The staleness of a stale read in milliseconds, or null for any other violation. */
function staleness(violation: Violation, culprit: number, { operations, normal }: DetailsInput): number | null {
  if (violation.class !== "stale read" || normal === null || !("values" in normal)) return null;
  const position = operations.findIndex(({ index }) => index === culprit);
  const operation = normal.operations.find((candidate) => candidate.position === position);
  const staleNs = operation === undefined ? null : stalenessOf(operation, normal.operations);
  return staleNs === null ? null : staleNs / 1e6;
}

/**
 * For how long, at least, the value that the read `culprit` returned had already been gone when that read began, in the
 * history's unit of time. Null if nothing is certain. Take the operations that wrote or saw another value, and were
 * called after all writes of the read's value had ended. The value was gone when the first of them returned.
 */
export function stalenessOf(culprit: RegisterOperation, operations: readonly RegisterOperation[]): number | null {
  if (culprit.kind !== "read") return null;
  const { value } = culprit;
  const writers = operations.filter(
    (operation) => isWrite(operation) && operation.value === value && operation.call <= culprit.return,
  );
  if (writers.length === 0 && value !== 0) return null;

  let writtenBy = writers.reduce((latest, operation) => Math.max(latest, operation.return), -Infinity);
  if (writers.length === 1 && value !== 0)
    // The only write of the value happened before any of its readers returned.
    for (const operation of operations)
      if (observedValue(operation) === value) writtenBy = Math.min(writtenBy, operation.return);

  let goneBy = Infinity;
  for (const operation of operations) {
    if (operation.call <= writtenBy || operation.return >= goneBy) continue;
    const seen = observedValue(operation);
    if ((isWrite(operation) && operation.value !== value) || (seen !== null && seen !== value))
      goneBy = operation.return;
  }
  return goneBy < culprit.call ? culprit.call - goneBy : null;
}

// What a violation's explanation adds to its core and sentence.
import type { Contradiction } from "../engines/register/columns.js";
import type { NormalisedRegister } from "../engines/register/normalise.js";
import type { Explanation, Violation } from "../common/verdict.js";
import { judgeWeaker } from "../weaker/judge-weaker.js";
import { legendOf } from "./describe-violation.js";
import { partialLinearizations, type ViolatedKey } from "./partials.js";
import { stalenessOf } from "./staleness.js";

/** With less time for explaining, the details are skipped. */
const minTimeMs = 1_000;
const maxLegend = 200;

export interface DetailsInput extends ViolatedKey {
  /** The normalised operations of a register. Null for other models. */
  readonly normal: NormalisedRegister | Contradiction | null;
}

export function withDetails(violation: Violation, input: DetailsInput): Violation {
  const { model, initial, operations, asked, timeMs, normal } = input;
  const { culprit, timeNs } = violation;
  if (timeMs < minTimeMs || culprit === undefined || timeNs === null) return violation;
  const core = violation.operations;
  const weaker = judgeWeaker(model, operations, initial, timeMs / 10, normal);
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

function staleness(violation: Violation, culprit: number, { operations, normal }: DetailsInput): number | null {
  if (violation.class !== "stale read" || normal === null || !("values" in normal)) return null;
  const position = operations.findIndex(({ index }) => index === culprit);
  const operation = normal.operations.find((one) => one.position === position);
  const staleNs = operation === undefined ? null : stalenessOf(operation, normal.operations);
  return staleNs === null ? null : staleNs / 1e6;
}

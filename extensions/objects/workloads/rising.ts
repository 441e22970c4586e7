// Checks numbers that only rise, such as ids, tokens and versions. An operation must not see a lower number than one
// that an answer had shown before the operation was called. The check takes one pass in time order, and needs no
// search.
import { describeAnswers, violationAt, type Violation, type ViolationClass } from "../../../checker/index.js";
import type { Transition } from "./objects.js";

/** An operation that saw or raised the number of an object. Observations of different objects are not compared. */
export interface Observation extends Transition<number> {
  /**
   * For an object with several keys, the position of this key. Default: 0. Keys are raised in the order of their
   * positions, so a number that is seen here is also a lower bound for all lower positions.
   */
  readonly position?: number;
}

/** An observation, and its lower `bound`: the observation with the highest number that had returned before its call. */
interface Comparison {
  readonly observation: Observation;
  readonly bound: Observation;
}

interface RisingResult {
  readonly violations: readonly Violation[];
  /** The number of observations that had an earlier one to be compared with. */
  readonly compared: number;
}

const maxViolationsPerObject = 5;

/**
 * Reports the observations that saw too low a number, as violations of the class `kind` by the checker named `checker`.
 * Only operations that certainly took effect count. `numberLabel` stands before the number in a message, such as "with
 * token".
 */
export function checkRising(
  checker: string,
  kind: ViolationClass,
  numberLabel: string,
  observations: readonly Observation[],
): RisingResult {
  const done = observations.filter(({ effect }) => effect === "done");
  const byObject = Map.groupBy(done, ({ object }) => JSON.stringify(object));

  const violations: Violation[] = [];
  let compared = 0;
  for (const ofObject of byObject.values()) {
    const comparisons = comparisonsOf(ofObject);
    compared += comparisons.length;

    const tooLow = comparisons.filter(({ observation, bound }) => observation.from < bound.to);
    for (const { observation, bound } of tooLow.slice(0, maxViolationsPerObject)) {
      const [answer = "", earlierAnswer = ""] = describeAnswers(observation.operation, bound.operation);
      const message = `${answer}, ${numberLabel} ${observation.from}, though ${earlierAnswer}: it was ${bound.to} by then.`;
      violations.push(violationAt(kind, [checker, "less"], [bound.operation, observation.operation], message));
    }
  }
  return { violations, compared };
}

const returnNsOf = ({ operation }: Observation): number => operation.returnNs ?? Infinity;

/** Pairs each observation of one object with the highest answer before its call, if there is one. */
function comparisonsOf(observations: readonly Observation[]): readonly Comparison[] {
  const byCall = observations.toSorted((one, other) => one.operation.callNs - other.operation.callNs);
  const byReturn = observations.toSorted((one, other) => returnNsOf(one) - returnNsOf(other));

  /** The highest answer so far at each position. */
  const maxima: (Observation | undefined)[] = [];
  const comparisons: Comparison[] = [];
  /** The index in `byReturn` of the first observation that is not yet in `maxima`. */
  let returnIndex = 0;
  for (const observation of byCall) {
    for (; returnIndex < byReturn.length; returnIndex += 1) {
      const answered = byReturn[returnIndex];
      // An operation that returns at the very time of the call counts as concurrent, and gives no bound.
      if (answered === undefined || returnNsOf(answered) >= observation.operation.callNs) break;

      const position = answered.position ?? 0;
      const maximum = maxima[position];
      if (maximum === undefined || answered.to > maximum.to) maxima[position] = answered;
    }

    const bound = highestFrom(maxima, observation.position ?? 0);
    if (bound !== undefined) comparisons.push({ observation, bound });
  }
  return comparisons;
}

/** The highest answer at this position or a later one. */
function highestFrom(maxima: readonly (Observation | undefined)[], firstPosition: number): Observation | undefined {
  let highest: Observation | undefined;
  for (let position = firstPosition; position < maxima.length; position += 1) {
    const maximum = maxima[position];
    if (maximum !== undefined && (highest === undefined || maximum.to > highest.to)) highest = maximum;
  }
  return highest;
}

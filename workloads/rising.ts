// Checks numbers that only rise, such as ids, tokens and versions. An operation must not see less
// than an answer that came before its call. This takes one pass in time order, and no search.
import { describeAnswers, grouped, violationAt, type ViolationClass } from "../checker/index.js";
import type { Transition } from "./objects.js";

/** Observations of different objects are not compared. */
interface Observation extends Transition<number> {
  /** The key's place in its object; default: 0. A number seen here also bounds all lower positions. */
  readonly position?: number;
}

const maxShown = 5;

/**
 * Reports up to five violations of class `kind` per object. Only operations that took effect count.
 * `compared` counts the observations that began after another of their object.
 */
export function checkRising(checker: string, kind: ViolationClass, what: string, observations: readonly Observation[]) {
  const done = observations.filter(({ effect }) => effect === "done");
  const objects = [...grouped(done, ({ object }) => JSON.stringify(object)).values()].map(withHighestBefore);
  const violations = objects
    .flatMap((pairs) => pairs.filter(([{ from }, known]) => from < known.to).slice(0, maxShown))
    .map(([{ operation, from }, known]) => {
      const [answer = "", before = ""] = describeAnswers(operation, known.operation);
      const message = `${answer}, ${what} ${from}, though ${before}: it was ${known.to} by then.`;
      return violationAt(kind, [checker, "less"], [known.operation, operation], message);
    });
  return { violations, compared: objects.reduce((sum, pairs) => sum + pairs.length, 0) };
}

const returned = ({ operation }: Observation): number => operation.returnNs ?? Infinity;

/** Pairs each observation of one object with the highest answer before its call, if there is one. */
function withHighestBefore(observations: readonly Observation[]) {
  const byCall = observations.toSorted((one, other) => one.operation.callNs - other.operation.callNs);
  const byReturn = observations.toSorted((one, other) => returned(one) - returned(other));
  /** The highest answer so far at each position. */
  const maxima: (Observation | undefined)[] = [];
  const pairs: (readonly [Observation, known: Observation])[] = [];
  let next = 0;
  for (const observation of byCall) {
    for (; next < byReturn.length; next += 1) {
      const answered = byReturn[next];
      // Operations that touch in time count as concurrent.
      if (answered === undefined || returned(answered) >= observation.operation.callNs) break;
      const before = maxima[answered.position ?? 0];
      if (before === undefined || answered.to > before.to) maxima[answered.position ?? 0] = answered;
    }
    const known = highest(maxima, observation.position ?? 0);
    if (known !== undefined) pairs.push([observation, known]);
  }
  return pairs;
}

function highest(maxima: readonly (Observation | undefined)[], from: number): Observation | undefined {
  let best: Observation | undefined;
  for (let position = from; position < maxima.length; position += 1) {
    const known = maxima[position];
    if (known !== undefined && (best === undefined || known.to > best.to)) best = known;
  }
  return best;
}

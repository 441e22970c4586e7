// A packed history makes a new object at each read. The direct checks must not rely on the identity of operations.
import { expect, test } from "vitest";
import { createRandom } from "../../../common/index.js";
import { History, toArray, type Operation, type ReadonlyList } from "../../../history/index.js";
import { cases } from "../../../test/testing/cases.js";
import { collectionHistory } from "../testing/collection-history.js";
import { eventsOf } from "../../../checker/testing/events-of.js";
import { resolveModel } from "../../../checker/models/index.js";

test.each(["set", "counter", "queue", "unordered-queue"] as const)(
  "a %s gets the same answer from a packed history as from its objects",
  (model) => {
    const kinds = new Set<string>();
    for (let seed = 1; seed <= cases(5_000, 40); seed++) {
      const random = createRandom(seed, "packed");
      const shape = { model, count: 14, spread: 2, unknownShare: 0.1, failedShare: 0.1, readShare: 0.4 };
      const correct = collectionHistory({ ...shape, isRich: random.chance(0.3) }, random);
      // Some answers move to another operation of the same function.
      const operations = correct.map((one) => {
        const other = random.pick(correct);
        const isWrong = other.function === one.function && other.outcome === one.outcome && random.chance(0.2);
        return isWrong ? { ...one, output: other.output } : one;
      });
      const packed = History.of(eventsOf(operations, random)).mapped((event) => event);
      const judged = (given: ReadonlyList<Operation>) =>
        resolveModel(model).directCheck?.(given, null, () => ({ stuck: null }));
      const answer = judged(packed);
      expect(answer, `seed ${seed}`).toEqual(judged(toArray(packed)));
      kinds.add(answer?.kind ?? "no direct check");
    }
    expect([...kinds]).toEqual(expect.arrayContaining(["linearizable", "violation"]));
  },
);

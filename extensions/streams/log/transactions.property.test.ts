// Histories of a simulated Kafka with aborts, indeterminate outcomes, missing offsets and rebalances.
import { expect, test } from "vitest";
import { cases } from "../../../test/testing/cases.js";
import { judgeJepsen, shapesOf } from "./testing/judge-jepsen.js";
import { defects, kafkaHistory, type Defect } from "./testing/transactional-broker.js";

test("a correct broker is never accused, and is valid once the final polls have had time", () => {
  for (let seed = 0; seed < cases(500, 10); seed++) {
    for (const seconds of [null, 60])
      expect(judgeJepsen(kafkaHistory(seed, seconds)).violations, `seed ${seed}`).toEqual([]);
    expect(judgeJepsen(kafkaHistory(seed, 240)).summary, `seed ${seed}`).toMatch(/^Valid/);
  }
});

const expected: Readonly<Record<Defect, string>> = {
  "shows aborted messages": "refused",
  "shows open transactions": "own send",
  "drops a message": "skip",
  "drops the tail": "unseen",
  "commits one key only": "skip",
  "stores a message twice": "two offsets",
  "gives an offset twice": "two messages",
  "skips within a transaction": "skip",
  "repeats within a transaction": "poll order",
};

test.each(defects)("a broker that %s is found", (defect) => {
  const shows = (seed: number) => shapesOf(judgeJepsen(kafkaHistory(seed, 240, defect, 25))).includes(expected[defect]);
  expect([0, 1, 2, 3].some(shows)).toBe(true);
});

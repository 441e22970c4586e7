// The models that ask for one order of operations against their definitions, on small random histories of two to four
// keys with time-outs, and with sessions that go on after them. The seed of a failure is in its message.
import { expect, test } from "vitest";
import { createRandom } from "../../../common/index.js";
import { cases } from "../../../test/testing/cases.js";
import { kv } from "../../../checker/models/index.js";
import { drawHistory, holdsByDefinition, modelsOfOneOrder } from "../testing/across-keys.js";
import { checkWeaker } from "./check-weaker.js";

const histories = cases(10_000, 150);

test.each(modelsOfOneOrder)(`%s agrees with a search of all orders in ${histories} histories`, (model) => {
  const counts = { true: 0, false: 0, unknown: 0 };
  for (let seed = 0; seed < histories; seed++) {
    const { operations, events, initial } = drawHistory(createRandom(seed));
    const { valid, unknown, stillHolds = [] } = checkWeaker({ operations, events, others: [], initial }, kv, model);
    const truth = holdsByDefinition(operations, initial, model);
    const about = `seed ${seed}: ${unknown[0]?.message}`;
    counts[`${valid}`] += 1;

    if (valid !== "unknown") expect(valid, about).toBe(truth);
    // Such a small history never exhausts a search. It may only show too little, or have final reads that are in doubt.
    else expect(unknown[0]?.code, about).not.toBe("budget");

    for (const other of modelsOfOneOrder.filter((name) => stillHolds.includes(name)))
      expect(holdsByDefinition(operations, initial, other), `${about}: ${other} is said to hold`).toBe(true);
  }

  expect(counts.true).toBeGreaterThan(histories / 10);
  expect(counts.false).toBeGreaterThan(histories / 20);
  expect(counts.unknown).toBeLessThan(histories / 5);
});

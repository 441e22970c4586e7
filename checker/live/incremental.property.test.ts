// Compares the live verdict with brute force and the batch check on every prefix of random
// histories. They agree at the end, and the live checker raises no false alarm before. A failure
// prints its seed for createRandom.
import { describe, expect, test } from "vitest";
import { createRandom, operationsOf, type HistoryEvent, type JsonValue } from "../../history/index.js";
import { decide } from "../decide.js";
import { createIncrementalChecker } from "./incremental.js";

import { eventsOf } from "./testing/events-of.js";
import { modelHistory, spoilModel } from "./testing/model-history.js";
import { clientsHistory, largerHistory, spoil } from "./testing/larger-history.js";
import { bruteForce } from "../testing/brute-force.js";
import { tinyHistory } from "../testing/tiny-history.js";
import { cases } from "../../test/testing/cases.js";

const tinyOnes = cases(2500);
const largerOnes = cases(60);
const modelOnes = cases(250);

type Judge = (events: readonly HistoryEvent[], initial: JsonValue, model?: string) => boolean;

const byBruteForce: Judge = (events, initial) => bruteForce(operationsOf(events), initial) !== null;

const byBatch: Judge = (events, initial, model = "cas-register") => {
  const { valid } = decide(operationsOf(events), model, { initial });
  if (valid === "unknown") throw new Error("the batch check gave up");
  return valid;
};

/** Judges every prefix up to the first that is wrong; true when there was none. */
function holdsOnEveryPrefix(
  events: readonly HistoryEvent[],
  initial: JsonValue,
  judge: Judge,
  seed: number,
  model = "cas-register",
): boolean {
  const running = createIncrementalChecker(model, { initial });
  for (let length = 1; length <= events.length; length++) {
    const prefix = events.slice(0, length);
    const truth = judge(prefix, initial, model);
    const live = createIncrementalChecker(model, { initial });
    for (const event of prefix) live.feed(event);
    const ended = live.end();
    const where = `seed ${seed}, first ${length} of ${events.length} events`;
    if (ended.valid !== truth) throw new Error(`${where}: live ${JSON.stringify(ended)}, but it is ${String(truth)}`);
    const last = prefix.at(-1);
    if (last !== undefined) running.feed(last);
    if (truth && running.verdict.valid !== true) throw new Error(`${where}: the live verdict cried wolf`);
    if (!truth) return false;
  }
  return true;
}

describe("on every prefix of random histories", () => {
  test(`${tinyOnes} tiny ones are judged as brute force judges them`, () => {
    const seen = { valid: 0, invalid: 0 };
    for (let seed = 0; seed < tinyOnes; seed++) {
      const random = createRandom(seed);
      const { operations, initial } = tinyHistory(random);
      const valid = holdsOnEveryPrefix(eventsOf(operations, random), initial, byBruteForce, seed);
      seen[valid ? "valid" : "invalid"] += 1;
    }
    expect(seen.valid).toBeGreaterThan(tinyOnes / 10);
    expect(seen.invalid).toBeGreaterThan(tinyOnes / 10);
  });

  test(`${largerOnes} larger ones, and the same spoiled, are judged as the batch check judges them`, () => {
    const seen = { valid: 0, invalid: 0 };
    for (let seed = 0; seed < largerOnes; seed++) {
      const random = createRandom(seed);
      const { operations, initial } = seed % 2 === 0 ? largerHistory(random) : clientsHistory(random);
      if (!holdsOnEveryPrefix(eventsOf(operations, random), initial, byBatch, seed))
        throw new Error(`seed ${seed}: a history made from an order was refused`);
      const spoiled = eventsOf(spoil(operations, random), random);
      seen[holdsOnEveryPrefix(spoiled, initial, byBatch, seed) ? "valid" : "invalid"] += 1;
    }
    expect(Math.min(seen.valid, seen.invalid)).toBeGreaterThan(largerOnes / 10);
  });

  test.each(["kv-append", "set", "queue"] as const)(
    `${modelOnes} of a %s, correct and spoiled, are judged as in the batch`,
    (model) => {
      const seen = { valid: 0, invalid: 0 };
      for (let seed = 0; seed < modelOnes; seed++) {
        const random = createRandom(seed);
        const { operations, initial } = modelHistory(model, random);
        if (!holdsOnEveryPrefix(eventsOf(operations, random), initial, byBatch, seed, model))
          throw new Error(`seed ${seed}: a history made from an order was refused`);
        const spoiled = eventsOf(spoilModel(operations, random), random);
        seen[holdsOnEveryPrefix(spoiled, initial, byBatch, seed, model) ? "valid" : "invalid"] += 1;
      }
      expect(Math.min(seen.valid, seen.invalid)).toBeGreaterThan(modelOnes / 10);
    },
  );
});

import { expect, test } from "vitest";
import type { Operation } from "../../history/index.js";
import type { AnyModel } from "../common/model.js";
import { operation } from "../testing/builders.js";
import { exponentialHistory } from "../testing/exponential.js";
import { casRegister } from "../models/index.js";
import { GrowingHistory } from "./growing-history.js";
import { counter } from "../testing/counter.js";

const ended = (one: Operation): Operation => ({ ...one, returnEvent: one.index });

test("a check of a long history makes no more steps than one of a short history", () => {
  let steps = 0;
  const counting: AnyModel = {
    ...counter,
    open: (use) => counter.open((model) => use({ ...model, step: (...given) => (steps++, model.step(...given)) })),
  };
  const history = new GrowingHistory(counting, 0);
  const operations: Operation[] = [];
  const stepsByCheck = Array.from({ length: 20 }, () => {
    for (let count = 0, at = operations.length; count < 100; count++, at++)
      operations.push(ended(operation(at, "add", 1, null, 2 * at, 2 * at + 1)));
    steps = 0;
    expect(history.check(operations).valid).toBe(true);
    return steps;
  });
  expect(stepsByCheck.at(-1)).toBe(stepsByCheck[1]);
});

test("a key that is too hard is unknown, and another key can still be accused", () => {
  const history = new GrowingHistory(casRegister, 0);
  const operations = exponentialHistory(14).map(ended);
  expect(history.check(operations).unknown).toMatchObject([{ code: "budget" }]);
  operations.push({ ...ended(operation(operations.length, "get", null, 7, 1e6, 2e6)), key: "other" });
  expect(history.check(operations).violations).toMatchObject([{ key: "other" }]);
});

test("an operation that the model refuses is not a violation", () => {
  const result = new GrowingHistory(casRegister, 0).check([ended(operation(0, "transfer", 1, null, 0, 1))]);
  expect([result.valid, result.unknown[0]?.code]).toEqual(["unknown", "malformed"]);
});

test("a long key with a spent unknown write is still accused", () => {
  const history = new GrowingHistory(casRegister, null);
  const operations = [ended(operation(0, "put", -1, null, 0, null)), ended(operation(1, "get", null, -1, 2, 3))];
  for (let at = 2; at < 21_000; at++) operations.push(ended(operation(at, "put", at, null, 2 * at, 2 * at + 1)));
  expect(history.check(operations).valid).toBe(true);
  operations.push(ended(operation(21_000, "get", null, 5, 50_000, 50_001)));
  expect(history.check(operations).valid).toBe(false);
});

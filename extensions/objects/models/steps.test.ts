// Tables of the refusals, steps and reads of this extension's models. The oracle in models.property.test.ts
// does not cover messages, state identities or impossible answers.
import { expect, test } from "vitest";
import type { JsonValue } from "../../../history/index.js";
import { resolveModel } from "../../../checker/models/index.js";
import { asked, isRead, refused, type Asked } from "../../../checker/testing/model-steps.js";

const notInteger = "a get answers an integer";
const refusals: readonly (readonly [model: string, row: Asked, message: string | null])[] = [
  ["set", ["get", 1, []], "a get takes no input"],
  ["set", ["get", null, 1], "a get answers the list of elements"],
  ["set", ["get", null, 1, "info"], null],
  ["set", ["get", null, []], null],
  ["set", ["contains", 1, 1], "contains answers true or false"],
  ["set", ["contains", 1, null, "info"], null],
  ["set", ["contains", 1, false], null],
  ["set", ["add", 1, 1], "add answers null, or whether it changed the set"],
  ["set", ["remove", 1, "x"], "remove answers null, or whether it changed the set"],
  ["set", ["remove", 1, "x", "info"], null],
  ["set", ["remove", 1, true], null],
  ["set", ["add", 1, null], null],
  ["set", ["put", 1, null], 'function "put" is not one of add, remove, contains, get'],
  ["counter", ["get", 1, 1], "a get takes no input"],
  ["counter", ["get", null, 0.5], notInteger],
  ["counter", ["get", null, null], notInteger],
  ["counter", ["get", null, null, "info"], null],
  ["counter", ["get", null, 1], null],
  ["counter", ["put", 1, null], 'function "put" is not one of add, get'],
  ["counter", ["add", "1", null], "add needs an integer as input"],
  ["counter", ["add", 1, "2"], "add answers null or the new value"],
  ["counter", ["add", 1, "2", "info"], null],
  ["counter", ["add", 1, 2], null],
  ["counter", ["add", 1, null], null],
  ["mutex", ["lock", null, null], 'function "lock" is not one of acquire, release'],
  ["mutex", ["acquire", null, false], "acquire answers null, true or {token}"],
  ["mutex", ["release", null, 1], "release answers null or true"],
  ["mutex", ["release", null, 1, "fail"], null],
  ["mutex", ["acquire", null, true], null],
  ["mutex", ["acquire", null, null], null],
  ["queue", ["enqueue", null, null], "enqueue needs an element other than null"],
  ["queue", ["enqueue", 1, null], null],
  ["queue", ["dequeue", 1, null], "a dequeue takes no input"],
  ["queue", ["dequeue", null, null], null],
  ["queue", ["push", 1, null], 'function "push" is not one of enqueue, dequeue'],
  ["unordered-queue", ["enqueue", null, null], "enqueue needs an element other than null"],
];

test.each(refusals)("%s: %j is refused as it should be", (model, row, message) => {
  expect(refused(model, row)).toBe(message);
});

const steps: readonly (readonly [model: string, initial: JsonValue, row: Asked, after: string])[] = [
  ["set", null, ["get", null, []], "{}"],
  ["set", [2, 1, 1], ["get", null, [1, 2]], "{1, 2}"],
  ["set", [1, 2], ["get", null, [1]], "illegal"],
  ["set", [1], ["get", null, [1, 1]], "illegal"],
  ["set", [1, 2], ["get", null, [1, 3]], "illegal"],
  ["set", [1], ["get", null, null, "info"], "{1}"],
  ["set", [1], ["contains", 1, true], "{1}"],
  ["set", [1], ["contains", 1, false], "illegal"],
  ["set", [1], ["contains", 2, false], "{1}"],
  ["set", [1], ["contains", 2, null, "info"], "{1}"],
  ["set", [3], ["add", 1, null], "{1, 3}"],
  ["set", [1], ["add", 1, null], "{1}"],
  ["set", [1], ["add", 1, true], "illegal"],
  ["set", [1], ["add", 1, false], "{1}"],
  ["set", [], ["add", 1, false], "illegal"],
  ["set", [], ["add", 1, false, "info"], "{1}"],
  ["set", [1, 2], ["remove", 1, true], "{2}"],
  ["set", [2], ["remove", 1, true], "illegal"],
  ["set", [2], ["remove", 1, null], "{2}"],
  ["counter", null, ["get", null, 0], "0"],
  ["counter", 3, ["get", null, 3], "3"],
  ["counter", 3, ["get", null, 4], "illegal"],
  ["counter", 3, ["get", null, null, "info"], "3"],
  ["counter", 3, ["add", 2, null], "5"],
  ["counter", 3, ["add", 2, 5], "5"],
  ["counter", 3, ["add", 2, 6], "illegal"],
  ["counter", 3, ["add", 2, 6, "info"], "5"],
  ["counter", 3, ["add", "x", null], "3"],
  ["mutex", null, ["acquire", "a", null], 'held by "a"'],
  ["mutex", false, ["acquire", null, null], "held by null"],
  ["mutex", "a", ["acquire", "b", null], "illegal"],
  ["mutex", "a", ["release", "a", null], "free"],
  ["mutex", "a", ["release", "b", null], "illegal"],
  ["mutex", null, ["release", "a", null], "illegal"],
  ["mutex", true, ["release", null, null], "free"],
  ["queue", [1, 2], ["dequeue", null, 1], '["2"]'],
  ["queue", [1, 2], ["dequeue", null, 2], "illegal"],
  ["queue", [1, 2], ["dequeue", null, null], "illegal"],
  ["queue", [], ["dequeue", null, null], "[]"],
  ["queue", null, ["dequeue", null, 1], "illegal"],
  ["queue", [1, 2], ["dequeue", null, null, "info"], '["2"]'],
  ["queue", [1], ["enqueue", 2, null], '["1","2"]'],
  ["unordered-queue", [2, 1], ["dequeue", null, 2], '["1"]'],
  ["unordered-queue", [2, 1], ["dequeue", null, 3], "illegal"],
  ["unordered-queue", [2], ["dequeue", null, null], "illegal"],
  ["unordered-queue", null, ["dequeue", null, null], "[]"],
  ["unordered-queue", [], ["dequeue", null, null, "info"], "[]"],
  ["unordered-queue", [2, 1, 1], ["dequeue", null, null, "info"], '["1","2"] or ["1","1"]'],
  ["unordered-queue", [3, 1], ["enqueue", 2, null], '["1","2","3"]'],
];

test.each(steps)("%s of %j: %j", (model, initial, row, after) => {
  expect(asked(model, initial, row)).toBe(after);
});

test.each<[string, Asked, boolean]>([
  ["set", ["get", null, []], true],
  ["set", ["contains", 1, true], true],
  ["set", ["add", 1, null], false],
  ["counter", ["get", null, 1], true],
  ["counter", ["add", 1, null], false],
  ["mutex", ["acquire", null, null], false],
  ["queue", ["dequeue", null, 1], false],
])("%s: %j changes nothing: %j", (model, row, expected) => {
  expect(isRead(model, row)).toBe(expected);
});

test("different states of a lock, a set or a queue have different identities", () => {
  const strings = (model: string, ...values: readonly JsonValue[]) =>
    resolveModel(model).open((opened) => values.map((value) => opened.identify(opened.initial(value))));
  expect(strings("mutex", null, "a", true)).toEqual(["", '"a"', "null"]);
  expect(strings("set", [2, "a", 1])).toEqual(['"a" 1 2']);
  expect(strings("queue", [2, "a"], null)).toEqual(['["2","\\"a\\""]', "[]"]);
});

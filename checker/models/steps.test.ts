// Tables of the built-in models' refusals, steps and reads. The oracle in models.property.test.ts
// does not cover messages, state identities or impossible answers.
import { describe, expect, test } from "vitest";
import type { JsonValue } from "../../history/index.js";
import { modelNamed, modelNames, resolveModel } from "./index.js";
import { asked, isRead, refused, type Asked } from "../testing/model-steps.js";

describe("a model is found by its name", () => {
  test("an unknown name is refused, with the known names", () => {
    expect(resolveModel("kv").name).toBe("kv");
    expect(modelNamed("nothing")).toBeNull();
    expect(() => resolveModel("nothing")).toThrow(`model "nothing" is not one of ${modelNames().join(", ")}`);
    expect(modelNames().slice(0, 4)).toEqual(["register", "cas-register", "kv", "kv-append"]);
  });
});

const casOutput = 'an answered cas needs {status: "ok" | "mismatch" | "not-found"} as output';
const deleteOutput = 'a delete answers null, {previous} or {status: "ok" | "not-found"}';
const refusals: readonly (readonly [model: string, row: Asked, message: string | null])[] = [
  ["register", ["get", 1, 1], "a get takes no input"],
  ["register", ["get", null, 1], null],
  ["register", ["put", 1, { status: "ok" }], "a put answers null or {previous}"],
  ["register", ["put", 1, { status: "ok" }, "fail"], null],
  ["register", ["put", 1, { status: "ok" }, "info"], null],
  ["register", ["put", 1, { previous: 1 }], null],
  ["register", ["put", 1, null], null],
  ["register", ["cas", { expected: 1, new: 2 }, { status: "ok" }], 'function "cas" is not one of get, put'],
  ["cas-register", ["delete", null, null], 'function "delete" is not one of get, put, cas'],
  ["cas-register", ["cas", { expected: 1, new: 2 }, { status: "ok" }], null],
  ["cas-register", ["cas", { expected: 1, new: 2 }, { status: "mismatch" }], null],
  ["cas-register", ["cas", { expected: 1, new: 2 }, { status: "not-found" }], null],
  ["cas-register", ["cas", { expected: 1, new: 2 }, { status: "perhaps" }], casOutput],
  ["cas-register", ["cas", { expected: 1, new: 2 }, null], casOutput],
  ["cas-register", ["cas", { expected: 1, new: 2 }, null, "info"], null],
  ["cas-register", ["cas", { expected: 1 }, { status: "ok" }], "a cas needs {expected, new} as input"],
  ["cas-register", ["cas", { new: 1 }, { status: "ok" }], "a cas needs {expected, new} as input"],
  ["kv", ["put", null, null], "a put needs a value other than null; delete removes one"],
  ["kv", ["put", 1, null], null],
  ["kv", ["get", 1, null], "a get takes no input"],
  ["kv", ["cas", { expected: 1, new: 2 }, null], casOutput],
  ["kv", ["append", "a", null], 'function "append" is not one of get, put, cas, delete'],
  ["kv", ["delete", 1, null], "a delete takes no input"],
  ["kv", ["delete", null, null], null],
  ["kv", ["delete", null, { previous: null }], null],
  ["kv", ["delete", null, { status: "ok" }], null],
  ["kv", ["delete", null, { status: "not-found" }], null],
  ["kv", ["delete", null, { status: "mismatch" }], deleteOutput],
  ["kv", ["delete", null, 1], deleteOutput],
  ["kv", ["delete", null, 1, "info"], null],
  ["kv-append", ["get", null, 1], "a get answers a text"],
  ["kv-append", ["get", null, 1, "info"], null],
  ["kv-append", ["get", null, "a"], null],
  ["kv-append", ["put", 1, null], "put needs a text as input"],
  ["kv-append", ["append", 1, null], "append needs a text as input"],
  ["kv-append", ["append", "a", null], null],
  ["kv-append", ["cas", "a", null], 'function "cas" is not one of get, put, append'],
];

test.each(refusals)("%s: %j is refused as it should be", (model, row, message) => {
  expect(refused(model, row)).toBe(message);
});

const steps: readonly (readonly [model: string, initial: JsonValue, row: Asked, after: string])[] = [
  ["register", 1, ["get", null, 1], "1"],
  ["register", 1, ["get", null, 2], "illegal"],
  ["register", 1, ["get", null, null, "info"], "1"],
  ["register", 1, ["put", 2, null], "2"],
  ["register", 1, ["put", 2, { previous: 1 }], "2"],
  ["register", 1, ["put", 2, { previous: 3 }], "illegal"],
  ["register", 1, ["put", 2, { previous: 3 }, "info"], "2"],
  ["cas-register", 1, ["cas", { expected: 1, new: 2 }, { status: "ok" }], "2"],
  ["cas-register", 1, ["cas", { expected: 3, new: 2 }, { status: "ok" }], "illegal"],
  ["cas-register", 1, ["cas", { expected: 1, new: 2 }, null, "info"], "2"],
  ["cas-register", 1, ["cas", { expected: 3, new: 2 }, null, "info"], "illegal"],
  ["cas-register", 1, ["cas", { expected: 3, new: 2 }, { status: "mismatch" }], "1"],
  ["cas-register", 1, ["cas", { expected: 1, new: 2 }, { status: "mismatch" }], "illegal"],
  ["cas-register", 1, ["cas", { expected: 3, new: 2 }, { status: "mismatch", observed: 1 }], "1"],
  ["cas-register", 1, ["cas", { expected: 3, new: 2 }, { status: "mismatch", observed: 4 }], "illegal"],
  ["cas-register", 1, ["cas", { expected: 3, new: 2 }, { status: "not-found" }], "illegal"],
  ["cas-register", null, ["cas", { expected: 3, new: 2 }, { status: "not-found" }], "null"],
  ["cas-register", { b: 1, a: 2 }, ["cas", { expected: { a: 2, b: 1 }, new: 2 }, { status: "ok" }], "2"],
  ["kv", 1, ["delete", null, null], "null"],
  ["kv", 1, ["delete", null, null, "info"], "null"],
  ["kv", 1, ["delete", null, { previous: 1 }], "null"],
  ["kv", 1, ["delete", null, { previous: 2 }], "illegal"],
  ["kv", 1, ["delete", null, { previous: 2 }, "info"], "null"],
  ["kv", 1, ["delete", null, { status: "ok" }], "null"],
  ["kv", null, ["delete", null, { status: "ok" }], "illegal"],
  ["kv", 1, ["delete", null, { status: "not-found" }], "illegal"],
  ["kv", null, ["delete", null, { status: "not-found" }], "null"],
  ["kv", 1, ["put", 2, null], "2"],
  ["kv-append", null, ["get", null, ""], ""],
  ["kv-append", "a", ["get", null, "a"], "a"],
  ["kv-append", "a", ["get", null, "b"], "illegal"],
  ["kv-append", "a", ["get", null, null, "info"], "a"],
  ["kv-append", "a", ["append", "b", null], "ab"],
  ["kv-append", "a", ["put", "b", null], "b"],
];

test.each(steps)("%s of %j: %j", (model, initial, row, after) => {
  expect(asked(model, initial, row)).toBe(after);
});

test.each<[string, Asked, boolean]>([
  ["register", ["get", null, 1], true],
  ["register", ["put", 1, null], false],
  ["cas-register", ["cas", { expected: 1, new: 2 }, { status: "ok" }], false],
  ["cas-register", ["cas", { expected: 1, new: 2 }, { status: "mismatch" }], true],
  ["cas-register", ["cas", { expected: 1, new: 2 }, { status: "mismatch" }, "info"], false],
  ["kv", ["delete", null, { status: "not-found" }], true],
  ["kv", ["delete", null, { status: "not-found" }, "info"], false],
  ["kv", ["delete", null, { status: "ok" }], false],
  ["kv", ["get", null, 1], true],
  ["kv", ["put", 1, null], false],
  ["kv-append", ["get", null, "a"], true],
  ["kv-append", ["append", "a", null], false],
])("%s: %j changes nothing: %j", (model, row, expected) => {
  expect(isRead(model, row)).toBe(expected);
});

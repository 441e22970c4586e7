import { describe, expect, test } from "vitest";
import type { JsonValue } from "../../history/index.js";
import { check } from "../check.js";
import { defineModel } from "../models/define-model.js";
import {
  describeObservations,
  failed,
  timedOut,
  inTurn,
  judged,
  type OperationRow,
} from "../testing/observation-suite.js";

const cell = defineModel<JsonValue>({
  name: "cell",
  initial: (value) => value,
  step: (state, { function: name, input, output, outcome }) =>
    name === "store" ? { state: input } : outcome === "info" || output === state ? { state } : "illegal",
});

describeObservations([
  ["register", "register", ["put", 1], ["get"], ["get", null, 1]],
  ["cas-register", "cas-register", ["put", 1], ["get"], ["get", null, 1]],
  ["kv", "kv", ["put", 1], ["get"], ["get", null, 1]],
  ["kv-append", "kv-append", ["append", "a", "a"], ["get", null, ""], ["get", null, "a"]],
  ["a user's model", cell, ["store", 1], ["load"], ["load", null, 1]],
]);

test.each<readonly [string, string, OperationRow]>([
  ["a cas", "cas-register", ["cas", { expected: null, new: 1 }, { status: "ok" }]],
  ["a put that answers the previous value", "register", ["put", 1, { previous: null }]],
])("%s is an observation", (_, model, step) => {
  expect(judged(model, step).valid).toBe(true);
});

test("a delete that finds nothing is an observation, but no write", () => {
  const missing: OperationRow = ["delete", null, { status: "not-found" }];
  expect([judged("kv", missing).valid, judged("kv", ["put", 1], ["delete"], missing).valid]).toEqual(["unknown", true]);
});

test("writes of the initial value show nothing", () => {
  expect(judged("register", ["put", null], ["get"]).unknown[0]?.message).toContain("wrote the initial value null");
  expect(judged("register", ["put", 1], ["put", null], ["get"]).valid).toBe(true);
});

test("a violation stays one if all reads precede all writes", () => {
  expect(judged("register", ["get", null, 7], ["put", 1]).valid).toBe(false);
});

test("the reason counts the reads that got no answer", async () => {
  const history = inTurn([
    ["put", 1],
    ["get", null, null, failed],
    ["get", null, null, timedOut],
  ]);
  const { unknown } = await check(history, "register");
  expect(unknown[0]?.message).toMatch(/^no read was answered \(1 failed, 1 indeterminate\)/);
});

describe("a user's model", () => {
  const counting = (step: (count: number, name: string, output: JsonValue) => number | null, more = {}) =>
    defineModel<number>({
      name: "counting",
      initial: () => 0,
      step(count, { function: name, output }) {
        const state = step(count, name, output);
        return state === null ? "illegal" : { state };
      },
      ...more,
    });

  test("observes by an operation without an answer that some state refuses", () => {
    const semaphore = counting((count) => (count < 3 ? count + 1 : null));
    expect(judged(semaphore, ["acquire"], ["acquire"]).valid).toBe(true);
  });

  test("observes by a read that may lag, but must not be ahead", () => {
    const lagging = counting((count, name, output) =>
      name === "add" ? count + 1 : Number(output) > count ? null : count,
    );
    expect(judged(lagging, ["add"], ["read", null, 0]).valid).toBe(true);
  });

  test("observes nothing if it accepts every answer, unless it says so", () => {
    const careless = (more = {}) => counting((count, name) => (name === "add" ? count + 1 : count), more);
    const steps: OperationRow[] = [["add"], ["read", null, 5]];
    expect(judged(careless(), ...steps).valid).toBe("unknown");
    expect(judged(careless({ observes: () => true }), ...steps).valid).toBe(true);
  });
});

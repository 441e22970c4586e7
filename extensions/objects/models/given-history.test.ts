// What the records of a user mean for the models of this extension.
import { expect, test } from "vitest";
import { check } from "../../../checker/index.js";

const done = (at: number, name: string, input: unknown, output: unknown, more: object = {}) => ({
  process: at,
  function: name,
  input,
  output,
  callNs: 10 * at,
  returnNs: 10 * at + 5,
  ...more,
});
const answer = async (history: readonly object[], model: string) => {
  const { valid, unknown } = await check(history as never, model);
  return unknown[0]?.message ?? valid;
};

test("a dequeue that fails because the queue is empty has answered", async () => {
  const failed = done(1, "dequeue", null, null, { outcome: "fail", error: "empty" });
  expect(await answer([done(0, "enqueue", 1, null), failed], "queue")).toBe(false);
  expect(await answer([done(0, "enqueue", 1, false)], "queue")).toMatch(/counts as ok, but answers false/);
});

test("a counter is null before its first add, and not after it", async () => {
  const history = [done(0, "get", null, null), done(1, "add", 2, null)];
  expect(await answer([...history, done(2, "get", null, 2)], "counter")).toBe(true);
  expect(await answer([...history, done(2, "get", null, null)], "counter")).toBe(false);
});

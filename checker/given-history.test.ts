// What a caller in JavaScript may hand to `check`, and what it cannot judge.
import { expect, test } from "vitest";
import { readHistory } from "../extensions/formats/read-history.js";
import { check } from "./check.js";

const done = (at: number, name: string, input: unknown, output: unknown, more: object = {}) => ({
  process: at,
  function: name,
  input,
  output,
  callNs: 10 * at,
  returnNs: 10 * at + 5,
  ...more,
});
const answer = async (history: readonly object[], model = "cas-register") => {
  const { valid, unknown } = await check(history as never, model);
  return unknown[0]?.message ?? valid;
};
class Point {
  constructor(readonly x: number) {}
}
const cycle: unknown[] = [];
cycle.push(cycle);

test.each([
  [new Date(1), "an instance of Date"],
  [new Set([1]), "an instance of Set"],
  [{ inner: [new Map()] }, "an instance of Map"],
  [new Point(1), "an instance of Point"],
  [1n, "a bigint"],
  [NaN, "NaN"],
  [[undefined], "undefined"],
  [cycle, "a cycle"],
  [{ [Symbol("a")]: 1 }, "a field that is named by a symbol"],
])("a value that is not JSON is named, wherever it is: %#", async (value, found) => {
  const message = expect.stringContaining(`must hold only JSON values, and holds ${found}`) as string;
  expect(await answer([done(0, "put", value, null), done(1, "get", null, 1)])).toEqual(message);
  expect(await answer([done(0, "put", 1, null), done(1, "get", null, value)])).toEqual(message);
  expect(await answer([done(0, "put", 1, null, { key: value })])).toEqual(message);
  expect((await check([], "register", { initial: value as never })).unknown).toMatchObject([{ message }]);
});

test.each([
  [{ input: undefined }, /`input` of a put is undefined/],
  [{ outcome: "OK" }, /`outcome` must be "ok", "fail" or "info", found OK/],
  [{ error: "timed out" }, /its field `error` says otherwise/],
  [{ status: "rolled back" }, /its field `status` says otherwise/],
  [{ ok: false }, /its field `ok` says otherwise/],
  [{ type: "fail" }, /its field `type` says otherwise/],
  [{ output: { previous: null, success: false } }, /no model judges the field "success"/],
  [{ key: "x" }, /`key` is missing, while others have one/],
])("a put with %j is not taken for a plain success", async (more, message) => {
  expect(await answer([done(0, "put", 1, null, more), done(1, "get", null, 1)])).toMatch(message);
});

test("an event of a misspelt type is not passed over", async () => {
  const call = { type: "invoke", time: 0, process: 0, function: "get", key: null, input: null };
  expect(await answer([call, { ...call, type: "OK", output: 7 }])).toMatch(/^event 1: `type` must be/);
});

test("a file that can mean two things gets no verdict that only one of them has", async () => {
  const line = (type: string, f: string, value: string, time: number) =>
    `{:type :${type}, :process ${f.length}, :f :${f}, :value ${value}, :time ${time}}`;
  const lines = [line("invoke", "write", "1", 1), line("ok", "write", "1", 8), line("invoke", "read", "nil", 2)];
  const document = readHistory([...lines, line("ok", "read", "nil", 3)].join("\n"));
  expect(await answer(document as never)).toMatch(/--order times/);
});

test("an undefined field is a field that is left out", async () => {
  const put = done(0, "put", { a: 1, b: undefined }, null);
  expect(await answer([put, done(1, "get", null, { a: 1 })])).toBe(true);
  expect(await answer([put, done(1, "get", null, { b: undefined })])).toBe(false);
});

test("what is no history is named, and a misspelt option is not passed over", async () => {
  expect(await answer(readHistory("{:type") as never)).toMatch(/^line 1/);
  expect(await answer(new Set() as never)).toMatch(/^a history is an array/);
  await expect(check([], "register", { initialValue: 0 } as never)).rejects.toThrow('option "initialValue"');
});

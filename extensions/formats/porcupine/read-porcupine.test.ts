// Porcupine's operations, as programs in Go marshal them.
import { expect, test } from "vitest";
import { read, refusal, rows } from "../testing/read.js";

const operation = (ClientId: number, Call: number | string, Return: number | string, Input: unknown, Output: unknown) =>
  JSON.stringify({ ClientId, Input, Call: "CALL", Output, Return: "RETURN" })
    .replace('"CALL"', String(Call))
    .replace('"RETURN"', String(Return));

test("keys, strings and numbers for functions, as in its key-value store", () => {
  const lines = [
    operation(0, 10, 20, { Op: 1, Key: "x", Value: "a" }, { Value: "" }),
    operation(1, 15, 40, { Op: 2, Key: "x", Value: "b" }, { Value: "" }),
    operation(0, 30, 50, { Op: 0, Key: "x", Value: "" }, { Value: "ab" }),
  ];
  for (const text of [lines.join("\n"), `[${lines.join(",\n ")}]`]) {
    const document = read(text);
    expect(document).toMatchObject({
      format: "porcupine",
      model: "kv-append",
      initial: "",
      reading: { keyed: "yes", clock: "times", leftOut: [] },
    });
    expect(rows(document)).toEqual([
      ["put", "x", "a", null, "ok", 10, 20],
      ["append", "x", "b", null, "ok", 15, 40],
      ["get", "x", null, "ab", "ok", 30, 50],
    ]);
    expect(document.placeOf(document.operations[2]?.callEvent ?? 0).line).toBe(3);
  }
});

test("events in their order", () => {
  const event = (Id: number, Kind: boolean, Value: unknown) => ({ ClientId: Id, Kind, Value, Id });
  const events = [
    event(0, false, { op: "put", value: 1 }),
    event(1, false, { op: "get" }),
    event(0, true, null),
    event(1, true, 1),
    event(2, false, { op: "put", value: 2 }),
  ];
  const document = read(JSON.stringify(events));
  expect(document.reading.clock).toBe("events");
  expect(rows(document)).toEqual([
    ["put", null, 1, null, "ok", 1, 3],
    ["get", null, null, 1, "ok", 2, 4],
    ["put", null, 2, null, "info", 5, null],
  ]);
});

test.each([
  [{ op: "PUT", value: 7 }, {}, ["put", null, 7, null]],
  [{ Type: "write", Value: 7 }, null, ["put", null, 7, null]],
  [{ op: false, value: 7 }, 0, ["put", null, 7, null]],
  [{ op: true, value: 0 }, 7, ["get", null, null, 7]],
  [{ kind: "Get", k: 3 }, { val: 7 }, ["get", 3, null, 7]],
  [{ op: 0, arg1: 0, arg2: 0 }, { exists: false, value: 0 }, ["get", null, null, null]],
  [{ op: 2, arg1: 1, arg2: 2 }, { ok: true }, ["cas", null, { expected: 1, new: 2 }, { status: "ok" }]],
  [{ op: "cas", old: 1, new: 2 }, false, ["cas", null, { expected: 1, new: 2 }, { status: "mismatch" }]],
])("%j answering %j", (input, output, expected) => {
  expect(rows(read(operation(0, 1, 2, input, output)))).toEqual([[...expected, "ok", 1, 2]]);
});

test("an output marked unknown, or a return at the end of time, gives an indeterminate outcome", () => {
  const put = { Op: "put", Value: 1 };
  for (const text of [
    operation(0, 1, 2, put, { Unknown: true }),
    operation(0, 1, 2, put, { Err: "context deadline exceeded" }),
    operation(0, 1, "9223372036854775807", put, {}),
  ])
    expect(rows(read(text))).toEqual([["put", null, 1, null, "info", 1, null]]);
});

test("operations that touch are concurrent, also those of one client", () => {
  const document = read(
    [operation(0, 1, 5, { op: "put", value: 1 }, {}), operation(0, 5, 9, { op: "get" }, 1)].join("\n"),
  );
  expect(document.operations.map(({ process, callNs, returnNs }) => [process, callNs, returnNs])).toEqual([
    [0, 1, 5],
    [1000, 5, 9],
  ]);
});

test("nanoseconds since 1970 are counted from the first call", () => {
  const text = operation(0, "1761225307057190246", "1761225307057190250", { op: "get" }, 1);
  expect(rows(read(text))[0]?.slice(5)).toEqual([0, 4]);
});

test.each([
  [
    operation(0, 1, 2, { op: "fly" }, 1),
    /line 1, column 1: expected an "Input" with an "Op" that is read, write, cas or append/,
  ],
  [operation(0, 1, 2, { op: "constructor" }, 1), /expected an "Input" with an "Op"/],
  [operation(0, 1, 2, { op: "cas", old: 1, new: 2 }, {}), /expected the "Output" of a cas to say whether it wrote/],
  [operation(0, 3, 2, { op: "get" }, 1), /it returns at 2, before its call at 3/],
  ['{"Call": 1, "Return": 2}', /expected \{"ClientId"/],
])("%s is refused", (text, message) => {
  expect(refusal(text)).toMatch(message);
});

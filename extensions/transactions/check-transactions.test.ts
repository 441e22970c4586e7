// The public entry for transactions: the forms of a history, budgets, abort and progress.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { MalformedHistory } from "../../history/index.js";
import { readHistory } from "../formats/read-history.js";
import { readTransactions } from "../formats/read-transactions.js";
import { checkTransactions } from "./check-transactions.js";
import type { IsolationLevel } from "../../checker/common/isolation.js";
import { written } from "./testing/written-transactions.js";

const writeSkew = written("r y, a x 1 | r x, a y 1");
const withoutTimes = (text: string) => written(text).map(({ process, steps }) => ({ process, steps }));

test("a valid history has an order of its committed transactions, and says what it assumes", async () => {
  const { valid, order, assumed } = await checkTransactions(written("r x 1 | info: a x 1 | info: a x 2 | fail: a x 3"));
  expect([valid, [...(order ?? [])]]).toEqual([true, [1, 0]]);
  expect(assumed).toEqual([
    "Every list is empty at first.",
    "An indeterminate transaction counts as committed if a read shows one of its writes (1 of 2).",
  ]);
});

test("without times, a level with real time is unknown unless a weaker one is broken", async () => {
  expect(await checkTransactions(withoutTimes("a x 1 | r x"))).toMatchObject({
    valid: "unknown",
    levels: { "strong-session-serializable": true },
    unknown: [{ code: "not-applicable" }],
  });
  expect((await checkTransactions(withoutTimes("a x 1 | c0: r x"), { onlyLevel: true })).valid).toBe(false);
});

test("transactions may be listed in any order, and are numbered by their calls", async () => {
  const { violations } = await checkTransactions(written("2-3: a x 1 | 4-5: r x | 0-9: a y 1"));
  expect(violations[0]?.operations).toEqual([2, 1]);
});

test.each([
  ["times for only some transactions", [...writeSkew, ...withoutTimes("c7: r x")]],
  ["a return without a call", withoutTimes("r x").map((one) => ({ ...one, returnNs: 5 }))],
  ["times that are texts", writeSkew.map((one) => ({ ...one, callNs: "1", returnNs: "2" }) as never)],
  ["an outcome under another name", withoutTimes("a x 1 | r x").map((one) => ({ ...one, result: "fail" }))],
  ["answers beside the steps", withoutTimes("a x 1 | r x").map((one) => ({ ...one, output: [["r", "x", [1]]] }))],
  ["a return before its call", written("3-1: a x 1")],
  ["a client with two open transactions", written("0-5: a x 1 | c0 1-2: r x")],
])("a history with %s is malformed", async (_, history) => {
  expect(await checkTransactions(history)).toMatchObject({ valid: "unknown", unknown: [{ code: "malformed" }] });
});

test("a search that exceeds its budget is unknown", async () => {
  const history = written("r y, a x 1, a z 1 | r x, a y 1, a z 2");
  const result = await checkTransactions(history, { level: "snapshot-isolation", budget: { configurations: 0 } });
  expect(result).toMatchObject({ valid: "unknown", unknown: [{ code: "budget" }] });
});

test("progress counts the decided levels, and a signal aborts between them", async () => {
  const decided: number[] = [];
  await checkTransactions(writeSkew, { onProgress: ({ levelsDecided }) => decided.push(levelsDecided) });
  expect(decided).toEqual([0, 1, 2, 4, 17]);
  const controller = new AbortController();
  const onProgress = () => controller.abort(new Error("enough"));
  await expect(checkTransactions(writeSkew, { signal: controller.signal, onProgress })).rejects.toThrow("enough");
});

test("the document of readTransactions is a history too, of the model that it was read with", async () => {
  const document = readTransactions(Buffer.from("r(1,7,0,0)"));
  if (document === null || document instanceof Error) throw new Error("not read");
  expect((await checkTransactions(document)).class).toBe("garbage");
  expect((await checkTransactions(document, { model: "list-append" })).unknown).toMatchObject([{ code: "malformed" }]);
});

test("an unknown level is refused", async () => {
  await expect(checkTransactions(writeSkew, { level: "acid" as IsolationLevel })).rejects.toThrow('level "acid"');
});

test("a level has Elle's names too, and a misspelt option is refused", async () => {
  expect((await checkTransactions(writeSkew, { level: "PL-SI" as never })).level).toBe("snapshot-isolation");
  await expect(checkTransactions(writeSkew, { isolation: "causal" } as never)).rejects.toThrow('option "isolation"');
});

test("a misspelt model is refused", async () => {
  await expect(checkTransactions(writeSkew, { model: "list" as never })).rejects.toThrow(
    'model "list"; the known models are',
  );
});

test.each([
  ["a Date", new Date(1), "unknown"],
  ["an instance of a class", new AbortController(), "unknown"],
  ["NaN", [NaN], "unknown"],
  ["undefined", [undefined], "unknown"],
  ["a plain object", { list: [1, "a", true, null] }, true],
])("only JSON passes in steps, operations, events and the initial value: %s", async (_, value, valid) => {
  const steps = [
    ["w", "x", value],
    ["r", "x", value],
  ];
  const call = { process: 0, function: "transaction", key: null, input: steps };
  const forms = [
    [{ process: 0, steps, callNs: 0, returnNs: 1 }],
    [{ ...call, output: steps, callNs: 0, returnNs: 1 }],
    [
      { ...call, type: "invoke", time: 0 },
      { ...call, type: "ok", time: 1, output: steps },
    ],
  ];
  const results = await Promise.all([
    ...forms.map((form) => checkTransactions(form as never)),
    checkTransactions(written("w x 1 | r x 1"), { initial: value as never }),
  ]);
  const unknown = valid === true ? [] : [{ message: expect.stringContaining("only JSON values") as string }];
  for (const result of results) expect(result).toMatchObject({ valid, unknown });
});

const folder = join(import.meta.dirname, "../../test/histories/transactions");

test("the recorded histories get their known verdicts", async () => {
  const [header = [], ...rows] = readFileSync(join(folder, "expected.tsv"), "utf8")
    .trim()
    .split("\n")
    .map((line) => line.split("\t"));
  expect(rows).not.toEqual([]);
  for (const row of rows) {
    const document = readHistory(readFileSync(join(folder, row[0] ?? ""), "utf8"));
    if (document instanceof MalformedHistory) throw document;
    const result = await checkTransactions(document);
    expect([
      row[0],
      ...header.slice(1, -1).map((level) => String(result.levels[level as IsolationLevel])),
      result.class,
    ]).toEqual(row);
  }
});

test("a transaction without steps gives its past to no other client", async () => {
  const [first, reader] = withoutTimes("w x 1, w y 2 | r y, w x 5");
  const history = [first, reader, { process: first?.process, steps: [] }];
  expect((await checkTransactions(history as never, { level: "causal" })).valid).toBe(true);
});

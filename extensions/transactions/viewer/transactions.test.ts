// Tests the layout of counterexamples, and transactions as operations of the timeline.
import { expect, test } from "vitest";
import type { MicroOperation } from "../../../history/index.js";
import { encodePayload } from "../../../reports/encode-payload.js";
import { unpackSections } from "../../../reports/encoding/pack-sections.js";
import { textWidth } from "../../../reports/picture/shapes.js";
import { ring, sampleTransactions } from "../testing/sample-transactions.js";
import { labelOf } from "../../../reports/viewer/src/describe-operation.js";
import { decodeRun } from "../../../reports/viewer/src/run.js";
import { search } from "../../../reports/viewer/src/search.js";
import { historyFile } from "../../../reports/viewer/src/timeline/history-file.js";
import { operationsInView } from "../../../reports/viewer/src/timeline/rows.js";
import { conclusionOf, layOutCycle, stepStyle, type Area } from "./layout.js";
import { formatterOf } from "../../../reports/viewer/src/steps.js";
import { counterexampleOf, type Counterexample } from "../counterexample.js";

const loaded = (example: Counterexample) => decodeRun(unpackSections(encodePayload(sampleTransactions(example))));
const upTo = (length: number): number[] => Array.from({ length }, (_, place) => place + 1);
const overlap = (a: Area, b: Area): boolean =>
  a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height;

function withSteps(...steps: readonly (readonly MicroOperation[])[]): Counterexample {
  const example = ring(steps.length);
  return { ...example, transactions: example.transactions.map((one) => ({ ...one, steps: steps[one.index] ?? [] })) };
}

test.each([280, 759, 760, 1120])("at a width of %i, boxes and reasons stay inside the picture and apart", (width) => {
  for (const example of [ring(2), ring(30), ring(3, "long ".repeat(60)), { ...ring(4), edges: ring(2).edges }]) {
    const { boxes, arrows, captions, height } = layOutCycle(example, width, 8);
    const areas = [...boxes, ...captions, ...arrows.map(({ label }) => label)];
    expect(areas.filter((a) => a.x < 0 || a.y < 0 || a.x + a.width > width || a.y + a.height > height)).toEqual([]);
    expect(areas.filter((a) => areas.some((b) => a !== b && overlap(a, b)))).toEqual([]);
    for (const row of boxes.flatMap(({ rows }) => rows))
      for (const line of row.lines) expect(textWidth(line, stepStyle)).toBeLessThan(row.width);
  }
});

test("an arrow joins the two steps that conflict, and the read names what it misses", () => {
  const { boxes, arrows } = layOutCycle(ring(2), 900, 8);
  const rowAt = (y: number) => boxes.flatMap(({ rows }) => rows).find((row) => row.y < y && y < row.y + row.height);
  expect(arrows.map(({ fromY, toY }) => [rowAt(fromY)?.lines[0], rowAt(fromY)?.note, rowAt(toY)?.lines[0]])).toEqual([
    ["read k1 = []", "misses 2", "append 2 to k1"],
    ["read k0 = []", "misses 1", "append 1 to k0"],
  ]);
});

test("a long cycle folds its end into one box and still closes", () => {
  const { boxes, arrows } = layOutCycle(ring(30), 900, 3);
  expect(boxes.map(({ footer }) => footer)).toEqual(["", "", "", "27 more transactions"]);
  expect(arrows.map(({ edge }) => edge.to)).toEqual([1, 2, 3, 0]);
  expect(conclusionOf(ring(30))).toContain("… before AD before A:");
});

test("only a cycle is called a cycle, and its supporting transactions get a caption", () => {
  const supported = { ...ring(3), edges: ring(2).edges };
  expect(conclusionOf(supported)).toContain("A before B before A:");
  expect(layOutCycle(supported, 900, 8).captions).toHaveLength(1);
  for (const edges of [[], ring(2).edges.slice(1)]) {
    expect(conclusionOf({ ...supported, edges })).toBe("");
    expect(layOutCycle({ ...supported, edges }, 900, 8).captions).toEqual([]);
  }
});

test("a long list keeps its end and the elements that the picture's transactions appended to it", () => {
  const example = withSteps(
    [["r", "x", upTo(90)]],
    [
      ["append", "y", 30],
      ["append", "x", 7],
    ],
  );
  expect(layOutCycle(example, 900, 8).boxes[0]?.rows[0]?.lines).toEqual(["read x = […, 7, …, 89, 90]"]);
});

test("a read that proves the order of two appends says so", () => {
  const { verdict } = sampleTransactions(
    withSteps(
      [
        ["append", "x", 1],
        ["append", "y", 4],
      ],
      [
        ["append", "x", 2],
        ["append", "y", 3],
      ],
      [
        ["r", "x", [1, 2]],
        ["r", "y", [3, 4]],
      ],
    ),
  );
  const { boxes } = layOutCycle(verdict.violations.map(counterexampleOf)[0] ?? ring(0), 900, 8);
  expect(boxes[2]?.rows.map(({ note }) => note)).toEqual(["1 before 2", "3 before 4"]);
});

test("a long list keeps a value that no transaction appended", () => {
  const appends = upTo(5).map((value) => ["append", "x", value] as const);
  const { verdict } = sampleTransactions(withSteps([["r", "x", [99, ...upTo(5)]]], appends));
  const { boxes } = layOutCycle(verdict.violations.map(counterexampleOf)[0] ?? ring(0), 900, 8);
  expect(boxes[0]?.rows[0]?.lines).toEqual(["read x = [99, …, 4, 5]"]);
});

test.each([280, 900])("at a width of %i, long keys and values that differ only in their middle stay apart", (width) => {
  const long = (digit: number): string => `${"account:".repeat(5)}100${digit}${":available".repeat(5)}`;
  const example = withSteps(
    [1, 2].map((digit) => ["r", `account:100${digit}:available_balance`, []]),
    [1, 2].map((digit) => ["append", "x", long(digit)]),
    [["r", "x", [long(2), long(1)]]],
  );

  const texts = layOutCycle(example, width, 8).boxes.flatMap(({ rows }) => rows.map(({ lines }) => lines.join("")));
  expect(texts.map((text) => text.match(/100\d/g)?.join())).toEqual(["1001", "1002", "1001", "1002", "1002,1001"]);
});

test("the summary says that the anomalies are examples of those in the history", () => {
  expect(loaded(ring(2)).payload.summary.violations).toEqual({
    listed: 1,
    partial: true,
    notes: [expect.stringContaining("The history may have more.")],
  });
});

test("a read without an answer shows no value", () => {
  expect([false, true].map((isAnswered) => formatterOf([]).stepText(["r", 5, null], isAnswered))).toEqual([
    "read key 5",
    "read key 5 = null",
  ]);
});

test("the search and the filter find a transaction by each of its keys, and the export keeps its key null", async () => {
  const run = loaded(ring(4));
  const view = { fromNs: 0, toNs: run.endNs, key: run.operations.keys.indexOf('"k2"') };
  expect(await search(run, "key:k2", new AbortController().signal)).toEqual(Int32Array.of(1, 2));
  expect(operationsInView(run.operations, view)).toEqual([1, 2]);
  const file = historyFile(run, [1], "their keys", run.endNs);
  expect(file.ok && file.text.match(/"key":null/g)).toHaveLength(8);
  expect(file.ok && file.text).toContain('"consistency":"serializable"');
});

test("a transaction whose answer is cut for the page still shows all its steps", () => {
  const run = loaded(
    withSteps([
      ["r", "x", []],
      ["r", "y", upTo(900)],
      ["append", "x", 1],
    ]),
  );
  expect(labelOf(run, 0)).toBe("read x = []; read y; append 1 to x");
});

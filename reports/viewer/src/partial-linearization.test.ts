// Tests that the drawn linearization points are possible, and that a write that did not match sets no value.
import { expect, test } from "vitest";
import { encodePayload } from "../../encode-payload.js";
import { unpackSections } from "../../encoding/pack-sections.js";
import { sampleRun } from "../../testing/sample-run.js";
import { written } from "./core.js";
import { decodeRun } from "./run.js";
import { orderRows } from "./partial-linearization.js";

const run = decodeRun(unpackSections(encodePayload(sampleRun({ outcome: "valid", loadSeconds: 12 }))));
const { operations } = run;

test("an order's moments lie in their intervals and go on in time, and its values are the key's", () => {
  const [first] = run.keyRows;
  const order = [...(first?.linearization ?? [])].slice(0, 60);
  expect(order.length).toBe(60);
  const rows = orderRows(run, { order, before: 0, state: "", notPlaced: [] }, 20);
  expect(rows.map(({ position }) => position)).toEqual(Array.from({ length: 20 }, (_, index) => 41 + index));
  for (const [index, { from, to, point, operation, value }] of rows.entries()) {
    expect(point).toBeGreaterThanOrEqual(Math.max(from, rows[index - 1]?.point ?? 0));
    expect(point).toBeLessThanOrEqual(to);
    const isRead = operations.functions[operations.function[operation] ?? 0] === "get";
    if (isRead && operations.outcome[operation] === 0) expect(value).toBe(operations.output(operation));
  }
});

test("a cas that did not match wrote nothing", () => {
  const rows = Array.from({ length: operations.count }, (_, row) => row);
  const cas = rows.filter((row) => operations.functions[operations.function[row] ?? 0] === "cas");
  const refused = cas.filter((row) => operations.output(row)?.includes("mismatch"));
  const done = cas.filter((row) => operations.output(row) === '{"status":"ok"}');
  expect(refused.length).toBeGreaterThan(0);
  expect(done.length).toBeGreaterThan(0);
  expect(refused.map((row) => written(run, row)).filter((value) => value !== null)).toEqual([]);
  expect(done.every((row) => written(run, row) !== null)).toBe(true);
});

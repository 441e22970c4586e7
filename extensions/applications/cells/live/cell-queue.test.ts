import { expect, test } from "vitest";
import type { Breakage } from "../cell.js";
import type { PlacedCell } from "../matrix/attempts.js";
import { hit, steps } from "../testing/made-up-matrix.js";
import { CellQueue } from "./cell-queue.js";

const at = (how: Breakage, more: Partial<PlacedCell> = {}): PlacedCell => ({
  way: 0,
  cell: { hits: [hit(steps.claim, how)] },
  ...more,
});
const ample = { untilMs: 1e6, targetMs: 1e6 };

function batchesOf(queue: CellQueue, nowMs: number, cellMs: number): readonly string[] {
  const batch = queue.take(nowMs, cellMs);
  if (batch === null || batch.length === 0) return [];
  return [batch.map(({ cell }) => cell.hits.at(-1)?.how).join(), ...batchesOf(queue, nowMs, cellMs)];
}

const mixed = [at("error-answer"), at("request-lost"), at("other-error"), at("answer-lost"), at("killed-before")];

test("on a quick way, each cell has its own control, and the kills come first", () => {
  expect(batchesOf(new CellQueue(mixed, ample, 0), 0, 100)).toEqual([
    "killed-before",
    "request-lost",
    "answer-lost",
    "error-answer",
    "other-error",
  ]);
});

test("on a slow way, only harmless hits share a control, unless the time is short", () => {
  const hurried = { untilMs: 1e6, targetMs: 1_000 };

  expect(batchesOf(new CellQueue(mixed, ample, 0), 0, 1_000).slice(1)).toEqual([
    "request-lost",
    "answer-lost",
    "error-answer,other-error",
  ]);
  expect(batchesOf(new CellQueue(mixed, hurried, 0), 0, 1_000)[1]).toBe("request-lost,answer-lost");
});

test("the kills leave time for the other cells, and only repeats begin after the end", () => {
  const cells = [at("killed-before"), at("error-answer"), at("request-lost", { isRepeat: true })];
  const queueOf = () => new CellQueue(cells, { untilMs: 10_000, targetMs: 10_000 }, 0);
  const late = queueOf();

  expect(batchesOf(queueOf(), 7_000, 100)).toEqual(["error-answer", "request-lost"]);
  expect(batchesOf(late, 11_000, 100)).toEqual(["request-lost"]);
  expect(late.left).toHaveLength(2);
});

test("two cells that break a sweep do not begin together", () => {
  const cells = (["error-answer", "error-answer"] as const).map((how) => ({
    way: 0,
    cell: { hits: [hit(steps.mail, "error-answer"), hit("sweeper>queue LPUSH jobs", how)] },
    secondAfterMs: 4_000,
  }));
  const queue = new CellQueue(cells, ample, 0);

  expect([batchesOf(queue, 0, 1_000), batchesOf(queue, 2_000, 1_000)]).toEqual([["error-answer"], ["error-answer"]]);
});

test("a race of two webhooks shares its control with no other cell, even on a slow way", () => {
  const cells = (["webhook-twice", "webhook-early", "webhook-at-once", "webhook-at-once"] as const).map((how) =>
    at(how),
  );

  expect(batchesOf(new CellQueue(cells, ample, 0), 0, 2_000)).toEqual([
    "webhook-twice,webhook-early",
    "webhook-at-once",
    "webhook-at-once",
  ]);
});

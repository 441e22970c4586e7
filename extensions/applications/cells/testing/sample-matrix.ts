// A made-up run with a matrix, for the tests of its page. The worker loses an id if it is killed before it charges that.
import { operation } from "../../../../checker/testing/builders.js";
import type { HistoryEvent } from "../../../../history/index.js";
import type { ReportInput } from "../../../../reports/index.js";
import { call, failedId, request, sampleApplication, take, work } from "../../testing/sample-application.js";
import type { Cell, Hit } from "../cell.js";
import { hitLanded, matrixJudged, type CellFind, type CellResult } from "../events.js";
import { hit, lost, stepOf } from "./made-up-matrix.js";

export const doneKind = "UPDATE jobs SET done /* <img src=x onerror=alert(1)> postgres://app:hunter2secret@db/shop */";
const steps = { take: "worker>db COMMIT", charge: "worker POST /charges", done: `worker>db ${doneKind}` };
const kill = hit(steps.charge, "killed-before");
const lostAnswer = hit(steps.done, "answer-lost");
const refusal = hit(steps.charge, "error-answer");

export const idOfCell = (position: number): number => 1_100_001_000 + position;

const landed = (atMs: number, id: number, { step, how }: Hit): HistoryEvent => ({
  time: atMs * 1e6,
  ...hitLanded.of({ id, node: "worker", step, how }),
});

/** An id whose charge is refused `refusalCount` times, or whose last answer is lost if it never is. */
function survivor(position: number, refusalCount: number) {
  const id = idOfCell(position);
  const atMs = 3000 + 10 * position;
  const refusals = Array.from({ length: refusalCount }, (_, index) => [
    landed(atMs + 2 + index, id, refusal),
    call(atMs + 2 + index, id, { trouble: "refuse", result: "refused", status: 503 }),
  ]);
  const ofDone = { kind: doneKind, ids: [id], ...(refusalCount === 0 && { broken: "answer-lost" as const }) };

  return [
    operation(0, "submit", id, null, atMs * 1e6, (atMs + 1) * 1e6, { process: 3, node: "api" }),
    request(atMs + 0.5, "INSERT INTO jobs", { caller: "api", connection: 0, ids: [id] }),
    ...refusals.flat(),
    ...work(atMs + 5, id, ofDone),
    ...(refusalCount === 0 ? [landed(atMs + 15, id, lostAnswer)] : []),
  ];
}

const resultOf = (cell: Cell, fields: Partial<CellResult> = {}): CellResult => ({
  cell,
  way: 0,
  outcome: fields.ids === undefined ? "not-tested" : "passed",
  ids: [],
  failed_ids: [],
  ...fields,
});

const find: CellFind = {
  site: "before the charge",
  symptom: lost,
  window: [stepOf(steps.take), stepOf(steps.charge)],
  cell: { hits: [kill] },
  cells: [{ hits: [kill] }],
  repeats: 5,
  failures: 5,
  is_confirmed: true,
  ids: [failedId],
  story: "If worker fails after `COMMIT` and before `POST /charges`, the effect never happens",
};

/** Six cells of different sorts, and `moreCount` that have passed on further ways. */
export function sampleMatrix(moreCount = 0): ReportInput {
  const more = Array.from({ length: moreCount }, (_, index) => 6 + index);
  const results = [
    resultOf({ hits: [lostAnswer] }, { ids: [idOfCell(0)] }),
    resultOf(find.cell, { outcome: "failed", symptom: lost, ids: [failedId], failed_ids: [failedId] }),
    resultOf({ hits: [hit(steps.charge, "held")] }),
    resultOf({ hits: [refusal, refusal] }, { ids: [idOfCell(3)] }),
    resultOf({ hits: [lostAnswer], under_load: true }, { ids: [idOfCell(4)] }),
    resultOf({ hits: [refusal] }),
    ...more.map((position) =>
      resultOf({ hits: [lostAnswer], variant: { values: [`k${position}`] } }, { way: 1, ids: [idOfCell(position)] }),
    ),
  ];
  const way = { steps: Object.values(steps).map(stepOf), ids: [] };
  const fault = { type: "fault", fault: 0, kind: "cells", spec: { kind: "cells" }, targets: [], evidence: {} } as const;

  return sampleApplication([
    { ...fault, time: 500e6, stage: "requested" },
    ...take(2100, [failedId]),
    landed(2105, failedId, kill),
    call(2105, failedId, { trouble: "refuse", result: "refused", status: 503 }),
    ...[0, 4, ...more].flatMap((position) => survivor(position, 0)),
    ...survivor(3, 2),
    ...survivor(5, 1),
    { time: 41e9, ...matrixJudged.of({ ways: [way, way], results, finds: [find] }) },
  ]);
}

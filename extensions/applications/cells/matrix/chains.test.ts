// A flaw is blamed on the caller that has it, although hits further down its chain of calls show it too.
import { expect, test } from "vitest";
import { isKill, nameOfStep, type Breakage } from "../cell.js";
import { attemptAt, hit, lost, taken, waysWith } from "../testing/made-up-matrix.js";
import { judgeCells, type Attempt } from "./attempts.js";
import { firstHitsOf } from "./cells-of-ways.js";
import { findsOf } from "./finds.js";

const charge = "orders>billing Charge";
const insert = "billing>pool INSERT INTO payments";
const forwarded = "pool>db INSERT INTO payments";
const duringCharge = { before: [{ ...taken(charge), hasAnswer: false }] };

function findsAmong(...losses: readonly (readonly [string, Breakage, Partial<Attempt>?])[]) {
  const attempts = losses.map(([step, how, fields]) =>
    attemptAt({ cell: { hits: [hit(step, how)] }, way: 0 }, { symptom: lost, ...fields }),
  );
  const finds = findsOf(judgeCells(attempts, attempts), waysWith([charge, insert, forwarded]));
  return finds.map(({ window, ids }) => [window.map(nameOfStep), ids.length]);
}

test("two flaws in one chain are two finds, which own the ids of the hits behind them", () => {
  const finds = findsAmong(
    [charge, "request-lost"],
    [insert, "error-answer"],
    [insert, "killed-before", duringCharge],
    [forwarded, "error-answer"],
    [forwarded, "request-lost"],
  );

  expect(finds).toEqual([
    [["orders>billing: Charge"], 2],
    [["billing>pool: INSERT INTO payments"], 3],
  ]);
});

test("a kill after the outer call was answered is a find of its own", () => {
  const finds = findsAmong([charge, "request-lost"], [insert, "killed-before", { before: [taken(charge)] }]);

  expect(finds).toHaveLength(2);
});

test("a loss that only the inner side of a pool shows is still a find", () => {
  expect(findsAmong([forwarded, "request-lost"])).toEqual([[["pool>db: INSERT INTO payments"], 1]]);
});

test("the requests of a pool are broken, but only the services with steps of their own are killed", () => {
  const hits = firstHitsOf(waysWith([charge, insert, forwarded])).flatMap(({ cell }) => cell.hits);
  const callersOf = (some: typeof hits) => [...new Set(some.map(({ step }) => step.caller))];

  expect(callersOf(hits)).toEqual(["orders", "billing", "pool"]);
  expect(callersOf(hits.filter(({ how }) => isKill(how)))).toEqual(["orders", "billing"]);
});

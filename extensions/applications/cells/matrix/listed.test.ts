import { expect, test } from "vitest";
import type { Cell } from "../cell.js";
import { attemptsUnder, hit, lost, ordersWays, steps, taken, type Flaw } from "../testing/made-up-matrix.js";
import { judgeCells, type Attempt, type PlacedCell } from "./attempts.js";
import { ListedCells } from "./listed.js";

const ofRead: Cell = { hits: [hit(steps.read, "request-lost")] };
const ofMail: Cell = { hits: [hit(steps.mail, "request-lost")] };
const ofGoneStep: Cell = { hits: [hit("worker>db SELECT old words", "request-lost")] };
const losesAt = (step: string): Flaw => [step, ["request-lost"], { symptom: lost }];

function outcomesOf(cells: readonly Cell[], flaws: readonly Flaw[], lands = (_cell: Cell) => true) {
  const listed = new ListedCells(cells, ordersWays);
  const tried: PlacedCell[] = [];
  const attempts: Attempt[] = [];

  for (let next = listed.first(); next.length > 0; next = listed.next(judgeCells(tried, attempts))) {
    tried.push(...next);
    attempts.push(...attemptsUnder(flaws, next).filter(({ cell }) => lands(cell)));
  }
  return listed.judge(judgeCells(tried, attempts));
}

test("each listed cell fails only by its own flaw", () => {
  expect(outcomesOf([ofRead, ofMail], [losesAt(steps.mail)])).toMatchObject([
    { outcome: "passed", landed: 3, failures: 0 },
    { outcome: "failed", landed: 3, failures: 3, symptom: lost },
  ]);
});

test("a flaw is found again at its reworded step", () => {
  expect(outcomesOf([ofGoneStep], [losesAt(steps.read)])).toMatchObject([{ outcome: "failed", is_widened: true }]);
});

test("a fixed cell whose step is gone passes, although its stand-ins meet the flaw of another cell", () => {
  expect(outcomesOf([ofGoneStep, ofMail], [losesAt(steps.mail)])).toMatchObject([
    { outcome: "passed", is_widened: true, landed: 3 },
    { outcome: "failed" },
  ]);
});

test("a cell does not pass if no hit has landed", () => {
  expect(outcomesOf([ofRead, ofGoneStep], [], () => false)).toMatchObject([
    { outcome: "not-tested" },
    { outcome: "not-tested" },
  ]);
});

test("a cell does not pass if its caller is gone", () => {
  expect(outcomesOf([{ hits: [hit("relay>db DELETE outbox", "answer-lost")] }], [])).toMatchObject([
    { outcome: "not-tested" },
  ]);
});

test("a flaw in a recovery is found again after the first step was reworded", () => {
  const resend = "sweeper>queue LPUSH again";
  const cell = { hits: [...ofGoneStep.hits, hit("sweeper>queue LPUSH old", "request-lost")] };
  const flaws: readonly Flaw[] = [[steps.read, ["request-lost"], { after: [taken(resend)] }], losesAt(resend)];

  expect(outcomesOf([cell], flaws)).toMatchObject([{ outcome: "failed", is_widened: true }]);
});

test.for([
  ["is still there", ofRead],
  ["was reworded", ofGoneStep],
] as const)("a cell whose step %s does not pass if only the hits at other steps have landed", ([, cell]) => {
  const lands = ({ hits }: Cell): boolean => hits[0]?.step.kind !== ofRead.hits[0]?.step.kind;

  expect(outcomesOf([cell], [losesAt(steps.read)], lands)).toMatchObject([{ outcome: "not-tested" }]);
});

test("a cell with two hits does not pass if there is a recovery, and no hit has landed in it", () => {
  const resend = "sweeper>queue LPUSH again";
  const cell = { hits: [...ofRead.hits, hit(resend, "request-lost")] };
  const flaws: readonly Flaw[] = [[steps.read, ["request-lost"], { after: [taken(resend)] }], losesAt(resend)];

  expect(outcomesOf([cell], flaws, ({ hits }) => hits.length === 1)).toMatchObject([{ outcome: "not-tested" }]);
});

test("a stand-in whose hit has missed gets a second round", () => {
  const missed = new Set<Cell>();
  const landsLater = (cell: Cell): boolean => missed.has(cell) || !missed.add(cell);

  expect(outcomesOf([ofGoneStep], [], landsLater)).toMatchObject([{ outcome: "passed", landed: 4 }]);
});

import { expect, test } from "vitest";
import { isKill } from "../cell.js";
import { firstDepthOf, lost, ordersWays, steps, taken } from "../testing/made-up-matrix.js";
import type { PlacedCell } from "./attempts.js";
import { firstHitsOf, secondHitsOf } from "./cells-of-ways.js";

const namesOf = (cells: readonly PlacedCell[]): readonly string[] =>
  cells.map(({ cell }) => cell.hits.map(({ step, how }) => `${how} ${step.kind}`).join(", "));

test("a caller is killed once in each state that it can leave behind", () => {
  const kills = firstHitsOf(ordersWays).filter(({ cell }) => cell.hits.some(({ how }) => isKill(how)));

  expect(namesOf(kills)).toEqual([
    "killed-before INSERT INTO orders",
    "killed-before LPUSH jobs",
    "killed-after LPUSH jobs",
    "killed-before UPDATE claim",
    "killed-before POST /mails",
    "killed-before UPDATE finish",
    "killed-after UPDATE finish",
  ]);
});

test("a poll that hands out the id is broken only at its answer", () => {
  expect(namesOf(firstHitsOf(ordersWays)).filter((name) => name.includes("BRPOP"))).toEqual([
    "answer-lost BRPOP jobs",
    "held BRPOP jobs",
  ]);
});

const recovery = ["api>db UPDATE overdue", steps.enqueue, steps.fetch, steps.read, steps.claim, steps.mail].map(taken);

test("the second hits break the steps of a recovery until it has rejoined the way, and repeat the hit on the retry", () => {
  const results = firstDepthOf([[steps.mail, ["error-answer"], { after: recovery }]]);

  const seconds = namesOf(secondHitsOf(results, ordersWays)).map((name) =>
    name.replace("error-answer POST /mails, ", ""),
  );

  expect(seconds).toEqual(
    expect.arrayContaining(["answer-lost UPDATE overdue", "killed-before LPUSH jobs", "error-answer POST /mails"]),
  );
  expect(seconds.filter((name) => /claim|SELECT|BRPOP/.test(name))).toEqual([]);
});

test("a hit that fails by itself is no second hit", () => {
  const results = firstDepthOf([
    [steps.mail, ["error-answer"], { after: recovery }],
    [steps.enqueue, ["request-lost"], { symptom: lost }],
  ]);

  expect(namesOf(secondHitsOf(results, ordersWays)).join()).not.toContain("request-lost LPUSH");
});

test("the cells around a step reach to the next step on each side that persists something, and stay with its caller", () => {
  const kinds = firstHitsOf(ordersWays, ["UPDATE claim"]).flatMap(({ cell }) => cell.hits.map(({ step }) => step.kind));

  expect([...new Set(kinds)]).toEqual(["BRPOP jobs", "SELECT order", "UPDATE claim", "POST /mails"]);
});

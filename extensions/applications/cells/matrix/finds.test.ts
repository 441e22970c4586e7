// Tests which failed cells are one find, what a find says, and when it is confirmed.
import { expect, test } from "vitest";
import type { Breakage } from "../cell.js";
import {
  attemptAt,
  attemptsUnder,
  duplicate,
  firstDepthOf,
  hit,
  lost,
  ordersWays,
  steps,
  taken,
  type Flaw,
} from "../testing/made-up-matrix.js";
import { findsOf, repeatsOf } from "./finds.js";

const errors: readonly Breakage[] = ["error-answer", "other-error", "request-lost"];
const isLost = { symptom: lost };

const swallowsEnqueue: Flaw = [steps.enqueue, errors, isLost];
const trustsInsert: Flaw = [steps.insert, errors, isLost];
const cancelsUnread: Flaw = [steps.read, ["request-lost", "answer-lost"], isLost];
const claimsForGood: readonly Flaw[] = [
  [steps.claim, ["answer-lost"], isLost],
  [steps.mail, ["killed-before"], isLost],
];
const givesUp: Flaw = [steps.mail, ["error-answer", "other-error", "refused-long"], isLost];
const lacksKey: readonly Flaw[] = [
  [steps.mail, ["answer-lost", "failed-after"], { symptom: duplicate }],
  [steps.finish, [...errors, "killed-before"], { symptom: duplicate }],
];
const insertedTwice = { symptom: duplicate, before: [taken(steps.insert)], after: [taken(steps.insert)] };

const findsUnder = (flaws: readonly Flaw[]) => findsOf(firstDepthOf(flaws), ordersWays);
const windowsUnder = (flaws: readonly Flaw[]) => findsUnder(flaws).map(({ window }) => window.map(({ kind }) => kind));

test("an application without a flaw has no find, and needs no repeat", () => {
  expect([findsUnder([]), repeatsOf(firstDepthOf([]), ordersWays)]).toEqual([[], []]);
});

test("each of five flaws that lose ids is a find with its own window", () => {
  const reaction = { ...isLost, after: [taken(steps.finish)] };
  const flaws = [[steps.insert, errors, reaction] as const, swallowsEnqueue, cancelsUnread, ...claimsForGood, givesUp];

  expect(windowsUnder(flaws)).toEqual([
    ["INSERT INTO orders"],
    ["LPUSH jobs"],
    ["SELECT order"],
    ["UPDATE claim", "POST /mails"],
    ["POST /mails"],
  ]);
});

test("a crash window explains the errors inside it, unless the caller survives some of them", () => {
  const neverReleases: Flaw = [steps.mail, [...errors, "refused-long"], isLost];

  expect(findsUnder([...claimsForGood, neverReleases]).map(({ story }) => story)).toEqual([
    "If worker fails after `UPDATE claim` and before `POST /mails`, as when the outside service answers `POST /mails` of worker with 503, the effect never happens",
  ]);
});

test("neighbouring steps whose failures are handled alike are one find", () => {
  expect(windowsUnder([trustsInsert, swallowsEnqueue])).toEqual([["INSERT INTO orders", "LPUSH jobs"]]);
});

test("a step whose failures the caller survives parts two finds", () => {
  expect(windowsUnder([cancelsUnread, [steps.finish, errors, isLost]])).toHaveLength(2);
});

test("all duplicates of a route are one find, apart from those of an id that was stored twice", () => {
  const stories = findsUnder([...lacksKey, [steps.insert, ["answer-lost"], insertedTwice]]).map(({ story }) => story);

  expect(stories).toEqual([
    "If api gets no answer to `INSERT INTO orders`, although that was carried out, `POST /mails` happens more than once",
    "If worker gets no answer to `POST /mails`, although that was carried out, `POST /mails` happens more than once",
  ]);
});

test("a find is confirmed by five repeats of its cheapest cell", () => {
  const flaws = [swallowsEnqueue];
  const repeats = repeatsOf(firstDepthOf(flaws), ordersWays);
  const results = firstDepthOf(flaws, attemptsUnder(flaws, repeats));

  expect(findsUnder(flaws)).toMatchObject([{ is_confirmed: false }]);
  expect(repeats.map(({ cell }) => cell.hits)).toEqual(
    Array.from({ length: 5 }, () => [hit(steps.enqueue, "error-answer")]),
  );
  expect(findsOf(results, ordersWays)).toMatchObject([{ is_confirmed: true, failures: 5, repeats: 5 }]);
  expect(repeatsOf(results, ordersWays)).toEqual([]);
});

test("a failure that another id's hit has caused leaves the find when its cell is repeated", () => {
  const flaws: readonly Flaw[] = [cancelsUnread, [steps.claim, ["request-lost"], { ...isLost, isStruck: true }]];
  const repeats = repeatsOf(firstDepthOf(flaws), ordersWays);

  const finds = findsOf(firstDepthOf(flaws, attemptsUnder([cancelsUnread], repeats)), ordersWays);

  expect(windowsUnder(flaws)).toEqual([["SELECT order", "UPDATE claim"]]);
  expect(finds.map(({ window }) => window.map(({ kind }) => kind))).toEqual([["SELECT order"]]);
});

test("if the cheapest cell fails only some ids, the next one is tried", () => {
  const flaws = [swallowsEnqueue];
  const raced = repeatsOf(firstDepthOf(flaws), ordersWays).map((placed, index) =>
    attemptAt(placed, index < 3 ? isLost : {}),
  );
  const further = repeatsOf(firstDepthOf(flaws, raced), ordersWays);

  const [find] = findsOf(firstDepthOf(flaws, [...raced, ...attemptsUnder(flaws, further)]), ordersWays);

  expect(find).toMatchObject({ cell: { hits: [{ how: "other-error" }] }, failures: 5, repeats: 5 });
});

test("the ids that a kill under load has lost in a known window are no further find", () => {
  const cell = { hits: [hit(steps.finish, "killed-before")], under_load: true } as const;
  const bystanders = attemptAt({ cell, way: 0 }, { symptom: { ...lost, of_later_ids: true } });

  const finds = findsOf(firstDepthOf(claimsForGood, [bystanders]), ordersWays);

  expect(finds.map(({ window }) => window.map(({ kind }) => kind))).toEqual([["UPDATE claim", "POST /mails"]]);
});

test("all losses that follow on one spent rescue are one find, with the rescue in its window", () => {
  const sweep = "sweeper>db UPDATE overdue RETURNING id";
  const swept = { ...isLost, after: [sweep, "sweeper>queue LPUSH jobs", steps.fetch, steps.read].map(taken) };
  const twice = [steps.read, steps.finish, "sweeper>queue LPUSH jobs"].map((second) =>
    attemptAt({ way: 0, cell: { hits: [hit(steps.read, "request-lost"), hit(second, "request-lost")] } }, swept),
  );

  const finds = findsOf(firstDepthOf([], twice), ordersWays);

  expect(finds).toHaveLength(1);
  expect(finds[0]?.window.map(({ kind }) => kind)).toContain("UPDATE overdue RETURNING id");
});

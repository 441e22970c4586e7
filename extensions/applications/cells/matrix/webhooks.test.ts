// The cells and the finds of a way that goes on with a webhook.
import { expect, test } from "vitest";
import { isOfWebhook, isWebhook } from "../cell.js";
import { attemptsUnder, lost, taken, type Flaw } from "../testing/made-up-matrix.js";
import { judgeCells } from "./attempts.js";
import { firstHitsOf } from "./cells-of-ways.js";
import { findsOf } from "./finds.js";
import { goalsOf, waysOf } from "./ways.js";

const steps = {
  insert: "api>db INSERT INTO payments",
  charge: "worker POST /charges",
  store: "worker>db UPDATE charge",
  webhook: "api webhook of POST /charges",
  find: "api>db SELECT payment",
  book: "api>db INSERT INTO ledger",
} as const;
const ofWay = Object.values(steps).map((text) => ({ ...taken(text), hasRequest: text !== steps.webhook }));
const ways = waysOf([1, 2, 3].map((id) => ({ id, key: "k0", steps: ofWay })));
const cells = firstHitsOf(ways);
const hits = cells.flatMap(({ cell }) => cell.hits);

const isLost = { symptom: lost };
const storiesUnder = (flaws: readonly Flaw[]) =>
  findsOf(judgeCells(cells, attemptsUnder(flaws, cells)), ways).map(({ story }) => story);

test("a webhook gets its four hits, and no other step gets those", () => {
  const ofWebhook = hits.filter(({ step }) => isWebhook(step));

  expect(ofWebhook).toHaveLength(4);
  expect(hits.filter(({ how }) => isOfWebhook(how))).toEqual(ofWebhook);
});

test("an id has got through only when its webhook is handled", () => {
  expect(ways.flatMap(goalsOf).map(({ step }) => step.kind)).toEqual(["INSERT INTO ledger"]);
});

test("the hits that let a webhook overtake its caller belong to the early webhook, and a flaw of the handler is another find", () => {
  const stories = storiesUnder([
    [steps.webhook, ["webhook-early"], isLost],
    [steps.charge, ["answer-lost", "failed-after"], isLost],
    [steps.store, ["error-answer", "request-lost", "killed-before"], isLost],
    [steps.book, ["killed-before"], isLost],
  ]);

  expect(stories).toEqual([
    "If api gets the `webhook of POST /charges` before that call has its answer, the effect never happens",
    "If api fails after `webhook of POST /charges` and before `INSERT INTO ledger`, the effect never happens",
  ]);
});

test("a loss after the call is the caller's own if an early webhook does no harm", () => {
  expect(storiesUnder([[steps.store, ["killed-before"], isLost]])).toEqual([
    "If worker fails after `POST /charges` and before `UPDATE charge`, the effect never happens",
  ]);
});

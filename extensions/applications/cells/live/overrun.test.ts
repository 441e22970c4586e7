// The kill of one cell repairs what the hit of another has done. The made-up application has a clock that only the waits advance.
import { expect, test } from "vitest";
import type { IdFailure } from "../../effects/checker.js";
import { isKill, type Hit } from "../cell.js";
import { judgeCells } from "../matrix/attempts.js";
import { hit, lost, ordersWays, stepOf, steps } from "../testing/made-up-matrix.js";
import type { Bench } from "./bench.js";
import { FollowedIds, type Exchange } from "./followed-ids.js";
import type { Hits } from "./hits.js";
import type { Order } from "./load.js";
import { attemptOf, hasArrived, Round } from "./round.js";

function exchangeAt(text: string, hasAnswer = true): Exchange {
  const step = stepOf(text);
  return { ...step, node: step.caller, errorCount: 0, isRead: false, hasAnswer };
}

/** The worker strands each job whose mail fails, and takes the stranded jobs up only when it starts. */
function application() {
  const stranded = new Set<number>();
  let nowMs = 0;
  const ids = new FollowedIds([], () => nowMs);

  function walk(id: number): void {
    for (const exchange of Object.values(steps).map((text) => exchangeAt(text))) {
      const aim = ids.see(exchange, [id], true);
      if (aim === undefined) continue;

      ids.land(aim, exchange, [id], (followed) => !hasArrived(followed, ordersWays));
      stranded.add(id);
      if (isKill(aim.how)) restart();
      return;
    }
  }

  function restart(): void {
    for (const id of stranded) walk(id);
    stranded.clear();
  }

  function submit({ cell }: Order = {}) {
    const followed = Object.assign(ids.add(ids.all.length, "k0"), { armed: cell, outcome: "ok" });
    walk(followed.id);
    return Promise.resolve(followed);
  }

  const bench = {
    boundMs: 30_000,
    nowMs: () => nowMs,
    submit,
    submitAndWait: submit,
    async until(holds: () => boolean | Promise<boolean>, limitMs: number) {
      for (const giveUpMs = nowMs + limitMs; !(await holds()); nowMs += 100) if (nowMs >= giveUpMs) return false;
      return true;
    },
    awaitEffects: () => Promise.resolve(),
  } as unknown as Bench;

  const verdicts = () => new Map([...stranded].map((id) => [String(id), { symptom: lost } as IdFailure]));
  return { bench, verdicts };
}

/** The kill is a repeat, so it ends the round however late that is. */
async function outcomesWithin(untilMs: number) {
  const { bench, verdicts } = application();
  const cells = [
    { way: 0, cell: { hits: [hit(steps.mail, "error-answer")] } },
    { way: 0, cell: { hits: [hit(steps.claim, "killed-before")] }, isRepeat: true as const },
  ];

  const pace = { untilMs, targetMs: untilMs };
  const { sent } = await new Round({ bench, hits: { isCalm: true } as Hits, ways: ordersWays, pace }).perform(cells);
  const attempts = sent.flatMap((cell) => attemptOf(cell, verdicts()));
  return judgeCells(cells, attempts).map(({ outcome }) => outcome);
}

test("a flaw that the next cell's kill has repaired shows on a fresh id", async () => {
  expect(await outcomesWithin(60_000)).toEqual(["failed", "passed"]);
});

test("without time for a fresh id, the repaired cell is not tested", async () => {
  expect(await outcomesWithin(1)).toEqual(["not-tested", "passed"]);
});

/** The first id has passed `web`, and `api` waits while `billing` gets an error. A second id then gets `later`. */
function firstIdAfter(later: Hit, idsOfRequest: readonly number[] = [2]) {
  const ids = new FollowedIds([], () => 0);
  const first = ids.add(1, "k0");
  const charge = "billing POST /charges";
  const exchanges = [exchangeAt("web>queue LPUSH"), exchangeAt("api>billing Charge", false), exchangeAt(charge)];
  for (const exchange of exchanges) ids.see(exchange, [1], true);
  ids.land({ ...hit(charge, "error-answer"), targets: [first] }, exchangeAt(charge), [1], () => true);

  const exchange = { ...exchangeAt(charge), ...later.step, node: later.step.caller };
  ids.land({ ...later, targets: [ids.add(2, "k0")] }, exchange, idsOfRequest, () => true);
  return first;
}

test.for([
  ["the kill of the node of its hit overruns an id", hit("billing>db COMMIT", "killed-before"), [2], true],
  ["the kill of a node that waits for its answer overruns an id", hit("api>db COMMIT", "killed-before"), [2], true],
  ["the kill of a node that it has left does not overrun an id", hit("web>db COMMIT", "killed-before"), [2], false],
  ["an error for a request that it shares overruns an id", hit("billing>db COMMIT", "error-answer"), [1, 2], true],
  ["the loss of another's request does not overrun an id", hit("billing>db COMMIT", "request-lost"), [2], false],
] as const)("%s", ([, later, idsOfRequest, isOverrun]) => {
  expect(firstIdAfter(later, idsOfRequest).isOverrun).toBe(isOverrun);
});

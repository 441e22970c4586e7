// Makes rounds on a made-up application, whose clock only the waits advance.
import { expect, test } from "vitest";
import type { EffectsPromise } from "../../effects/events.js";
import type { Hit } from "../cell.js";
import { hit, ordersWays, stepOf, steps } from "../testing/made-up-matrix.js";
import type { Bench } from "./bench.js";
import { FollowedId } from "./followed-ids.js";
import type { Hits } from "./hits.js";
import type { Order } from "./load.js";
import { attemptOf, Round } from "./round.js";

/** Takes an id along its way, up to the hit that is due. */
function walk(followed: FollowedId, nowMs: number): void {
  for (const step of Object.values(steps).map(stepOf)) {
    const exchange = { ...step, node: step.caller, errorCount: 0, isRead: false, hasAnswer: true };
    if (followed.take(exchange, true, nowMs) !== undefined) return followed.noteHit(nowMs);
  }
}

/** After its one hit, the application drops all ids for `downMs`. */
async function roundUnder(promise: Partial<EffectsPromise>, downMs: number) {
  const all: FollowedId[] = [];
  const dropped = new Set<number>();
  let nowMs = 0;

  function submit({ cell, variant }: Order = {}): Promise<FollowedId> {
    const followed = new FollowedId(all.length, variant?.values[0] ?? `k${all.length}`, nowMs);
    Object.assign(followed, { armed: cell, outcome: "ok" });
    if (nowMs < (all[0]?.hitTimesMs[0] ?? -Infinity) + downMs) dropped.add(followed.id);
    else walk(followed, nowMs);
    all.push(followed);
    return Promise.resolve(followed);
  }

  const bench = {
    boundMs: 30_000,
    promise,
    mayDropIds: promise.delivery === "at-most-once",
    nowMs: () => nowMs,
    submit,
    submitAndWait: submit,
    async until(holds: () => boolean | Promise<boolean>, limitMs: number) {
      for (const giveUpMs = nowMs + limitMs; !(await holds()); nowMs += 100) if (nowMs >= giveUpMs) return false;
      return true;
    },
    missingIds: () => Promise.resolve(dropped),
    backlog: () => Promise.resolve({ hasIdleKey: dropped.has(all.length - 1) }),
    awaitEffects: () => Promise.resolve(),
  } as unknown as Bench;

  const pace = { untilMs: 60_000, targetMs: 60_000 };
  const round = new Round({ bench, hits: { isCalm: true } as Hits, ways: ordersWays, pace });
  return { all, ...(await round.perform([{ way: 0, cell: { hits: [hit(steps.mail, "killed-before")] } }])) };
}

test.for([
  ["works again if it does so within the bound", 20_000, false],
  ["is blocked if it never works again", Infinity, true],
] as const)("under at most once, an application that drops ids after a hit %s", async ([, downMs, isBlocked]) => {
  expect(await roundUnder({ delivery: "at-most-once" }, downMs)).toMatchObject({ isBlocked });
});

test("under a promise of order, an id of the same key follows the one that was hit", async () => {
  const { all, sent } = await roundUnder({ delivery: "exactly-once", ordered: true }, 0);

  expect(sent[0]?.bystanders.map(({ key }) => key)).toContain(all[0]?.key);
});

function attemptsAfter(landed: Hit, outcome: FollowedId["outcome"]) {
  const cell = { hits: [landed] };
  const followed = Object.assign(new FollowedId(1, "k0", 0), { armed: cell, outcome });
  walk(followed, 0);
  return attemptOf({ cell, way: 0, followed, bystanders: [], hasBlocked: false, isOverrun: false }, new Map());
}

test.for([
  ["counts if it was accepted", steps.mail, "ok", 1],
  ["tests nothing if it was never accepted, since it owes no effect", steps.mail, "info", 0],
  ["counts without being accepted if the hit has broken its submit", steps.enqueue, "info", 1],
] as const)("an id that the checker does not accuse %s", ([, step, outcome, count]) => {
  expect(attemptsAfter(hit(step, "request-lost"), outcome)).toHaveLength(count);
});

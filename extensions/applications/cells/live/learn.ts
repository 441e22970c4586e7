// Sends healthy ids through the relays, and learns their ways (../matrix/ways.ts).
//
//   the backlog ends ─► a burst finds the connections that were reset ─► single ids teach Minos the keys ─► the sample
import { createRandom } from "../../../../common/index.js";
import { nameOfStep, type Cell } from "../cell.js";
import { minIdsOfStep, waysOf, type UsualWay } from "../matrix/ways.js";
import type { Bench } from "./bench.js";
import type { FollowedId } from "./followed-ids.js";

const lookEveryMs = 40;
/** A pool finds out that a connection is closed only when it uses that one. */
const burstSize = 4;
/** Single ids go on until so many in a row have shown no new step. */
const singles = { min: 3, withoutNews: 2, max: 10, maxMs: 12_000 };
/** A branch that every tenth id takes shows in the whole sample. A slow application gets a smaller one. */
const sample = { min: 8, max: 30, maxMs: 9_000, underWay: 3 };
/** An id has ended its way when no step has named it for this long. */
const quietMs = { single: 120, sample: 600 };

/** Waits until at most `count` of the ids lack their effects. */
function untilAtMost(bench: Bench, count: number, ids: readonly FollowedId[], limitMs: number): Promise<boolean> {
  const holds = async (): Promise<boolean> => {
    const missing = await bench.missingIds();
    return ids.filter(({ id }) => missing.has(id)).length <= count;
  };
  return bench.until(holds, limitMs, lookEveryMs);
}

const untilQuiet = (bench: Bench, ids: readonly FollowedId[], forMs: number): Promise<boolean> =>
  bench.until(() => ids.every(({ seenMs }) => bench.nowMs() - seenMs >= forMs), 5 * forMs);

/** Waits for the ids of the warm-up, which the reset of the connections could otherwise harm. */
export async function untilIdle(bench: Bench): Promise<void> {
  await bench.until(async () => (await bench.missingIds()).size === 0, bench.boundMs, lookEveryMs);
}

/** Returns whether some id has got through within the bound. */
async function untilReconnected(bench: Bench): Promise<boolean> {
  const giveUpMs = bench.nowMs() + bench.boundMs;
  const accepted: FollowedId[] = [];

  for (let patienceMs = 1_000; bench.nowMs() < giveUpMs; patienceMs *= 2) {
    const burst = await Promise.all(
      Array.from({ length: accepted.length === 0 ? burstSize : 1 }, () => bench.submitAndWait()),
    );
    accepted.push(...burst.filter(({ outcome }) => outcome === "ok"));
    if (await untilAtMost(bench, accepted.length - 1, accepted, patienceMs)) {
      await untilAtMost(bench, 0, accepted, 2_000);
      return true;
    }
  }
  return false;
}

async function teachKeys(bench: Bench): Promise<void> {
  const giveUpMs = bench.nowMs() + singles.maxMs;
  const names = new Set<string>();
  let withoutNews = 0;

  for (let count = 0; count < singles.max && (count < singles.min || bench.nowMs() < giveUpMs); count += 1) {
    const followed = await bench.submitAndWait();
    await untilAtMost(bench, 0, [followed], singles.maxMs / singles.min);
    await untilQuiet(bench, [followed], quietMs.single);

    const knownCount = names.size;
    for (const { step } of followed.stepsAfter(0)) names.add(nameOfStep(step));
    withoutNews = names.size === knownCount && followed.outcome === "ok" ? withoutNews + 1 : 0;
    if (withoutNews >= singles.withoutNews) return;
  }
}

/** Whether the sample shows a listed cell's first step often enough to make it a step of a way. */
const showsStepOf = ({ hits: [hit] }: Cell, sent: readonly FollowedId[]): boolean =>
  sent.filter((followed) => hit !== undefined && followed.hasTaken(hit.step)).length >= minIdsOfStep;

/** The ways of the application, or none if no id gets through. With `listed` cells, the sample ends when it has their steps. */
export async function learnWays(bench: Bench, listed?: readonly Cell[]): Promise<readonly UsualWay[]> {
  if (!(await untilReconnected(bench))) return [];
  await teachKeys(bench);

  const random = createRandom(0, "sample");
  const giveUpMs = bench.nowMs() + sample.maxMs;
  const sent: FollowedId[] = [];
  while (sent.length < sample.max) {
    const unseen = listed?.filter((cell) => !showsStepOf(cell, sent));
    const hasEnough = unseen === undefined ? bench.nowMs() >= giveUpMs : unseen.length === 0;
    if (sent.length >= sample.min && hasEnough) break;

    // The numbers of rows would run in step with consecutive ids, and a branch that they decide would seem to follow from the id.
    const variant = unseen?.[sent.length % unseen.length]?.variant;
    sent.push(await bench.submitAndWait({ variant, skips: random.integer(0, 1) }));
    // A quick application gets its ids one by one, so that none is taken for another.
    if (!(await untilAtMost(bench, 0, sent, 150)))
      await untilAtMost(bench, sample.underWay - 1, sent, sample.maxMs / 3);
  }

  await untilAtMost(bench, 0, sent, bench.boundMs);
  await untilQuiet(bench, sent, quietMs.sample);

  const missing = await bench.missingIds();
  // If ids fail without any hit, so does each cell, and a find would blame an innocent step.
  const verdicts = bench.verdicts();
  const hasFailed = (id: number): boolean => {
    const verdict = verdicts.get(String(id));
    return missing.has(id) || (typeof verdict === "object" && verdict.doubt === undefined);
  };
  const healthy = sent.filter(
    ({ id, outcome, submitCount }) => outcome === "ok" && submitCount === 1 && !hasFailed(id),
  );
  const ways = waysOf(
    healthy.map((followed) => ({ id: followed.id, key: followed.key, steps: followed.stepsAfter(0) })),
  );
  return ways.filter(({ steps }) => steps.length > 0);
}

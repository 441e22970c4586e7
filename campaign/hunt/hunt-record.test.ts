// The records of a hunt's workers add up to the hunt of one worker, and a gap is never valid.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { StoreIndex } from "../browse/store-index.js";
import type { HuntResult } from "./hunt-messages.js";
import { usualLoad } from "./hunt-plan.js";
import { HuntRecord, readHunts, type HuntHeader } from "./hunt-record.js";
import { huntPageOf, summariseHunt } from "./hunt-summary.js";
import { HuntTally } from "./tally.js";

const header: HuntHeader = {
  ...usualLoad,
  system: "store",
  settings: "bug=M31",
  firstSeed: 10,
  seeds: 9,
  shard: null,
  sharded: true,
  searchMs: null,
  keepGoing: true,
  least: { completed: 0, faults: 0 },
  build: "a",
};

function resultOf(seed: number, valid: HuntResult["valid"] = true): HuntResult {
  const lists = { unknown: [], classes: [], checkers: [], invariants: [], states: ["always", `pair ${seed >> 1}`] };
  const sizes = { simulatedMs: 5, operations: seed, completed: seed, faults: 1, skippedFaults: 0, events: 1 };
  return { seed, valid, summary: `seed ${seed}`, ...lists, ...sizes };
}

function newJob() {
  const store = mkdtempSync(join(tmpdir(), "minos-hunt-"));
  onTestFinished(() => rmSync(store, { recursive: true }));
  const work = (index: number, results: readonly HuntResult[], id: string | null = "night", build = "a"): string => {
    const record = HuntRecord.begin(store, { ...header, build, shard: { index, of: 2 } }, id);
    for (const result of results) {
      record.tally.take(result);
      record.add(result);
    }
    record.close();
    return record.directory;
  };
  return { store, work };
}

function merged(...folders: readonly string[]) {
  const { tally, shards } = readHunts(folders);
  return summariseHunt(header, tally, shards);
}

const [even, odd] = [
  [10, 12, 14, 16, 18].map((seed) => resultOf(seed)),
  [11, 13, 15, 17].map((seed) => resultOf(seed)),
];

test.each(["night", null])("shards add up to one hunt, with the job %s", (id) => {
  const { work } = newJob();
  const one = new HuntTally();
  for (const result of [...even, ...odd]) one.take(result);
  const summary = merged(work(2, odd, id), work(1, even, id));
  expect(summary).toEqual(summariseHunt(header, one, 2));
  expect(summary).toMatchObject({ valid: true, runs: 9, states: 6, chance_of_news: 1 / 9, missing_shards: [] });
});

test("a missing seed is a gap, which neither a repeated nor a foreign seed closes", () => {
  const { work } = newJob();
  work(1, even);
  const folder = work(2, [...odd.slice(0, -1), resultOf(18), resultOf(19)]);
  expect(merged(folder)).toMatchObject({ valid: "unknown", exit_code: 2, runs: 8, not_run: 1, missing_shards: [2] });
  expect(huntPageOf(merged(folder))).toContain("Missing shards: 2.");
});

test("a seed that one worker found valid and another wrong is a violation", () => {
  const { work } = newJob();
  const { found } = merged(work(1, even, null), work(1, [resultOf(12, false)], null));
  expect(found).toMatchObject([{ seed: 12, again: "minos hunt --seed 12 --runs 1 --set bug=M31" }]);
});

test("shards of another build are refused", () => {
  const { work } = newJob();
  expect(() => merged(work(1, even, null), work(2, odd, null, "b"))).toThrow("a different hunt");
});

test("the store lists a hunt's progress and violations while its workers run", async () => {
  const { store, work } = newJob();
  work(1, [resultOf(10), resultOf(12, false)]);
  const index = new StoreIndex(store);
  expect(await index.campaigns()).toMatchObject([{ valid: false, progress: { done: 2, of: 9 } }]);
  expect(await index.livePage("hunts/night")).toContain("minos hunt --seed 12");
});

// Shows that a summary never says more than its runs showed, and that the folders of shards make the
// summary of the whole.
import { describe, expect, test } from "vitest";
import { exitCodes, type ExitCode } from "../../run/exit-code.js";
import { campaignWork, huntWork, newRecord, newResultsFolder, resultOf } from "../testing/records.js";
import { runsOf, type Header } from "../record/header.js";
import type { Shard } from "../record/shards.js";
import { confidenceLines } from "../views/summary-text.js";
import { summarise, summaryOfFolders } from "./summary.js";

type Codes = readonly (ExitCode | null)[];

function recordOf(codes: Codes, work: Header["work"] = campaignWork(4), shard: Shard | null = null) {
  const record = newRecord(newResultsFolder(), work, shard);
  for (const run of runsOf(record.header, shard)) {
    const code = codes[run] ?? null;
    const coverage = { seen: [`pair ${code}`], possible: ["pair 0", "pair 9"] };
    if (code !== null) record.ended(run, resultOf(code, { coverage }), true);
  }
  return record;
}

const summaryOf = (codes: Codes, work?: Header["work"]) => summarise(recordOf(codes, work).tally, null);

describe("the verdict of all runs", () => {
  test.each([
    [[0, 0, 0, 0], true, exitCodes.valid, exitCodes.valid],
    [[0, 0, 0, null], "unknown", exitCodes.unknown, exitCodes.valid],
    [[0, 2, 0, 0], "unknown", exitCodes.unknown, exitCodes.valid],
    [[0, 2, 0, 2], "unknown", exitCodes.unknown, exitCodes.valid],
    [[2, 2, 0, 2], "unknown", exitCodes.unknown, exitCodes.unknown],
    [[2, 2, 2, 2], "unknown", exitCodes.unknown, exitCodes.unknown],
    [[0, 255, 0, 0], "unknown", exitCodes.crash, exitCodes.crash],
    [[0, 255, 1, null], false, exitCodes.violation, exitCodes.violation],
    [[null, null, null, null], "unknown", exitCodes.unknown, exitCodes.unknown],
  ] as const)("%j: %s in a campaign, with the exit code %i; in a hunt %i", (codes, valid, exitCode, ofHunt) => {
    expect(summaryOf(codes)).toMatchObject({ valid, exit_code: exitCode });
    expect(summaryOf(codes, huntWork(4)).exit_code).toBe(ofHunt);
  });

  test("a hunt is unknown if a module failed, or if all its valid runs are inconclusive", () => {
    const failed = recordOf([0], huntWork(4));
    failed.ended(1, resultOf(2, { error: { code: "module", message: "boom" } }), true);
    const small = recordOf([], huntWork(4, { least: { completed: 2, faults: 0 } }));
    const sizes = { operations: 1, completed: 1, faults: 0, skipped_faults: 0, simulated_ms: 1 };
    small.ended(0, resultOf(0, { sizes }), true);
    expect([failed, small].map(({ tally }) => summarise(tally, null).exit_code)).toEqual([2, 2]);
  });

  test("a hunt is unknown if most of its runs are inconclusive or unknown, and says so", () => {
    const record = recordOf([0, 2], huntWork(4, { least: { completed: 2, faults: 0 } }));
    const sizes = { operations: 1, completed: 1, faults: 0, skipped_faults: 0, simulated_ms: 1 };
    record.ended(2, resultOf(0, { sizes }), true);
    const summary = summarise(record.tally, null);
    expect(summary.exit_code).toBe(exitCodes.unknown);
    expect(confidenceLines(summary)).toContain(
      "unknown  2 of 3 runs are unknown or inconclusive, so this hunt proves too little",
    );
  });

  test("a damaged record takes the bound from a hunt, and calls none of its valid runs unknown", () => {
    const { tally } = recordOf([], huntWork(4));
    const sizes = { operations: 9, completed: 9, faults: 9, skipped_faults: 0, simulated_ms: 1 };
    for (const run of [0, 1, 2, 3]) tally.ended(run, resultOf(0, { sizes }), true);
    tally.damaged.push("a.ndjson is damaged in line 1");
    const lines = confidenceLines(summarise(tally, null)).join("\n");
    expect(lines).toContain("a.ndjson is damaged");
    expect(lines).not.toMatch(/^(bound|unknown) /m);
  });
});

test("counts, pairs and the bound are those of the runs that were made", () => {
  const { runs, not_run, counts, pairs, violation_rate_below } = summaryOf([0, 0, 2, null]);
  expect({ runs, not_run, counts }).toEqual({ runs: 3, not_run: 1, counts: { valid: 2, unknown: 1 } });
  expect(pairs).toEqual({ seen: 2, possible: 3, never_seen: ["pair 9"] });
  expect(violation_rate_below).toBeCloseTo(1 - 0.05 ** 0.5, 12);
  expect(summaryOf([0, 0, 0, 1]).violation_rate_below).toBeNull();
});

describe("shards", () => {
  const codes = [0, 2, 1, 0] as const;
  const shard = (index: number, of = 2, work = campaignWork(4)) => recordOf(codes, work, { index, of }).folder;

  test("make the summary of the whole, in whatever order and however often they come", () => {
    expect(summaryOfFolders([shard(2), shard(1)])).toEqual(summaryOf(codes));
    expect(summaryOfFolders([shard(2), shard(1), shard(2)])).toEqual(summaryOf(codes));
  });

  test("with a gap are never valid, name the missing shard, and keep a violation", () => {
    const valid = recordOf([0, 0, 0, 0], campaignWork(4), { index: 1, of: 2 });
    expect(summarise(valid.tally, null)).toMatchObject({ valid: true, runs: 2, not_run: 0 });
    const twice = [valid.folder, recordOf([0, 0, 0, 0], campaignWork(4), { index: 1, of: 2 }).folder];
    expect(summaryOfFolders(twice)).toMatchObject({ exit_code: 2, not_run: 2, missing_shards: [2] });
    expect(summaryOfFolders([shard(1)])).toMatchObject({ valid: false, missing_shards: [2] });
  });

  test("of another campaign or division are refused, and so are none", () => {
    for (const other of [shard(2, 2, campaignWork(4, { build: "b" })), shard(2, 3)])
      expect(() => summaryOfFolders([shard(1), other])).toThrow("a different campaign");
    expect(() => summaryOfFolders([])).toThrow("nothing to merge");
  });
});

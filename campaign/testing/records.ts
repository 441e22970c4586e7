// Folders and results for the tests of records.
import { mkdtempSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import type { UnknownReason } from "../../checker/index.js";
import type { ExitCode } from "../../run/exit-code.js";
import type { RunSummary } from "../batch/run-summary.js";
import { defaultLoad } from "../../extensions/simulation/hunt/hunt-plan.js";
import { campaignOf } from "../many-runs/campaign-file.js";
import { BatchFolder } from "../record/folder.js";
import type { CampaignWork, Header, HuntWork } from "../record/header.js";
import { BatchRecord } from "../record/record.js";
import type { Shard } from "../record/shards.js";

export function newResultsFolder(): string {
  const resultsFolder = realpathSync(mkdtempSync(join(tmpdir(), "minos-record-")));
  onTestFinished(() => rmSync(resultsFolder, { recursive: true }));
  return resultsFolder;
}

/** A campaign of the seeds from 1 on. With `canary`, it has one canary run. */
export function campaignWork(runs: number, { canary = false, build = "a" } = {}): CampaignWork {
  const { name, plans, cells } = campaignOf({ matrix: { seed: `1..${runs}` } });
  const canaries = canary ? cells.slice(0, 1).map((cell) => ({ ...cell, canary: "stale-read" as const })) : [];
  const about = { canaries_not_applicable: canary ? [] : null, words: {}, build };
  return { kind: "campaign", name, runs, plans, cells: [...cells, ...canaries], ...about };
}

/** A hunt of the seeds from 10 on. */
export const huntWork = (runs: number | null, more: Partial<HuntWork> = {}): HuntWork => ({
  kind: "hunt",
  name: "hunt",
  runs,
  first_seed: 10,
  keep_going: true,
  least: { completed: 0, faults: 0 },
  load: { system: "store", ...defaultLoad },
  load_words: ["--set", "bug=M31"],
  build: "a",
  ...more,
});

/** The record of a session in a new folder, or in that of the job. */
export function newRecord(
  resultsFolder: string,
  work: Header["work"],
  shard: Shard | null = null,
  job: string | null = null,
) {
  const folder = BatchFolder.begin(resultsFolder, { work, shard, deal: null, time_ms: null, parallel: 1 }, job);
  const record = new BatchRecord(folder, shard);
  onTestFinished(() => record.close());
  return record;
}

/** The record of another session in the same folder. */
export function reopened({ folder }: BatchRecord): BatchRecord {
  const record = new BatchRecord(BatchFolder.at(folder.directory));
  onTestFinished(() => record.close());
  return record;
}

const verdicts = { 0: { valid: true }, 1: { valid: false }, 2: { valid: "unknown" }, 254: {}, 255: {} } as const;

export function resultOf(code: ExitCode, more: Partial<RunSummary> = {}): RunSummary {
  return { exit_code: code, duration_ms: 5, summary: "why", ...verdicts[code], ...more };
}

/** An unknown result with this reason. */
export const unknownFor = (code: UnknownReason["code"], more: Partial<RunSummary> = {}): RunSummary =>
  resultOf(2, { unknown: [{ code, message: "why" }], ...more });

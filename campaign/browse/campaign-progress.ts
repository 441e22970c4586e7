// How far the campaigns and hunts of a store have come. While workers still record results, their
// summaries are made from the records.
import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import * as v from "valibot";
import type { ListedCampaign } from "../../reports/index.js";
import { UsageError } from "../../run/exit-code.js";
import { isHuntFolder, readHunts } from "../hunt/hunt-record.js";
import { huntPageOf, sentenceOfHunt, summariseHunt, type HuntSummary } from "../hunt/hunt-summary.js";
import { headerFile } from "../many-runs/campaign-record.js";
import { summarise } from "../many-runs/campaign-summary.js";
import { canaryFile, summaryOfFolder } from "../many-runs/folder-summary.js";
import { recordsOf } from "../many-runs/run-states.js";
import { readHeader, readSummary } from "../many-runs/stored-campaign.js";
import { sentenceOf, summaryPage } from "../many-runs/summary-page.js";
import { beganMsOf, growthOf, JobFolder } from "../shards/job-folder.js";
import { DamagedFile, readStored } from "../../run/stored-runs/damage.js";
import { validitySchema } from "../../run/stored-runs/run-files.js";

interface Progress extends Pick<ListedCampaign, "valid" | "sentence" | "progress" | "damage"> {
  /** Null if the stored page is up to date. */
  readonly livePage: (() => string) | null;
}

export class CampaignProgress {
  /** By folder. `state` changes when its files do. */
  readonly #known = new Map<string, { readonly state: string; readonly progress: Progress }>();

  listed(directory: string): Omit<ListedCampaign, "id" | "name" | "runs"> {
    const { livePage, ...shown } = this.#of(directory);
    const hasPage = livePage !== null || existsSync(join(directory, "summary.html"));
    return { ...shown, startedMs: beganMsOf(directory), hasPage };
  }

  livePage(directory: string): string | null {
    return this.#of(directory).livePage?.() ?? null;
  }

  #of(directory: string): Progress {
    try {
      const records = growthOf([...recordsOf(directory, JobFolder.at(directory)), canaryFile(directory)]);
      const others = growthOf([summaryFile(directory), headerFile(directory)]);
      const state = JSON.stringify([records, others]);
      const known = this.#known.get(directory);
      if (known?.state === state) return known.progress;
      const isLive = records.changedMs > (statSync(summaryFile(directory), { throwIfNoEntry: false })?.mtimeMs ?? -1);
      const progress = progressOf(directory, isLive);
      this.#known.set(directory, { state, progress });
      return progress;
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      return { valid: "damaged", damage: error instanceof DamagedFile ? error.brief : error.message, livePage: null };
    }
  }
}

const summaryFile = (directory: string): string => join(directory, "summary.json");

function progressOf(directory: string, isLive: boolean): Progress {
  const read = isHuntFolder(directory) ? ofHunt : ofCampaign;
  const shown = read(directory, isLive);
  const { done = 0, of = 0 } = shown.progress ?? {};
  if (isLive || done === of || (JobFolder.at(directory)?.job.shards ?? 1) === 1) return shown;
  // A summary with a gap can be the newest file and still be behind, such as in a copy of the store.
  const recorded = read(directory, true);
  return (recorded.progress?.done ?? 0) > done ? recorded : shown;
}

function ofCampaign(directory: string, isLive: boolean): Progress {
  readHeader(headerFile(directory));
  const read = isLive ? summaryOfFolder(directory) : readSummary(summaryFile(directory));
  // The schema of a stored summary covers its rows, but not the counts.
  const summary = isLive ? read : summarise(read.campaign, read.results, read);
  return {
    ...figuresOf({ ...summary, valid: read.valid }, isLive),
    sentence: sentenceOf(summary),
    livePage: isLive ? () => summaryPage(summary, directory, true) : null,
  };
}

const counts = Object.fromEntries(
  ["runs", "not_run", "violations", "unknown", "crashed"].map((name) => [name, v.number()]),
);
const storedHunt = v.object({ valid: validitySchema, ...counts });

function ofHunt(directory: string, isLive: boolean): Progress {
  const read = isLive ? readHunts([directory]) : null;
  const summary =
    read === null
      ? (readStored(summaryFile(directory), storedHunt) as HuntSummary)
      : summariseHunt(read.header, read.tally, read.shards);
  // A hunt without a number of seeds is under way until it has a summary.
  const shown =
    isLive && summary.valid === true && read?.header.sharded !== true
      ? { ...summary, valid: "unknown" as const }
      : summary;
  return {
    ...figuresOf(shown, isLive),
    sentence: sentenceOfHunt(summary),
    livePage: isLive ? () => huntPageOf(shown, true) : null,
  };
}

function figuresOf({ valid, runs, not_run: notRun }: Pick<HuntSummary, "valid" | "runs" | "not_run">, isLive: boolean) {
  return { valid: isLive && valid === "unknown" ? null : valid, progress: { done: runs, of: runs + notRun } };
}

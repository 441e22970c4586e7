// Tells `minos serve` how far the campaigns and hunts in a results folder have come. A campaign writes its summary only
// when its process ends, but logs each result at once in its records (`../record/record.ts`). So the progress is
// computed from the records, and is cached until they change.
import { statSync } from "node:fs";
import { join } from "node:path";
import * as v from "valibot";
import type { ListedCampaign } from "../../reports/index.js";
import { UsageError } from "../../common/index.js";
import { DamagedFile, readStored } from "../../run/index.js";
import { BatchFolder, beganMsOf } from "../record/folder.js";
import { tallyOf } from "../record/record.js";
import { summaryPage } from "../record/summary-page.js";
import { describeSummary } from "../record/summary-text.js";
import { summarise } from "../record/summary.js";

interface Progress extends Pick<ListedCampaign, "valid" | "message" | "progress" | "damage"> {
  /** Builds the page from the records. Null if the stored page is up to date. */
  readonly livePage: (() => string) | null;
}

const changedMsOf = (path: string): number | undefined => statSync(path, { throwIfNoEntry: false })?.mtimeMs;

export class CampaignProgress {
  /** The progress by folder. `state` is a text that changes whenever the folder's records or its summary do. */
  readonly #cache = new Map<string, { readonly state: string; readonly progress: Progress }>();

  /** What the list of campaigns shows about the campaign or hunt in this folder. */
  listed(directory: string): Omit<ListedCampaign, "id" | "name" | "runs"> {
    const { livePage, ...shown } = this.#progressOf(directory);
    const hasPage = livePage !== null || changedMsOf(join(directory, "summary.html")) !== undefined;
    return { ...shown, startedMs: beganMsOf(directory), hasPage };
  }

  /** The current page of a campaign or a hunt, or null if its stored page is up to date. */
  livePage(directory: string): string | null {
    return this.#progressOf(directory).livePage?.() ?? null;
  }

  #progressOf(directory: string): Progress {
    try {
      const folder = BatchFolder.at(directory);
      const growth = folder.growth();
      const summaryMs = changedMsOf(join(directory, "summary.json")) ?? -1;
      const state = JSON.stringify([folder.hash, growth, summaryMs]);
      const cached = this.#cache.get(directory);
      if (cached?.state === state) return cached.progress;

      const progress = progressOf(folder, growth.changedMs > summaryMs);
      this.#cache.set(directory, { state, progress });
      return progress;
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      return { valid: "damaged", damage: error instanceof DamagedFile ? error.brief : error.message, livePage: null };
    }
  }
}

/** `hasChanged` says that a record is newer than the stored summary, or that there is no summary. */
function progressOf(folder: BatchFolder, hasChanged: boolean): Progress {
  const { directory, header } = folder;
  const summary = summarise(tallyOf(header, [folder], header.shard), null);
  const { runs, not_run: notRun, damaged } = summary;

  // The progress is live if the stored summary does not show all that the records do. File times alone do not tell:
  // in a copy of the results folder, an outdated summary can be the newest file. So the number of runs in the stored
  // summary is compared with that in the records too.
  const storedSummarySchema = v.object({ runs: v.number() });
  const isLive =
    hasChanged ||
    damaged.length > 0 ||
    (readStored(join(directory, "summary.json"), storedSummarySchema) as typeof summary).runs < runs;

  // A campaign, or a hunt that is divided into shards, counts as unknown until all its runs are done. Any other hunt
  // would count as valid after its first run, so it is kept unknown here until it has written its summary.
  const isEarly = isLive && summary.valid === true && summary.hunt !== null && header.shards === null;
  const valid = isEarly ? "unknown" : summary.valid;
  // The list shows a `valid` of null as "under way".
  const whileUndecided = damaged.length > 0 ? "damaged" : null;
  return {
    valid: isLive && valid === "unknown" ? whileUndecided : valid,
    progress: { done: runs, of: runs + notRun },
    message: describeSummary(summary),
    livePage: isLive ? () => summaryPage({ ...summary, valid }, directory, true) : null,
  };
}

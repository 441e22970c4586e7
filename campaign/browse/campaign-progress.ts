// How far the campaigns and hunts in a results folder have come, by their records.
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
  /** Null if the stored page is up to date. */
  readonly livePage: (() => string) | null;
}

const changedMsOf = (path: string): number | undefined => statSync(path, { throwIfNoEntry: false })?.mtimeMs;

export class CampaignProgress {
  /** By folder. `state` changes when its files do. */
  readonly #known = new Map<string, { readonly state: string; readonly progress: Progress }>();

  listed(directory: string): Omit<ListedCampaign, "id" | "name" | "runs"> {
    const { livePage, ...shown } = this.#of(directory);
    const hasPage = livePage !== null || changedMsOf(join(directory, "summary.html")) !== undefined;
    return { ...shown, startedMs: beganMsOf(directory), hasPage };
  }

  livePage(directory: string): string | null {
    return this.#of(directory).livePage?.() ?? null;
  }

  #of(directory: string): Progress {
    try {
      const folder = BatchFolder.at(directory);
      const [growth, summaryMs = -1] = [folder.growth(), changedMsOf(join(directory, "summary.json"))];
      const state = JSON.stringify([folder.hash, growth, summaryMs]);
      const known = this.#known.get(directory);
      if (known?.state === state) return known.progress;
      const progress = progressOf(folder, growth.changedMs > summaryMs);
      this.#known.set(directory, { state, progress });
      return progress;
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      return { valid: "damaged", damage: error instanceof DamagedFile ? error.brief : error.message, livePage: null };
    }
  }
}

function progressOf(folder: BatchFolder, hasChanged: boolean): Progress {
  const { directory, header } = folder;
  const summary = summarise(tallyOf(header, [folder], header.shard), null);
  const { runs, not_run: notRun, damaged } = summary;
  // A summary can be the newest file and still be behind, such as in a copy of the results folder.
  const current = v.object({ runs: v.number() });
  const isLive =
    hasChanged ||
    damaged.length > 0 ||
    (readStored(join(directory, "summary.json"), current) as typeof summary).runs < runs;
  // A whole hunt promises no seeds, so it is under way until it has a summary.
  const isEarly = isLive && summary.valid === true && summary.hunt !== null && header.shards === null;
  const valid = isEarly ? "unknown" : summary.valid;
  return {
    valid: isLive && valid === "unknown" ? (damaged.length > 0 ? "damaged" : null) : valid,
    progress: { done: runs, of: runs + notRun },
    message: describeSummary(summary),
    livePage: isLive ? () => summaryPage({ ...summary, valid }, directory, true) : null,
  };
}

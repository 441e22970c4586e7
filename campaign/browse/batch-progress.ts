// Says how far a stored campaign or hunt has come. A campaign writes its summary only when its process ends, but logs
// each result at once in its records (`../record/record.ts`). So the progress is computed from the records.
import { statSync } from "node:fs";
import { join } from "node:path";
import * as v from "valibot";
import type { Validity } from "../../checker/index.js";
import { UsageError } from "../../common/index.js";
import { DamagedFile, readStored } from "../../run/index.js";
import { BatchFolder } from "../record/folder.js";
import { tallyOf } from "../record/record.js";
import { describeSummary } from "../views/summary-text.js";
import { summarise, type Summary } from "../summary/summary.js";

export interface BatchProgress {
  readonly directory: string;
  readonly valid: Validity;
  /** The results so far in one sentence, or what is damaged. */
  readonly summary: string;
  /** Whether the stored summary and its page show all that the records do. */
  readonly has_ended: boolean;
}

/** A damaged folder is unknown, and no error. */
export function progressOf(directory: string): BatchProgress {
  try {
    const folder = BatchFolder.at(directory);
    const summary = summarise(tallyOf(folder.header, [folder], folder.header.shard));
    const hasEnded = summary.phase === "ended" && isStored(summary, folder);

    // A stored hunt whose records have no state would be valid after its first run, so only its summary shows that it has ended.
    const isEarly = !hasEnded && summary.valid === true && summary.hunt !== null && folder.header.shards === null;
    const lastUpdate = summary.phase === "ended" ? [] : [`last update at ${summary.updated}`];
    const sentence = [describeSummary(summary), ...lastUpdate, ...summary.damaged].join("; ");
    return { directory, valid: isEarly ? "unknown" : summary.valid, summary: sentence, has_ended: hasEnded };
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    const damage = error instanceof DamagedFile ? error.brief : error.message;
    return { directory, valid: "unknown", summary: damage, has_ended: false };
  }
}

/**
 * Whether `summary.json` shows all of the summary. File times alone do not tell: in a copy of the results folder, an
 * outdated summary can be the newest file. So the numbers of runs are compared too.
 */
function isStored({ runs, damaged }: Summary, folder: BatchFolder): boolean {
  const file = join(folder.directory, "summary.json");
  const storedMs = statSync(file, { throwIfNoEntry: false })?.mtimeMs;
  if (storedMs === undefined || folder.growth().changedMs > storedMs || damaged.length > 0) return false;

  const schema = v.object({ runs: v.number() });
  return v.parse(schema, readStored(file, schema)).runs >= runs;
}

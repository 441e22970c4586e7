// The summary of a campaign from its folder, as far as its workers have come. It only reads.
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { JobFolder } from "../shards/job-folder.js";
import { shardAt } from "../shards/shards.js";
import { headerFile } from "./campaign-record.js";
import { timeIsUp } from "./campaign-runs.js";
import { campaignOfHeader, rowsOf, summarise, type CampaignSummary } from "./campaign-summary.js";
import { recordsOf, RunStates } from "./run-states.js";
import { placesOf, slowFirst } from "./slow-first.js";
import { readCanary, readHeader } from "./stored-campaign.js";

export const canaryFile = (directory: string): string => join(directory, "canary.json");

/** `stopped` says why the campaign ended early. Throws DamagedFile. */
export function summaryOfFolder(folder: string, stopped: string | null = null): CampaignSummary {
  const directory = resolve(folder);
  const [header, job] = [readHeader(headerFile(directory)), JobFolder.at(directory)];
  const states = new RunStates(directory, recordsOf(directory, job));
  const canary = existsSync(canaryFile(directory)) ? readCanary(canaryFile(directory)) : null;
  const missing = new Set<number>();
  if (job !== null) {
    for (const [turn, place] of slowFirst(header).entries())
      if (states.state(place).last === null) missing.add(shardAt(turn, job.job.shards));
    // The first shard runs the canary.
    if (header.canary && canary?.not_finished.length !== 0) missing.add(1);
  }
  const rows = rowsOf(header.cells, placesOf(header, header.shard), (place) => states.state(place));
  const missingShards = [...missing].toSorted((one, other) => one - other);
  const isLate = missing.size > 0 && (job?.ageMs(new Date()) ?? 0) >= (header.time_ms ?? Infinity);
  const about = { shard: header.shard, stopped: stopped ?? (isLate ? timeIsUp : null), canary, missingShards };
  return summarise(campaignOfHeader(header), rows, about);
}

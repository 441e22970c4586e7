// Finds the previous campaign of the same name, among sibling folders by their start times.
import { existsSync, readdirSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import type { CampaignSummary } from "./campaign-summary.js";
import { beganMsOf } from "../shards/job-folder.js";
import { DamagedFile, orDamage } from "../../run/stored-runs/damage.js";
import { readSummary } from "./stored-campaign.js";

/** How many earlier folders are searched for a summary. */
const foldersLooked = 50;

/** The newest earlier summary of the same campaign and shard; null if there is none. */
export function previousCampaign({ campaign, shard }: Pick<CampaignSummary, "campaign" | "shard">, directory: string) {
  const own = resolve(directory);
  const ownMs = beganMsOf(own);
  // `minos merge` can write anywhere.
  if (ownMs === null) return null;
  const name = shard === null ? "summary" : `summary-${shard.index}-of-${shard.of}`;
  const earlier = readdirSync(dirname(own), { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name: stamp }) => ({ stamp, ms: beganMsOf(join(dirname(own), stamp)) ?? Infinity }))
    .filter(({ ms }) => ms < ownMs)
    .toSorted((one, other) => one.ms - other.ms)
    .slice(-foldersLooked);
  for (const { stamp } of earlier.toReversed()) {
    const folder = join(dirname(own), stamp);
    const summary = orDamage(() => readSummary(join(folder, `${name}.json`)));
    if (summary instanceof DamagedFile || summary.campaign.name !== campaign.name) continue;
    const page = join(folder, `${name}.html`);
    return { summary, page: existsSync(page) ? page : null, stamp };
  }
  return null;
}

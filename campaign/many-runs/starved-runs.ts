// A starved run says nothing about the system, so a job repeats it once. Its worker leaves a note in
// `starved/`. A worker on another machine takes the note when its own shard is done. The last step
// repeats the runs that no worker took.
import { readFileSync, unlinkSync } from "node:fs";
import { join } from "node:path";
import { namesIn } from "../../cluster/index.js";
import { machineName } from "../../run/machine-load.js";
import { makeStoreFolder, writeText } from "../../run/stored-runs/store.js";
import type { CampaignRecord } from "./campaign-record.js";
import { isStarved } from "../batch/parallel.js";

const notesOf = ({ directory }: CampaignRecord): string => join(directory, "starved");

/** Asks the workers on other machines to repeat a run. */
export function offerStarved(record: CampaignRecord, place: number): void {
  makeStoreFolder(notesOf(record));
  writeText(join(notesOf(record), String(place + 1)), machineName());
}

/** Takes a run that another machine offered, and returns its index; null if there is none. */
export function takeStarved(record: CampaignRecord): number | null {
  for (const name of namesIn(notesOf(record))) {
    const [note, place] = [join(notesOf(record), name), Number(name) - 1];
    try {
      if (record.header.cells[place] === undefined || readFileSync(note, "utf8") === machineName()) continue;
      // Only one worker can remove a file.
      unlinkSync(note);
      return place;
    } catch (error) {
      if (!["ENOENT", "ESTALE"].includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
    }
  }
  return null;
}

/** The runs of the record that were starved and have no second result. An aborted repeat is none. */
export function starvedOnce(record: CampaignRecord): readonly number[] {
  return record.places.filter((place) => {
    const { last, final, starvedBefore } = record.state(place);
    return isStarved(last?.document ?? null) ? starvedBefore === undefined : !final && starvedBefore !== undefined;
  });
}

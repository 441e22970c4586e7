// A starved run says nothing about the system, so a job repeats it once. Its worker leaves a note in
// `starved/`. A worker on another machine takes the note when its own shard is done. The last step
// repeats the runs that no worker took. A campaign on one machine repeats its own.
import { readFileSync, unlinkSync } from "node:fs";
import { join } from "node:path";
import { namesIn } from "../../cluster/index.js";
import { machineName, makeStoreFolder, writeText } from "../../run/index.js";
import { isStarved } from "../batch/parallel.js";
import { runsOf } from "./header.js";
import type { BatchRecord } from "./record.js";

const notesOf = ({ folder }: BatchRecord): string => join(folder.directory, "starved");

/** Asks the workers on other machines to repeat a run. */
export function offerStarved(record: BatchRecord, run: number): void {
  makeStoreFolder(notesOf(record));
  writeText(join(notesOf(record), String(run + 1)), machineName());
}

/** Takes a run that another machine offered, and returns its number; null if there is none. */
export function takeStarved(record: BatchRecord): number | null {
  const { work } = record.header;
  const cells = work.kind === "campaign" ? work.cells : [];
  for (const name of namesIn(notesOf(record))) {
    const [note, run] = [join(notesOf(record), name), Number(name) - 1];
    try {
      if (cells[run] === undefined || readFileSync(note, "utf8") === machineName()) continue;
      // Only one worker can remove a file.
      unlinkSync(note);
      return run;
    } catch (error) {
      if (!["ENOENT", "ESTALE"].includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
    }
  }
  return null;
}

/** The runs of the record whose last result is starved. */
export const starvedRuns = (record: BatchRecord): readonly number[] =>
  [...runsOf(record.header, record.shard)].filter((run) => isStarved(record.tally.state(run).last));

/** The runs of the record that were starved and have no second result. An aborted repeat is none. */
export function starvedOnce(record: BatchRecord): readonly number[] {
  return [...runsOf(record.header, record.shard)].filter((run) => {
    const { last, final, starvedBefore } = record.tally.state(run);
    return isStarved(last) ? starvedBefore === undefined : !final && starvedBefore !== undefined;
  });
}

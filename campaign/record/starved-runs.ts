// A starved run says nothing about the system, so it is repeated: by the last step of a job, or at
// the end of a campaign on one machine.
import { isStarved } from "../batch/parallel.js";
import { runsOf } from "./header.js";
import type { BatchRecord } from "./record.js";

/** The starved runs of the record. `skipRepeated` keeps only those without a second result; an aborted repeat is none. */
export function starvedRuns(record: BatchRecord, { skipRepeated = false } = {}): readonly number[] {
  // A hunt promises no single run, and draws the next one instead.
  if (record.header.work.kind === "hunt") return [];
  return [...runsOf(record.header, record.shard)].filter((run) => {
    const { last, final, starvedBefore } = record.tally.state(run);
    return skipRepeated && starvedBefore !== undefined ? !final && !isStarved(last) : isStarved(last);
  });
}

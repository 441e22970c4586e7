// Counts the trials and the sequences of stored runs. It reads their histories and not what a hunt claims, so the same
// rule holds for any build of Minos.
import { existsSync, readFileSync } from "node:fs";
import { trialsOf, type FaultEvent, type HistoryEvent } from "../../history/index.js";
import type { RunDirectory } from "../../run/index.js";

export interface TrialCounts {
  runs: number;
  /** The runs that came to no verdict, or to an unknown one. */
  unknownRuns: number;
  operations: number;
  /** The trials that have begun. */
  begun: number;
  /** The number of trials that have begun in a run that came to no verdict. */
  withoutVerdict: number;
  /** The sequences of the trials in `byFamily`. */
  sequences: number;
  /** The trials that had a confirmed fault, a recovery, a check and a verdict. */
  readonly byFamily: Record<string, number>;
}

/** The number of groups of overlapping faults in which a fault was confirmed. Background faults do not count. */
export function countSequences(events: readonly FaultEvent[]): number {
  const ownEvents = events.filter(({ spec }) => spec.background !== true);
  const lastEvents = new Map(ownEvents.map((event) => [event.fault, event]));
  const open = new Set<number>();
  let isConfirmed = false;
  let count = 0;

  for (const event of ownEvents) {
    open.add(event.fault);
    isConfirmed ||= event.stage === "confirmed-on";
    if (lastEvents.get(event.fault) === event) open.delete(event.fault);
    if (open.size > 0) continue;

    if (isConfirmed) count += 1;
    isConfirmed = false;
  }
  return count;
}

export function countTrialsOf(runs: readonly RunDirectory[]): TrialCounts {
  const counts: TrialCounts = {
    runs: runs.length,
    unknownRuns: 0,
    operations: 0,
    begun: 0,
    withoutVerdict: 0,
    sequences: 0,
    byFamily: {},
  };

  for (const { historyFile, verdictFile } of runs) {
    const valid = validityIn(verdictFile);
    if (valid === "unknown") counts.unknownRuns += 1;
    if (!existsSync(historyFile)) continue;
    const lines = readFileSync(historyFile, "utf8").split("\n").slice(1, -1);
    const events = lines.map((line) => JSON.parse(line) as HistoryEvent);
    const faults = events.filter((event) => event.type === "fault");
    const trials = trialsOf(events);

    counts.operations += events.filter(({ type }) => type === "invoke").length;
    counts.begun += trials.length;

    if (valid === "unknown") {
      counts.withoutVerdict += trials.length;
      continue;
    }

    for (const { trial, family, endNs, confirmedKinds } of trials) {
      // A violation ends its trial early, and that trial has had its check all the same.
      const isChecked = endNs !== null || !valid;
      if (!isChecked || confirmedKinds.length === 0) continue;

      counts.byFamily[family] = (counts.byFamily[family] ?? 0) + 1;
      counts.sequences += countSequences(faults.filter(({ spec }) => spec.trial === trial));
    }
  }
  return counts;
}

function validityIn(verdictFile: string): boolean | "unknown" {
  if (!existsSync(verdictFile)) return "unknown";
  return (JSON.parse(readFileSync(verdictFile, "utf8")) as { readonly valid: boolean | "unknown" }).valid;
}

// Makes the lists of what a run has tested and what it has not, if several workloads have shared the run.
//
// Each workload gets its own lists, from its own operations (list.ts). The run has tested whatever any of them has. For
// example, `bank` cannot see a lost write, but beside `list-append` the run can. What a workload has missed although
// another one has not is kept for that workload, and a workload for which no fault has tested anything is unknown.
import { reasonOfWorkload, type NotTested } from "../../../checker/index.js";
import type { WorkloadHistory } from "../../../history/index.js";
import type { TestedLists } from "./list.js";

export interface ListsOfWorkload extends TestedLists {
  readonly history: WorkloadHistory;
}

export interface ListsOfRun extends TestedLists {
  /** By the name of a workload: its entries that the run's own list lacks. */
  readonly notTestedByWorkload?: ReadonlyMap<string, readonly NotTested[]>;
}

export function mergeLists(lists: readonly ListsOfWorkload[]): ListsOfRun {
  const isMissedByAll = ({ id }: NotTested): boolean =>
    lists.every(({ notTested }) => notTested.some((entry) => entry.id === id));
  // Of the entries with one id, that of the workload which came furthest says best what is still missing.
  const entries = lists.flatMap(({ notTested }) => notTested.filter(isMissedByAll));
  const bestEntryOf = (first: NotTested): NotTested =>
    entries.find(({ id, isPartlyTested, services }) => id === first.id && (isPartlyTested ?? services) !== undefined) ??
    first;

  const witnesses = lists.flatMap(({ history, tested }) =>
    tested.map(({ write, read, ...witness }) => ({
      ...witness,
      workload: history.workload.name,
      write: write === null ? null : history.wholeIndex(write),
      read: history.wholeIndex(read),
    })),
  );

  return {
    tested: witnesses.filter(
      (witness) => witness === witnesses.find(({ id, service }) => id === witness.id && service === witness.service),
    ),
    notTested: (lists[0]?.notTested ?? []).filter(isMissedByAll).map(bestEntryOf),
    unknown: lists.flatMap(({ history, unknown }) =>
      unknown.map((reason) => reasonOfWorkload(reason, history.workload.name)),
    ),
    warnings: [...new Set(lists.flatMap(({ warnings }) => warnings))],
    notTestedByWorkload: new Map(
      lists.map(({ history, notTested }) => [
        history.workload.name,
        notTested.filter((entry) => !isMissedByAll(entry)),
      ]),
    ),
  };
}

// Judges the events of the workload `watch` by the state that their entry had before the change. (A key of that
// workload holds named entries, and each change gets a rising revision.)
//
// - An event may claim that it created its entry, or name the value and the revision that it replaced. That must agree
//   with the last change of the entry.
// - If a transaction deletes an entry that certainly existed, watchers must get an event for that delete.
//
// An indeterminate write may have changed the entry without any client seeing it, and a later answer may still reveal
// that write. So this check waits for the end of the history.
import type { EntryBefore } from "./watching.js";
import type { ChangeLog } from "./change-log.js";
import { asksFor, covers } from "./change-records.js";
import type { Anomaly, Observation } from "./anomalies.js";

/** Returns the first answer that does not fit the state before a change, or null. A missed delete goes to the log itself. */
export function findWrongPreviousState(changeLog: ChangeLog): Anomaly | null {
  const lastChangeByName = new Map<string, Observation>();
  for (const change of changeLog.changes) {
    const { entries, write } = change;

    // Look at the deletes that the write asked for, and that no answer has shown.
    for (const [name, value] of write?.changes ?? []) {
      if (value !== null || write?.seen == null || entries.some(({ seen }) => seen.name === name)) continue;

      const deleted = { ...write.seen, name, value };
      // The entry certainly existed before this revision if an event could not truthfully claim to have created it
      // here.
      const hasExisted = !isPossible(changeLog, deleted, { created: true }, lastChangeByName.get(name) ?? null);
      if (hasExisted) changeLog.addEntry(change, deleted);
      if (changeLog.anomalies.length > 0) return null;
    }

    for (const { seen, claims } of entries) {
      for (const { claim, operationIndex } of claims) {
        const event = { ...seen, operationIndex };
        const last = lastChangeByName.get(seen.name) ?? null;
        if (!isPossible(changeLog, event, claim, last))
          return { kind: "wrong previous value", event, claim, lastChange: last };
      }
      lastChangeByName.set(seen.name, seen);
    }
  }
  return null;
}

/** Whether an event's claim about its entry can be true. `last` is the newest known change of the entry before it. */
function isPossible(
  changeLog: ChangeLog,
  { name, revision }: Observation,
  { previous = null, created = null }: EntryBefore,
  last: Observation | null,
): boolean {
  const lastRevision = last?.revision ?? 0;

  if (previous !== null) {
    if (created === true) return false;

    const [previousRevision, value] = previous;
    if (previousRevision === lastRevision) return last?.value === value;

    // The event names a previous change that no client has seen. That can only be true if an indeterminate put wrote
    // this value, and if no other write is known to have that revision.
    const put = changeLog.puts.get(value);
    const isUnseenPut = put?.seen === null && !put.hasFailed && asksFor(put, { name, value });
    const isInBetween = lastRevision < previousRevision && previousRevision < revision;
    if (!isUnseenPut || !isInBetween || !mayHideChange(changeLog, name, lastRevision, revision)) return false;
    return !changeLog.changes.some((change) => change.revision === previousRevision && change.write !== null);
  }

  const wasAbsent = (last?.value ?? null) === null;
  if (created === null || created === wasAbsent) return true;

  // The claim contradicts the last known change, so an unseen write must lie in between. If the event claims to have
  // created the entry, that write must be a delete. If it claims that the entry existed, that write must be a put.
  const hasExplainingWrite = [...changeLog.uncertainWrites.values()].some(({ changes, seen }) => {
    const mayBeInBetween = seen === null || (lastRevision < seen.revision && seen.revision < revision);
    return (
      mayBeInBetween && changes.some(([changedName, value]) => changedName === name && (value === null) === created)
    );
  });
  return hasExplainingWrite && mayHideChange(changeLog, name, lastRevision, revision);
}

/**
 * Whether an unseen change of an entry may lie between the revisions `after` and `before`. That is ruled out if some
 * watcher of the entry went through all revisions in between, because it would have received the change.
 */
function mayHideChange(changeLog: ChangeLog, name: string, after: number, before: number): boolean {
  if (after + 1 >= before) return false;

  return ![...changeLog.watchers.values()].some(
    (watcher) => covers(watcher, name) && watcher.unbrokenFrom <= after + 1 && watcher.nextRevision >= before,
  );
}

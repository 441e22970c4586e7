// Judges what follows from the state of an entry before a change: what an event says of its value, its revision and
// its existence, and whether a transaction's delete must have an event.
// An indeterminate write may fill a hole in the change log, so this waits for the end of the history.
import type { EntryBefore } from "../../cluster/index.js";
import { covers, type ChangeLog } from "./change-log.js";
import type { Mistake, Observation } from "./mistakes.js";

/** The first answer that does not fit the state before a change, or null. */
export function wrongPrevious(changeLog: ChangeLog): Mistake | null {
  const lastOf = new Map<string, Observation>();
  for (const change of changeLog.changes) {
    const { entries, write } = change;
    for (const [name, value] of write?.changes ?? []) {
      if (value !== null || write?.seen == null || entries.some(({ seen }) => seen.name === name)) continue;
      const deleted = { ...write.seen, name, value };
      // The entry certainly existed if no put could have created it here.
      const hasExisted = contradiction(changeLog, deleted, { created: true }, lastOf.get(name) ?? null) !== undefined;
      const mistake = hasExisted ? changeLog.addEntry(change, deleted) : null;
      if (mistake !== null) return mistake;
    }
    for (const { seen, claims } of entries) {
      for (const { told, by } of claims) {
        const event = { ...seen, by };
        const against = contradiction(changeLog, event, told, lastOf.get(seen.name) ?? null);
        if (against !== undefined) return { kind: "wrong previous value", event, told, against };
      }
      lastOf.set(seen.name, seen);
    }
  }
  return null;
}

/** Returns `last`, the newest known change of the entry before the event, if the event contradicts it. Else undefined. */
function contradiction(
  changeLog: ChangeLog,
  { name, revision }: Observation,
  { previous = null, created = null }: EntryBefore,
  last: Observation | null,
): Observation | null | undefined {
  const since = last?.revision ?? 0;
  /** Whether a change of the entry that no client has seen may lie between `last` and the event. */
  const hasHole = (): boolean =>
    since + 1 < revision &&
    ![...changeLog.watchers.values()].some(
      (one) => covers(one, name) && one.unbrokenFrom <= since + 1 && one.nextRevision >= revision,
    );
  if (previous !== null) {
    const [at, value] = previous;
    const put = changeLog.puts.get(value);
    const isUnseen =
      put?.seen === null && !put.hasFailed && put.changes.some((one) => one[0] === name && one[1] === value);
    const isFree = (): boolean => !changeLog.changes.some((one) => one.revision === at && one.write !== null);
    const fits =
      at === since ? last?.value === value : since < at && at < revision && isUnseen && hasHole() && isFree();
    return fits && created !== true ? undefined : last;
  }
  if (created === null || created === ((last?.value ?? null) === null)) return undefined;
  const isPending = [...changeLog.unsure.values()].some(({ changes, seen }) =>
    changes.some(
      ([other, value]) =>
        other === name &&
        (value === null) === created &&
        (seen === null || (since < seen.revision && seen.revision < revision)),
    ),
  );
  return isPending && hasHole() ? undefined : last;
}

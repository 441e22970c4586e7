// Tells which writes a server has applied, so that a model can tell a loss of whole writes from any other difference.
//
// Each write adds an entry such as "12/345" to a short list, in the same transaction. The first number is that of the
// write. The second is that of the request, because Minos may repeat a write, and even at another primary. The list is
// the object's marker, and its newest entry comes first.
//
// An acknowledged entry stands for all that came before it. Of an unanswered write, the model knows neither the request,
// nor which primary has applied it to which keys. So it keeps the entries back to the last acknowledged one:
//
//   the model          13/?    12/345
//   one primary        13/346  12/345  11/340    has the same writes
//   another primary    13/346  11/340  10/338    has lost write 12

export type Marker = readonly string[];

export const maxEntries = 8;

/** The client ends each marker with this entry, so it is the only one before the first write. */
export const endEntry = "end";

export const entryOf = (write: number, request: number | "?"): string => `${write}/${request}`;

/** What the model knows of the marker after a write. `request` is null if that got no answer. */
export const markerAfter = (before: Marker, write: number, request: number | null): Marker =>
  request === null ? [entryOf(write, "?"), ...before].slice(0, maxEntries) : [entryOf(write, request)];

export const isSameMarker = (known: Marker, seen: Marker): boolean =>
  known.every((entry, index) =>
    entry.endsWith("?") ? seen[index]?.startsWith(entry.slice(0, -1)) === true : seen[index] === entry,
  );

/** The number of the last write, or 0. */
export const lastWriteOf = ([newest = endEntry]: Marker): number => Number.parseInt(newest, 10) || 0;

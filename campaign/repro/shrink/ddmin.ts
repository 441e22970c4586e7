// Delta debugging (ddmin; Zeller and Hildebrandt, 2002), for simulated and for real runs.

/**
 * Removes ever smaller pieces of a list, until no single item can go or `goesOn` says no. Returns the rest.
 * `fails` says whether the items that are `left` still show the failure, without a piece of `size` items.
 */
export async function ddmin<T>(
  all: readonly T[],
  fails: (left: readonly T[], size: number) => Promise<boolean>,
  goesOn: () => boolean,
): Promise<readonly T[]> {
  if (all.length > 0 && (await fails([], Infinity))) return [];
  let items = all;
  for (let parts = 2; items.length > 1 && goesOn(); parts = Math.min(items.length, parts * 2)) {
    const before = items.length;
    const size = Math.ceil(before / parts);
    // Start at the front: early items are the least likely to matter.
    for (let from = 0; from < items.length && goesOn();) {
      const left = items.toSpliced(from, size);
      if (await fails(left, size)) items = left;
      else from += size;
    }
    if (size <= 1 && items.length === before) break;
  }
  return items;
}

// Two helpers for lists that a report shows: how names are sorted, and which items are kept if there are too many.

/** Compares names with numbers in natural order: n2 comes before n10. */
export const byName = (a: string, b: string): number => a.localeCompare(b, "en", { numeric: true });

/** Keeps the `max` items with the smallest distance, in their original order. Earlier items win a tie. */
export function nearest<Item>(
  items: readonly Item[],
  max: number,
  distanceOf: (item: Item) => number,
): readonly Item[] {
  if (items.length <= max) return items;

  const ranked = items.map((item, index) => ({ index, distance: distanceOf(item) }));
  ranked.sort((a, b) => a.distance - b.distance);
  const kept = new Set(ranked.slice(0, Math.max(0, max)).map(({ index }) => index));
  return items.filter((_, index) => kept.has(index));
}

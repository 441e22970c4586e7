/** Compares names with numbers in natural order: n2 comes before n10. */
export const byName = (a: string, b: string): number => a.localeCompare(b, "en", { numeric: true });

/** The `max` items of the least distance, in their given order. Of equal ones it keeps the first. */
export function nearest<Item>(all: readonly Item[], max: number, distance: (item: Item) => number): readonly Item[] {
  if (all.length <= max) return all;
  const ranked = all.map((item, place) => ({ place, away: distance(item) })).sort((a, b) => a.away - b.away);
  const kept = new Set(ranked.slice(0, Math.max(0, max)).map(({ place }) => place));
  return all.filter((_, place) => kept.has(place));
}

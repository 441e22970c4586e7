/**
 * Counts, by binary search, the indices from 0 to before `length` for which `holds` is true.
 * Once `holds` is false for an index, it must be false for all later ones.
 */
export function countWhile(length: number, holds: (index: number) => boolean): number {
  let low = 0;
  let high = length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (holds(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}

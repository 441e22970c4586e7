/**
 * The value that would stand at this share of the sorted values; undefined without values.
 * It reorders them, in linear time (Hoare's FIND, 1961).
 */
export function quantile(values: Float64Array, share: number): number | undefined {
  const rank = Math.min(values.length - 1, Math.floor(share * values.length));
  let low = 0;
  let high = values.length - 1;
  while (low < high) {
    const pivot = values[(low + high) >> 1] ?? 0;
    let left = low;
    let right = high;
    while (left <= right) {
      while ((values[left] ?? pivot) < pivot) left++;
      while ((values[right] ?? pivot) > pivot) right--;
      if (left > right) break;
      const moved = values[left] ?? 0;
      values[left++] = values[right] ?? 0;
      values[right--] = moved;
    }
    if (right < rank) low = left;
    if (rank < left) high = right;
  }
  return values[rank];
}

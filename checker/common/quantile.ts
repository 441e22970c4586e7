/**
 * The value at this share (from 0 to 1) of the sorted values, such as 0.5 for the median. Undefined without values.
 * This uses quickselect (Hoare's FIND, 1961), which takes linear time on average and reorders `values`.
 */
export function quantile(values: Float64Array, share: number): number | undefined {
  // The index that the wanted value would have if `values` were sorted.
  const rank = Math.min(values.length - 1, Math.floor(share * values.length));

  let low = 0;
  let high = values.length - 1;
  while (low < high) {
    // Partition the range from `low` to `high`: smaller values go to the left of the pivot, and larger ones to its
    // right.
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

    // Go on with the side that holds `rank`. If it lies between the two sides, both bounds move and the loop ends.
    if (right < rank) low = left;
    if (rank < left) high = right;
  }
  return values[rank];
}

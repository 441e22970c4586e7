// Sorts events that are nearly in order, like those of a history.

/**
 * How many shifts per item, on average, the insertion sort may make before the built-in sort takes over. Insertion sort
 * is fastest for nearly sorted input, but takes quadratic time otherwise.
 */
const maxShiftsPerItem = 64;

/** Sorts `indices[from..to)` in place by `times[index]`. Equal times keep their order if the indices ascend. */
export function sortByTime(indices: Int32Array, times: Float64Array, from = 0, to = indices.length): void {
  let shiftsLeft = maxShiftsPerItem * (to - from);
  for (let next = from + 1; next < to; next++) {
    const index = indices[next] ?? 0;
    const time = times[index] ?? 0;
    let slot = next;
    while (slot > from && (times[indices[slot - 1] ?? 0] ?? 0) > time) {
      indices[slot] = indices[slot - 1] ?? 0;
      slot -= 1;
    }
    indices[slot] = index;

    shiftsLeft -= next - slot;
    if (shiftsLeft < 0) {
      indices.subarray(from, to).sort((left, right) => (times[left] ?? 0) - (times[right] ?? 0) || left - right);
      return;
    }
  }
}

// Sorts indices by their times. A comparison sort would be the slowest step of the engine on a long history, so this is
// a radix sort. Times may need more than 32 bits, so each is split into a low and a high word.
import type { Scratch } from "../../common/scratch.js";

/** Each pass of the sort looks at one digit of this many bits. */
const digitBits = 11;
const digitValues = 2 ** digitBits;
const twoTo32 = 2 ** 32;
/** Fewer keys than this are sorted by comparison. */
const minRadixCount = 64;

/**
 * Returns the indices of `keys` in stable, ascending order of key.
 * Keys must be safe integers. If the greatest key minus the least is no safe integer, a comparison sort is used.
 */
export function orderOf(keys: Float64Array, scratch: Scratch): Int32Array {
  const count = keys.length;
  const order = scratch.int32(count);
  let isSorted = true;
  let min = Infinity;
  let max = -Infinity;
  for (let index = 0; index < count; index++) {
    order[index] = index;
    const key = keys[index] ?? 0;
    if (key < max) isSorted = false;
    else max = key;
    if (key < min) min = key;
  }
  if (isSorted) return order;

  if (!Number.isSafeInteger(max - min) || count < minRadixCount)
    return order.sort((left, right) => (keys[left] ?? 0) - (keys[right] ?? 0) || left - right);
  return radixSort(keys, order, min, max - min, scratch);
}

/**
 * Sorts by the least significant digit first. `min` is the least key, and `range` the greatest key minus `min`.
 * The keys are moved along with their indices, so that every pass reads memory in sequence.
 */
function radixSort(keys: Float64Array, order: Int32Array, min: number, range: number, scratch: Scratch): Int32Array {
  const count = keys.length;
  let low = scratch.int32(count);
  let high = scratch.int32(range >= twoTo32 ? count : 0);
  for (let index = 0; index < count; index++) {
    const key = (keys[index] ?? 0) - min;
    low[index] = key | 0;
    if (high.length > 0) high[index] = Math.floor(key / twoTo32);
  }

  let indices = order;
  let nextIndices = scratch.int32(count);
  let nextLow = scratch.int32(count);
  let nextHigh = scratch.int32(high.length);
  const starts = scratch.int32(digitValues);
  const bits = Math.floor(Math.log2(range)) + 1;

  // No digit spans both words: the low word has three digits (11, 11 and 10 bits), and those of the high word follow.
  for (let shift = 0; shift < bits; shift = shift === 22 ? 32 : shift + digitBits) {
    const word = shift < 32 ? low : high;
    const wordShift = shift % 32;
    starts.fill(0);
    for (let index = 0; index < count; index++) {
      const digit = ((word[index] ?? 0) >>> wordShift) & (digitValues - 1);
      starts[digit] = (starts[digit] ?? 0) + 1;
    }

    let sum = 0;
    for (let digit = 0; digit < digitValues; digit++) {
      const size = starts[digit] ?? 0;
      starts[digit] = sum;
      sum += size;
    }

    for (let index = 0; index < count; index++) {
      const digit = ((word[index] ?? 0) >>> wordShift) & (digitValues - 1);
      const to = starts[digit] ?? 0;
      starts[digit] = to + 1;
      nextIndices[to] = indices[index] ?? 0;
      nextLow[to] = low[index] ?? 0;
      if (high.length > 0) nextHigh[to] = high[index] ?? 0;
    }

    [indices, nextIndices] = [nextIndices, indices];
    [low, nextLow] = [nextLow, low];
    [high, nextHigh] = [nextHigh, high];
  }
  return indices;
}

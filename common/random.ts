// The source of all random choices that a test makes. Every draw comes from the run's seed, so the same seed gives the
// same draws. Each part of a run, such as the nemesis, takes a stream with a label of its own. So a further draw in one
// part does not change the numbers that the other parts get.

/** A stream of pseudo-random numbers. The same seed and label always give the same stream. */
export interface Random {
  /** Uniform over the integers 0 … 2^32 - 1. */
  uint32(): number;
  /** Uniform in [0, 1), in steps of 2^-32. */
  unit(): number;
  /** Uniform over the integers `low` … `high`, both included; at most 2^32 of them. */
  integer(low: number, high: number): number;
  /** True with this probability. */
  chance(probability: number): boolean;
  /** Picks an item uniformly. Throws if there is none. */
  pick<T>(items: readonly T[]): T;
  /** Picks an item in proportion to its weight. Throws unless the weights sum to more than 0. */
  pickWeighted<T>(items: readonly (readonly [item: T, weight: number])[]): T;
  /** A copy in random order (Fisher–Yates). */
  shuffle<T>(items: readonly T[]): T[];
  /** Exponentially distributed with this mean: the gap between two arrivals of a Poisson stream. */
  exponential(mean: number): number;
  /** A new stream that depends only on this stream's seed and the label, not on earlier draws. */
  fork(label: string): Random;
  /** The four words from which the stream goes on. Reading them draws nothing. */
  state(): readonly number[];
}

const twoTo32 = 2 ** 32;

/** The 32-bit FNV-1a hash of a text's UTF-16 units. Each `basis` gives another hash function. */
function hashText(text: string, basis: number): number {
  let hash = basis >>> 0;
  for (let index = 0; index < text.length; index += 1)
    hash = Math.imul(hash ^ text.charCodeAt(index), 0x01000193) >>> 0;
  return hash;
}

/**
 * Mixes the bits of a 32-bit number, so that similar inputs give unrelated results. This is the finalizer of
 * MurmurHash3.
 */
export function splitMix(state: number): number {
  let word = state >>> 0;
  word = Math.imul(word ^ (word >>> 16), 0x85ebca6b);
  word = Math.imul(word ^ (word >>> 13), 0xc2b2ae35);
  return (word ^ (word >>> 16)) >>> 0;
}

const rotateLeft = (word: number, bits: number): number => ((word << bits) | (word >>> (32 - bits))) >>> 0;

/** xoshiro128** 1.1 by Blackman and Vigna: 32-bit words, period 2^128 - 1. Not for secrets. */
function xoshiro128(words: readonly number[]) {
  let [a = 1, b = 2, c = 3, d = 4] = words;
  // A state of only zeros would never change.
  if ((a | b | c | d) === 0) a = 1;

  const nextWord = (): number => {
    const result = Math.imul(rotateLeft(Math.imul(b, 5), 7), 9) >>> 0;
    const shifted = b << 9;
    c ^= a;
    d ^= b;
    b ^= c;
    a ^= d;
    c ^= shifted;
    d = rotateLeft(d, 11);
    return result;
  };
  return { nextWord, state: () => [a, b, c, d].map((word) => word >>> 0) };
}

/** Creates a stream from a seed. Each label, such as `"nemesis"`, gives an independent stream. */
export function createRandom(seed: number | string, label = ""): Random {
  if (typeof seed === "number" && !Number.isSafeInteger(seed)) throw new Error(`seed ${seed} is not a safe integer`);
  const identity = `${seed}/${label}`;
  // Each word of the generator's state comes from another hash of the seed.
  const words = [0, 1, 2, 3].map((lane) => splitMix(hashText(identity, 0x811c9dc5 ^ splitMix(lane + 1))));
  return randomFrom(words, identity);
}

/** Creates a stream that draws what another one drew after it had this `state`. Its forks are its own. */
export const resumeRandom = (state: readonly number[]): Random => randomFrom(state, state.join());

function randomFrom(words: readonly number[], identity: string): Random {
  const { nextWord, state } = xoshiro128(words);

  const unit = (): number => nextWord() / twoTo32;
  const integer = (low: number, high: number): number => {
    const size = high - low + 1;
    if (!Number.isSafeInteger(low) || !Number.isSafeInteger(high) || size < 1 || size > twoTo32)
      throw new Error(`cannot draw a random integer from ${low} to ${high}, because that is not a valid range`);
    // Reject words beyond the last multiple of `size`, which would favour small results.
    const limit = twoTo32 - (twoTo32 % size);
    for (;;) {
      const drawn = nextWord();
      if (drawn < limit) return low + (drawn % size);
    }
  };
  const pick = <T>(items: readonly T[]): T => {
    if (items.length === 0) throw new Error("cannot pick a random item from an empty list");
    return items[integer(0, items.length - 1)] as T;
  };
  return {
    uint32: nextWord,
    unit,
    integer,
    chance: (probability) => unit() < probability,
    pick,
    pickWeighted: <T>(items: readonly (readonly [T, number])[]): T => {
      const total = items.reduce((sum, [, weight]) => sum + weight, 0);
      if (!(total > 0) || items.some(([, weight]) => weight < 0))
        throw new Error("cannot make a weighted choice, because the weights do not sum to more than 0");

      // Draw a point between 0 and `total`, and walk through the weights until they add up to more than that point.
      let rest = unit() * total;
      const positive = items.filter(([, weight]) => weight > 0);
      for (const [item, weight] of positive) {
        rest -= weight;
        if (rest < 0) return item;
      }
      // Rounding errors can keep `rest` from falling below 0. The last item is taken then.
      return (positive.at(-1) as readonly [T, number])[0];
    },
    shuffle: <T>(items: readonly T[]): T[] => {
      const shuffled = [...items];
      for (let last = shuffled.length - 1; last > 0; last -= 1) {
        const drawn = integer(0, last);
        const item = shuffled[last] as T;
        shuffled[last] = shuffled[drawn] as T;
        shuffled[drawn] = item;
      }
      return shuffled;
    },
    exponential: (mean) => -Math.log(1 - unit()) * mean,
    fork: (childLabel) => createRandom(identity, childLabel),
    state,
  };
}

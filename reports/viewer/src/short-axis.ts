// A time axis for a handful of operations. An operation may take a millisecond while the gap to the next one takes
// seconds, so on a linear axis the operations would be invisible. This axis has a "stop" at each call and each answer,
// and gives each gap between two stops a width by the logarithm of its length. Within a gap, time is linear.

interface Interval {
  readonly callNs: number;
  /** Infinity if the outcome is indeterminate. */
  readonly endNs: number;
}

export interface ShortAxis {
  readonly stops: readonly { readonly ns: number; readonly x: number }[];
  /** The middle and the real length of each gap that is so compressed that the drawing should say so. */
  readonly shortened: readonly { readonly x: number; readonly gapNs: number }[];
  /** The x of a time. Infinity lies a little beyond the right end. */
  readonly x: (ns: number) => number;
}

/** A gap counts as shortened if it has this many times more time per pixel than the least compressed gap. */
const shortenedFactor = 12;
/** A gap counts as shortened only if it is wider than this, because a narrower one has no room for a label. */
const minLabelledGapPx = 50;

/** Builds an axis that reaches from the x `left` to the x `right`. */
export function shortAxis(intervals: readonly Interval[], left: number, right: number): ShortAxis {
  const times = [
    ...new Set(intervals.flatMap(({ callNs, endNs }) => (Number.isFinite(endNs) ? [callNs, endNs] : [callNs]))),
  ].sort((a, b) => a - b);
  const gaps = times.slice(1).map((time, index) => time - (times[index] ?? 0));

  // Each gap gets a share of the width in proportion to its weight.
  const shortestGapNs = Math.max(1000, Math.min(...gaps, Number.POSITIVE_INFINITY));
  const weights = gaps.map((gap) => 1 + Math.log2(1 + gap / shortestGapNs));
  const total = weights.reduce((sum, weight) => sum + weight, 0) || 1;
  const nsPerPx = gaps.map((gap, index) => gap / (((weights[index] ?? 1) / total) * (right - left)));
  const finestNsPerPx = Math.min(...nsPerPx, Number.POSITIVE_INFINITY);

  let x = left;
  const stops = times.map((ns, index) => {
    if (index > 0) x += ((weights[index - 1] ?? 0) / total) * (right - left);
    return { ns, x };
  });

  const shortened = gaps.flatMap((gapNs, index) => {
    const fromX = stops[index]?.x ?? 0;
    const toX = stops[index + 1]?.x ?? 0;
    const isCompressed = (nsPerPx[index] ?? 0) > finestNsPerPx * shortenedFactor;
    return isCompressed && toX - fromX > minLabelledGapPx ? [{ x: (fromX + toX) / 2, gapNs }] : [];
  });

  const points = stops.map(({ ns, x: stopX }) => [ns, stopX] as const);
  return { stops, shortened, x: (ns: number) => (Number.isFinite(ns) ? interpolated(points, ns) : right + 18) };
}

/** Evaluates the piecewise linear function through `points`, which are sorted. Outside them, it stays constant. */
export function interpolated(points: readonly (readonly [from: number, to: number])[], value: number): number {
  // `after` is the index of the first point at or beyond `value`. If there is none, it is -1. Then `next` is the last
  // point and `before` is undefined, so the result is the value of the last point.
  const after = points.findIndex(([from]) => from >= value);
  const next = points.at(after);
  const before = points[after - 1];
  if (next === undefined) return 0;
  if (before === undefined || next[0] === value) return next[1];
  return before[1] + ((value - before[0]) / (next[0] - before[0])) * (next[1] - before[1]);
}

// The vertical time axis of the diagram of messages. A message takes microseconds, but an election may follow seconds
// later, and both must be visible. So the axis has "stops" at the important moments. Each gap between two stops gets a
// height by the logarithm of its length, but at least enough for the explaining sentence that stands beside the stop.
// Within a gap, time is linear.
import { interpolated } from "../../../reports/viewer/src/short-axis.js";

export interface Stop {
  readonly ns: number;
  /** The pixels that must stay free below the stop. */
  readonly room: number;
}

export interface MessageAxis {
  readonly height: number;
  readonly stops: readonly { readonly ns: number; readonly y: number }[];
  /** Stretches in which much more time passes for each pixel than elsewhere. */
  readonly shortened: readonly { readonly fromY: number; readonly toY: number; readonly gapNs: number }[];
  y(ns: number): number;
  ns(y: number): number;
}

/** The unit of the logarithm: gaps much shorter than this all get about the same height. */
const shortGapNs = 20_000;
/** A gap is labelled with its length if it has this many times more time per pixel than the least compressed gap. */
const shortenedFactor = 60;
/** A gap with a smaller height than this has no room for a label. */
const shortenedMinPx = 16;

/** Builds the axis from `fromNs` to `toNs`. All gaps are stretched alike until it is at least `minHeight` high. */
export function messageAxis(
  fromNs: number,
  toNs: number,
  requestedStops: readonly Stop[],
  minHeight: number,
): MessageAxis {
  // The pixels that must stay free below each stop, by its time. The two ends of the axis are stops too.
  const roomByTime = new Map<number, number>([
    [fromNs, 12],
    [toNs, 0],
  ]);
  for (const { ns, room } of requestedStops)
    if (ns >= fromNs && ns <= toNs) roomByTime.set(ns, Math.max(room, roomByTime.get(ns) ?? 0));

  const times = [...roomByTime.keys()].sort((a, b) => a - b);
  const gaps = times.slice(1).map((ns, index) => ns - (times[index] ?? 0));
  const minHeights = gaps.map((gap, index) =>
    Math.max(roomByTime.get(times[index] ?? 0) ?? 0, 4 + 3 * Math.log2(1 + gap / shortGapNs)),
  );

  const neededHeight = minHeights.reduce((sum, room) => sum + room, 0);
  const stretchFactor = Math.max(1, minHeight / Math.max(neededHeight, 1));
  const height = neededHeight * stretchFactor;
  let y = 0;
  const stops = times.map((ns, index) => {
    if (index > 0) y += (minHeights[index - 1] ?? 0) * stretchFactor;
    return { ns, y: y };
  });

  // Find the gaps that are compressed so much that the diagram labels them with their real length.
  const nsPerPx = gaps.map((gap, index) => gap / Math.max(1, (minHeights[index] ?? 1) * stretchFactor));
  const finestNsPerPx = Math.max(
    shortGapNs / 20,
    Math.min(...nsPerPx.filter((rate) => rate > 0), Number.POSITIVE_INFINITY),
  );
  const shortened = gaps.flatMap((gapNs, index) => {
    const fromY = stops[index]?.y ?? 0;
    const toY = stops[index + 1]?.y ?? 0;
    const isCompressed = (nsPerPx[index] ?? 0) > finestNsPerPx * shortenedFactor && gapNs > 2e6;
    return isCompressed && toY - fromY >= shortenedMinPx ? [{ fromY, toY, gapNs }] : [];
  });

  const timeToY = stops.map(({ ns, y }) => [ns, y] as const);
  const yToTime = stops.map(({ ns, y }) => [y, ns] as const);
  return { height, stops, shortened, y: (ns) => interpolated(timeToY, ns), ns: (y) => interpolated(yToTime, y) };
}

/** Picks at most `max` of the times, at even distances in the list. */
export function sampled(times: readonly number[], max: number): readonly number[] {
  if (times.length <= max) return times;
  return Array.from({ length: max }, (_, index) => times[Math.floor((index * times.length) / max)] ?? 0);
}

/** Estimates a sentence's height in pixels. The axis needs it before anything is rendered. */
export function captionHeight(text: string, widthPx: number): number {
  // A letter is about 6.9 pixels wide, a line is 18 pixels high, and 12 pixels separate two sentences.
  const perLine = Math.max(12, Math.floor(widthPx / 6.9));
  return Math.ceil(text.length / perLine) * 18 + 12;
}

// The diagram's vertical time axis. It must show both microseconds and seconds, so each gap between
// two stops gets logarithmic height, and at least enough for its sentence. Time is linear within a
// gap. Pure.
import { interpolated } from "../short-axis.js";

export interface Stop {
  readonly ns: number;
  /** Room that it needs below, pixels. */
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

const finestNs = 20_000;
/** A gap is labelled if its scale is this much coarser than the finest one. */
const shortenedFactor = 60;
const shortenedMinPx = 16;

export function messageAxis(fromNs: number, toNs: number, wanted: readonly Stop[], minHeight: number): MessageAxis {
  const rooms = new Map<number, number>([
    [fromNs, 12],
    [toNs, 0],
  ]);
  for (const { ns, room } of wanted) if (ns >= fromNs && ns <= toNs) rooms.set(ns, Math.max(room, rooms.get(ns) ?? 0));
  const times = [...rooms.keys()].sort((a, b) => a - b);
  const gaps = times.slice(1).map((ns, index) => ns - (times[index] ?? 0));
  const min = gaps.map((gap, index) =>
    Math.max(rooms.get(times[index] ?? 0) ?? 0, 4 + 3 * Math.log2(1 + gap / finestNs)),
  );
  const needed = min.reduce((sum, room) => sum + room, 0);
  const stretch = Math.max(1, minHeight / Math.max(needed, 1));
  const height = needed * stretch;
  let at = 0;
  const stops = times.map((ns, index) => {
    if (index > 0) at += (min[index - 1] ?? 0) * stretch;
    return { ns, y: at };
  });
  const rates = gaps.map((gap, index) => gap / Math.max(1, (min[index] ?? 1) * stretch));
  const finest = Math.max(finestNs / 20, Math.min(...rates.filter((rate) => rate > 0), Number.POSITIVE_INFINITY));
  const shortened = gaps.flatMap((gapNs, index) => {
    const fromY = stops[index]?.y ?? 0;
    const toY = stops[index + 1]?.y ?? 0;
    const much = (rates[index] ?? 0) > finest * shortenedFactor && gapNs > 2e6;
    return much && toY - fromY >= shortenedMinPx ? [{ fromY, toY, gapNs }] : [];
  });
  const down = stops.map(({ ns, y }) => [ns, y] as const);
  const up = stops.map(({ ns, y }) => [y, ns] as const);
  return { height, stops, shortened, y: (ns) => interpolated(down, ns), ns: (y) => interpolated(up, y) };
}

/** Picks at most `max` times, evenly by index. */
export function sampled(times: readonly number[], max: number): readonly number[] {
  if (times.length <= max) return times;
  return Array.from({ length: max }, (_, at) => times[Math.floor((at * times.length) / max)] ?? 0);
}

/** Estimates a sentence's height in pixels. The axis needs it before anything is rendered. */
export function captionHeight(text: string, widthPx: number): number {
  const perLine = Math.max(12, Math.floor(widthPx / 6.9));
  return Math.ceil(text.length / perLine) * 18 + 12;
}

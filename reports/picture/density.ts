// Draws a whole run as histograms of answered and unanswered operations for each node, with the
// faults above. The picture's size does not depend on the number of operations.
import type { OperationEvents } from "../encoding/columns.js";
import { byName } from "../order.js";
import type { FaultRecord } from "../payload.js";
import {
  shortFaultTitle,
  faultSpans,
  isConfirmed,
  mergedSpans,
  targetText,
  type FaultSpan,
} from "../viewer/src/faults.js";
import { plural, timeTicks } from "../viewer/src/format.js";
import type { Drawn } from "./core.js";
import { box, colours, fitted, coordinate, text, textWidth } from "./shapes.js";

/** The histograms begin at this x. The names of the nodes stand to its left. */
const histogramLeftX = 96;
/**
 * The widths in pixels that a column of a histogram may have. The narrowest width is chosen at which a column holds
 * `operationsPerColumn` operations on average.
 */
const columnWidths = [4, 6, 8, 12, 16];
const operationsPerColumn = 3;
/** The height of one histogram. */
const rowHeight = 24;
/** The height of a lane, which is one line of faults above the histograms. */
const laneHeight = 18;
/** With more nodes than this, all nodes share one histogram. */
const maxHistograms = 16;
/** Faults that overlap get lanes below each other. Those beyond this many lanes are only counted. */
const maxLanes = 8;
const maxFaultLabelPx = 220;

export interface DensityInput {
  readonly operations: readonly OperationEvents[];
  readonly faults: readonly FaultRecord[];
  readonly endNs: number;
  /** When the violation became certain, or null if there is none or it has no time. */
  readonly causeNs: number | null;
}

/** The histogram of one node. */
interface Row {
  readonly name: string;
  /** For each column, the number of `ok` operations. */
  readonly ok: Uint32Array;
  /** For each column, the number of all other operations. */
  readonly notOk: Uint32Array;
}

/** Draws the faults, the histograms and the time axis, beginning at the y `top`. `width` is that of the picture. */
export function drawDensity(input: DensityInput, top: number, width: number): Drawn {
  const right = width - 40;
  const columnPx = columnWidth(input.operations, right - histogramLeftX);
  const columns = Math.floor((right - histogramLeftX) / columnPx);
  const endNs = Math.max(input.endNs, 1);
  const x = (ns: number): number => histogramLeftX + (Math.min(Math.max(ns, 0), endNs) / endNs) * (columns * columnPx);
  const rows = rowsOf(input.operations, endNs, columns);

  const spans = faultSpans(input.faults, endNs).filter(({ record }) => record.state !== "skipped");
  const skippedCount = input.faults.length - spans.length;
  const lanes = lanesOf(spans, x);
  const note = describeHiddenFaults(lanes, skippedCount);
  const histogramsTop = top + (Math.min(lanes.length, maxLanes) + (note === "" ? 0 : 1)) * laneHeight + 6;
  const bottom = histogramsTop + rows.length * rowHeight;

  // The tint behind the times of faults comes first, so that everything else is drawn on top of it.
  const parts = mergedSpans(spans).map(({ fromNs, toNs }) =>
    box(
      x(fromNs),
      histogramsTop,
      x(toNs) - x(fromNs),
      bottom - histogramsTop,
      `fill="${colours["fault-tint-strong"]}"`,
    ),
  );
  parts.push(drawLanes(lanes, x, top));
  if (note !== "") parts.push(text(histogramLeftX, histogramsTop - 10, note, { size: 11, fill: colours.muted }));

  const max = typicalMax(rows);
  for (const [index, row] of rows.entries())
    parts.push(drawRow(row, histogramsTop + index * rowHeight, max, columnPx, right));
  parts.push(drawAxis(endNs, bottom, x, right));
  if (input.causeNs !== null) parts.push(drawViolationMarker(x(input.causeNs), histogramsTop, bottom));
  return { svg: parts.join("\n"), height: bottom + 26 - top };
}

function rowsOf(operations: readonly OperationEvents[], endNs: number, columns: number): readonly Row[] {
  const names = [...new Set(operations.map(({ call }) => call.node ?? "no node"))].toSorted(byName);
  const isMerged = names.length > maxHistograms;
  const rows = (isMerged ? [`${names.length} nodes`] : names).map((name) => ({
    name,
    ok: new Uint32Array(columns),
    notOk: new Uint32Array(columns),
  }));

  const rowOf = new Map(rows.map((row) => [row.name, row]));
  const [mergedRow] = rows;
  for (const { call, end } of operations) {
    const row = isMerged ? mergedRow : rowOf.get(call.node ?? "no node");
    if (row === undefined) continue;
    const notOk = end === null || end.type !== "ok";
    // An answered operation counts at its answer, any other at its call.
    const column = Math.min(columns - 1, Math.floor(((notOk ? call.time : end.time) / endNs) * columns));
    const counts = notOk ? row.notOk : row.ok;
    counts[column] = (counts[column] ?? 0) + 1;
  }
  return rows;
}

/**
 * The count at which a column fills a histogram's height. It is the 98th percentile of the columns and not their
 * maximum, because one burst of operations would otherwise make all other columns tiny.
 */
function typicalMax(rows: readonly Row[]): number {
  const values = rows
    .flatMap(({ ok, notOk }) => Array.from(ok, (value, column) => value + (notOk[column] ?? 0)))
    .filter((value) => value > 0)
    .sort((a, b) => a - b);
  return Math.max(1, values[Math.floor(values.length * 0.98)] ?? 1);
}

function columnWidth(operations: readonly OperationEvents[], widthPx: number): number {
  const nodes = Math.max(1, new Set(operations.map(({ call }) => call.node)).size);
  const wanted = columnWidths.find((px) => operations.length / nodes / (widthPx / px) >= operationsPerColumn);
  return wanted ?? columnWidths.at(-1) ?? 16;
}

/** Shortens a long node name in its middle, because the names of services often differ only at their end. */
const fittedName = (name: string): string => (name.length <= 12 ? name : `${name.slice(0, 5)}…${name.slice(-5)}`);

/** Draws the histogram of one node. A column with `max` operations fills its height. */
function drawRow({ name, ok, notOk }: Row, top: number, max: number, columnPx: number, right: number): string {
  const maxHeight = rowHeight - 5;
  const base = top + rowHeight - 2;
  const scale = (value: number): number => (value === 0 ? 0 : Math.max(2, Math.min(1, value / max) * maxHeight));
  // The SVG path of one bar for each column. With `stackedOn`, each bar stands on top of the bar for that count.
  const barsPath = (counts: Uint32Array, stackedOn: Uint32Array | null): string => {
    let path = "";
    for (const [column, value] of counts.entries()) {
      if (value === 0) continue;
      const foot = base - (stackedOn === null ? 0 : scale(stackedOn[column] ?? 0));
      path += `M${coordinate(histogramLeftX + column * columnPx)},${coordinate(foot)}v${coordinate(-scale(value))}h${columnPx - 1}v${coordinate(scale(value))}z`;
    }
    return path;
  };

  return [
    text(histogramLeftX - 10, base - 2, fittedName(name), { size: name.length > 7 ? 11 : 13, anchor: "end" }),
    `<path d="M${histogramLeftX},${coordinate(base)} H${right}" stroke="${colours.line}" stroke-width="1"/>`,
    `<path d="${barsPath(ok, null)}" fill="${colours.get}"/>`,
    `<path d="${barsPath(notOk, ok)}" fill="${colours.info}"/>`,
  ].join("");
}

/** A line of faults whose bars and labels do not overlap. */
interface Lane {
  readonly spans: FaultSpan[];
  /** The x from which the next fault may begin. */
  freeFrom: number;
}

const labelOf = ({ record }: FaultSpan): string => {
  const targets = targetText(record.targets);
  const state = isConfirmed(record) ? "" : `${record.state}: `;
  const onTargets = targets === "" ? "" : ` · ${targets}`;
  return `${state}${shortFaultTitle(record)}${onTargets}`;
};

/** Assigns faults to lanes so that their bars and labels do not overlap. */
function lanesOf(spans: readonly FaultSpan[], x: (ns: number) => number): readonly Lane[] {
  const lanes: Lane[] = [];
  for (const span of spans.toSorted((a, b) => a.fromNs - b.fromNs)) {
    const from = x(span.fromNs);
    const labelPx = Math.min(maxFaultLabelPx, textWidth(labelOf(span), { size: 11 }));
    const end = Math.max(x(span.toNs), from + 10 + labelPx);

    let lane = lanes.find(({ freeFrom }) => freeFrom <= from);
    if (lane === undefined) {
      lane = { spans: [], freeFrom: 0 };
      lanes.push(lane);
    }
    lane.spans.push(span);
    lane.freeFrom = end + 6;
  }
  return lanes;
}

function drawLanes(lanes: readonly Lane[], x: (ns: number) => number, top: number): string {
  const parts =
    lanes.length === 0
      ? []
      : [text(histogramLeftX - 10, top + 12, "faults", { size: 12, fill: colours.muted, anchor: "end" })];

  for (const [index, { spans }] of lanes.slice(0, maxLanes).entries()) {
    const y = top + index * laneHeight;
    for (const span of spans) {
      const from = x(span.fromNs);
      const width = Math.max(x(span.toNs) - from, 3);
      const paint = isConfirmed(span.record)
        ? `fill="${colours.fault}"`
        : `fill="none" stroke="${colours.info}" stroke-dasharray="3 2"`;
      const label = fitted(labelOf(span), Math.max(width - 8, maxFaultLabelPx), { size: 11 });
      parts.push(box(from, y, width, laneHeight - 3, `rx="2" ${paint}`));
      parts.push(text(from + 4, y + 11.5, label, { size: 11, fill: colours["fault-text"] }));
    }
  }
  return parts.join("\n");
}

/** A note on the faults that are not drawn, because they did not fit or were skipped. It is empty if there are none. */
function describeHiddenFaults(lanes: readonly Lane[], skippedCount: number): string {
  const hidden = lanes.slice(maxLanes).reduce((sum, { spans }) => sum + spans.length, 0);
  const skipped = `${plural(skippedCount, "fault")} of the plan ${skippedCount === 1 ? "was" : "were"} never carried out`;
  return [hidden > 0 && `${plural(hidden, "more fault")} at the same times`, skippedCount > 0 && skipped]
    .filter(Boolean)
    .join("; ");
}

function drawAxis(endNs: number, bottom: number, x: (ns: number) => number, right: number): string {
  return timeTicks(0, endNs, 10)
    .filter(({ ns }) => x(ns) < right - 16)
    .map(({ ns, text: label }) => {
      const tick = `<path d="M${coordinate(x(ns))},${coordinate(bottom)} v5" stroke="${colours.muted}"/>`;
      const anchor = ns === 0 ? "start" : "middle";
      return tick + text(x(ns), bottom + 19, label, { size: 12, fill: colours.muted, anchor });
    })
    .join("");
}

function drawViolationMarker(x: number, top: number, bottom: number): string {
  const line = `<path d="M${coordinate(x)},${coordinate(top)} V${coordinate(bottom + 5)}" stroke="${colours.bad}" stroke-width="2"/>`;
  const triangle = `<path d="M${coordinate(x - 6)},${coordinate(bottom + 13)} h12 l-6,-9 z" fill="${colours.bad}"/>`;
  return line + triangle;
}

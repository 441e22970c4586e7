// Draws the operations of the timeline, as `rows.ts` has laid them out. A lane holds the operations of one thread, key
// or node, in as many rows as it takes for them not to overlap. A row with few operations in view is "sparse", and
// shows each as a bar. A row with about one or more for each pixel is "dense". There, each pixel is shaded by the share
// of its time in which an operation was under way, and ticks mark failures and indeterminate outcomes. So the work
// depends on the size of the picture, and not on the length of the run.
import { countWhile } from "../../../../common/count-while.js";
import { outcomeFail, outcomeOk } from "../../../encoding/columns.js";
import { cross, drawBackground, drawViolationLines, drawName, tintFaults, type Chart } from "../canvas.js";
import { labelOf } from "../describe-operation.js";
import { badgeOf, selectedCore } from "../run.js";
import { functionColour, textColourOn } from "../palette.js";
import { calledBefore, occupiedUntil, type Layout, type Row } from "./rows.js";

export interface LanesPicture extends Chart {
  readonly scrollTop: number;
  readonly layout: Layout;
  /** 1 for each operation that matches the search, or null without a search. */
  readonly matches: Uint8Array | null;
}

const labelFont = "11px system-ui, sans-serif";
const barFont = "10.5px ui-monospace, SFMono-Regular, Menlo, Consolas, 'DejaVu Sans Mono', monospace";
/** A pixel of a dense row has one of this many shades. */
const shadeCount = 5;
/** The width of a letter of `barFont`. That font is monospaced, so no text has to be measured. */
const letterPx = 6.4;
/** A row with more operations in view gets no labels, which would be unreadable. */
const maxLabelledBars = 120;

/** A row with more operations per pixel than this is dense. */
const maxBarsPerPixel = 0.8;

/** The lanes or rows that reach into the picture, with their tops counted from its top. */
function visibleBands<Band extends Pick<Row, "top" | "height">>(
  { scrollTop, height }: LanesPicture,
  bands: readonly Band[],
) {
  return bands
    .filter((band) => band.top <= scrollTop + height && band.top + band.height >= scrollTop)
    .map((band) => ({ ...band, top: band.top - scrollTop }));
}

/** Draws the lanes with their names, and tints those of each fault's targets. */
function drawLaneFrames(picture: LanesPicture): void {
  const { context, width, scale, layout, colours, run } = picture;
  context.textBaseline = "middle";
  context.font = labelFont;
  const isNarrow = scale.left < 100;
  for (const lane of visibleBands(picture, layout.lanes)) {
    const { top } = lane;
    const node = run.operations.nodes[lane.node];
    const faults = run.faults.filter(({ nodes }) => node !== undefined && nodes.has(node));
    tintFaults(picture, top, lane.height, faults);

    context.fillStyle = colours.grid;
    context.fillRect(0, Math.round(top + lane.height) - 1, width, 1);
    const middle = top + lane.height / 2;
    context.fillStyle = colours.text;
    context.textAlign = "left";
    const label = isNarrow ? (lane.shortLabel ?? lane.label) : lane.label;
    const detailPx = Math.min(context.measureText(lane.detail).width, (scale.left - 14) / 2);
    drawName(context, label, 2, middle, scale.left - 14 - detailPx);
    context.fillStyle = colours.muted;
    context.textAlign = "right";
    if (detailPx > 0) drawName(context, lane.detail, scale.left - 8, middle, detailPx);
  }
  context.textAlign = "left";
}

/** A row as the picture shows it. */
interface ShownRow extends Row {
  /** The index, in the row's `operations`, of the first operation in view. */
  readonly from: number;
  /** The index after that of the last operation in view. */
  readonly to: number;
  readonly barTop: number;
  readonly barHeight: number;
  /** When the operation at an index of the row was called. */
  readonly call: (index: number) => number;
}

/** The pixels that stay free above and below the bars of a row. */
function barGap(rowHeight: number): number {
  if (rowHeight >= 16) return 4;
  return rowHeight >= 10 ? 2 : 1;
}

function shownRow({ run: { operations, endNs }, scale }: LanesPicture, row: Row): ShownRow {
  const call = (index: number): number => operations.callNs[row.operations[index] ?? 0] ?? 0;
  let from = calledBefore(operations, scale.fromNs, row.operations);
  // An operation that was called before the view may still reach into it.
  if (from > 0 && occupiedUntil(operations, row.operations[from - 1] ?? 0, endNs) >= scale.fromNs) from--;
  const gap = barGap(row.height);
  const barTop = Math.round(row.top) + gap - (row.height >= 16 ? 1 : 0);
  const to = Math.max(from, calledBefore(operations, scale.toNs, row.operations));
  return { ...row, from, to, barTop, barHeight: row.height - 2 * gap, call };
}

interface Bar {
  readonly operation: number;
  readonly left: number;
  readonly width: number;
}

/**
 * The first index from `from` on whose value is at least `target`. That index is usually near, so the search doubles
 * its steps before it bisects (galloping search).
 */
function gallopTo(from: number, to: number, target: number, valueAt: (index: number) => number): number {
  let step = 1;
  let lowerBound = from;
  while (lowerBound + step < to && valueAt(lowerBound + step) < target) {
    lowerBound += step;
    step *= 2;
  }
  return lowerBound + countWhile(Math.min(to - lowerBound, step), (offset) => valueAt(lowerBound + offset) < target);
}

/** Draws a dense row from its prefix sums (see `Row`), one column for each pixel. */
function drawDense({ context, scale, colours }: LanesPicture, row: ShownRow): void {
  const { from, to, barTop, barHeight, call } = row;
  // Neighbouring pixels of one shade form a run, which is drawn as one rectangle. Each run takes two numbers: x, width.
  const runsByShade: number[][] = Array.from({ length: shadeCount }, () => []);
  // The x of each pixel in which a failure, or an indeterminate operation, was called.
  const failXs: number[] = [];
  const infoXs: number[] = [];
  // `index` is the first operation that was not called before the current pixel. The current run of pixels has the
  // shade `runShade`, and began at the x `runLeft`.
  let index = from;
  let runShade = -1;
  let runLeft = 0;

  for (let x = Math.floor(scale.left); x <= scale.right; x++) {
    // The operations from `index` up to `next` were called within this pixel. A pixel without any has the shade -1.
    const next = x === Math.ceil(scale.right) ? to : gallopTo(index, to, scale.ns(x + 1), call);
    const busyShare = ((row.busyNs[next] ?? 0) - (row.busyNs[index] ?? 0)) / scale.nsPerPx;
    const shade = next === index ? -1 : Math.min(shadeCount - 1, Math.floor(busyShare * shadeCount));
    if ((row.fails[next] ?? 0) > (row.fails[index] ?? 0)) failXs.push(x);
    if ((row.infos[next] ?? 0) > (row.infos[index] ?? 0)) infoXs.push(x);
    if (shade !== runShade) {
      if (runShade >= 0) runsByShade[runShade]?.push(runLeft, x - runLeft);
      runShade = shade;
      runLeft = x;
    }
    index = next;
  }
  if (runShade >= 0) runsByShade[runShade]?.push(runLeft, scale.right - runLeft);

  context.fillStyle = colours.put;
  for (const [shade, runs] of runsByShade.entries()) {
    context.globalAlpha = 0.3 + (0.7 * shade) / (shadeCount - 1);
    for (let index = 0; index < runs.length; index += 2)
      context.fillRect(runs[index] ?? 0, barTop, runs[index + 1] ?? 1, barHeight);
  }
  context.globalAlpha = 1;

  context.fillStyle = colours.fail;
  for (const x of failXs) context.fillRect(x, barTop, 1.5, Math.max(3, barHeight * 0.45));
  context.fillStyle = colours.info;
  for (const x of infoXs) context.fillRect(x, barTop + barHeight * 0.35, 2, barHeight * 0.65);
}

/** Draws a sparse row. The answered operations are drawn function by function, so that each colour is set only once. */
function drawSparse(picture: LanesPicture, row: ShownRow): void {
  const { from, to, barTop, barHeight } = row;
  const { context, scale, run, colours } = picture;
  const { operations } = run;
  // For each function, the answered operations as pairs of numbers: x, width.
  const byFunction = new Map<number, number[]>();
  const notOk: Bar[] = [];
  // The bars that get a label.
  const bars: Bar[] = [];
  const isLabelled = to - from <= maxLabelledBars && barHeight >= 9;

  for (let index = from; index < to; index++) {
    const operation = row.operations[index] ?? 0;
    const left = Math.max(scale.x(operations.callNs[operation] ?? 0), scale.left - 4);
    const right = Math.min(scale.x(occupiedUntil(operations, operation, run.endNs)), scale.right + 4);
    // Leave a thin gap between adjacent operations.
    const width = Math.max(right - left - (right - left > 3 ? 0.8 : 0), 1.2);
    const isOk = operations.outcome[operation] === outcomeOk;
    if (isOk) {
      const functionIndex = operations.function[operation] ?? 0;
      const boxes = byFunction.get(functionIndex);
      if (boxes === undefined) byFunction.set(functionIndex, [left, width]);
      else boxes.push(left, width);
    } else notOk.push({ operation, left, width });
    if (isLabelled) bars.push({ operation, left, width });
  }

  for (const [functionIndex, boxes] of byFunction) {
    const colour = functionColour(operations.functions[functionIndex] ?? "");
    context.fillStyle = colours[colour];
    // Reads are slimmer than writes, so they differ by more than colour.
    const inset = colour === "get" ? barHeight * 0.2 : 0;
    for (let index = 0; index < boxes.length; index += 2)
      context.fillRect(boxes[index] ?? 0, barTop + inset, boxes[index + 1] ?? 1, barHeight - 2 * inset);
  }
  for (const bar of notOk) drawNotOk(picture, bar, row);
  if (isLabelled) drawLabels(picture, bars, row);
}

/** Draws a failure as a crossed box, and an indeterminate outcome as a pale box with an open end. */
function drawNotOk(picture: LanesPicture, { operation, left, width }: Bar, { barTop, barHeight }: ShownRow): void {
  const { context, colours, run } = picture;
  if (run.operations.outcome[operation] === outcomeFail) {
    context.strokeStyle = colours.fail;
    context.lineWidth = 1;
    if (width >= 5) context.strokeRect(left + 0.5, barTop + 0.5, width - 1, barHeight - 1);
    context.beginPath();
    cross(context, left + width / 2, barTop + barHeight / 2, Math.min(3, barHeight / 2 - 1));
    context.stroke();
    return;
  }
  context.fillStyle = colours.info;
  context.globalAlpha = 0.28;
  context.fillRect(left, barTop, width, barHeight);
  context.globalAlpha = 1;
  context.fillRect(left, barTop, Math.min(2, width), barHeight);
  context.fillRect(left, barTop, width, 1);
  context.fillRect(left, barTop + barHeight - 1, width, 1);
}

/** Draws each label inside its bar, or to the right of the bar if the whole label fits only there. */
function drawLabels(picture: LanesPicture, bars: readonly Bar[], { barTop, barHeight }: ShownRow): void {
  const { context, colours, run, scale, view } = picture;
  context.font = barFont;
  for (const [index, { operation, left, width }] of bars.entries()) {
    const start = Math.max(left, scale.left);
    const end = Math.min(left + width, scale.right);
    const text = labelOf(run, operation).slice(0, 80);
    const lettersInside = Math.floor((end - start - 8) / letterPx);
    // An operation of the violation has a numbered disc after its bar, so its label begins further right.
    const besideFrom = end + (selectedCore(run, view).has(operation) ? 22 : 3);
    const lettersBeside = Math.floor(((bars[index + 1]?.left ?? scale.right) - besideFrom - 4) / letterPx);

    const middle = barTop + barHeight / 2 + 0.5;
    if (lettersInside < text.length && lettersBeside >= text.length) {
      context.fillStyle = colours.muted;
      context.fillText(text, besideFrom, middle);
    } else if (lettersInside >= 3) {
      const name = run.operations.functions[run.operations.function[operation] ?? 0] ?? "";
      context.fillStyle = run.operations.outcome[operation] === outcomeOk ? colours[textColourOn(name)] : colours.text;
      context.fillText(text.length <= lettersInside ? text : `${text.slice(0, lettersInside - 1)}…`, start + 4, middle);
    }
  }
}

/** Draws a dashed line from a row's first indeterminate operation to the end of the run, as it may act until then. */
function drawIndeterminateTail(picture: LanesPicture, row: ShownRow): void {
  const { context, scale, run, colours } = picture;
  const { operations } = run;
  // `infos[index + 1]` counts the indeterminate operations up to and including the one at `index`. So the first index
  // at which it is not 0 is that of the first indeterminate operation.
  const operation = row.operations[countWhile(row.operations.length, (index) => row.infos[index + 1] === 0)];
  if (operation === undefined) return;
  const fromX = Math.max(scale.x(occupiedUntil(operations, operation, run.endNs)), scale.left);
  const toX = Math.min(scale.x(run.endNs), scale.right);
  if (toX <= fromX) return;

  context.strokeStyle = colours.info;
  context.lineWidth = 1;
  context.setLineDash([2, 3]);
  context.beginPath();
  context.moveTo(fromX, row.barTop + row.barHeight + 1.5);
  context.lineTo(toX, row.barTop + row.barHeight + 1.5);
  context.stroke();
  context.setLineDash([]);
}

/**
 * Outlines a search match, or an operation of the violation. The latter has a `number`, which is drawn in a disc.
 * `lastBadgeX` holds the x of the last number in each row, so that numbers do not overlap.
 */
function drawMarked(
  picture: LanesPicture,
  operation: number,
  number: number | null = null,
  lastBadgeX: Map<number, number> = new Map(),
): void {
  const { context, scale, run, layout, colours, scrollTop, height } = picture;
  const row = layout.rows[layout.rowOf[operation] ?? -1];
  if (row === undefined) return;
  const top = row.top - scrollTop;
  if (top > height || top + row.height < 0) return;
  const from = scale.x(run.operations.callNs[operation] ?? 0);
  const to = scale.x(occupiedUntil(run.operations, operation, run.endNs));
  if (to < scale.left - 8 || from > scale.right + 8) return;

  const left = Math.max(from, scale.left) - 1.5;
  const width = Math.max(Math.min(to, scale.right) - left + 1.5, 4);
  context.strokeStyle = number !== null ? colours.bad : colours.accent;
  context.lineWidth = number !== null ? 2.5 : 1.5;
  context.strokeRect(left, top + 1.5, width, row.height - 3);
  if (number === null) return;

  const radius = Math.min(8, row.height / 2 + 1);
  const previousBadgeX = lastBadgeX.get(row.top) ?? Number.NEGATIVE_INFINITY;
  const beside = Math.max(left + width + radius + 3, scale.left + radius, previousBadgeX + 2 * radius + 1);
  const x = Math.min(beside, scale.right - radius);
  lastBadgeX.set(row.top, x);

  context.fillStyle = colours.bad;
  context.beginPath();
  context.arc(x, top + row.height / 2, radius, 0, Math.PI * 2);
  context.fill();
  context.fillStyle = colours.page;
  context.font = `bold ${Math.round(radius * 1.35)}px system-ui, sans-serif`;
  context.textAlign = "center";
  context.fillText(badgeOf(run, number), x, top + row.height / 2 + 0.5);
  context.textAlign = "left";
}

/** Outlines the row's matches of the search. If the row is crowded, each match is only a thin line. */
function drawMatches(picture: LanesPicture, row: ShownRow, matches: Uint8Array): void {
  const { scale, context, colours } = picture;
  // The x of the last thin line. A match that is less than two pixels from it gets no line of its own.
  let lastX = Number.NEGATIVE_INFINITY;
  const isCrowded = row.to - row.from > (scale.right - scale.left) / 3;
  for (let index = row.from; index < row.to; index++) {
    const operation = row.operations[index] ?? 0;
    if (matches[operation] !== 1) continue;
    if (!isCrowded) {
      drawMarked(picture, operation);
      continue;
    }
    const x = Math.round(scale.x(row.call(index)));
    if (x - lastX < 2) continue;
    lastX = x;
    context.fillStyle = colours.accent;
    context.fillRect(x - 1, row.top + 1, 3, row.height - 2);
  }
}

export function drawLanes(picture: LanesPicture): void {
  const { context, height, scale, run, view, layout, matches } = picture;
  drawBackground(picture);
  drawLaneFrames(picture);
  drawViolationLines(picture);

  context.save();
  context.beginPath();
  context.rect(scale.left, 0, scale.right - scale.left, height);
  context.clip();
  for (const row of visibleBands(picture, layout.rows).map((band) => shownRow(picture, band))) {
    drawIndeterminateTail(picture, row);
    if (row.to - row.from > (scale.right - scale.left) * maxBarsPerPixel) drawDense(picture, row);
    else drawSparse(picture, row);
    if (matches !== null) drawMatches(picture, row, matches);
  }

  const lastBadgeX = new Map<number, number>();
  for (const [operation, number] of selectedCore(run, view)) drawMarked(picture, operation, number, lastBadgeX);
  context.restore();
}

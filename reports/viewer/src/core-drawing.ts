// Draws the core of a violation, the few operations that contradict each other (`core.ts`), for the report and for
// exported pictures. Each operation is a bar from its call to its answer, on a time axis whose long gaps are shortened:
//
//   (1) put 1  ████
//   (2) put 2        ─► █████
//   (3) get = 1                ─► ███
//
// A solid arrow shows real-time order. A dashed arrow leads from a write to an operation that saw its value.
import { fitted, mono, textShape, textWidth, type Ink, type Shape } from "../../picture/shapes.js";
import { coreSpan, edgesOf, type CoreOperation, type Edge } from "./core.js";
import { faultsDuring, mergedSpans, targetText, type FaultSpan, type Span } from "./faults.js";
import { duration, seconds } from "./format.js";
import { labelOf } from "./describe-operation.js";
import { badgeOf, operationOf, describeClient, type Run } from "./run.js";
import { shortAxis, type ShortAxis } from "./short-axis.js";

/** Each fault that acted during the operations gets a band of this height above them, with its name. */
const bandHeight = 17;
/** Of more faults than this, the last ones are drawn, because they are closest to the wrong answer. */
const maxBands = 3;
const rowHeight = 50;
const barHeight = 16;
/** The room below the axis, for times and for the lengths of shortened gaps. */
const footHeight = 34;
/** Two labels of the axis are at least this far apart. */
const minLabelGapPx = 74;

const small = { "font-size": 11 };
const centred = { "text-anchor": "middle" };

/** What the parts of the drawing share: the data, and the area in which the bars lie. */
interface Frame {
  readonly run: Run;
  readonly core: readonly CoreOperation[];
  readonly axis: ShortAxis;
  readonly isNarrow: boolean;
  readonly left: number;
  readonly right: number;
  /** The rows of the operations lie between the y `top` and the y `bottom`. */
  readonly top: number;
  readonly bottom: number;
}

function shownFaultsOf(run: Run, core: readonly CoreOperation[]): readonly FaultSpan[] {
  const { fromNs, toNs } = coreSpan(core);
  return faultsDuring(run.faults, fromNs, toNs).slice(-maxBands);
}

export const coreHeight = (run: Run, core: readonly CoreOperation[]): number =>
  shownFaultsOf(run, core).length * bandHeight + core.length * rowHeight + 8 + footHeight;

/** Where the names of the clients begin, and their style. */
const clientX = 32;
const clientStyle = { size: 12 };

/** The bars begin behind the longest name of a client, but they keep at least two thirds of the width. */
function leftOfBars(run: Run, core: readonly CoreOperation[], width: number): number {
  const names = core.map(({ operation }) => describeClient(operationOf(run, operation)));
  const neededPx = clientX + Math.max(...names.map((name) => textWidth(name, clientStyle))) + 12;
  return Math.max(168, Math.min(Math.ceil(neededPx), Math.floor(width / 3)));
}

/** The drawing, `width` pixels wide. `culprit` is the index of the operation whose answer is impossible; it is red. */
export function coreShapes(
  run: Run,
  core: readonly CoreOperation[],
  culprit: number | undefined,
  width: number,
): Shape[] {
  const isNarrow = width < 620;
  const left = isNarrow ? 34 : leftOfBars(run, core, width);
  const right = width - 34;
  const top = shownFaultsOf(run, core).length * bandHeight;
  const bottom = coreHeight(run, core) - footHeight;
  const frame = { run, core, axis: shortAxis(core, left, right), isNarrow, left, right, top, bottom };

  return [
    ...drawFaults(frame),
    ...drawAxis(frame),
    ...edgesOf(run, core).flatMap((edge) => drawArrow(frame, edge)),
    // "bad" and "put" are the names of colours, red and dark blue.
    ...core.flatMap((operation) => drawOperation(frame, operation, operation.operation === culprit ? "bad" : "put")),
  ];
}

const centreY = ({ core, top }: Frame, operation: CoreOperation): number =>
  top + core.indexOf(operation) * rowHeight + 30;
const line = (d: string, stroke: Ink): Shape => ({ tag: "path", attributes: { d }, stroke });

function drawFaults({ run, core, axis, left, right, bottom }: Frame): Shape[] {
  // `whole` is the span of time that the axis covers.
  const whole = coreSpan(core);
  const bands = shownFaultsOf(run, core);

  // The band of a fault that began before the axis, or ended after it, sticks out by 6 pixels on that side.
  const fromX = ({ fromNs }: Span): number => (fromNs <= whole.fromNs ? left - 6 : axis.x(fromNs));
  const spanRect = (span: Span, y: number, height: number, fill: Ink): Shape => {
    const x = fromX(span);
    const end = span.toNs >= whole.toNs ? right + 6 : axis.x(span.toNs);
    return { tag: "rect", attributes: { x, y, width: Math.max(end - x, 2), height }, fill };
  };

  const bandShapes = bands.flatMap((band, index) => {
    const x = Math.min(fromX(band), right - 190) + 6;
    const y = index * bandHeight;
    const name = [band.record.title, targetText(band.record.targets)].filter(Boolean).join(" · ");
    return [spanRect(band, y, bandHeight - 3, "fault"), textShape(x, y + 11, name, "fault-text", small)];
  });
  return [...mergedSpans(bands).map((span) => spanRect(span, 0, bottom, "fault-tint-strong")), ...bandShapes];
}

function drawAxis({ axis, left, right, top, bottom }: Frame): Shape[] {
  const label = (x: number, y: number, text: string): Shape => textShape(x, y, text, "muted", { ...small, ...centred });
  const shapes = axis.stops.map(({ x }) => line(`M${x},${top + 4} V${bottom}`, "grid"));
  shapes.push(line(`M${left},${bottom} H${right}`, "muted"));
  // A shortened gap is drawn as a break in the axis, two slashes, with its real length below.
  for (const { x, gapNs } of axis.shortened)
    shapes.push(
      { tag: "rect", attributes: { x: x - 5, y: bottom - 6, width: 10, height: 12 }, fill: "panel" },
      line(`M${x - 6},${bottom + 5} l4,-10 M${x + 2},${bottom + 5} l4,-10`, "muted"),
      label(x, bottom + 30, duration(gapNs)),
    );

  // Label the stops of the axis, its calls and answers, with their times. `lastX` is where the previous label stands.
  let lastX = Number.NEGATIVE_INFINITY;
  for (const { ns, x } of axis.stops) {
    if (x - lastX < minLabelGapPx) continue;
    lastX = x;
    shapes.push(label(Math.min(Math.max(x, left + 20), right - 10), bottom + 16, seconds(ns, 4)));
  }
  return shapes;
}

function drawArrow(frame: Frame, { kind, from, to }: Edge): Shape[] {
  const { x } = frame.axis;
  const fromY = centreY(frame, from);
  const toY = centreY(frame, to);
  const endX = x(to.callNs) - 2;
  // `start` is the SVG path of a Bézier curve up to its first control point. The second control point lies at
  // (`turnX`, `y`), as high as the end, so the curve ends horizontally. The second shape is the arrowhead.
  const arrow = (start: string, turnX: number, y: number, ink: Ink, dashes: string): Shape[] => {
    const d = `${start} ${turnX},${y} ${endX},${y}`;
    return [
      { tag: "path", attributes: { d, "stroke-width": 1.5, "stroke-dasharray": dashes }, stroke: ink },
      { tag: "path", attributes: { d: `M${endX},${y} l${turnX < endX ? -10 : 10},-4.5 v9 z` }, fill: ink },
    ];
  };

  // A solid arrow starts at the end of the earlier bar. A dashed arrow starts at (`x1`, `y1`), on the edge of the
  // write's bar that faces the reading operation.
  if (kind === "precedes")
    return arrow(`M${x(from.endNs)},${fromY} C${x(from.endNs) + 26},${fromY}`, endX - 24, toY, "muted", "none");
  const x1 = x(from.callNs) + 5;
  const y1 = fromY + (toY > fromY ? barHeight : -barHeight) / 2;
  return arrow(`M${x1},${y1} C${x1},${(y1 + toY) / 2 + 20}`, x1 + 15, toY + 4, "accent", "4 3");
}

function drawOperation(frame: Frame, operation: CoreOperation, fill: Ink): Shape[] {
  const { run, axis, isNarrow, left, right } = frame;
  const x = axis.x(operation.callNs);
  const y = centreY(frame, operation);
  const width = Math.max(axis.x(operation.endNs) - x, 4);
  const bar = { class: "interval", x, y: y - barHeight / 2, width, height: barHeight, rx: 2 };

  const client = fitted(describeClient(operationOf(run, operation.operation)), left - clientX, clientStyle);
  const isNearRightEdge = x > left + (right - left) * 0.6;
  const text = labelOf(run, operation.operation).slice(0, isNarrow ? 40 : 90);
  const label = textShape(isNearRightEdge ? x + width : x, y - 14, text, "text", {
    class: "what",
    "font-family": mono,
    "font-weight": 600,
    "text-anchor": isNearRightEdge ? "end" : "start",
    // An outline in the background colour keeps the label legible where it crosses a line.
    "paint-order": "stroke",
    "stroke-width": 6,
    "stroke-linejoin": "round",
  });

  return [
    { tag: "circle", attributes: { cx: 13, cy: y, r: 10 }, fill: "bad" },
    textShape(13, y + 4, badgeOf(run, operation.number), "page", { ...centred, "font-size": 12, "font-weight": 700 }),
    textShape(clientX, y + 4, isNarrow ? "" : client, "muted", { "font-size": clientStyle.size }),
    Number.isFinite(operation.endNs)
      ? { tag: "rect", attributes: bar, fill }
      : { tag: "rect", attributes: { ...bar, "fill-opacity": 0.25, "stroke-dasharray": "4 3" }, fill, stroke: "info" },
    { ...label, stroke: "panel" },
  ];
}

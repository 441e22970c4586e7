// Plots the latency of every operation at the time of its end, on a logarithmic scale. Answered operations are written
// straight into a pixel buffer, which stays fast for millions. A failure is a cross, and an indeterminate outcome is a
// triangle. Those markers are slower to draw, so each small cell of the chart gets at most one of each kind.
import { useMemo, useRef } from "preact/hooks";
import { isOnKey, outcomeFail, outcomeOk } from "../../../encoding/columns.js";
import { clear, contextOf, cross, drawViolationLines, tintFaults, type Chart } from "../canvas.js";
import { count, duration } from "../format.js";
import type { Run } from "../run.js";
import { navigate } from "../navigate.js";
import { functionColour } from "../palette.js";
import { showOperation } from "../show-in-timeline.js";
import { TimeChart } from "../time-chart.js";
import { timeScale, type RunViewProperties } from "../view.js";
import { calledBefore } from "../timeline/rows.js";
import { latencyNs } from "./buckets.js";

const chartHeight = 220;
const plotTop = 8;
const plotBottom = chartHeight - 20;
/** The chart is divided into square cells with this side. A cell gets at most one cross and one triangle. */
const cellPx = 5;
/** A click selects an operation whose dot is within this distance. */
const hitRadiusPx = 12;

/** The vertical axis. */
interface LatencyScale {
  readonly lowNs: number;
  readonly highNs: number;
  readonly y: (latencyNs: number) => number;
}

/** The position of an operation that was not answered with `ok`. */
interface Marker {
  readonly x: number;
  readonly y: number;
  /** True for a failure, and false for an indeterminate outcome. */
  readonly fail: boolean;
}

/** The scale spans whole powers of ten around all latencies of the run, so that zooming does not move it. */
function latencyScale({ operations }: Run): LatencyScale {
  let low = Number.POSITIVE_INFINITY;
  let high = 0;
  for (let row = 0; row < operations.count; row++) {
    const latency = latencyNs(operations, row);
    if (latency > high) high = latency;
    if (latency < low) low = latency;
  }

  const lowNs = 10 ** Math.floor(Math.log10(Math.max(1e3, Number.isFinite(low) ? low : 1e6)));
  const highNs = Math.max(10 ** Math.ceil(Math.log10(Math.max(high, 1e6))), lowNs * 10);
  const decades = Math.log10(highNs / lowNs);
  const y = (ns: number): number =>
    plotBottom - (Math.log10(Math.max(ns, lowNs) / lowNs) / decades) * (plotBottom - plotTop);
  return { lowNs, highNs, y };
}

function drawFrame(chart: Chart, latency: LatencyScale): void {
  const { context, scale, colours } = chart;
  clear(chart);
  tintFaults(chart, plotTop, plotBottom - plotTop);
  drawViolationLines(chart);

  context.font = "11px system-ui, sans-serif";
  context.textBaseline = "middle";
  context.textAlign = "right";
  for (let ns = latency.lowNs; ns <= latency.highNs * 1.01; ns *= 10) {
    const y = Math.round(latency.y(ns));
    context.fillStyle = colours.grid;
    context.fillRect(scale.left, y, scale.right - scale.left, 1);
    context.fillStyle = colours.muted;
    context.fillText(duration(ns).replace(/\.0+(?= )/, ""), scale.left - 8, y);
  }
  context.textAlign = "left";
}

/** Converts a CSS colour into a pixel of an `ImageData`, by painting it on `scratch` and reading it back. */
function pixelOf(colour: string, scratch: CanvasRenderingContext2D): number {
  scratch.fillStyle = colour;
  scratch.fillRect(0, 0, 1, 1);
  return new Uint32Array(scratch.getImageData(0, 0, 1, 1).data.buffer)[0] ?? 0;
}

/** Paints the answered operations on `scratch`, and copies that to the chart. Returns the markers of all others. */
function paintDots(chart: Chart, latency: LatencyScale, scratch: CanvasRenderingContext2D): readonly Marker[] {
  const { context, width, scale, run, colours, view } = chart;
  const { operations } = run;
  // A pixel buffer ignores the context's scaling, so it is addressed in the device's pixels.
  // The entry `a` of the transformation matrix is the horizontal scale.
  const ratio = context.getTransform().a;
  const deviceWidth = Math.max(1, Math.round(width * ratio));
  const deviceHeight = Math.round(chartHeight * ratio);
  const pixelOfFunction = operations.functions.map((name) => pixelOf(colours[functionColour(name)], scratch));

  scratch.canvas.width = deviceWidth;
  scratch.canvas.height = deviceHeight;
  const image = scratch.createImageData(deviceWidth, deviceHeight);
  const pixels = new Uint32Array(image.data.buffer);
  const dotSize = Math.max(2, Math.round(2 * ratio));
  const leftPx = Math.round(scale.left * ratio);
  const rightPx = Math.round(scale.right * ratio) - dotSize;

  const markers: Marker[] = [];
  const occupiedCells = new Set<number>();
  for (let row = 0; row < operations.count; row++) {
    const end = operations.endNs[row] ?? Number.NaN;
    if (!(end >= scale.fromNs && end <= scale.toNs) || !isOnKey(operations, row, view.key)) continue;
    const x = scale.x(end);
    const y = latency.y(latencyNs(operations, row));
    if (operations.outcome[row] !== outcomeOk) {
      const fail = operations.outcome[row] === outcomeFail;
      // One number encodes the cell's column, its row and the kind of marker.
      const cell = Math.floor(x / cellPx) * 4000 + Math.floor(y / cellPx) * 2 + (fail ? 1 : 0);
      if (!occupiedCells.has(cell)) markers.push({ x, y, fail });
      occupiedCells.add(cell);
      continue;
    }

    const pixelX = Math.min(Math.max(Math.round(x * ratio) - 1, leftPx), rightPx);
    const pixelY = Math.min(Math.max(Math.round(y * ratio) - 1, 0), deviceHeight - dotSize);
    const pixel = pixelOfFunction[operations.function[row] ?? 0] ?? 0;
    for (let dy = 0; dy < dotSize; dy++) {
      const start = (pixelY + dy) * deviceWidth + pixelX;
      for (let dx = 0; dx < dotSize; dx++) pixels[start + dx] = pixel;
    }
  }

  scratch.putImageData(image, 0, 0);
  context.drawImage(scratch.canvas, 0, 0, width, chartHeight);
  return markers;
}

function drawMarkers({ context, colours }: Chart, markers: readonly Marker[]): void {
  context.lineWidth = 1.3;
  context.strokeStyle = colours.fail;
  context.beginPath();
  for (const { x, y, fail } of markers) if (fail) cross(context, x, y, 2.5);
  context.stroke();

  context.fillStyle = colours.info;
  context.beginPath();
  for (const { x, y, fail } of markers) {
    if (fail) continue;
    context.moveTo(x, y - 4.5);
    context.lineTo(x + 4, y + 3);
    context.lineTo(x - 4, y + 3);
    context.closePath();
  }
  context.fill();
}

/** The operation whose dot is nearest to a point, or null if none is near. `width` is that of the chart. */
function operationAt(
  { run, viewModel }: RunViewProperties,
  latency: LatencyScale,
  width: number,
  x: number,
  y: number,
) {
  const { operations } = run;
  const scale = timeScale(viewModel.view, width);
  let best: number | null = null;
  let bestDistance = hitRadiusPx ** 2;
  // A dot lies at the end of its operation, but operations are sorted by call. So the search begins with the operations
  // that were called one highest latency before the time of the click.
  const from = calledBefore(operations, scale.ns(x) - latency.highNs);
  for (let row = from; row < operations.count && (operations.callNs[row] ?? 0) <= scale.ns(x + hitRadiusPx); row++) {
    if (!isOnKey(operations, row, viewModel.view.key)) continue;
    const dx = scale.x(operations.endNs[row] ?? Number.NaN) - x;
    const dy = latency.y(latencyNs(operations, row)) - y;
    const distance = dx * dx + dy * dy;
    if (distance < bestDistance) {
      best = row;
      bestDistance = distance;
    }
  }
  return best;
}

export function Scatter({ run, viewModel }: RunViewProperties) {
  const cursor = useRef<HTMLDivElement>(null);
  const latency = useMemo(() => latencyScale(run), [run]);
  // A canvas that is never shown, on which the dots are painted first.
  const scratch = useMemo(() => contextOf(document.createElement("canvas"), { willReadFrequently: true }), []);

  const draw = (chart: Chart): void => {
    drawFrame(chart, latency);
    drawMarkers(chart, paintDots(chart, latency, scratch));
  };
  const attach = (holder: HTMLElement): void => {
    viewModel.listen(({ hoverNs }) => {
      if (cursor.current === null) return;
      cursor.current.hidden = hoverNs === null;
      if (hoverNs !== null) cursor.current.style.left = `${timeScale(viewModel.view, holder.clientWidth).x(hoverNs)}px`;
    });
    navigate(holder, viewModel, {
      click: (x, y) => {
        const operation = operationAt({ run, viewModel }, latency, holder.clientWidth, x, y);
        if (operation !== null) showOperation(viewModel, run, operation);
      },
    });
  };

  const label = `Latency of ${count(run.operations.count)} operations over time, logarithmic. The quantiles below show the same in numbers.`;
  return (
    <TimeChart
      run={run}
      viewModel={viewModel}
      cssClass="chart draggable"
      label={label}
      height={chartHeight}
      draw={draw}
      attach={attach}
    >
      <div ref={cursor} class="cursor" hidden />
    </TimeChart>
  );
}

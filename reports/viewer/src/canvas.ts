// Helpers that all charts on a canvas share: sizing for the screen's resolution, the tint behind the times of faults,
// the lines at violations, names at the left, and at most one redraw in each frame.
import { mergedSpans, type Span } from "./faults.js";
import type { Run } from "./run.js";
import { onPaletteChange, palette, type Palette } from "./palette.js";
import { timeScale, type TimeScale, type View } from "./view.js";

/** What every chart over time needs to draw. */
export interface Chart {
  readonly context: CanvasRenderingContext2D;
  readonly width: number;
  readonly height: number;
  readonly run: Run;
  /** The span of time and the filters that the reader has chosen. */
  readonly view: View;
  /** Converts between times and x coordinates. */
  readonly scale: TimeScale;
  readonly colours: Palette;
}

export function chartOf(context: CanvasRenderingContext2D, run: Run, view: View, width: number, height: number): Chart {
  return { context, width, height, run, view, scale: timeScale(view, width), colours: palette() };
}

export function contextOf(canvas: HTMLCanvasElement, settings: CanvasRenderingContext2DSettings = { alpha: false }) {
  const context = canvas.getContext("2d", settings);
  if (context === null) throw new Error("this browser has no 2D canvas");
  return context;
}

/** Resizes the canvas, and scales its context, so that callers can draw in CSS pixels on a screen of any resolution. */
export function resizeCanvas(
  context: CanvasRenderingContext2D,
  width: number,
  height: number,
): CanvasRenderingContext2D {
  const { canvas } = context;
  const ratio = Math.min(devicePixelRatio || 1, 3);
  const deviceWidth = Math.round(width * ratio);
  const deviceHeight = Math.round(height * ratio);
  if (canvas.width !== deviceWidth || canvas.height !== deviceHeight) {
    canvas.width = deviceWidth;
    canvas.height = deviceHeight;
    canvas.style.width = `${width}px`;
    canvas.style.height = `${height}px`;
  }
  context.setTransform(ratio, 0, 0, ratio, 0, 0);
  return context;
}

/** Fills the part of a span of time that is in view, with the current fill style and at least one pixel wide. */
export function fillSpan({ context, scale }: Chart, { fromNs, toNs }: Span, top: number, height: number): void {
  const left = Math.max(scale.x(fromNs), scale.left);
  const right = Math.min(scale.x(toNs), scale.right);
  if (right > left) context.fillRect(left, top, Math.max(right - left, 1), height);
}

/** Fills the whole chart with the background colour. */
export function clear({ context, colours, width, height }: Chart): void {
  context.fillStyle = colours.panel;
  context.fillRect(0, 0, width, height);
}

/** Tints the times of faults in a horizontal band of the chart. */
export function tintFaults(chart: Chart, top: number, height: number, faults = chart.run.faults): void {
  chart.context.fillStyle = chart.colours["fault-tint-strong"];
  for (const span of mergedSpans(faults)) fillSpan(chart, span, top, height);
}

/** Clears a chart and tints the times of faults faintly. */
export function drawBackground(chart: Chart): void {
  clear(chart);
  chart.context.fillStyle = chart.colours["fault-tint"];
  for (const span of mergedSpans(chart.run.faults)) fillSpan(chart, span, 0, chart.height);
}

/** Only so many violations get a line, because more lines would hide the chart. */
const maxViolationLines = 50;

/** Draws a line at each moment when a violation became certain. */
export function drawViolationLines({ context, scale, run, colours, height }: Chart): void {
  context.fillStyle = colours.bad;
  context.globalAlpha = 0.7;
  for (const { timeNs } of run.payload.verdict.violations.slice(0, maxViolationLines))
    if (timeNs !== null && timeNs >= scale.fromNs && timeNs <= scale.toNs)
      context.fillRect(Math.round(scale.x(timeNs)), 0, 1, height);
  context.globalAlpha = 1;
}

/** Draws the name of a strip (the horizontal band of one node or replica group), and the line below the strip. */
export function nameStrip(chart: Chart, name: string, x: number, top: number, height: number, fontWeight = ""): void {
  const { context, colours, width } = chart;
  context.fillStyle = colours.line;
  context.fillRect(0, top + height - 1, width, 1);
  context.fillStyle = colours.text;
  context.font = `${fontWeight} 12px system-ui, sans-serif`;
  context.textBaseline = "middle";
  drawName(context, name, x, top + height / 2, chart.scale.left - x - 4);
}

/** A name is cut only if it is wider than its room by this factor. Up to that, its letters are squeezed together. */
const maxSqueeze = 1.2;

/** Draws a name within `roomPx`. A long name is cut in its middle, because names often differ only at their end. */
export function drawName(context: CanvasRenderingContext2D, name: string, x: number, y: number, roomPx: number): void {
  let shown = name;
  // `kept` is the number of the name's letters that stay, half from its start and half from its end.
  for (let kept = Math.min(name.length - 1, 40); kept >= 2; kept--) {
    if (context.measureText(shown).width <= roomPx * maxSqueeze) break;
    shown = `${name.slice(0, Math.floor(kept / 2))}…${name.slice(-Math.ceil(kept / 2))}`;
  }
  context.fillText(shown, x, y, roomPx);
}

/** Adds a cross to the path. It marks a failed operation. */
export function cross(context: CanvasRenderingContext2D, x: number, y: number, radius: number): void {
  context.moveTo(x - radius, y - radius);
  context.lineTo(x + radius, y + radius);
  context.moveTo(x + radius, y - radius);
  context.lineTo(x - radius, y + radius);
}

/** Returns a function that calls `draw` in the next frame, once, however often it is called. */
export function oncePerFrame(draw: () => void): () => void {
  let isScheduled = false;
  return () => {
    if (isScheduled) return;
    isScheduled = true;
    requestAnimationFrame(() => {
      isScheduled = false;
      draw();
    });
  };
}

/** Draws in the next frame, and whenever the element's size or the colours change. Returns a function that redraws. */
export function keepDrawn(element: HTMLElement, draw: () => void): () => void {
  const redraw = oncePerFrame(draw);
  new ResizeObserver(redraw).observe(element);
  // The colours also change just before printing, and the browser prints without waiting for the next frame. So a
  // change of colours calls `draw` directly, and not `redraw`.
  onPaletteChange(draw);
  redraw();
  return redraw;
}

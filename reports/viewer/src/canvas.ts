// Canvas helpers: sizing for the screen's resolution, shared marks, and one redraw per frame.
import { mergedSpans, type Span } from "./faults.js";
import type { Run } from "./load.js";
import type { Palette } from "./palette.js";
import type { Pen } from "./pen.js";
import { plotRight, type TimeScale } from "./view.js";

export interface Surface {
  readonly canvas: HTMLCanvasElement;
  readonly context: CanvasRenderingContext2D;
}

/** What every chart over time needs to draw. */
export interface Chart {
  readonly context: Pen;
  readonly width: number;
  readonly scale: TimeScale;
  readonly run: Run;
  readonly colours: Palette;
}

export function surface(canvas: HTMLCanvasElement, alpha = false): Surface {
  const context = canvas.getContext("2d", { alpha });
  if (context === null) throw new Error("this browser has no 2D canvas");
  return { canvas, context };
}

/** Sets the canvas to a size in CSS pixels and returns it ready to draw in them. */
export function fit({ canvas, context }: Surface, width: number, height: number): CanvasRenderingContext2D {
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

/** Fills a stretch of time as far as it is in view. */
export function fillSpan(context: Pen, scale: TimeScale, { fromNs, toNs }: Span, top: number, tall: number): void {
  const left = Math.max(scale.x(fromNs), scale.left);
  const right = Math.min(scale.x(toNs), scale.right);
  if (right > left) context.fillRect(left, top, Math.max(right - left, 1), tall);
}

/** Clears a chart and tints the times of faults. */
export function drawBackground(context: Pen, scale: TimeScale, run: Run, colours: Palette, height: number): void {
  context.fillStyle = colours.panel;
  context.fillRect(0, 0, scale.right + plotRight, height);
  context.fillStyle = colours["fault-tint"];
  for (const span of mergedSpans(run.faults)) fillSpan(context, scale, span, 0, height);
}

/** With more violations than this, lines would only hide the rest. */
const violationLines = 50;

/** Draws a line at each moment when a violation became certain. */
export function drawViolationLines(context: Pen, scale: TimeScale, run: Run, colours: Palette, height: number): void {
  context.fillStyle = colours.bad;
  context.globalAlpha = 0.7;
  for (const { timeNs } of run.payload.verdict.violations.slice(0, violationLines))
    if (timeNs !== null && timeNs >= scale.fromNs && timeNs <= scale.toNs)
      context.fillRect(Math.round(scale.x(timeNs)), 0, 1, height);
  context.globalAlpha = 1;
}

/** Calls `draw` in the next frame, once, however often it is asked. */
export class Frame {
  #asked = false;
  #ended = false;
  readonly #draw: () => void;

  constructor(draw: () => void) {
    this.#draw = draw;
  }

  ask(): void {
    if (this.#asked || this.#ended) return;
    this.#asked = true;
    requestAnimationFrame(() => {
      this.#asked = false;
      if (!this.#ended) this.#draw();
    });
  }

  /** Draws at once. Printing does not wait for a frame. */
  now(): void {
    if (!this.#ended) this.#draw();
  }

  end(): void {
    this.#ended = true;
  }
}

// A component for a chart over time. It owns a canvas as wide as its parent, and calls `draw` whenever the chart must
// be drawn again, so that a section only has to say what to draw.
import type { RenderableProps } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { chartOf, contextOf, resizeCanvas, keepDrawn, type Chart } from "./canvas.js";
import { debounced, type RunViewProperties } from "./view.js";

interface Properties extends RunViewProperties {
  readonly cssClass: string;
  /** The text that a screen reader says in place of the chart. */
  readonly label: string;
  readonly height: number;
  /** Called after each render, and whenever the time span, the width or the colours change. */
  readonly draw: (chart: Chart) => void;
  /** Set this if drawing may take longer than a frame. The chart then redraws only after zooming or panning pauses. */
  readonly isSlow?: boolean;
  /** Called once with the element that holds the canvas, so that the caller can add listeners to it. */
  readonly attach?: (holder: HTMLElement) => void;
}

export function TimeChart(properties: RenderableProps<Properties>) {
  const { run, viewModel, cssClass, label, height, isSlow = false, attach, children } = properties;
  // The listeners below are added only once, and reach the latest `draw` through this ref.
  const latest = useRef(properties);
  latest.current = properties;
  const canvas = useRef<HTMLCanvasElement>(null);
  const redraw = useRef<(() => void) | null>(null);

  useEffect(() => {
    const holder = canvas.current?.parentElement;
    if (canvas.current === null || holder == null) return;
    const context = contextOf(canvas.current);
    redraw.current = keepDrawn(holder, () => {
      const width = holder.clientWidth;
      if (width > 0)
        latest.current.draw(chartOf(resizeCanvas(context, width, height), run, viewModel.view, width, height));
    });
    viewModel.listenToSpan(isSlow ? debounced(redraw.current) : redraw.current);
    attach?.(holder);
  }, []);
  useEffect(() => redraw.current?.());

  return (
    <div class={cssClass}>
      <canvas ref={canvas} role="img" aria-label={label} style={{ height: `${height}px` }} />
      {children}
    </div>
  );
}

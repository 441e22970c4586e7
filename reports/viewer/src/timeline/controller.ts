// Draws the timeline and handles the pointer on it. Preact renders the elements only once (`timeline.tsx`), and this
// controller then redraws their canvases whenever the view changes. From top to bottom, they are:
//
//   overview   the whole run as one strip, with the part in view
//   head       the time axis, phases, faults, events and leaders
//   lanes      the operations, in an area that scrolls; a transparent overlay holds the cursor and the selection
import { createRef } from "preact";
import { chartOf, contextOf, resizeCanvas, keepDrawn, oncePerFrame, type Chart } from "../canvas.js";
import { listen, navigate } from "../navigate.js";
import type { Run } from "../run.js";
import { timeScale, type View, type ViewModel } from "../view.js";
import { drawHead, headHeight, type Hotspot } from "./draw-head.js";
import { drawLanes } from "./draw-lanes.js";
import { drawOverview, overviewOf, overviewScale, type Overview } from "./draw-overview.js";
import type { TimelineSnapshot } from "./picture.js";
import { layOut, occupiedUntil, operationAt, type Layout } from "./rows.js";

/** Finds an element that the component `Timeline` has rendered, and checks its type. */
function findElement<Kind extends HTMLElement>(plot: HTMLElement, selector: string, kind: new () => Kind): Kind {
  const found = plot.querySelector(selector);
  if (!(found instanceof kind)) throw new Error(`the timeline has no ${selector}`);
  return found;
}

/**
 * What the pointer is on: an operation in the lanes, or a hotspot, which is an area of the head with a tooltip.
 * `x` and `y` place the tooltip.
 */
export type HoverTarget =
  | { readonly kind: "operation"; readonly operation: number; readonly x: number; readonly y: number }
  | { readonly kind: "spot"; readonly spot: Hotspot; readonly x: number; readonly y: number };

const overviewHeight = 46;
const maxLanesHeight = 620;
/** The pointer may miss an operation by this much. */
const hitSlackPx = 4;

/** The controller of the page's one timeline. `current` is null until the timeline is rendered. */
export const timeline = createRef<TimelineController>();

export class TimelineController {
  readonly #run: Run;
  readonly #viewModel: ViewModel;
  /** The element in which the lanes scroll. */
  readonly #scroller: HTMLElement;
  /**
   * An element as high as all lanes together, which gives the scroller its range. The canvas inside it is only as high
   * as the visible part.
   */
  readonly #spacer: HTMLElement;
  readonly #onHover: (target: HoverTarget | null) => void;
  /** The histogram of the whole run, which is computed only once. */
  readonly #overview: Overview;
  readonly #overviewStrip: CanvasRenderingContext2D;
  readonly #head: CanvasRenderingContext2D;
  readonly #lanes: CanvasRenderingContext2D;
  /** A separate layer for the cursor and the selection, so that moving them does not redraw the operations. */
  readonly #overlay: CanvasRenderingContext2D;
  readonly #redraw: () => void;
  readonly #redrawOverlay = oncePerFrame(() => this.#drawOverlay());
  #layout: Layout;
  #hotspots: readonly Hotspot[] = [];
  /** 1 for each operation that the search has found, or null if nothing is found. */
  #matches: Uint8Array | null = null;
  #width = 0;

  constructor(run: Run, viewModel: ViewModel, plot: HTMLElement, onHover: (onHover: HoverTarget | null) => void) {
    this.#run = run;
    this.#viewModel = viewModel;
    this.#scroller = findElement(plot, ".scroller", HTMLElement);
    this.#spacer = findElement(plot, ".scroller > div", HTMLElement);
    this.#onHover = onHover;

    this.#overview = overviewOf(run);
    this.#layout = layOut(run.operations, viewModel.view.lanes, viewModel.view.key, run.endNs);
    this.#overviewStrip = contextOf(findElement(plot, ".overview", HTMLCanvasElement));
    this.#head = contextOf(findElement(plot, ".head-holder canvas", HTMLCanvasElement));
    this.#lanes = contextOf(findElement(plot, ".sticky", HTMLCanvasElement));
    this.#overlay = contextOf(findElement(plot, ".overlay", HTMLCanvasElement), { alpha: true });

    this.#redraw = keepDrawn(this.#scroller, () => this.draw());
    this.#addListeners();
  }

  get layout(): Layout {
    return this.#layout;
  }

  /** The input for an exported picture; undefined before the first draw. */
  snapshot(): TimelineSnapshot | undefined {
    if (this.#width === 0) return undefined;
    const { view } = this.#viewModel;
    return { run: this.#run, view, layout: this.#layout, matches: this.#matches, width: this.#width };
  }

  /** Highlights the operations with these indices, which the search has found. Null removes the highlights. */
  setMatches(found: Int32Array | null): void {
    this.#matches = found === null || found.length === 0 ? null : new Uint8Array(this.#run.operations.count);
    if (this.#matches !== null) for (const row of found ?? []) this.#matches[row] = 1;
    this.#redraw();
  }

  /** Scrolls the lane of an operation into the window. */
  reveal(operation: number): void {
    const row = this.#layout.rows[this.#layout.rowOf[operation] ?? -1];
    const scroller = this.#scroller;
    if (row === undefined) return;
    if (row.top < scroller.scrollTop || row.top + row.height > scroller.scrollTop + scroller.clientHeight)
      scroller.scrollTop = row.top - scroller.clientHeight / 2;
  }

  #addListeners(): void {
    const scroller = this.#scroller;
    this.#viewModel.listen((view, before) => this.#onViewChange(view, before));
    navigate(this.#spacer, this.#viewModel, {
      click: (x, y) => this.#viewModel.set({ pinned: this.#operationAt(x, y) }),
      hover: (x, y) => {
        const operation = this.#operationAt(x, y);
        this.#onHover(operation === null ? null : { kind: "operation", operation, x, y: y - scroller.scrollTop });
      },
      leave: () => this.#onHover(null),
      scroll: (byPx) => {
        scroller.scrollTop += byPx;
      },
    });

    navigate(this.#head.canvas, this.#viewModel, {
      click: (x, y) => {
        const span = this.#hotspotAt(x, y)?.span;
        if (span != null) this.#viewModel.showAround(span.fromNs, span.toNs);
      },
      hover: (x, y) => {
        const spot = this.#hotspotAt(x, y);
        this.#onHover(spot === undefined ? null : { kind: "spot", spot, x, y });
      },
      leave: () => this.#onHover(null),
    });

    listen(scroller, { scroll: this.#redraw });
    this.#addOverviewListeners(this.#overviewStrip.canvas);
  }

  /** A press or a drag in the overview moves the view there. */
  #addOverviewListeners(overview: HTMLCanvasElement): void {
    const move = (event: PointerEvent): void => {
      const isPrimaryButtonDown = (event.buttons & 1) !== 0;
      if (!isPrimaryButtonDown) return;

      const scale = overviewScale(this.#run, this.#width);
      const ns = scale.ns(event.clientX - overview.getBoundingClientRect().left);
      const { fromNs, toNs } = this.#viewModel.view;
      // If the whole run is in view, there is nowhere to move, so the press zooms to an eighth of the run.
      const span = this.#viewModel.showsWholeRun ? this.#run.endNs / 8 : toNs - fromNs;
      this.#viewModel.show(ns - span / 2, ns + span / 2);
    };
    listen(overview, {
      pointerdown(event) {
        overview.setPointerCapture(event.pointerId);
        move(event);
      },
      pointermove: move,
    });
  }

  #onViewChange(view: View, before: View): void {
    const lanesChanged = view.lanes !== before.lanes || view.key !== before.key;
    if (lanesChanged) {
      this.#layout = layOut(this.#run.operations, view.lanes, view.key, this.#run.endNs);
      this.#scroller.scrollTop = 0;
    }

    const moved = view.fromNs !== before.fromNs || view.toNs !== before.toNs;
    if (lanesChanged || moved || view.violation !== before.violation) this.#redraw();
    else this.#redrawOverlay();
  }

  #hotspotAt(x: number, y: number): Hotspot | undefined {
    return this.#hotspots.findLast(
      (spot) => x >= spot.left - 1 && x <= spot.right + 1 && y >= spot.top && y < spot.bottom,
    );
  }

  /** The operation under a point of the lanes (y counted from the top of all lanes). */
  #operationAt(x: number, y: number): number | null {
    const scale = timeScale(this.#viewModel.view, this.#width);
    if (x < scale.left - hitSlackPx || x > scale.right + hitSlackPx) return null;
    const row = this.#layout.rows.find((candidate) => y >= candidate.top && y < candidate.top + candidate.height);
    if (row === undefined) return null;
    return operationAt(this.#run.operations, row, scale.ns(x), hitSlackPx * scale.nsPerPx, this.#run.endNs);
  }

  #chart(context: CanvasRenderingContext2D, height: number): Chart {
    return chartOf(resizeCanvas(context, this.#width, height), this.#run, this.#viewModel.view, this.#width, height);
  }

  draw(): void {
    const scroller = this.#scroller;
    const height = Math.min(this.#layout.height, maxLanesHeight);
    scroller.style.height = `${height}px`;
    this.#spacer.style.height = `${this.#layout.height}px`;
    if (scroller.clientWidth === 0) return;
    this.#width = scroller.clientWidth;

    drawOverview(this.#chart(this.#overviewStrip, overviewHeight), this.#overview);
    this.#hotspots = drawHead(this.#chart(this.#head, headHeight(this.#run)));
    const { scrollTop } = scroller;
    drawLanes({ ...this.#chart(this.#lanes, height), scrollTop, layout: this.#layout, matches: this.#matches });
    this.#drawOverlay();
  }

  /** Draws a line at the time under the pointer, and a frame with dashed guides around the selected operation. */
  #drawOverlay(): void {
    if (this.#width === 0) return;
    const scroller = this.#scroller;
    const { context, width, height, view, scale, colours } = this.#chart(this.#overlay, scroller.clientHeight);
    this.#overlay.clearRect(0, 0, width, height);

    if (view.hoverNs !== null) {
      context.fillStyle = colours.muted;
      context.globalAlpha = 0.6;
      context.fillRect(Math.round(scale.x(view.hoverNs)), 0, 1, height);
      context.globalAlpha = 1;
    }

    const { pinned } = view;
    const row = pinned === null ? undefined : this.#layout.rows[this.#layout.rowOf[pinned] ?? -1];
    if (pinned === null || row === undefined) return;
    const top = row.top - scroller.scrollTop;
    const from = scale.x(this.#run.operations.callNs[pinned] ?? 0);
    const to = scale.x(occupiedUntil(this.#run.operations, pinned, this.#run.endNs));
    if (to < scale.left || from > scale.right) return;

    const left = Math.max(from, scale.left) - 2;
    const right = Math.max(Math.min(to, scale.right) + 2, left + 5);
    context.strokeStyle = colours.text;
    context.lineWidth = 2;
    context.strokeRect(left, top + 0.5, right - left, row.height - 1);

    context.globalAlpha = 0.35;
    context.setLineDash([3, 3]);
    context.lineWidth = 1;
    context.beginPath();
    context.moveTo(left + 0.5, 0);
    context.lineTo(left + 0.5, height);
    context.moveTo(right - 0.5, 0);
    context.lineTo(right - 0.5, height);
    context.stroke();
    context.setLineDash([]);
    context.globalAlpha = 1;
  }
}

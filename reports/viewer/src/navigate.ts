// Lets the reader move through time in a chart. The wheel, a pinch and a double click zoom; dragging, a sideways wheel
// and the arrow keys pan. Every gesture changes the shared `ViewModel`, so all charts follow.
import { timeScale, type ViewModel } from "./view.js";

/** What a chart does with the pointer besides moving the view. Coordinates count from the chart's top left corner. */
interface PointerHandlers {
  /** The pointer went down and up without moving. */
  click(x: number, y: number): void;
  hover?(x: number, y: number): void;
  leave?(): void;
  /** The pointer was dragged vertically. */
  scroll?(byPx: number): void;
}

/** Moves of fewer pixels than this are a click. */
const clickSlackPx = 4;
// While the reader scrolls the page with the wheel, a chart may slide under the pointer, and must not take over the
// wheel. So the wheel zooms only if the pointer has moved since the page last scrolled, which these two times tell.
let lastPageScrollMs = 0;
let lastPointerMoveMs = 0;

/** Records when the page scrolls and when the pointer really moves. Call this once, when the page loads. */
export function watchPageScroll(): void {
  let lastPosition = { x: Number.NaN, y: Number.NaN };
  const onScroll = (): void => {
    lastPageScrollMs = performance.now();
  };
  addEventListener("scroll", onScroll, { passive: true });
  addEventListener(
    "pointermove",
    ({ screenX: x, screenY: y }) => {
      // Browsers also send move events while the page scrolls, but with unchanged screen coordinates.
      if (x !== lastPosition.x || y !== lastPosition.y) lastPointerMoveMs = performance.now();
      lastPosition = { x, y };
    },
    { passive: true, capture: true },
  );
}

type Listeners = { readonly [Type in keyof HTMLElementEventMap]?: (event: HTMLElementEventMap[Type]) => void };

/** Adds several listeners at once. They are not passive, so they may call `preventDefault`. */
export function listen(target: EventTarget, listeners: Listeners): void {
  for (const [type, listener] of Object.entries(listeners))
    target.addEventListener(type, listener as EventListener, { passive: false });
}

/** Runs the action for the key that was pressed. Keys with Ctrl, Alt or Meta stay the browser's shortcuts. */
export function handleKey(event: KeyboardEvent, actions: Readonly<Record<string, () => void>>): void {
  const action = actions[event.key];
  if (action === undefined || event.ctrlKey || event.metaKey || event.altKey) return;
  event.preventDefault();
  action();
}

interface Point {
  readonly x: number;
  readonly y: number;
}

function pointIn(element: HTMLElement, event: MouseEvent): Point {
  const box = element.getBoundingClientRect();
  return { x: event.clientX - box.left, y: event.clientY - box.top };
}

/** A wheel reports pixels, lines or pages. These are the pixels of each unit, by `WheelEvent.deltaMode`. */
const pixelsPerWheelUnit = [1, 16, 400];
/** A single wheel event counts as at most this many pixels, so that it cannot zoom too far. */
const maxWheelPx = 240;

function handleWheel(event: WheelEvent, element: HTMLElement, viewModel: ViewModel): void {
  const isSideways = Math.abs(event.deltaX) > Math.abs(event.deltaY) || event.shiftKey;
  const isMeantForChart = event.ctrlKey || lastPointerMoveMs > lastPageScrollMs;
  const cannotZoomOut = !isSideways && event.deltaY > 0 && viewModel.showsWholeRun;
  if (!isMeantForChart || cannotZoomOut) return;
  event.preventDefault();

  const scale = timeScale(viewModel.view, element.clientWidth);
  const unitPx = pixelsPerWheelUnit[event.deltaMode] ?? 1;
  if (isSideways) {
    const delta = event.deltaX === 0 ? event.deltaY : event.deltaX;
    viewModel.pan(delta * unitPx * scale.nsPerPx);
    return;
  }

  const deltaPx = Math.max(-maxWheelPx, Math.min(maxWheelPx, event.deltaY * unitPx));
  // Browsers report a pinch on a touchpad as small steps of the wheel with Ctrl.
  const zoomPerPx = event.ctrlKey ? 0.008 : 0.002;
  const centreNs = scale.ns(Math.max(pointIn(element, event).x, scale.left));
  viewModel.zoom(Math.exp(deltaPx * zoomPerPx), centreNs);
}

/** Adds zooming and panning to an element. It also tells the view which time is under the pointer. */
export function navigate(element: HTMLElement, viewModel: ViewModel, handlers: PointerHandlers): void {
  const scale = () => timeScale(viewModel.view, element.clientWidth);
  /** The last position of each pointer that is down, by its id. Two pointers make a pinch. */
  const pressed = new Map<number, Point>();
  /** How far the pointer has moved since it went down. This tells a click from a drag. */
  let travelledPx = 0;

  const hover = (now: Point): void => {
    const { left, right, ns } = scale();
    viewModel.set({ hoverNs: now.x < left || now.x > right ? null : ns(now.x) });
    handlers.hover?.(now.x, now.y);
  };
  const pinch = (event: PointerEvent, before: Point, now: Point): void => {
    const otherFinger = [...pressed].find(([id]) => id !== event.pointerId)?.[1];
    if (otherFinger === undefined) return;
    const spread = Math.max(10, Math.abs(now.x - otherFinger.x));
    const spreadBefore = Math.max(10, Math.abs(before.x - otherFinger.x));
    viewModel.zoom(spreadBefore / spread, scale().ns((now.x + otherFinger.x) / 2));
    // The end of a pinch must not count as a click, so the pointer is treated as having moved too far for one.
    travelledPx = clickSlackPx * 2;
  };
  const drag = (event: PointerEvent, before: Point, now: Point): void => {
    travelledPx += Math.abs(now.x - before.x) + Math.abs(now.y - before.y);
    if (travelledPx <= clickSlackPx) return;
    element.classList.add("dragging");
    viewModel.pan((before.x - now.x) * scale().nsPerPx);
    if (event.pointerType === "mouse") handlers.scroll?.(before.y - now.y);
  };
  const release = (event: PointerEvent): void => {
    if (!pressed.delete(event.pointerId)) return;
    element.classList.remove("dragging");
    const { x, y } = pointIn(element, event);
    if (event.type === "pointerup" && travelledPx <= clickSlackPx) handlers.click(x, y);
  };

  listen(element, {
    wheel: (event) => handleWheel(event, element, viewModel),
    pointerdown(event) {
      if (event.button !== 0) return;
      pressed.set(event.pointerId, pointIn(element, event));
      travelledPx = 0;
      element.setPointerCapture(event.pointerId);
    },
    pointermove(event) {
      const now = pointIn(element, event);
      const before = pressed.get(event.pointerId);
      if (before === undefined) return hover(now);

      if (pressed.size === 2) pinch(event, before, now);
      else drag(event, before, now);
      pressed.set(event.pointerId, now);
    },
    pointerup: release,
    pointercancel: release,
    pointerleave() {
      viewModel.set({ hoverNs: null });
      handlers.leave?.();
    },
    dblclick: (event) => viewModel.zoom(event.shiftKey ? 4 : 0.25, scale().ns(pointIn(element, event).x)),
  });
}

/** The actions of the keys that zoom and pan, for `handleKey`. With `isFast`, an arrow key pans by half the view. */
export function navigationKeys(viewModel: ViewModel, isFast: boolean): Readonly<Record<string, () => void>> {
  const { fromNs, toNs, hoverNs } = viewModel.view;
  const stepNs = (toNs - fromNs) * (isFast ? 0.5 : 0.1);
  const zoomIn = (): void => viewModel.zoom(0.5, hoverNs ?? undefined);
  const zoomOut = (): void => viewModel.zoom(2, hoverNs ?? undefined);
  const showAll = (): void => viewModel.showAll();
  return {
    "+": zoomIn,
    "=": zoomIn,
    "-": zoomOut,
    _: zoomOut,
    ArrowLeft: () => viewModel.pan(-stepNs),
    ArrowRight: () => viewModel.pan(stepNs),
    "0": showAll,
    Home: showAll,
  };
}

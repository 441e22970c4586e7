// Moving about in time with wheel, drag, touch and keys: the same in every picture.
import { timeScale, type ViewModel } from "./view.js";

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
/**
 * The wheel zooms only if the pointer has moved since the page last scrolled.
 * Otherwise a chart that slides under the pointer would stop the scrolling. Browsers also send move
 * events while scrolling, with unchanged screen coordinates.
 */
let lastPageScroll = 0;
let lastPointerMove = 0;

export function watchPageScroll(): void {
  let last = { x: Number.NaN, y: Number.NaN };
  addEventListener("scroll", () => (lastPageScroll = performance.now()), { passive: true });
  addEventListener(
    "pointermove",
    ({ screenX: x, screenY: y }) => {
      if (x !== last.x || y !== last.y) lastPointerMove = performance.now();
      last = { x, y };
    },
    { passive: true, capture: true },
  );
}

type Listeners = { readonly [Type in keyof HTMLElementEventMap]?: (event: HTMLElementEventMap[Type]) => void };

export function listen(target: EventTarget, listeners: Listeners): void {
  for (const [type, listener] of Object.entries(listeners))
    target.addEventListener(type, listener as EventListener, { passive: false });
}

/** Runs the action of a key. It leaves the browser's shortcuts alone. */
export function handleKey(event: KeyboardEvent, actions: Readonly<Record<string, () => void>>): void {
  const action = actions[event.key];
  if (action === undefined || event.ctrlKey || event.metaKey || event.altKey) return;
  event.preventDefault();
  action();
}

/** Adds zooming and panning to an element. It also shares the time under the pointer. */
export function navigate(element: HTMLElement, viewModel: ViewModel, handlers: PointerHandlers): void {
  const at = (event: MouseEvent): { readonly x: number; readonly y: number } => {
    const box = element.getBoundingClientRect();
    return { x: event.clientX - box.left, y: event.clientY - box.top };
  };
  const scale = () => timeScale(viewModel.view, element.clientWidth);
  const pointers = new Map<number, { x: number; y: number }>();
  let travelled = 0;

  const up = (event: PointerEvent, clicked: boolean): void => {
    if (!pointers.delete(event.pointerId)) return;
    element.classList.remove("dragging");
    const now = at(event);
    if (clicked && travelled <= clickSlackPx) handlers.click(now.x, now.y);
  };
  listen(element, {
    wheel(event) {
      const sideways = Math.abs(event.deltaX) > Math.abs(event.deltaY) || event.shiftKey;
      const unit = event.deltaMode === 1 ? 16 : event.deltaMode === 2 ? 400 : 1;
      const meant = event.ctrlKey || lastPointerMove > lastPageScroll;
      const outward = event.deltaY > 0;
      if (!meant || (!sideways && outward && viewModel.wholeShown)) return;
      event.preventDefault();
      if (sideways) {
        const delta = event.deltaX === 0 ? event.deltaY : event.deltaX;
        viewModel.pan(delta * unit * scale().nsPerPx);
      } else {
        const delta = Math.max(-240, Math.min(240, event.deltaY * unit));
        viewModel.zoom(
          Math.exp(delta * (event.ctrlKey ? 0.008 : 0.002)),
          scale().ns(Math.max(at(event).x, scale().left)),
        );
      }
    },
    pointerdown(event) {
      if (event.button !== 0) return;
      pointers.set(event.pointerId, at(event));
      travelled = 0;
      element.setPointerCapture(event.pointerId);
    },
    pointermove(event) {
      const now = at(event);
      const before = pointers.get(event.pointerId);
      if (before === undefined) {
        const { left, right, ns } = scale();
        viewModel.set({ hoverNs: now.x < left || now.x > right ? null : ns(now.x) });
        handlers.hover?.(now.x, now.y);
        return;
      }
      if (pointers.size === 2) {
        const other = [...pointers].find(([id]) => id !== event.pointerId)?.[1];
        if (other !== undefined) {
          const spread = Math.max(10, Math.abs(now.x - other.x));
          const spreadBefore = Math.max(10, Math.abs(before.x - other.x));
          viewModel.zoom(spreadBefore / spread, scale().ns((now.x + other.x) / 2));
          travelled = clickSlackPx * 2;
        }
      } else {
        travelled += Math.abs(now.x - before.x) + Math.abs(now.y - before.y);
        if (travelled > clickSlackPx) {
          element.classList.add("dragging");
          viewModel.pan((before.x - now.x) * scale().nsPerPx);
          if (event.pointerType === "mouse") handlers.scroll?.(before.y - now.y);
        }
      }
      pointers.set(event.pointerId, now);
    },
    pointerup: (event) => up(event, true),
    pointercancel: (event) => up(event, false),
    pointerleave() {
      viewModel.set({ hoverNs: null });
      handlers.leave?.();
    },
    dblclick: (event) => viewModel.zoom(event.shiftKey ? 4 : 0.25, scale().ns(at(event).x)),
  });
}

/** The keys that zoom and pan. */
export function moves(viewModel: ViewModel, isFast: boolean): Readonly<Record<string, () => void>> {
  const { fromNs, toNs, hoverNs } = viewModel.view;
  const step = (toNs - fromNs) * (isFast ? 0.5 : 0.1);
  const closer = (): void => viewModel.zoom(0.5, hoverNs ?? undefined);
  const further = (): void => viewModel.zoom(2, hoverNs ?? undefined);
  const whole = (): void => viewModel.showAll();
  return {
    "+": closer,
    "=": closer,
    "-": further,
    _: further,
    ArrowLeft: () => viewModel.pan(-step),
    ArrowRight: () => viewModel.pan(step),
    "0": whole,
    Home: whole,
  };
}

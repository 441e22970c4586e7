// Turns the wheel and the mouse into zooming and dragging of the diagram of messages.
import { useEffect, useRef } from "preact/hooks";
import { listen } from "../../../reports/viewer/src/navigate.js";

/** The mouse must move this far to start a drag. */
const dragSlackPx = 3;

export interface Gestures {
  /** Zooms around `y`, in pixels from the top of the diagram. A factor below 1 zooms in. */
  zoom(factor: number, y: number): void;
  /** The mouse has dragged the diagram from one y to another. */
  drag(fromY: number, toY: number): void;
}

/**
 * Listens on the element in `holder`. The mouse drags the diagram. The wheel zooms only with Ctrl or Shift, because
 * without them it must scroll the page.
 */
export function useGestures(holder: { readonly current: HTMLDivElement | null }, gestures: Gestures): void {
  // The listeners below are added only once, and reach the latest callbacks through this ref.
  const latest = useRef(gestures);
  latest.current = gestures;

  useEffect(() => {
    const element = holder.current;
    if (element === null) return;
    const heightOf = (event: MouseEvent): number => event.clientY - element.getBoundingClientRect().top;
    /** The y of the mouse at the previous step of a drag, or null if no drag is under way. */
    let lastY: number | null = null;

    listen(element, {
      wheel(event) {
        if (!event.ctrlKey && !event.shiftKey) return;
        event.preventDefault();
        const delta = event.deltaY === 0 ? event.deltaX : event.deltaY;
        latest.current.zoom(delta > 0 ? 1.25 : 0.8, heightOf(event));
      },
      pointerdown(event) {
        // The numbered sentences that explain the violation are buttons inside this element. A press on one of them
        // must not begin a drag.
        const isOnSentence = event.target instanceof Element && event.target.closest("button") !== null;
        if (event.button === 0 && event.pointerType === "mouse" && !isOnSentence) lastY = heightOf(event);
      },
    });

    listen(window, {
      pointermove(event) {
        const y = heightOf(event);
        if (lastY === null || Math.abs(y - lastY) < dragSlackPx) return;
        latest.current.drag(lastY, y);
        lastY = y;
      },
      pointerup() {
        lastY = null;
      },
    });
  }, [holder]);
}

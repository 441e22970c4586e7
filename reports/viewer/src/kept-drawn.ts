// A canvas as wide as its parent. It is redrawn when the width or the colours change.
import { useEffect, useRef } from "preact/hooks";
import { Frame, surface, type Surface } from "./canvas.js";
import { onPalette } from "./palette.js";

export interface KeptDrawn {
  readonly draw: (target: Surface, width: number) => void;
  /** Subscribes the frame to other changes. Returns the functions that unsubscribe. */
  readonly listen: (frame: Frame) => readonly (() => void)[];
}

/** Returns refs for a canvas and its parent. `make` is called again when `inputs` change. */
export function useDrawn(make: (holder: HTMLElement) => KeptDrawn, inputs: readonly unknown[]) {
  const canvas = useRef<HTMLCanvasElement>(null);
  const holder = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const element = holder.current;
    if (element === null || canvas.current === null) return;
    const target = surface(canvas.current);
    const { draw, listen } = make(element);
    const frame = new Frame(() => {
      if (element.clientWidth > 0) draw(target, element.clientWidth);
    });
    const resize = new ResizeObserver(() => frame.ask());
    resize.observe(element);
    const offs = [() => resize.disconnect(), onPalette(() => frame.now()), ...listen(frame), () => frame.end()];
    frame.ask();
    return () => {
      for (const off of offs) off();
    };
  }, inputs);
  return { canvas, holder };
}

// A keyboard can scroll a wide table or a block of code only if that element can take the focus. An element that fits
// should not be a stop for the Tab key, though. Whether it fits depends on the window, so this file watches such
// elements, and makes each one focusable for as long as it overflows.

import { oncePerFrame } from "./canvas.js";

const scrollableSelector = ".scroll-x, pre";

function accessibleName(element: Element): string {
  const caption = element.querySelector("caption")?.textContent ?? "";
  const heading = element.closest("section")?.querySelector("h2")?.textContent ?? "";
  return caption === "" ? `${heading} (scrolls sideways)` : caption;
}

function updateFocusability(element: HTMLElement): void {
  const overflows = element.scrollWidth > element.clientWidth || element.scrollHeight > element.clientHeight;
  const isFocusable = element.tabIndex === 0;
  if (overflows === isFocusable) return;

  if (!overflows) {
    for (const name of ["tabindex", "role", "aria-label"]) element.removeAttribute(name);
    return;
  }
  element.tabIndex = 0;
  element.setAttribute("role", "group");
  element.setAttribute("aria-label", accessibleName(element));
}

/** Watches the whole page, including elements that appear later. */
export function watchScrollers(root: HTMLElement): void {
  const resizeObserver = new ResizeObserver((entries) => {
    for (const { target } of entries) if (target instanceof HTMLElement) updateFocusability(target);
  });

  // The elements that `resizeObserver` already watches. It reports each new element once, even if it is never resized.
  const seen = new WeakSet<Element>();
  const scan = (): void => {
    for (const element of root.querySelectorAll<HTMLElement>(scrollableSelector)) {
      if (seen.has(element)) updateFocusability(element);
      else resizeObserver.observe(element);
      seen.add(element);
    }
  };

  new MutationObserver(oncePerFrame(scan)).observe(root, { childList: true, subtree: true });
  scan();
}

// The reader's place is the section, or the violation within "Why", in which the reader has last acted or to which the
// reader has scrolled. It is the id of that element, and the first part of the address.
import { debounced, type ViewModel } from "./view.js";

export const topPlace = "top";
export const placeOfViolation = (index: number): string => `violation-${index + 1}`;
const placeSelector = "main > section[id], details.violation[id]";
/** A place counts as scrolled to once it begins above this line, which lies just below the navigation. */
const readingLinePx = 120;
const readerEvents = ["pointerdown", "keydown", "wheel", "touchstart"];

/** The element of a place. An address may name anything, and the top of the page then stands in. */
const elementOf = (place: string): HTMLElement | null =>
  document.getElementById(place) ?? document.getElementById(topPlace);

/** Scrolls to a place, and moves the keyboard's focus there, so that Tab goes on from what the reader sees. */
export function goToPlace(place: string): void {
  const element = elementOf(place);
  if (element === null) return;
  element.scrollIntoView({ behavior: "instant", block: "start" });

  const target =
    (element.matches(placeSelector) && element.querySelector<HTMLElement>("[data-takes-focus]")) || element;
  if (!target.hasAttribute("tabindex")) target.tabIndex = -1;
  target.focus({ preventScroll: true });
}

function placeInView(current: string): string {
  const places = [...document.querySelectorAll(placeSelector)];
  const topOf = (element: Element | null): number => element?.getBoundingClientRect().top ?? -1;

  // The last sections are too short to be scrolled up to the line.
  const isAtBottom = scrollY + innerHeight >= document.documentElement.scrollHeight - 1;
  if (isAtBottom && topOf(elementOf(current)) >= 0) return current;
  return places.findLast((place) => topOf(place) <= readingLinePx)?.id ?? topPlace;
}

/** Keeps the place of the view up to date. Call this once, after the page has been rendered. */
export function watchPlace(viewModel: ViewModel): void {
  const onAction = ({ target }: Event): void => {
    const place = target instanceof Element ? target.closest(placeSelector)?.id : undefined;
    if (place !== undefined) viewModel.set({ place });
  };
  for (const type of ["click", "keydown", "input"]) addEventListener(type, onAction, { capture: true });

  // Charts and logs get their heights after the page has appeared. Until the reader does something, the place stays put.
  const resizes = new ResizeObserver(() => elementOf(viewModel.view.place)?.scrollIntoView({ behavior: "instant" }));
  resizes.observe(document.body);
  for (const type of readerEvents) addEventListener(type, () => resizes.disconnect(), { once: true, passive: true });

  // The page also scrolls when a part above changes its height, or when a jump has chosen the place already.
  let settled = { place: viewModel.view.place, topPx: 0 };
  const settle = (): void => {
    const { place } = viewModel.view;
    settled = { place, topPx: elementOf(place)?.getBoundingClientRect().top ?? 0 };
  };
  const onScrollEnd = (): void => {
    const before = settled;
    settle();
    if (settled.place === before.place && Math.abs(settled.topPx - before.topPx) < 2) return;
    viewModel.set({ place: placeInView(settled.place) });
    settle();
  };
  viewModel.listen((view, before) => {
    if (view.place !== before.place) queueMicrotask(settle);
  });
  addEventListener("scroll", debounced(onScrollEnd), { passive: true });
}

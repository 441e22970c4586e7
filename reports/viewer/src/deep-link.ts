// Keeps the whole view (`view.ts`) in the address, so that a reload, Back and another browser show the same:
// `#logs?from=1.25&to=1.5&op=17&logs.level=error`. The part before the question mark is the place (`place.ts`), times are
// seconds of the run, and a name with a dot is a choice of a section (`choices.tsx`). A jump to another place makes a new
// entry in the browser's history, and any other change replaces the current one.
import { goToPlace, placeOfViolation, topPlace } from "./place.js";
import type { Run } from "./run.js";
import { clampSpan, debounced, initialView, laneKindsOf, wholeRunSpan, type View, type ViewModel } from "./view.js";

const nsPerSecond = 1e9;
/**
 * The URL is updated only after the view has not changed for this long, because browsers limit how often a page may
 * change its URL.
 */
const writeDelayMs = 300;

/** The fields of the view that a link carries. */
type LinkedView = Pick<View, "fromNs" | "toNs" | "lanes" | "key" | "query" | "violation" | "pinned" | "choices">;

const seconds = (ns: number): string => String(Math.round(ns) / nsPerSecond);

/** The parameters of the link to a view. They are empty for the view that the page opens with. */
export function linkOf(view: LinkedView, run: Run, showsWholeRun: boolean): string {
  const params = new URLSearchParams();
  if (!showsWholeRun) {
    params.set("from", seconds(view.fromNs));
    params.set("to", seconds(view.toNs));
  }
  if (view.lanes !== "process") params.set("lanes", view.lanes);
  if (view.key !== null) params.set("key", run.operations.keys[view.key] ?? "");
  if (view.query !== "") params.set("find", view.query);
  if (view.violation !== 0) params.set("violation", String(view.violation + 1));
  if (view.pinned !== null) params.set("op", String(view.pinned));
  for (const [name, text] of Object.entries(view.choices).toSorted(([a], [b]) => a.localeCompare(b)))
    params.set(name, text);
  return params.toString();
}

function parseIntegerBelow(text: string | null, limit: number): number | null {
  return text !== null && /^\d{1,9}$/.test(text) && Number(text) < limit ? Number(text) : null;
}

/** Parses the parameters of a link, and ignores those that do not fit this run. */
export function viewOfLink(text: string, run: Run): Partial<LinkedView> {
  const params = new URLSearchParams(text);
  const from = Number(params.get("from") ?? Number.NaN);
  const to = Number(params.get("to") ?? Number.NaN);
  const lanes = laneKindsOf(run).find((kind) => kind === params.get("lanes"));
  const key = params.has("key") ? run.operations.keys.indexOf(params.get("key") ?? "") : -1;
  // A link counts violations from 1, and the view counts them from 0.
  const violation = parseIntegerBelow(params.get("violation"), run.payload.verdict.violations.length + 1);
  const pinned = parseIntegerBelow(params.get("op"), run.operations.count);
  const choices = [...params].filter(([name]) => name.includes("."));

  return {
    ...(from < to && Number.isFinite(to - from)
      ? { fromNs: Math.round(from * nsPerSecond), toNs: Math.round(to * nsPerSecond) }
      : {}),
    ...(lanes === undefined ? {} : { lanes }),
    ...(key === -1 ? {} : { key }),
    ...(params.has("find") ? { query: params.get("find") ?? "" } : {}),
    ...(violation === null || violation === 0 ? {} : { violation: violation - 1 }),
    ...(pinned === null ? {} : { pinned }),
    ...(choices.length === 0 ? {} : { choices: Object.fromEntries(choices) }),
  };
}

/** The page of a hunt links to `#find-2`, which is the second violation that an experiment has confirmed. */
function viewOfFind(place: string, run: Run): Partial<View> {
  const { violations } = run.payload.verdict;
  const confirmed = violations.filter(({ experiment }) => experiment !== undefined);
  const find = confirmed[Number(/^find-(\d+)$/.exec(place)?.[1]) - 1];
  if (find === undefined) return {};

  const violation = violations.indexOf(find);
  if (violation === 0) return { place: topPlace };
  return { violation, place: placeOfViolation(violation), choices: { [`${placeOfViolation(violation)}.open`]: "yes" } };
}

/** The view that the address names. */
export function viewOfAddress(run: Run): Omit<View, "hoverNs"> {
  const [place = "", params = ""] = location.hash.slice(1).split("?", 2);
  const whole = wholeRunSpan(run.endNs);
  const { fromNs = whole.fromNs, toNs = whole.toNs, ...rest } = viewOfLink(params, run);
  return {
    ...initialView,
    ...rest,
    ...clampSpan(whole, fromNs, toNs),
    place: place || topPlace,
    ...viewOfFind(place, run),
  };
}

/** Keeps the address and the view in step. Call this once, after the page has been rendered. */
export function followAddress(run: Run, viewModel: ViewModel): void {
  const addressOfView = (): string => {
    const params = linkOf(viewModel.view, run, viewModel.showsWholeRun);
    return `#${viewModel.view.place}${params === "" ? "" : "?"}${params}`;
  };
  const write = (): void => {
    if (addressOfView() !== (location.hash || `#${topPlace}`)) history.replaceState(null, "", addressOfView());
  };

  history.scrollRestoration = "manual";
  if (viewModel.view.place !== topPlace) goToPlace(viewModel.view.place);
  viewModel.listen(debounced(write, writeDelayMs));

  // A click may jump away, and the entry to which Back returns must hold the view from before that click.
  addEventListener("click", write, { capture: true });
  addEventListener("pagehide", write);
  viewModel.jumpTo = (place) => {
    viewModel.set({ place });
    history.pushState(null, "", addressOfView());
    goToPlace(place);
  };
  addEventListener("click", (event) => {
    const href = event.target instanceof Element ? event.target.closest("a[href^='#']")?.getAttribute("href") : null;
    if (href == null || event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    viewModel.jumpTo(href.slice(1));
  });
  addEventListener("popstate", () => {
    viewModel.set(viewOfAddress(run));
    // The parts that the address unfolds must be there first.
    requestAnimationFrame(() => goToPlace(viewModel.view.place));
  });
}

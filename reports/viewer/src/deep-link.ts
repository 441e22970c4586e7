// Keeps the view (the reader's zoom, filters and selection; see `view.ts`) in the URL so that it can be shared:
// `#timeline?from=1.25&to=1.5&lanes=key&op=17`. The part before the question mark names the section. Times are seconds
// of the run.
import type { Run } from "./run.js";
import { debounced, laneKindsOf, defaultChoices, type View, type ViewModel } from "./view.js";

const nsPerSecond = 1e9;
/**
 * The URL is updated only after the view has not changed for this long, because browsers limit how often a page may
 * change its URL.
 */
const writeDelayMs = 300;
const maxQueryLength = 500;

/** The fields of the view that a link carries. */
type LinkedView = Pick<View, "fromNs" | "toNs" | "lanes" | "key" | "query" | "violation" | "pinned">;

const seconds = (ns: number): string => String(Math.round(ns / 1000) / 1e6);

/** The parameters of the link to a view. They are empty for the view that the page opens with. */
export function linkOf(view: LinkedView, run: Run, showsWholeRun: boolean): string {
  const params = new URLSearchParams();
  if (!showsWholeRun) {
    params.set("from", seconds(view.fromNs));
    params.set("to", seconds(view.toNs));
  }
  if (view.lanes !== "process") params.set("lanes", view.lanes);
  if (view.key !== null) params.set("key", run.operations.keys[view.key] ?? "");
  if (view.query !== "") params.set("find", view.query.slice(0, maxQueryLength));
  if (view.violation !== 0) params.set("violation", String(view.violation + 1));
  if (view.pinned !== null) params.set("op", String(view.pinned));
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

  return {
    ...(from < to ? { fromNs: from * nsPerSecond, toNs: to * nsPerSecond } : {}),
    ...(lanes === undefined ? {} : { lanes }),
    ...(key === -1 ? {} : { key }),
    ...(params.has("find") ? { query: (params.get("find") ?? "").slice(0, maxQueryLength) } : {}),
    ...(violation === null || violation === 0 ? {} : { violation: violation - 1 }),
    ...(pinned === null ? {} : { pinned }),
  };
}

/** Applies the URL to the view and keeps both in sync. */
export function followAddress(run: Run, viewModel: ViewModel): void {
  // The parameters that were last read from the URL or written to it.
  let currentParams = "";
  const applyAddress = (): void => {
    const [section = "", params] = location.hash.slice(1).split("?", 2);
    if (params === currentParams) return;
    if (params === undefined) {
      // A link to a section, such as `#faults`, has no parameters. The view stays, and is written back into the URL.
      if (currentParams !== "") history.replaceState(null, "", `#${section}?${currentParams}`);
      return;
    }

    const { fromNs, toNs, ...rest } = viewOfLink(params, run);
    viewModel.set({ ...defaultChoices, ...rest });
    if (fromNs === undefined || toNs === undefined) viewModel.showAll();
    else viewModel.show(fromNs, toNs);
    currentParams = params;
    document.getElementById(decodeURIComponent(section))?.scrollIntoView();
  };

  const updateAddress = (): void => {
    const params = linkOf(viewModel.view, run, viewModel.showsWholeRun);
    if (params === currentParams) return;
    currentParams = params;
    const [section = ""] = location.hash.slice(1).split("?", 1);
    const hash = params === "" ? `#${section}` : `#${section || "timeline"}?${params}`;
    history.replaceState(null, "", hash);
  };

  applyAddress();
  viewModel.listen(debounced(updateAddress, writeDelayMs));
  addEventListener("hashchange", applyAddress);
}

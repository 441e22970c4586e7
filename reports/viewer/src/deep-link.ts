// Keeps the view in the URL so that it can be shared: `#timeline?from=1.25&to=1.5&lanes=key&op=17`.
// The part before the question mark names the section. Times are seconds of the run.
import type { Run } from "./load.js";
import { debounced, laneKindsOf, nothingChosen, type View, type ViewModel } from "./view.js";

const nsPerSecond = 1e9;
/** The debounce delay. Browsers limit how often a page may change its URL. */
const quietMs = 300;
const queryLimit = 500;

type Linked = Pick<View, "fromNs" | "toNs" | "lanes" | "key" | "query" | "violation" | "pinned">;

const seconds = (ns: number): string => String(Math.round(ns / 1000) / 1e6);

/** The part of the address after the section; empty for the view that every page opens with. */
export function linkOf(view: Linked, run: Run, wholeShown: boolean): string {
  const params = new URLSearchParams();
  if (!wholeShown) {
    params.set("from", seconds(view.fromNs));
    params.set("to", seconds(view.toNs));
  }
  if (view.lanes !== "process") params.set("lanes", view.lanes);
  if (view.key !== null) params.set("key", run.operations.keys[view.key] ?? "");
  if (view.query !== "") params.set("find", view.query.slice(0, queryLimit));
  if (view.violation !== 0) params.set("violation", String(view.violation + 1));
  if (view.pinned !== null) params.set("op", String(view.pinned));
  return params.toString();
}

function below(text: string | null, limit: number): number | null {
  return text !== null && /^\d{1,9}$/.test(text) && Number(text) < limit ? Number(text) : null;
}

/** Parses the parameters of a link, and ignores those that do not fit this run. */
export function viewOfLink(text: string, run: Run): Partial<Linked> {
  const params = new URLSearchParams(text);
  const from = Number(params.get("from") ?? Number.NaN);
  const to = Number(params.get("to") ?? Number.NaN);
  const lanes = laneKindsOf(run).find((kind) => kind === params.get("lanes"));
  const key = params.has("key") ? run.operations.keys.indexOf(params.get("key") ?? "") : -1;
  const violation = below(params.get("violation"), run.payload.verdict.violations.length + 1);
  const pinned = below(params.get("op"), run.operations.count);
  return {
    ...(from < to ? { fromNs: from * nsPerSecond, toNs: to * nsPerSecond } : {}),
    ...(lanes === undefined ? {} : { lanes }),
    ...(key === -1 ? {} : { key }),
    ...(params.has("find") ? { query: (params.get("find") ?? "").slice(0, queryLimit) } : {}),
    ...(violation === null || violation === 0 ? {} : { violation: violation - 1 }),
    ...(pinned === null ? {} : { pinned }),
  };
}

/** Applies the URL to the view and keeps both in sync. */
export function followAddress(run: Run, viewModel: ViewModel): void {
  let written = "";
  const read = (): void => {
    const [section = "", params] = location.hash.slice(1).split("?", 2);
    if (params === written) return;
    if (params === undefined) {
      // A link to a section keeps the current view.
      if (written !== "") history.replaceState(null, "", `#${section}?${written}`);
      return;
    }
    const { fromNs, toNs, ...rest } = viewOfLink(params, run);
    viewModel.set({ ...nothingChosen, ...rest });
    if (fromNs === undefined || toNs === undefined) viewModel.showAll();
    else viewModel.show(fromNs, toNs);
    written = params;
    document.getElementById(decodeURIComponent(section))?.scrollIntoView();
  };
  const write = (): void => {
    const params = linkOf(viewModel.view, run, viewModel.wholeShown);
    if (params === written) return;
    written = params;
    const [section = ""] = location.hash.slice(1).split("?", 1);
    history.replaceState(null, "", params === "" ? `#${section}` : `#${section || "timeline"}?${params}`);
  };
  read();
  viewModel.listen(debounced(write, quietMs));
  addEventListener("hashchange", read);
}

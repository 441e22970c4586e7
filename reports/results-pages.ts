// The pages of `minos serve`, which browses a results folder: the list of runs, one run, the campaigns (series of runs
// with one summary), and the violations. Each function turns data into HTML; `campaign/browse/` reads the folder and
// serves the pages.
// The pages have no scripts, so filtering and paging work through forms and links.
import { plural } from "../common/index.js";
import { htmlPage, stateStyles, markup, section, table, type Content, type Html } from "./html.js";
import { verdictNames } from "./verdict-labels.js";

/** A verdict, or `damaged` if a file of the run cannot be read, or null if there is no verdict yet. */
type ListedVerdict = boolean | "unknown" | "damaged" | null;

/** One run in the list. If its plan is damaged, the fields that come from the plan are empty or null. */
export interface ListedRun {
  /** The run's path in the results folder, such as `register/20261122T194530.123Z`. */
  readonly id: string;
  /** Milliseconds since 1970, or null if the folder's name is not a time. */
  readonly startedMs: number | null;
  /** Null if the run is under way, or ended before it was judged. */
  readonly valid: ListedVerdict;
  /** The verdict in a sentence, or which file is damaged. */
  readonly summary: string;
  readonly workload: string;
  readonly nemesis: string;
  /** The backend on which the nodes ran. */
  readonly on: string;
  /** The settings with which the system ran, or null if it had none. */
  readonly settings: string | null;
  /** The name of the run's canary, or null. In a canary, Minos falsifies answers to show that the test can fail. */
  readonly canary: string | null;
  readonly seed: number | null;
  /** The number of faults. */
  readonly faults: number | null;
  /** The number of operations that were answered. */
  readonly answered: number | null;
  /** The path in the results folder of the campaign (a series of runs with one summary) to which the run belongs. */
  readonly campaign: string | null;
}

export const filterNames = ["verdict", "workload", "nemesis", "on", "settings", "seed", "campaign", "text"] as const;
/** Filters of the list. An empty string matches every run. */
export type RunFilter = Readonly<Record<(typeof filterNames)[number], string>>;
const runsPerPage = 100;

/** The label, the CSS class and the sign of a verdict. */
function styleOf(valid: ListedVerdict) {
  if (valid === null) return { label: "no verdict", ...stateStyles["not run"] };
  if (valid === "damaged") return { label: valid, ...stateStyles["bad usage"] };
  const label = verdictNames[`${valid}`];
  return { label, ...stateStyles[label] };
}

/** A run's value for each filter. */
const filterValues: Readonly<Record<Exclude<keyof RunFilter, "text">, (run: ListedRun) => string>> = {
  verdict: ({ valid }) => styleOf(valid).label,
  workload: ({ workload }) => workload,
  nemesis: ({ nemesis }) => nemesis,
  on: ({ on }) => on,
  settings: ({ settings }) => settings ?? "none",
  seed: ({ seed }) => String(seed),
  campaign: ({ campaign }) => campaign ?? "none",
};

/** The runs that match all filters. `text` searches the id, the title and the summary. */
export function filterRuns<Run extends ListedRun>(runs: readonly Run[], filter: RunFilter): readonly Run[] {
  const text = filter.text.toLowerCase();
  return runs.filter(
    (run) =>
      filterNames.every((name) => name === "text" || filter[name] === "" || filter[name] === filterValues[name](run)) &&
      `${run.id} ${titleOf(run)} ${run.summary}`.toLowerCase().includes(text),
  );
}

/** The list of runs with its filters. `page` counts from 1. */
export function runsPage(runs: readonly ListedRun[], filter: RunFilter, page: number): string {
  const shown = filterRuns(runs, filter);
  const pages = Math.max(1, Math.ceil(shown.length / runsPerPage));
  const currentPage = Math.min(Math.max(1, page), pages);
  const pageRuns = shown.slice((currentPage - 1) * runsPerPage, currentPage * runsPerPage);

  const damaged = runs.some(({ valid }) => valid === "damaged") ? ["damaged"] : [];
  const tally = ["valid", "violation", "unknown", "no verdict", ...damaged].map((label) => {
    const count = shown.filter((run) => styleOf(run.valid).label === label).length;
    return label === "violation" ? plural(count, label) : `${count} ${label}`;
  });

  const rows = pageRuns.map((run) => [
    mark(run),
    formatDate(run.startedMs),
    titleOf(run),
    run.answered,
    run.faults,
    markup`<div class="summary" title="${run.summary}">${describeRun(run)}</div>`,
  ]);
  const emptyMessage = runs.length === 0 ? "The results folder holds no run yet." : "No run matches these filters.";
  const heads = ["", "began (UTC)", "what", "answered", "faults", "in a sentence"];
  const list = [table(heads, rows), markup`<p>${pager(filter, currentPage, pages)}</p>`];
  return pageWithNavigation("Runs", `${shown.length} of ${plural(runs.length, "run")}: ${tally.join(", ")}`, [
    markup`<section><form class="filter" method="get" action="/">${filterFields(runs, filter)}<button>Filter</button> <a href="/">all</a></form></section>`,
    markup`<section>${rows.length === 0 ? markup`<p class="muted">${emptyMessage}</p>` : list}</section>`,
  ]);
}

function describeRun({ id, valid, summary }: ListedRun): Content {
  if (valid === "damaged") return markup`<a href="/runs/${urlPathOf(id)}">Damaged</a>: ${summary}.`;
  return valid === null
    ? markup`Under way, or killed. <a href="/runs/${urlPathOf(id)}">Judge its history</a>`
    : summary;
}

function filterFields(runs: readonly ListedRun[], filter: RunFilter): Content {
  return filterNames.map((name) => {
    if (name === "seed" || name === "text")
      return markup`<label>${name} <input name="${name}" type="search" size="12" value="${filter[name]}"></label> `;

    const values = [...new Set(["", ...runs.map(filterValues[name])])].toSorted();
    const options = values.map((value) => {
      const selected = value === filter[name] ? " selected" : "";
      return markup`<option value="${value}"${selected}>${value === "" ? "any" : value}</option>`;
    });
    return markup`<label>${name} <select name="${name}">${options}</select></label> `;
  });
}

function pager(filter: RunFilter, currentPage: number, pages: number): Content {
  if (pages === 1) return null;
  const link = (page: number, label: string): Html =>
    markup`<a href="/?${new URLSearchParams({ ...filter, page: String(page) }).toString()}">${label}</a>`;
  const newer = currentPage > 1 && link(currentPage - 1, "newer");
  const older = currentPage < pages && link(currentPage + 1, "older");
  return markup`<span class="muted">page ${currentPage} of ${pages}</span> ${newer} ${older}`;
}

export interface RunPage {
  readonly run: ListedRun;
  /** The command that repeats the run, in the folder in which the server was started. */
  readonly again: string;
  readonly violations: readonly { readonly class: string; readonly message: string }[];
  /** The reasons why the verdict is unknown. */
  readonly unknown: readonly { readonly message: string }[];
  readonly warnings: readonly string[];
  readonly files: readonly { readonly path: string; readonly bytes: number }[];
  /** Whether `files` leaves some out. */
  readonly hasMoreFiles: boolean;
}

export function runPage({ run, again, violations, unknown, warnings, files, hasMoreFiles }: RunPage): string {
  const { label, kind } = styleOf(run.valid);
  const list = (title: string, items: readonly string[]): Content =>
    items.length > 0 && section(title, markup`<ul>${items.map((item) => markup`<li>${item}</li>`)}</ul>`);
  const rows = files.map(({ path, bytes }) => [markup`<a href="${fileLink(run.id, path)}">${path}</a>`, bytes]);
  const broken = violations.map((violation) => `${violation.class}: ${violation.message}`);
  const reasons = unknown.map(({ message }) => message);

  const main = [
    section("", [
      markup`<p class="links">`,
      files.some(({ path }) => path === "report.html" || path === "history.jsonl") &&
        markup`<a class="button" href="${fileLink(run.id, "report.html")}">Report</a> `,
      run.campaign !== null && markup`<a href="${campaignLink(run.campaign)}">its campaign's runs</a>`,
      markup`</p><p><code>${again}</code> <span class="muted">runs it again</span></p>`,
    ]),
    list("What broke", broken),
    list("Why the verdict is unknown", reasons),
    list("Warnings", warnings),
    section("Files", [
      hasMoreFiles &&
        markup`<p class="muted">These are the first ${files.length} files. The run's folder has more.</p>`,
      table(["file", "bytes"], rows),
    ]),
  ];
  const headline = run.summary === "" ? "It is under way, or ended before it was judged." : run.summary;
  return pageWithNavigation(`${label}: ${titleOf(run)}`, headline, main, kind);
}

export interface ListedCampaign {
  readonly id: string;
  readonly name: string;
  readonly startedMs: number | null;
  readonly valid: ListedVerdict;
  /** The number of the campaign's runs. */
  readonly runs: number;
  /** Whether the campaign's `summary.html` exists. */
  readonly hasPage: boolean;
  /** The results so far, in a sentence. */
  readonly message?: string;
  /** How many runs or seeds have a result (`done`), and how many were asked for (`of`). */
  readonly progress?: { readonly done: number; readonly of: number };
  /** Says which file of the campaign cannot be read, if there is one. */
  readonly damage?: string;
}

export function campaignsPage(campaigns: readonly ListedCampaign[]): string {
  const rows = campaigns.map(({ id, name, startedMs, valid, runs, hasPage, damage, message, progress }) => {
    const { label, sign, kind } = styleOf(valid);
    return [
      markup`<span class="mark ${kind}" role="img" aria-label="${label}">${sign}</span>`,
      formatDate(startedMs),
      name,
      progress !== undefined &&
        markup`<progress aria-label="progress" value="${progress.done}" max="${progress.of}"></progress> ${progress.done} of ${progress.of}`,
      message ?? null,
      runs > 0 && markup`<a href="${campaignLink(id)}">${plural(runs, "run")}</a>`,
      damage !== undefined
        ? `Damaged: ${damage}.`
        : hasPage && markup`<a href="${fileLink(id, "summary.html")}">summary</a>`,
    ];
  });

  const emptyMessage = markup`<p class="muted">None yet: minos campaign makes one.</p>`;
  const campaignTable = table(["", "began (UTC)", "name", "progress", "results", "runs", ""], rows);
  const title = "Campaigns and hunts";
  const headline = `${campaigns.length} in this results folder`;
  const main = section("", rows.length === 0 ? emptyMessage : campaignTable);
  return htmlPage({ title, kind: "none", heading: title, headline, main, links: navigationLinks, live: true });
}

/** All violations in the results folder that share a fingerprint, a short text that stands for their kind. */
export interface ListedViolation {
  readonly fingerprint: string;
  /** What was tested: the system, with its settings or its mutant (a deliberate bug). */
  readonly subject: string;
  /**
   * How the current runs compare with earlier ones (`campaign/browse/triage.ts`). If a current run shows the violation,
   * it is `new` or `ongoing`. Otherwise it is `rare` if the runs may have missed it by chance, and else `resolved`.
   */
  readonly state: string;
  readonly count: number;
  /** The timestamps of the first and of the last run that showed the violation. */
  readonly first: string;
  readonly last: string;
  readonly message: string;
  /** The run with the fewest operations that shows the violation, by its path in the results folder. */
  readonly cheapest: string;
}

/** The page of violations. `leftOut` counts the runs that are damaged or have no verdict. */
export function violationsPage(groups: readonly ListedViolation[], leftOut = 0): string {
  const rows = groups.map(({ fingerprint, subject, state, count, first, last, message, cheapest }) => [
    markup`<strong>${state}</strong>`,
    markup`${fingerprint}<br><span class="muted">${subject}</span>`,
    count,
    markup`${first}<br>${last}`,
    markup`<div class="summary"><a href="/runs/${urlPathOf(cheapest)}">${message}</a></div>`,
  ]);

  const emptyMessage = markup`<p class="muted">No judged run in this results folder shows one.</p>`;
  const violationTable = table(["", "fingerprint", "times", "first, last", "the cheapest run that shows it"], rows);
  const headline =
    groups.length === 0 ? "none in this results folder" : `${plural(groups.length, "different one")}, by fingerprint`;
  const leftOutNote = leftOut === 0 ? "" : `; runs left out as damaged or without a verdict: ${leftOut}`;
  return pageWithNavigation(
    "Violations",
    headline + leftOutNote,
    section("", rows.length === 0 ? emptyMessage : violationTable),
  );
}

/** A page that has only a title and one sentence, such as an error. */
export const messagePage = (title: string, message: string): string => pageWithNavigation(title, message, null);

function titleOf({ workload, nemesis, on, settings, canary, seed, id }: ListedRun): string {
  const labels = [workload, nemesis, on, settings, canary !== null && `canary ${canary}`];
  return [...labels, seed === null ? id : `seed ${seed}`].filter(Boolean).join(" · ");
}

function mark(run: ListedRun): Html {
  const { label, sign, kind } = styleOf(run.valid);
  return markup`<a class="mark ${kind}" href="/runs/${urlPathOf(run.id)}" aria-label="${label}: ${run.id}" title="${label}">${sign}</a>`;
}

const formatDate = (ms: number | null): string =>
  ms === null ? "" : new Date(ms).toISOString().slice(0, 19).replace("T", " ");
const urlPathOf = (id: string): string => id.split("/").map(encodeURIComponent).join("/");
const fileLink = (id: string, path: string): string => `/files/${urlPathOf(id)}/${urlPathOf(path)}`;
const campaignLink = (id: string): string => `/?campaign=${encodeURIComponent(id)}`;

const navigationLinks = [
  ["/", "Runs"],
  ["/campaigns", "Campaigns"],
  ["/violations", "Violations"],
] as const;

function pageWithNavigation(title: string, headline: string, main: Content, kind = "none"): string {
  return htmlPage({ title, kind, heading: title, headline, main, links: navigationLinks });
}

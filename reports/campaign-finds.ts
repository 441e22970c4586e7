// The top of the page of a campaign or a hunt (`campaign-page.ts`): a card for each find, and the runs without a verdict.
import type { Owner } from "../checker/index.js";
import { plural } from "../common/index.js";
import type { CampaignPageRun } from "./campaign-page.js";
import { mark, marks, withCodeTags } from "./campaign-sections.js";
import { markup, section, type Content, type Html } from "./html.js";

/** One distinct failure, which several runs may have shown. */
export interface FindCard {
  /** The name of the violation, such as "stale read". */
  readonly title: string;
  /** Says which promise it has broken. */
  readonly promise?: string | undefined;
  /** The faults that it needs, if repeats have shown that. */
  readonly steps?: readonly string[];
  /** How it came about in the first of its runs, as that run's report tells it. */
  readonly story: string;
  /** The advice and the remarks that stand apart from the story of an id. */
  readonly note?: string | undefined;
  /** What repeats of the failure have shown, such as its site and its rate, with one line for each. */
  readonly experiments?: readonly string[];
  /** Sentences on the failures in its runs that may be other bugs. */
  readonly doubts?: readonly string[];
  /** The command that repeats it. */
  readonly again?: string | undefined;
  /** The URL of the report that shows it best. Default: that of its first run. */
  readonly link?: string | null;
  /** A sentence on a known bug or a documented weakness that explains it, or null. */
  readonly explanation: string | null;
  /** Where it showed first, such as "trial 5, family absence, workload set", or "". */
  readonly origin: string;
  /** The numbers of its runs. */
  readonly runs: readonly number[];
  /** Set if no run of the search has had the failure, but only a repeat of the run in `runs`. */
  readonly isOfRepeat?: boolean;
  /** The operations and faults of a small case, with one line for each. */
  readonly timeline?: readonly string[] | undefined;
  /** Set for runs that are unknown for a reason in the system, and have no violation. */
  readonly isSuspect?: true;
  /** The command that takes it further, or null if there is none. */
  readonly next: string | null;
}

const maxCards = 30;

/** `runCount` is the number of all runs, of which `runs` may hold only some. `fullList` names where all finds are listed. */
export function findsSection(
  finds: readonly FindCard[],
  runs: readonly CampaignPageRun[],
  runCount: number,
  fullList = "summary.json",
): Content {
  if (finds.length === 0) return null;

  const runByNumber = new Map(runs.map((run) => [run.run, run]));
  const cards = finds.slice(0, maxCards).map((find) => {
    const ofFind = find.runs.flatMap((number) => runByNumber.get(number) ?? []);
    return card(find, ofFind, runCount);
  });
  const more = finds.length > maxCards && markup`<p class="muted">${fullList} has the other finds.</p>`;
  return section(countCards(finds), [cards, more]);
}

/** Counts the finds and the suspects apart, as in "2 finds and 1 suspect". */
export function countCards(cards: readonly FindCard[]): string {
  const byNoun = Map.groupBy(cards, ({ isSuspect }) => (isSuspect ? "suspect" : "find"));
  return [...byNoun].map(([noun, { length }]) => plural(length, noun)).join(" and ");
}

function card(find: FindCard, runs: readonly CampaignPageRun[], runCount: number): Html {
  const {
    title,
    note,
    explanation,
    origin,
    next,
    again,
    promise,
    story,
    steps = [],
    experiments = [],
    doubts = [],
    timeline = [],
  } = find;
  const link = find.link ?? runs.find((run) => run.link !== null)?.link ?? null;
  const first = `first in run ${find.runs[0]}${origin === "" ? "" : ` (${origin})`}`;
  const where =
    find.isOfRepeat === true
      ? `in a repeat of run ${find.runs[0]}`
      : `in ${find.runs.length} of ${plural(runCount, "run")}, ${first}`;

  const items = steps.map((step) => markup`<li>${withCodeTags(step)}</li>`);

  return markup`<article class="card"><h3>${title}</h3>${[
    promise !== undefined && markup`<p>${promise}</p>`,
    items.length > 0 && markup`<ol>${items}</ol>`,
    [story, ...experiments].map((text) => markup`<p>${withCodeTags(text)}</p>`),
    timeline.length > 0 && markup`<pre>${timeline.join("\n")}</pre>`,
    note !== undefined && markup`<p class="muted">${note}</p>`,
    explanation !== null && markup`<p><strong>${explanation}</strong></p>`,
    markup`<p class="muted">${[`It showed ${where}.`, ...doubts].join(" ")}</p>`,
    markup`<div class="actions">${link !== null && markup`<a class="open" href="${link}">Open the report</a>`}${marks(runs)}</div>`,
    next !== null && markup`<p><strong>Next, run</strong> <code>${next}</code></p>`,
    again !== undefined && again !== next && markup`<p class="muted">To repeat it, run <code>${again}</code></p>`,
  ]}</article>`;
}

/** The headings of the runs without a verdict, the most urgent first. `none` stands for a run that was not made. */
const ownerHeadings: Readonly<Record<Owner | "nobody" | "none", string>> = {
  system: "Look at the system: it may have a bug",
  setup: "Change the set-up: the client, the load, the faults or the options",
  machine: "Use a calmer machine: this one was too busy, or something disturbed the run",
  nobody: "Interrupted",
  none: "Not made",
};

/** Lists the runs that are neither valid nor have a violation, by who must act. */
export function undecidedSection(runs: readonly CampaignPageRun[], runCount: number): Content {
  const undecided = runs.filter(({ state }) => state !== "valid" && state !== "violation");
  if (undecided.length === 0) return null;

  const byOwner = Map.groupBy(undecided, ({ owner }): string => owner ?? "none");
  const lists = Object.entries(ownerHeadings).map(([owner, heading]) => {
    const items = byOwner.get(owner)?.map(undecidedItem) ?? [];
    return items.length > 0 && markup`<h3>${heading}</h3><ul class="runs">${items}</ul>`;
  });
  return section(`Without a verdict: ${undecided.length} of ${plural(runCount, "run")}`, lists);
}

function undecidedItem(run: CampaignPageRun): Html {
  const { title, detail, advice, again } = run;
  const parts = [
    markup`<strong>Run ${run.run}</strong> <span class="muted">${title}</span><br>${detail}`,
    advice !== undefined && markup`<br>Advice: ${advice}`,
    again !== undefined && markup`<br><code>${again}</code>`,
  ];
  return markup`<li>${mark(run)} <span>${parts}</span></li>`;
}

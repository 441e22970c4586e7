// The lower half of a campaign's page (`campaign-page.ts`): how many deliberate bugs
// were detected, and the slowest and the least available runs. A deliberate bug is a setting of the
// system, such as a mutant, or the falsified answers of a self-test.
import { stateStyles, markup, section, stateSign, table, type Content, type Html } from "./html.js";
import type { CampaignPageRun, RunState } from "./campaign-page.js";
import { withCode } from "./story/phrases.js";

/** Says for some deliberate bugs whether the checkers have noticed them. */
export interface ScoreTable {
  readonly heading: string;
  /** What the column of the names is called. */
  readonly noun: string;
  readonly rows: readonly {
    /** The state of a run whose sign and colour the outcome gets. */
    readonly state: RunState;
    readonly outcome: string;
    readonly name: string;
    /** The text that explains the outcome. */
    readonly detail: string;
  }[];
}

/** Shows the parts of a text that stand in backticks as code. */
export const withCodeTags = (text: string): Content =>
  withCode<Content>(text, (code) => markup`<code>${code}</code>`, String);

/** A small coloured sign for a run. It links to the run's report, if there is one. */
export function mark({ run, title, state, detail, link }: CampaignPageRun, seed = ""): Html {
  const reason = detail === "" ? "" : `. ${detail}`;
  const label = `run ${run}, ${title}: ${state}${reason}`;
  const attributes = markup`class="mark ${stateStyles[state].kind}" title="${label}" aria-label="${label}"`;
  const text = markup`${stateStyles[state].sign}${seed !== "" && markup`<small>${seed}</small>`}`;
  return link === null
    ? markup`<span role="img" ${attributes}>${text}</span>`
    : markup`<a ${attributes} href="${link}">${text}</a>`;
}

/** A mark shows a seed only if it has at most this many digits, because a longer one would not fit. */
const maxSeedDigits = 6;

/** Like `mark`, but the sign also shows the run's seed if that is short enough. */
export function seedMark(run: CampaignPageRun): Html {
  const digits = run.seed === null ? "" : String(run.seed);
  return mark(run, digits.length > maxSeedDigits ? "" : digits);
}

/** The list of the slowest runs, and the list of the least available runs, each have at most this many entries. */
const maxExtremeRuns = 5;
/** The most marks in one table cell, or on one card. */
const maxListed = 30;

export const marks = (runs: readonly CampaignPageRun[]): Html =>
  markup`<div class="marks">${runs.slice(0, maxListed).map(seedMark)}</div>`;

/**
 * Two tables. The first says, for each setting of the system (such as a mutant), how many of its runs found a
 * violation. The second is that of the self-test.
 */
export function scoresSection(runs: readonly CampaignPageRun[], selfTest: ScoreTable | null): Content {
  const runsWithSettings = runs.filter(({ settings }) => settings !== null);
  const runsBySettings = Map.groupBy(runsWithSettings, ({ settings }) => settings ?? "");
  const parts: Html[] = [];

  if (runsBySettings.size > 0) {
    const rows = [...runsBySettings].map(([settings, variantRuns]) => {
      const ran = variantRuns.filter(({ state }) => state !== "not run");
      const detected = ran.filter(({ state }) => state === "violation");
      const score = detected.length === 0 ? markup`<span class="unsure">missed in all</span>` : "detected";
      return [
        markup`<strong>${settings}</strong>`,
        markup`${score}: ${detected.length} of ${ran.length}`,
        marks(variantRuns),
      ];
    });
    parts.push(markup`<h3>Settings</h3>${table(["settings", "score", "runs"], rows)}`);
  }

  if (selfTest !== null) {
    const rows = selfTest.rows.map(({ state, outcome, name, detail }) => [
      markup`${stateSign(state)} ${outcome}`,
      markup`<strong>${name}</strong>`,
      detail,
    ]);
    parts.push(markup`<h3>${selfTest.heading}</h3>${table(["outcome", selfTest.noun, "how"], rows)}`);
  }

  return parts.length > 0 && section("Settings and canaries", parts);
}

/** Lists the slowest runs, and those with the largest share of unanswered operations. */
export function extremesSection(runs: readonly CampaignPageRun[]): Content {
  const ran = runs.filter(({ state }) => state !== "not run");
  if (ran.length < 2) return null;

  // A table of the runs for which `figureOf` gives the highest numbers.
  const topRuns = (title: string, unit: string, figureOf: (run: CampaignPageRun) => number): Content => {
    const highest = ran
      .filter((run) => figureOf(run) > 0)
      .toSorted((a, b) => figureOf(b) - figureOf(a))
      .slice(0, maxExtremeRuns);
    const rows = highest.map((run) => [mark(run), run.title, figureOf(run)]);
    return rows.length > 0 && markup`<div><h3>${title}</h3>${table(["verdict", "run", unit], rows)}</div>`;
  };
  const slowest = topRuns("Slowest", "seconds", ({ durationMs }) => durationMs / 1000);
  const worst = topRuns("Least available", "not answered, %", ({ unknownShare }) => (unknownShare ?? 0) * 100);
  return section("Slowest and worst", markup`<div class="columns">${slowest}${worst}</div>`);
}

// The page of a campaign (many runs with one summary) or a hunt (a search through many short runs). It begins with a
// card for each find, and with whatever else decides the result. Then come what the runs have reached, the grid of
// workloads and faults, and the runs without a verdict. What they have not reached comes last, and is folded.
// In the grid of a campaign, every run is a small coloured mark that links to its report. The page
// loads nothing. The page of a whole folder of results is made of the same parts.
import type { Owner } from "../checker/index.js";
import { plural } from "../common/index.js";
import { redactedValue } from "../history/index.js";
import {
  htmlPage,
  stateStyles,
  markup,
  section,
  stateSign,
  table,
  scrollableRegion,
  type Content,
  type Html,
  type HtmlPage,
} from "./html.js";
import { statusPage, type PageStatus } from "./status-page.js";
import { findsSection, undecidedSection, type FindCard } from "./campaign-finds.js";
import { growthSection, pairsSection, type Growth, type PairCell } from "./campaign-reach.js";
import { verdictNames, verdictTitles } from "./verdict-labels.js";
import { extremesSection, mark, scoresSection, seedMark, withCodeTags, type ScoreTable } from "./campaign-sections.js";

/** How a run ended: with one of the three verdicts, or without one (`crash`, `bad usage`, `not run`). */
export type RunState = keyof typeof stateStyles;

export interface CampaignPageRun {
  /** The number of the run in the campaign, from 1. */
  readonly run: number;
  /** A line that says what the run tested. */
  readonly title: string;
  /** The run's row in the matrix, which names its workload. */
  readonly row: string;
  /** The run's column in the matrix, which names its nemesis. */
  readonly column: string;
  readonly state: RunState;
  readonly seed: number | null;
  /**
   * The settings with which the system under test ran, as text, or null if it had none. A mutant (a deliberate bug in
   * Minos' own store) counts as a setting.
   */
  readonly settings: string | null;
  /** Who must act, and what they can do. Only a run that has ended without a verdict has these. */
  readonly owner?: Owner | "nobody";
  readonly advice?: string;
  /** The share of operations that were not answered, or null without operations. */
  readonly unknownShare: number | null;
  /** A sentence that says why the run is not valid. It is empty for a valid run. */
  readonly detail: string;
  /** The command line that repeats the run. It is set for a run that has no report. */
  readonly again?: string;
  /** How often the run was started. */
  readonly attempts: number;
  /** The number of operations that were answered, or null if that is unknown. */
  readonly answered: number | null;
  /** The number of faults, or null if that is unknown. */
  readonly faults: number | null;
  readonly durationMs: number;
  /** The link to the run's report, relative to the page, or null without a report. */
  readonly link: string | null;
  readonly machine: MachineLoad | null;
  /** An earlier attempt that was starved: its machine was too busy for a verdict, so the run was repeated. */
  readonly starvedBefore: Pick<CampaignPageRun, "detail" | "durationMs" | "link" | "machine"> | null;
}

/** The machine on which a run took place, and how busy that machine was during the run. */
export interface MachineLoad {
  readonly name: string;
  readonly processors: number;
  /** The share of the processors' time that any program used, from 0 to 1, or null if unknown. */
  readonly busy_share: number | null;
  /** The one-minute load average at the end of the run. */
  readonly load_average: number;
}

/** How many runs of one cell of the matrix have each state. */
interface Combination extends Pick<CampaignPageRun, "row" | "column"> {
  readonly counts: Readonly<Partial<Record<RunState, number>>>;
}

/** A line of text. One without a label goes on with the subject of the line before. */
export interface LabelledLine {
  readonly label: string;
  readonly text: string;
  /** Set for a command or a path. */
  readonly isVerbatim?: true;
}

export interface CampaignPage {
  readonly name: string;
  /** The verdict of the whole campaign. */
  readonly valid: boolean | "unknown";
  /** If this is set, the page shows it as its heading in place of the verdict's name. */
  readonly heading?: string | null;
  /** The result in one sentence. */
  readonly headline: string;
  readonly finds: readonly FindCard[];
  /** How many runs were made. Default: as many as are listed. */
  readonly runCount?: number;
  /** What decides the result apart from the finds, and what to do next. */
  readonly reasons?: readonly LabelledLine[];
  /** Only for a hunt: how its counts have grown, sentences on whether more time would help, and its pairs. */
  readonly reach?: {
    readonly growths: readonly Growth[];
    readonly notes: readonly string[];
    readonly pairs: readonly PairCell[];
  };
  readonly runs: readonly CampaignPageRun[];
  /** The number of all runs. It is set only if there were too many to list, so that `runs` holds only some of them. */
  readonly allRuns?: number;
  /** If `allRuns` is set, a table of these counts replaces the matrix. */
  readonly combinations?: readonly Combination[];
  /** What the runs have covered, and how rare a violation must be to have escaped them. */
  readonly lines: readonly LabelledLine[];
  /** What the runs have left out. */
  readonly gaps?: readonly LabelledLine[];
  /** The results of the self-test: runs in which Minos falsifies answers to show that the test can fail. */
  readonly selfTest: ScoreTable | null;
  readonly status?: PageStatus;
}

/** All states, the worst first. */
const statesWorstFirst: readonly RunState[] = ["violation", "crash", "bad usage", "unknown", "not run", "valid"];

/** The page as HTML, with all secrets masked. */
export function campaignPage(unmasked: CampaignPage): string {
  const page = redactedValue(unmasked);
  const { name, valid, headline, finds, reach, runs, lines, selfTest, allRuns, combinations = [] } = page;
  const { reasons = [], gaps = [], status, runCount = allRuns ?? runs.length } = page;
  const framed = (frame: HtmlPage): string => (status === undefined ? htmlPage(frame) : statusPage(frame, status));
  // Until the last run has ended, only a violation is certain.
  const isOpen = status?.underWay != null && valid !== false;
  const verdict = isOpen ? "Under way" : (page.heading ?? verdictTitles[`${valid}`]);

  const top = [findsSection(finds, runs, runCount), reasons.length > 0 && section("", definitionList(reasons))];
  const undecided = undecidedSection(runs, allRuns ?? runs.length);
  const confidence = lines.length > 0 && section("Coverage and confidence", definitionList(lines));
  const foldedGaps =
    gaps.length > 0 &&
    section("", markup`<details><summary>What was not reached</summary>${definitionList(gaps)}</details>`);

  const header = {
    title: `${verdict} · ${name}`,
    kind: isOpen ? "none" : stateStyles[verdictNames[`${valid}`]].kind,
    heading: verdict,
    headline: markup`<strong>${name}</strong> · ${headline}${combinations.length === 0 && noteOnVariants(runs)}`,
  };

  // A campaign with too many runs to list gets a shorter page, with counts in place of the matrix.
  if (allRuns !== undefined) {
    const growth = reach !== undefined && growthSection(reach.growths, reach.notes);
    const grids = [reach !== undefined && pairsSection(reach.pairs), countsSection(combinations)];
    const main = [top, growth, confidence, grids, undecided, scoresSection([], selfTest), foldedGaps];
    return framed({ ...header, main });
  }

  return framed({
    ...header,
    main: [
      top,
      section(`${name}: ${plural(runs.length, "run")}, workload by nemesis`, [matrix(runs), legend]),
      undecided,
      repeatedRunsSection(runs),
      scoresSection(runs, selfTest),
      extremesSection(runs),
      confidence,
      section("Every run", runsTable(runs)),
      section("Machines and times", machinesAndTimes(runs)),
      foldedGaps,
    ],
  });
}

/** A campaign or a hunt in a folder of results. */
interface ListedBatch {
  readonly name: string;
  readonly valid: CampaignPage["valid"];
  readonly summary: string;
  /** False if it is under way, was killed, or is damaged. Its own page may then be out of date. */
  readonly hasEnded: boolean;
  readonly link: string | null;
}

export interface ResultsPage extends Pick<CampaignPage, "name" | "headline" | "finds" | "runs"> {
  readonly batches: readonly ListedBatch[];
}

/** The page of a folder of results. Its runs have no verdict in common, so its header is never green. */
export function resultsPage(unmasked: ResultsPage): string {
  const { name, headline, finds, runs, batches } = redactedValue(unmasked);
  const hasViolation = runs.some(({ state }) => state === "violation") || batches.some(({ valid }) => valid === false);

  return htmlPage({
    title: `Results · ${name}`,
    kind: hasViolation ? "bad" : "none",
    heading: "Results",
    headline: markup`<strong>${name}</strong> · ${headline}`,
    main: [
      findsSection(finds, runs, runs.length, "The output of --json"),
      undecidedSection(runs, runs.length),
      batches.length > 0 && section("Campaigns and hunts", batchesTable(batches.toReversed())),
      runs.length > 0 && section("Every run, newest first", runsTable(runs.toReversed())),
    ],
  });
}

function batchesTable(batches: readonly ListedBatch[]): Html {
  const rows = batches.map(({ name, valid, summary, hasEnded, link }) => {
    const state = verdictNames[`${valid}`];
    return [
      link === null ? name : markup`<a href="${link}">${name}</a>`,
      markup`${stateSign(state)} ${state}${!hasEnded && ", not ended"}`,
      summary,
    ];
  });
  return table(["folder", "verdict", "runs"], rows);
}

export function definitionList(lines: readonly LabelledLine[]): Html {
  const items = lines.map(({ label, text, isVerbatim }) => {
    const content = isVerbatim === true ? markup`<code>${text}</code>` : withCodeTags(text);
    return markup`${label !== "" && markup`<dt>${label}</dt>`}<dd>${content}</dd>`;
  });
  return markup`<dl class="coverage">${items}</dl>`;
}

/** A note for the headline if all runs with a violation had special settings, such as a mutant. Otherwise "". */
function noteOnVariants(runs: readonly CampaignPageRun[]): string {
  const violating = runs.filter(({ state }) => state === "violation");
  if (violating.length === 0 || violating.some(({ settings }) => settings === null)) return "";
  return ` Only runs with ${[...new Set(violating.map(({ settings }) => settings))].join(" or ")} have violations.`;
}

const distinct = (texts: readonly string[]): readonly string[] => [...new Set(texts)];

/** The table of workloads by nemeses. Each cell has the colour of its worst run, and a mark for each of its runs. */
function matrix(runs: readonly CampaignPageRun[]): Html {
  const columns = distinct(runs.map(({ column }) => column));
  const rows = distinct(runs.map(({ row }) => row)).map((row) => {
    const cells = columns.map((column) => {
      const cellRuns = runs.filter((run) => run.row === row && run.column === column);
      if (cellRuns.length === 0) return markup`<td></td>`;
      const { kind, sign } = stateStyles[worstOf(cellRuns)];
      const marks = markup`<div class="marks">${cellRuns.map(seedMark)}</div>`;
      return markup`<td class="cell ${kind}"><strong>${sign} ${cellLabel(cellRuns)}</strong>${marks}</td>`;
    });
    return markup`<tr><th scope="row">${row}</th>${cells}</tr>`;
  });

  const heads = ["workload", ...columns].map((name) => markup`<th scope="col">${name}</th>`);
  return scrollableRegion(
    "Verdicts by workload and nemesis",
    markup`<table class="matrix"><thead><tr>${heads}</tr></thead><tbody>${rows}</tbody></table>`,
  );
}

/** The table that replaces the matrix if there are too many runs: for each workload and nemesis, the runs by state. */
function countsSection(combinations: readonly Combination[]): Content {
  const states = statesWorstFirst.filter((state) => combinations.some(({ counts }) => state in counts));
  const rows = combinations.map(({ row, column, counts }) => [
    row,
    column,
    ...states.map((state) => counts[state] ?? 0),
  ]);
  const note = markup`<p class="muted">This table counts all runs. The cards and the lists have only the first runs of each result.</p>`;
  return (
    rows.length > 0 && section("Runs by workload and nemesis", [table(["workload", "nemesis", ...states], rows), note])
  );
}

function worstOf(runs: readonly CampaignPageRun[]): RunState {
  return statesWorstFirst.find((state) => runs.some((run) => run.state === state)) ?? "valid";
}

/** The label of a cell of the matrix, such as `valid` or `violation in 2 of 5`. */
function cellLabel(runs: readonly CampaignPageRun[]): string {
  const worst = worstOf(runs);
  const count = runs.filter(({ state }) => state === worst).length;
  if (count === runs.length) return worst;

  const notRun = worst === "not run" ? 0 : runs.filter(({ state }) => state === "not run").length;
  const share = `${worst} in ${count} of ${runs.length - notRun}`;
  return notRun === 0 ? share : `${share}, ${notRun} not run`;
}

const legend = markup`<p class="muted">${(["valid", "violation", "unknown", "crash", "not run"] as const).map(
  (state) => markup`${stateSign(state)} ${state} &nbsp; `,
)}A cell has the colour of its worst run; a mark is a run, with its seed, and leads to its report.</p>`;

function runsTable(runs: readonly CampaignPageRun[]): Html {
  return table(
    ["run", "verdict", "what", "answered", "faults"],
    runs.map((run) => [String(run.run), mark(run), run.title, run.answered, run.faults]),
  );
}

/** Shows both results of each run that was repeated because its machine was too busy for a verdict ("starved"). */
function repeatedRunsSection(runs: readonly CampaignPageRun[]): Content {
  const result = (run: CampaignPageRun): Html => {
    const { machine, state } = run;
    const load = machine === null ? "" : ` on ${machine.name}, load ${machine.load_average}`;
    return markup`${mark(run)} ${state}${load}`;
  };

  const rows: Content[][] = [];
  for (const run of runs) {
    if (run.starvedBefore === null) continue;
    const firstAttempt = result({ ...run, ...run.starvedBefore, state: "unknown" });
    rows.push([String(run.run), run.title, firstAttempt, result(run)]);
  }
  return rows.length > 0 && section("Starved, and repeated", table(["run", "what", "first", "then"], rows));
}

/** A table of how long each run took, on which machine it ran, and how busy that machine was. */
function machinesAndTimes(runs: readonly CampaignPageRun[]): Html {
  return table(
    ["run", "seconds", "attempts", "machine", "processors", "busy, %", "load average"],
    runs.map(({ run, state, durationMs, attempts, machine }) => [
      String(run),
      state === "not run" ? "" : durationMs / 1000,
      attempts,
      machine?.name ?? null,
      machine?.processors ?? null,
      machine?.busy_share == null ? null : Math.round(machine.busy_share * 100),
      machine?.load_average ?? null,
    ]),
  );
}

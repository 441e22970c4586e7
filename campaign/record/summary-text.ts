// The sentences of a summary, for the terminal and the page. Besides the counts, they say how much a result without
// violations is worth: what the runs have covered, and whether more of them would still reach anything new.
import { adviceLines } from "../../checker/index.js";
import { plural } from "../../common/index.js";
import { kindOfRun } from "../batch/account.js";
import { coverageLines } from "./coverage.js";
import { findAtSpeedLines } from "./finds-at-speed.js";
import { findLines, suspectLines } from "./finds.js";
import { describeExtent, failedBootLines, ineffectiveLines, reachLines, whyReachIsTooSmall } from "./reach.js";
import { requestLines } from "./request-reach.js";
import { isMostlyInconclusive, type Summary } from "./summary.js";
import type { HuntFigures } from "./tally.js";

/** How many runs show nothing but known bugs that the user has accepted, as violations or as suspects. */
const knownRunsOf = ({ accepted, suspects }: Summary): number => accepted + suspects.accepted;

/** The heading that replaces "Valid" if some runs show bugs, and all are accepted known bugs. Otherwise null. */
export const headingOf = (summary: Summary) =>
  summary.valid === true && knownRunsOf(summary) > 0 ? "Only known bugs" : null;

/** The counts in one line, as in `24 runs: 23 valid, 1 violation`. */
export function describeSummary(summary: Summary): string {
  const { runs, counts, starved, accepted, suspects, not_run: notRun } = summary;
  // Suspects, and runs that have only accepted known bugs, are counted apart from the others with their exit code.
  const { valid = 0, violation = 0, unknown = 0, ...withoutVerdict } = counts;
  const shown = {
    valid,
    violation: violation - accepted,
    suspect: suspects.runs,
    unknown: unknown - suspects.runs - suspects.accepted,
    ...withoutVerdict,
    known: knownRunsOf(summary),
  };

  const parts: string[] = [];
  for (const [label, count] of Object.entries(shown)) {
    const note = label === "unknown" && starved > 0 ? ` (${starved} starved)` : "";
    if (count !== 0) parts.push(label === "violation" ? plural(count, label) : `${count} ${label}${note}`);
  }
  if (notRun > 0) parts.push(`${notRun} not run`);
  return `${plural(runs, "run")}: ${parts.join(", ") || "none has ended"}`;
}

/** How many damaged records are named. A broken disk may damage thousands, and `summary.json` names them all. */
const maxDamaged = 10;

/** Names the records (the files in which results are logged) that could not be read, and says what to do. */
function damageLines({ damaged, kind }: Summary): readonly string[] {
  if (damaged.length === 0) return [];
  return [
    ...damaged.slice(0, maxDamaged).map((message) => `damaged  ${message}`),
    ...(damaged.length > maxDamaged ? [`damaged  and ${plural(damaged.length - maxDamaged, "more record")}`] : []),
    `  A violation may be lost there. Restore the record, or delete what is damaged and use minos ${kind} --resume.`,
  ];
}

const formatCount = (number: number): string => Math.round(number).toLocaleString("en-US");

/** `void` counts the valid runs that had too few operations or faults to show a bug. */
const inconclusivePart = (figures: HuntFigures): readonly string[] =>
  figures.void > 0 ? [`${figures.void} inconclusive`] : [];

/** One line about how far a simulated hunt has come, and whether its runs still reach new states (see `tally.ts`). */
export function figuresLine(figures: HuntFigures): string {
  const { simulated_ms: simulatedMs, elapsed_ms: elapsedMs, processor_ms: processorMs } = figures;
  const speed = formatCount(simulatedMs / (elapsedMs || 1));
  const speedPerCpu = formatCount(simulatedMs / (processorMs || 1));
  const parts = [
    ...inconclusivePart(figures),
    `${(simulatedMs / 3_600_000).toFixed(2)} simulated hours`,
    `${speed} simulated s/s (${speedPerCpu} per CPU)`,
  ];

  // A system whose nodes report no status never has a state. The count of states would always be 0, so it is left out.
  const lacksStates = figures.states === 0 && simulatedMs > 0;
  if (!lacksStates) {
    const percent = (figures.chance_of_news * 100).toFixed(figures.chance_of_news < 0.1 ? 1 : 0);
    parts.push(`${formatCount(figures.states)} states`, `${percent} % chance of a new state per run`);
  }
  return parts.join("  ");
}

const barCharacters = "▁▂▃▄▅▆▇█";

/** With fewer runs, the times at which the states came say nothing. */
const minRunsForGrowth = 3;

/**
 * Says whether more time would help a simulated hunt. It would if the last third of the time has added over 2 % of the
 * states, or if the next run is more likely than not to reach a new one.
 */
export function describeGrowth(
  { states_over_time: overTime, chance_of_news: chance }: HuntFigures,
  runs: number,
): string {
  if (runs < minRunsForGrowth) return "There are too few runs to judge the coverage.";

  const total = overTime.at(-1) ?? 0;
  const inLastThird = total - (overTime.at(-1 - overTime.length / 3) ?? 0);
  if (inLastThird > total / 50)
    return `The last third of the time has added ${formatCount(inLastThird)} states, so more time would reach more.`;
  return chance > 0.5
    ? "Most runs still reach a new state, so more time would reach more."
    : `The last third of the time has added ${formatCount(inLastThird)} states, so more time would add few.`;
}

/** Plots how the number of distinct states has grown. */
function growthLines(figures: HuntFigures, runs: number): readonly string[] {
  const total = figures.states_over_time.at(-1) ?? 0;
  if (total === 0) return [];

  const barOf = (count: number) => barCharacters.charAt(Math.floor((count / total) * (barCharacters.length - 1)));
  return [`  states over time ${figures.states_over_time.map(barOf).join("")}`, `  ${describeGrowth(figures, runs)}`];
}

/** The sizes of a run that a simulated hunt shows: the field, its title, and the number by which its value is divided. */
const sizeRows = [
  ["operations", "operations", 1],
  ["completed", "operations answered", 1],
  ["faults", "confirmed faults", 1],
  ["skipped_faults", "faults without a target", 1],
  ["simulated_ms", "simulated seconds", 1000],
] as const;

/**
 * The lines that say what the runs have found and covered, and so how much it means if they found no violation. The page
 * shows the finds and the growth in its own way, and gets the lines without those.
 */
export function confidenceLines(summary: Summary, medium: "terminal" | "page" = "terminal"): readonly string[] {
  const { hunt, reached } = summary;
  const isForPage = medium === "page";
  const covered = findingLines(summary, isForPage ? [] : groupLines(summary));
  if (hunt === null) return covered;

  const totalsLine = (totals: string): string =>
    isForPage
      ? `in all   ${totals.replaceAll("  ", ", ")}. The first run had the seed ${hunt.first_seed}.`
      : `from seed ${hunt.first_seed}: ${totals}`;
  const warnings = hunt.warnings.map((warning) => `warning  ${warning}`);
  if (reached !== null) {
    const totals = [
      ...inconclusivePart(hunt),
      `${formatCount(hunt.operations)} operations`,
      `${formatCount(hunt.faults)} ${hunt.faults === 1 ? "fault" : "faults"}`,
    ];
    const reach = isForPage ? requestLines(reached.requests ?? []) : reachLines(reached);
    return [totalsLine(totals.join(", ")), ...reach, ...ineffectiveLines(reached), ...covered, ...warnings];
  }

  const { per_run: perRun } = hunt;
  if (perRun === null) return covered;
  const sizeLines = sizeRows.map(([name, title, unit]) => {
    const percentiles = Object.values(perRun[name]).map((size) => formatCount(size / unit));
    return `  ${title}: ${percentiles.join(" / ")}`;
  });
  const hasViolation = (summary.counts.violation ?? 0) > 0;

  return [
    totalsLine(figuresLine(hunt)),
    ...(isForPage ? [] : growthLines(hunt, summary.runs)),
    // The sizes of the runs say how much a clean result is worth. Beside a violation, they would only distract.
    ...(hasViolation ? [] : ["  in a run, min / p10 / median / p90 / max", ...sizeLines]),
    ...covered,
    ...warnings,
  ];
}

/** The last line of a hunt on real nodes that has found nothing new. An exit code of 0 is worth no more than it says. */
export function conclusionLines({ reached, valid }: Summary): readonly string[] {
  if (reached === null || valid === false) return [];
  return [`result   ${valid === true ? "no new violation" : "unknown"} after ${describeExtent(reached)}`];
}

/** The advice for the most valuable things that no valid run has tested, and where to find the others. */
function untestedLines({ not_tested: entries }: Summary): readonly string[] {
  if (entries.length === 0) return [];
  const advice = adviceLines(entries);
  const pointer = `${advice.length === 0 ? "" : "The options are for a single run. "}summary.json has the whole list.`;
  return [...advice, pointer].map((text, index) => `${index === 0 ? "untested" : "        "} ${text}`);
}

/** Says why a hunt with few unknown runs does not pass. A campaign needs no such line, because it tolerates none. */
function unjudgedLines({ unjudged, valid, hunt, results, stopped }: Summary): readonly string[] {
  if (unjudged === 0 || valid !== "unknown" || hunt === null || stopped === "interrupted") return [];

  const first = results.find((row) => row.exit_code !== 0 && kindOfRun(row) === "unjudged");
  return [
    `unknown  ${plural(unjudged, "run")} could not be judged and may hide a violation, so this hunt does not pass`,
    ...(first === undefined ? [] : [`  run ${first.run}: ${first.summary?.split("\n")[0]}`]),
  ];
}

/** The finds, and the suspects by their cause. */
const groupLines = ({ finds, suspects }: Summary): readonly string[] => [
  ...(finds ?? []).flatMap(findLines),
  ...suspects.groups.flatMap(suspectLines),
];

/** The lines that campaigns and hunts share: known bugs, `groups`, what is untested, coverage, and damage. */
function findingLines(summary: Summary, groups: readonly string[]): readonly string[] {
  const { hunt, reached, pairs, runs, damaged, accepted, suspects } = summary;
  const { valid = 0, violation = 0 } = summary.counts;
  // The valid runs that were large enough to have shown a bug.
  const clean = valid - (hunt?.void ?? 0);

  const lines = summary.known_bugs.map(({ bug, runs: count }) => `known    ${plural(count, "run")}: ${bug}`);
  lines.push(...groups);
  if (suspects.runs > 0) {
    // If another run has a violation, the whole batch has certainly failed. This line then must not begin with `unknown`,
    // because a reader would take that for the result of the batch.
    const doubt = `the system may have a bug in ${plural(suspects.runs, "run")}`;
    lines.push(
      violation > accepted
        ? `besides  ${doubt} without a violation`
        : `unknown  ${doubt}, so this ${summary.kind} does not pass`,
      "  Fix it, or accept it with `causes` in a list of known bugs (docs/hunt.md#known-bugs).",
    );
  }

  lines.push(
    ...unjudgedLines(summary),
    ...summary.finds_at_speed.flatMap(findAtSpeedLines),
    ...(reached === null ? [] : failedBootLines(reached)),
  );

  if (violation <= accepted) lines.push(...untestedLines(summary));
  const hasOpenFind = summary.finds_at_speed.some((find) => !find.is_settled);
  // A damaged record may have held a violation, and a suspect may have met one. The valid runs then give no bound.
  const givesBound = damaged.length === 0 && suspects.runs + suspects.accepted + summary.unjudged === 0 && !hasOpenFind;
  lines.push(...coverageLines(pairs, givesBound ? clean : 0, violation), ...damageLines(summary));

  const hasNoNewViolation = violation === accepted;
  const hasKnownBugs = knownRunsOf(summary) > 0;
  const whyTooSmall = whyReachIsTooSmall(reached);
  if (hasNoNewViolation && (hunt !== null || hasKnownBugs) && isMostlyInconclusive(clean, runs)) {
    const orKnown = hasKnownBugs ? ", or end in a known bug (fix it, or leave out its faults with --nemesis)" : "";
    lines.push(
      `unknown  ${runs - clean} of ${runs} runs are unknown or inconclusive${orKnown}, so this ${summary.kind} proves too little`,
    );
    if (summary.starved > 0)
      lines.push(
        `  The machine was too busy for ${summary.starved} of them. Stop other programs, make one run at a time with --parallel 1,`,
        "  or lighten the load with fewer workloads, a lower --rate or a longer --operation-timeout.",
      );
  } else if (hasNoNewViolation && whyTooSmall !== null) {
    lines.push(`unknown  ${whyTooSmall}, so this hunt proves too little`);
  }
  return lines;
}

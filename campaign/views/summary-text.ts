// The sentences of a summary, in three parts. The reasons decide the exit code, apart from the finds, so every medium
// shows them. The other two parts say how much a result without violations is worth: what the runs have covered, and what
// they have not. Those are too long for the terminal (short-summary.ts), and stand on the page.
import { adviceLines } from "../../checker/index.js";
import { formatDuration, plural } from "../../common/index.js";
import { kindOfRun } from "../batch/account.js";
import { coverageLines } from "./coverage-text.js";
import { findLines, suspectLines } from "./find-text.js";
import { newFindsAmong } from "../summary/finds.js";
import { findAtSpeedLines } from "./speed-text.js";
import { whyReachIsTooSmall } from "../summary/reach.js";
import { describeGaps, failedBootLines, reachLines, trialCountOf, unreachedLines } from "./reach-text.js";
import { interrupted, timeIsUp } from "../record/state.js";
import { describeMissingShards } from "../record/shards.js";
import { plainLine, prose, type SummaryLine } from "./summary-line.js";
import { isMostlyInconclusive, type Summary } from "../summary/summary.js";
import type { HuntFigures } from "../record/tally.js";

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
    unknown: unknown - suspects.runs - suspects.accepted - summary.interrupted,
    interrupted: summary.interrupted,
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
function damageLines({ damaged, kind }: Summary): readonly SummaryLine[] {
  if (damaged.length === 0) return [];

  const rest = damaged.length > maxDamaged ? `and ${plural(damaged.length - maxDamaged, "more record")}` : undefined;
  const advice = `Restore the record, or delete what is damaged and use \`minos ${kind} --resume\`.`;
  return prose("damaged", ...damaged.slice(0, maxDamaged), rest, `A violation may be lost there. ${advice}`);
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

/** The sizes of a run that a simulated hunt shows: the field, its title, and the number by which its value is divided. */
const sizeRows = [
  ["operations", "operations", 1],
  ["completed", "operations answered", 1],
  ["faults", "confirmed faults", 1],
  ["skipped_faults", "faults without a target", 1],
  ["simulated_ms", "simulated seconds", 1000],
] as const;

/** Says in one line how much was tried. An exit code of 0 is worth no more than this. */
export function describeEffort({ runs, elapsed_ms: elapsedMs, hunt, reached, pairs }: Summary): string {
  const ofRuns = plural(runs, "run");
  const time = formatDuration(elapsedMs < 1000 ? elapsedMs : Math.round(elapsedMs / 1000) * 1000);

  if (reached !== null) {
    const amount = `${ofRuns}, ${plural(trialCountOf(reached), "trial")} in ${time}`;
    return [amount, describeGaps(reached)].filter(Boolean).join("; ");
  }
  if (hunt !== null) {
    const amount = `${plural(runs, "simulated run")} with ${plural(hunt.faults, "fault")} in ${time}`;
    return [amount, ...inconclusivePart(hunt)].join("; ");
  }
  const combinations = `; ${pairs.seen} of ${pairs.possible} combinations of a fault and an operation`;
  return `${ofRuns} in ${time}${pairs.possible === 0 ? "" : combinations}`;
}

/** The valid runs that were large enough to have shown a bug. */
const cleanRunsOf = ({ counts, hunt }: Summary): number => (counts.valid ?? 0) - (hunt?.void ?? 0);

const hasNewViolation = ({ counts, accepted }: Summary): boolean => (counts.violation ?? 0) > accepted;

/** What decides the exit code apart from the finds and the suspects: known bugs, errors, damage, and too few results. */
export function reasonLines(summary: Summary): readonly SummaryLine[] {
  const { reached } = summary;
  // A session that was interrupted, or has not ended, has had no chance to look at enough.
  const isComplete = summary.phase === "ended" && summary.stopped !== interrupted;
  return [
    ...prose("stopped", describeStop(summary)),
    ...prose("shards", describeMissingShards(summary.missing_shards)),
    ...summary.known_bugs.flatMap(({ bug, runs }) => prose("known", `${plural(runs, "run")}: ${bug}`)),
    ...parkedLines(summary),
    ...suspicionLines(summary),
    ...(isComplete ? unjudgedLines(summary) : []),
    ...summary.finds_at_speed.filter((find) => !find.is_settled).flatMap(findAtSpeedLines),
    ...(reached === null ? [] : failedBootLines(reached)),
    ...damageLines(summary),
    ...(isComplete && !hasNewViolation(summary) ? tooLittleLines(summary) : []),
    ...unlistedLines(summary),
  ];
}

/** A hunt is meant to use up its time, so the end of the budget is news only if planned runs are missing. */
function describeStop({ stopped, not_run: notRun, runs }: Summary): string | undefined {
  if (stopped !== timeIsUp) return stopped ?? undefined;
  return notRun > 0 ? `the budget ran out after ${runs} of ${plural(runs + notRun, "run")}` : undefined;
}

/** Says which bugs a hunt has put up with, and what it has left untested for their sake. */
function parkedLines({ parked_bugs: parked, avoided_families: avoided }: Summary): readonly SummaryLine[] {
  const lines = parked.flatMap(({ name, title }) => prose("parked", `${name}: ${title}`));
  if (avoided.length === 0) return lines;

  const families = `${avoided.length === 1 ? "family" : "families"} ${avoided.join(", ")}`;
  const gap = `The hunt has left out the ${families}, and so says nothing about further bugs that need those faults.`;
  return [...lines, ...prose("", gap)];
}

/** Says so if there are too many violations to keep the details of each. */
function unlistedLines({ counts: { violation = 0 }, results, combinations }: Summary): readonly SummaryLine[] {
  const listed = results.filter(({ valid }) => valid === false).length;
  // The finds of a large campaign come from all its runs, although it lists only some.
  if (listed >= violation || combinations !== null) return [];
  return prose("note", `the finds cover only the first ${listed} of ${violation} runs with a violation`);
}

function suspicionLines(summary: Summary): readonly SummaryLine[] {
  if (summary.suspects.runs === 0) return [];

  const doubt = `the system may have a bug in ${plural(summary.suspects.runs, "run")}`;
  const advice = "Fix it, or accept it with `causes` in a list of known bugs (docs/hunt.md#known-bugs).";
  // If another run has a violation, the whole batch has certainly failed. This line then must not begin with `unknown`,
  // because a reader would take that for the result of the batch.
  return hasNewViolation(summary)
    ? prose("besides", `${doubt} without a violation`, advice)
    : prose("unknown", `${doubt}, so this ${summary.kind} does not pass`, advice);
}

/** Says why a hunt with few unknown runs does not pass. A campaign needs no such line, because it tolerates none. */
function unjudgedLines({ unjudged, valid, hunt, results }: Summary): readonly SummaryLine[] {
  if (unjudged === 0 || valid !== "unknown" || hunt === null) return [];

  const first = results.find((row) => row.exit_code !== 0 && kindOfRun(row) === "unjudged");
  return prose(
    "unknown",
    `${plural(unjudged, "run")} could not be judged and may hide a violation, so this hunt does not pass`,
    first && `run ${first.run}: ${first.summary?.split("\n")[0]}`,
  );
}

/** Says so if too few runs could have shown a bug, or if the hunt has not looked where it should. */
function tooLittleLines(summary: Summary): readonly SummaryLine[] {
  const { kind, hunt, reached, runs, starved } = summary;
  const clean = cleanRunsOf(summary);
  const hasKnownBugs = knownRunsOf(summary) > 0;

  if (summary.valid !== true && (hunt !== null || hasKnownBugs) && isMostlyInconclusive(clean, runs)) {
    const orKnown = hasKnownBugs ? ", or end in a known bug (fix it, or leave out its faults with --nemesis)" : "";
    const ofMachine =
      `The machine was too busy for ${starved} of them. Stop other programs, make one run at a time with --parallel 1, ` +
      "or lighten the load with fewer workloads, a lower --rate or a longer --operation-timeout.";
    return prose(
      "unknown",
      `${runs - clean} of ${runs} runs are unknown or inconclusive${orKnown}, so this ${kind} proves too little`,
      starved > 0 ? ofMachine : undefined,
    );
  }

  const why = whyReachIsTooSmall(reached);
  return why === null ? [] : prose("unknown", `${why}, so this hunt proves too little`);
}

/** The warnings about the set-up, and the others that at least half of a hunt's runs had. */
const warningLines = ({ hunt, setup_warnings: ofSetup }: Summary): readonly SummaryLine[] =>
  [...ofSetup, ...(hunt?.warnings ?? [])].flatMap((warning) => prose("warning", warning));

/** What the runs have covered, and how rare a violation must be to have escaped them. */
export function coveredLines(summary: Summary): readonly SummaryLine[] {
  const { reached, pairs, finds_at_speed: atSpeed } = summary;

  return [
    ...totalLines(summary),
    ...(reached === null ? [] : reachLines(reached)),
    ...atSpeed.filter((find) => find.is_settled).flatMap(findAtSpeedLines),
    ...coverageLines(pairs, cleanRunsOf(summary), summary.violation_rate_below),
    ...warningLines(summary),
  ];
}

/** How large a hunt was in all, and how large each run of a simulated one was. */
function totalLines({ hunt, reached }: Summary): readonly SummaryLine[] {
  if (hunt === null) return [];

  const inAll = (totals: string) => prose("in all", `${totals}. The first run had the seed ${hunt.first_seed}.`);
  if (reached !== null) {
    const amounts = [`${formatCount(hunt.operations)} operations`, plural(hunt.faults, "fault")];
    return inAll([...inconclusivePart(hunt), ...amounts].join(", "));
  }

  const { per_run: perRun } = hunt;
  if (perRun === null) return [];
  const sizes = sizeRows.map(([name, title, unit]) => {
    const percentiles = Object.values(perRun[name]).map((size) => formatCount(size / unit));
    return `${title}: ${percentiles.join(" / ")}`;
  });
  return [
    ...inAll(figuresLine(hunt).replaceAll("  ", ", ")),
    ...prose("in a run", "min / p10 / median / p90 / max", ...sizes),
  ];
}

/** Says so if a hunt has had no chance to show further bugs. One on real nodes lists its untried pairs for that. */
function describeHiddenBugs(summary: Summary): string | undefined {
  if (summary.has_ended_at_find)
    return "The hunt has ended at its first find. To look for other bugs, hunt again with `--keep-going`.";

  const isBlocked = summary.reached === null && hasNewViolation(summary) && summary.counts.valid === undefined;
  return isBlocked ? "No run was valid, and one bug can hide another. Test again after each fix." : undefined;
}

/** What the runs have left out, with the advice for the most valuable things that no valid run has tested. */
export function uncoveredLines(summary: Summary): readonly SummaryLine[] {
  const { reached, not_tested: entries } = summary;
  const ofReach = [
    ...prose("other bugs", describeHiddenBugs(summary)),
    ...(reached === null ? [] : unreachedLines(reached)),
  ];
  if (entries.length === 0) return ofReach;

  const advice = adviceLines(entries);
  const pointer = `${advice.length === 0 ? "" : "The options are for a single run. "}summary.json has the whole list.`;
  return [...ofReach, ...prose("untested", ...advice, pointer)];
}

/** All that a summary says beyond its counts and its single runs, for the tools of CI, which may not keep the page. */
export const confidenceLines = (summary: Summary): readonly string[] =>
  [
    ...newFindsAmong(summary.finds).flatMap(findLines),
    ...summary.suspects.groups.flatMap(suspectLines),
    ...reasonLines(summary),
    ...(summary.reached === null ? [] : prose("tried", describeEffort(summary))),
    ...coveredLines(summary),
    ...uncoveredLines(summary),
    ...prose("resume", summary.resume),
  ].map(plainLine);

// What a simulated hunt does with a violation: it shrinks the run to fewer faults and operations, and keeps the result
// (the case) as a replay file, which `minos replay` repeats exactly.
//
// A user who tests a Maelstrom program edits it between replays (`isEditedInPlace`), and each edit shifts its timing.
// For such a system, the file also records how often the case fails with other timings (its variations), and the
// terminal shows the case in full.
import { basename, join, resolve } from "node:path";
import { measureVariations } from "../replay/variations.js";
import { needsWatchdog, type TryRun } from "./guard.js";
import { replayOf, rerunOfReplay, runReplay } from "../replay/replay-file.js";
import { shrinkSimulation, type ShrinkOptions } from "../shrink/shrink-simulation.js";
import { prose, reportLine, verbatim, type HuntWork, type SummaryLine } from "../../../campaign/index.js";
import { notRepeatable } from "./hunt.js";
import { fromHere, plural } from "../../../common/index.js";
import { commandOnFile, knownBadOf, sourceOf, storedTest } from "../../../plan/index.js";
import { simulateAndJudge, type JudgedSimulation } from "../run/simulate-and-judge.js";
import { makeResultsFolder, quoted, run, silentObserver, writeJson } from "../../../run/index.js";
import type { SimulatedRun } from "../run/simulate.js";
import { callText, folded, visible, type Terminal } from "../../../cli/index.js";
import { faultSpans, type Cause } from "../../../checker/index.js";

/** A run with a violation, and the limits for shrinking it. With a `limitMs` of 0, it is not shrunk. */
interface Found extends Omit<ShrinkOptions, "onProgress"> {
  /** What the user has fixed about each run of the hunt. */
  readonly load: HuntWork["load"];
  /** Makes the run of a plan in a separate thread, which can be stopped if the system hangs. */
  readonly tryRun: TryRun;
  readonly resultsFolder: string;
}

const sizeOf = (judged: JudgedSimulation) => ({
  faults: judged.run.faults,
  operations: judged.verdict.counts.operations,
});

/**
 * Shrinks the run, and writes its replay file. Returns the field `replay` of the document of `--json`, and what the
 * summary says about the case. Returns null if the violation does not repeat.
 */
export async function shrinkAndKeep(found: Found, terminal: Terminal) {
  const { plan, system, load, limitMs, resultsFolder } = found;
  const { isEditedInPlace } = sourceOf(plan);
  const original = await simulateAndJudge(plan, system);
  // `needsWatchdog` is true for a Maelstrom program. Such a program is the user's code and may not be deterministic, so
  // its violation may be gone in this repeat.
  if (needsWatchdog(plan) && original.verdict.valid !== false) {
    const { message, hint } = notRepeatable(plan);
    for (const line of folded("warning", `no replay file, because ${message}; ${hint}`)) terminal.err(line);
    return null;
  }

  const shrinking = limitMs > 0 ? await shrinkCase(original, found, terminal) : null;
  const smallest = shrinking?.judged ?? original;
  const folder = join(resolve(resultsFolder), "hunt");
  makeResultsFolder(resultsFolder, "hunt");
  // The file is named after the Maelstrom program, or after the mutant (the deliberate bug) that the run has. A mutant
  // that the user wrote is the path of a patch, so only the patch's file name is used.
  const subject = isEditedInPlace ? `${plan.system}-${plan.workload.name}` : knownBadOf(plan);
  const suffix = subject === null ? "" : `-${basename(subject, ".json")}`;
  const file = join(folder, `seed-${plan.seed}${suffix}.replay.json`);
  const result = { file, summary: smallest.verdict.summary, found: sizeOf(original), shrunk: sizeOf(smallest) };

  const path = fromHere(file);
  const ofViolation = prose("", smallest.verdict.summary);
  const ofShrinking = shrinking?.lines ?? [];
  const rerun = verbatim("rerun", rerunOfReplay(path, plan));
  const next = commandOnFile("minos ci add", path, plan);

  if (!isEditedInPlace) {
    writeJson(file, replayOf(smallest));
    const faults = faultsOf(smallest.run).map(({ words }) => words);
    const lines = [
      ...ofViolation,
      ...(faults.length > maxFaults ? [] : prose("faults", ...faults)),
      ...ofShrinking,
      ...rerun,
    ];
    return { replay: result, shrunk: { lines, next } };
  }

  const variations = await measureVariations(smallest.plan, found.tryRun, limitMs / 3);
  writeJson(file, { ...replayOf(smallest), hunt: load, variations });
  const { report } = await runReplay(path, { plan: smallest.plan, system, resultsFolder, observer: silentObserver });

  const lines = [
    ...ofViolation,
    ...verbatim("case", ...caseLines(smallest.run)),
    ...ofShrinking,
    ...reportLine(report),
    ...rerun,
  ];
  return { replay: { ...result, report, variations }, shrunk: { lines, next } };
}

/** A run that is unknown for this cause in the system. */
interface Suspect extends Pick<Found, "plan" | "system" | "resultsFolder"> {
  readonly cause: Cause;
}

/** Makes a suspect's run again with a folder, because the runs of a simulated hunt leave no report and no trace. */
export async function keepSuspect({ cause, plan, system, resultsFolder }: Suspect): Promise<readonly SummaryLine[]> {
  const { directory } = await run(storedTest(plan, system), { results: resultsFolder, observer: silentObserver });
  return [
    ...prose("kept", `the suspect with the seed ${plan.seed} (${cause})`),
    ...reportLine(directory.reportFile),
    ...verbatim("inspect", `minos trace ${quoted(fromHere(directory.path))}`),
  ];
}

/** Returns the smallest run with the violation, and the lines about the shrinking. Returns null if there is none. */
async function shrinkCase(original: JudgedSimulation, found: Found, terminal: Terminal) {
  const shrunk = await shrinkSimulation({
    ...found,
    keepsNodes: found.load.nodes !== undefined,
    onProgress: ({ tried, faults, operations }) =>
      terminal.status(`shrinking: ${tried} tried, ${plural(faults, "fault")}, ${plural(operations, "operation")}`),
  });
  terminal.status("");
  if (shrunk === null) return null;

  const before = sizeOf(original);
  const after = sizeOf(shrunk.judged);
  const sizes = `from ${plural(before.faults, "fault")} and ${plural(before.operations, "operation")} to ${after.faults} and ${after.operations}`;
  const advice = `The time ran out. For a smaller case, hunt with --seed ${found.plan.seed} and a longer --shrink-budget.`;
  const lines = prose(
    "shrunk",
    `${sizes} in ${(shrunk.elapsedMs / 1000).toFixed(1)} s, ${shrunk.tried} tried`,
    shrunk.isOutOfTime ? advice : undefined,
    shrunk.unjudged === null ? undefined : `A smaller run has no verdict: ${shrunk.unjudged}`,
  );
  return { judged: shrunk.judged, lines };
}

/** A case with more operations and faults than this is not printed. Its report shows it. */
const maxLines = 24;
/** A summary lists the faults of a case only if it has at most this many. */
const maxFaults = 5;

const formatSeconds = (ns: number | null): string => (ns === null ? "…" : (ns / 1e9).toFixed(3)).padStart(6);

/** The faults of a run, in the order of their starts. */
function faultsOf({ events }: Pick<SimulatedRun, "events">) {
  const healTimes = new Map(faultSpans(events).map(({ fault, healRequested }) => [fault, healRequested]));
  // The first event of a fault has `words`, which describe the fault for people.
  return events.flatMap((event) => {
    if (event.type !== "fault" || event.words === undefined) return [];
    return { fromNs: event.time, toNs: healTimes.get(event.fault) ?? null, words: event.words.begins };
  });
}

/** The operations and faults of a shrunk run, in the order of their starts. */
function caseLines({ events, history }: Pick<SimulatedRun, "events" | "history">): readonly string[] {
  const faults = faultsOf({ events }).map((fault) => ({ ...fault, text: `fault: ${fault.words}` }));
  const operations = history.operationList().map((operation) => {
    const { callNs, returnNs, node, key } = operation;
    const where = key === null ? node : `${node}, key ${JSON.stringify(key)}`;
    return { fromNs: callNs, toNs: returnNs, text: `${where}: ${callText(operation)}` };
  });

  const entries = [...faults, ...operations].toSorted((one, other) => one.fromNs - other.fromNs);
  if (entries.length > maxLines) return [];
  return entries.map(
    ({ fromNs, toNs, text }) => `${formatSeconds(fromNs)} to ${formatSeconds(toNs)} s  ${visible(text)}`,
  );
}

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
import type { HuntWork } from "../../../campaign/index.js";
import { notRepeatable } from "./hunt.js";
import { plural } from "../../../common/index.js";
import { commandOnFile, knownBadOf, sourceOf, storedTest } from "../../../plan/index.js";
import { simulateAndJudge, type JudgedSimulation } from "../run/simulate-and-judge.js";
import { makeResultsFolder, quoted, run, silentObserver, writeJson } from "../../../run/index.js";
import type { SimulatedRun } from "../run/simulate.js";
import { callText, fromHere, visible, type Terminal } from "../../../cli/index.js";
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
 * Shrinks the run, and writes its replay file. Returns the field `replay` of the document of `--json`, which is null if
 * the violation does not repeat.
 */
export async function shrinkAndKeep(found: Found, terminal: Terminal) {
  const { plan, system, load, limitMs, resultsFolder } = found;
  const { isEditedInPlace } = sourceOf(plan);
  const original = await simulateAndJudge(plan, system);
  // `needsWatchdog` is true for a Maelstrom program. Such a program is the user's code and may not be deterministic, so
  // its violation may be gone in this repeat.
  if (needsWatchdog(plan) && original.verdict.valid !== false) {
    const { message, hint } = notRepeatable(plan);
    terminal.err(`no replay file, because ${message}; ${hint}`);
    return null;
  }

  const smallest = limitMs > 0 ? await shrinkCase(original, found, terminal) : original;
  const folder = join(resolve(resultsFolder), "hunt");
  makeResultsFolder(folder);
  // The file is named after the Maelstrom program, or after the mutant (the deliberate bug) that the run has. A mutant
  // that the user wrote is the path of a patch, so only the patch's file name is used.
  const subject = isEditedInPlace ? `${plan.system}-${plan.workload.name}` : knownBadOf(plan);
  const suffix = subject === null ? "" : `-${basename(subject, ".json")}`;
  const file = join(folder, `seed-${plan.seed}${suffix}.replay.json`);
  const result = { file, summary: smallest.verdict.summary, found: sizeOf(original), shrunk: sizeOf(smallest) };

  if (!isEditedInPlace) {
    writeJson(file, replayOf(smallest));
    terminal.out(smallest.verdict.summary);
    terminal.out(`rerun    ${rerunOfReplay(file, smallest.plan)}`);
    return result;
  }

  const variations = await measureVariations(smallest.plan, found.tryRun, limitMs / 3);
  writeJson(file, { ...replayOf(smallest), hunt: load, variations });
  const path = fromHere(file);
  const { report } = await runReplay(path, { plan: smallest.plan, system, resultsFolder, observer: silentObserver });

  for (const line of ["", ...caseLines(smallest.run), smallest.verdict.summary, ""]) terminal.out(line);
  terminal.out(`report   ${fromHere(report)}`);
  terminal.out(`rerun    ${rerunOfReplay(path, plan)}`);
  terminal.out(`keep it  ${commandOnFile("minos ci add", path, plan)}`);
  return { ...result, report, variations };
}

/** A run that is unknown for this cause in the system. */
interface Suspect extends Pick<Found, "plan" | "system" | "resultsFolder"> {
  readonly cause: Cause;
}

/** Makes a suspect's run again with a folder, because the runs of a simulated hunt leave no report and no trace. */
export async function keepSuspect({ cause, plan, system, resultsFolder }: Suspect, terminal: Terminal): Promise<void> {
  const { directory } = await run(storedTest(plan, system), { results: resultsFolder, observer: silentObserver });
  terminal.out(`report   ${fromHere(directory.reportFile)}  (${cause}, seed ${plan.seed})`);
  terminal.out(`inspect  minos trace ${quoted(fromHere(directory.path))}`);
}

async function shrinkCase(original: JudgedSimulation, found: Found, terminal: Terminal): Promise<JudgedSimulation> {
  const shrunk = await shrinkSimulation({
    ...found,
    keepsNodes: found.load.nodes !== undefined,
    onProgress: ({ tried, faults, operations }) =>
      terminal.status(`shrinking: ${tried} tried, ${plural(faults, "fault")}, ${plural(operations, "operation")}`),
  });
  terminal.status("");
  if (shrunk === null) return original;

  const before = sizeOf(original);
  const after = sizeOf(shrunk.judged);
  terminal.out(
    `shrunk from ${plural(before.faults, "fault")} and ${plural(before.operations, "operation")} to ` +
      `${after.faults} and ${after.operations} in ${(shrunk.elapsedMs / 1000).toFixed(1)} s, ${shrunk.tried} tried`,
  );
  if (shrunk.isOutOfTime)
    terminal.err(
      `the time for shrinking ran out; for a smaller case, hunt with --seed ${found.plan.seed} and a longer --shrink-budget`,
    );
  if (shrunk.unjudged !== null) terminal.out(`unknown  a smaller run has no verdict: ${shrunk.unjudged}`);
  return shrunk.judged;
}

/** A case with more operations and faults than this is not printed. Its report shows it. */
const maxLines = 24;

const formatSeconds = (ns: number | null): string => (ns === null ? "…" : (ns / 1e9).toFixed(3)).padStart(6);

/** The operations and faults of a shrunk run, in the order of their starts. */
function caseLines({ events, history }: Pick<SimulatedRun, "events" | "history">): readonly string[] {
  const healTimes = new Map(faultSpans(events).map(({ fault, healRequested }) => [fault, healRequested]));
  // The first event of a fault has `words`, which describe the fault for people.
  const faults = [];
  for (const event of events) {
    if (event.type !== "fault" || event.words === undefined) continue;
    faults.push({ fromNs: event.time, toNs: healTimes.get(event.fault) ?? null, text: `fault: ${event.words.begins}` });
  }

  const operations = history.operationList().map((operation) => {
    const { callNs, returnNs, node, key } = operation;
    const where = key === null ? node : `${node}, key ${JSON.stringify(key)}`;
    return { fromNs: callNs, toNs: returnNs, text: `${where}: ${callText(operation)}` };
  });

  const entries = [...faults, ...operations].toSorted((one, other) => one.fromNs - other.fromNs);
  if (entries.length > maxLines) return [];
  return entries.map(
    ({ fromNs, toNs, text }) => `  ${formatSeconds(fromNs)} to ${formatSeconds(toNs)} s  ${visible(text)}`,
  );
}

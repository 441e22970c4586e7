// What a simulated hunt does with a find: it shrinks the run to fewer faults and operations, and keeps the result (the
// case) as a replay file, which `minos replay` repeats exactly, and as a stored run with a report.
//
// A user who tests a Maelstrom program edits it between replays (`isEditedInPlace`), and each edit shifts its timing.
// For such a system, the file also records how often the case fails with other timings (its variations), and the
// summary shows the case in full.
import { basename, join, resolve } from "node:path";
import { newFindsAmong, type BatchRecord, type HuntWork, type KeptRun, type Summary } from "../../../campaign/index.js";
import { faultSpans } from "../../../checker/index.js";
import { callText, visible, type Terminal } from "../../../cli/index.js";
import { fromHere, plural } from "../../../common/index.js";
import { knownBadOf, sourceOf, storedTest } from "../../../plan/index.js";
import { makeResultsFolder, run, silentObserver, writeJson, type Plan } from "../../../run/index.js";
import { replayOf, runReplay } from "../replay/replay-file.js";
import { measureVariations } from "../replay/variations.js";
import { simulateAndJudge, type JudgedSimulation } from "../run/simulate-and-judge.js";
import type { SimulatedRun } from "../run/simulate.js";
import { shrinkSimulation } from "../shrink/shrink-simulation.js";
import { needsWatchdog, type TryRun } from "./guard.js";
import { notRepeatable, type Hunt } from "./hunt.js";

interface Keeping {
  readonly record: BatchRecord;
  readonly work: HuntWork;
  readonly hunt: Hunt;
  /** Makes the run of a plan in a separate thread, which can be stopped if the system hangs. */
  readonly tryRun: TryRun;
  /** The time for shrinking. With 0, nothing is shrunk. */
  readonly shrinkMs: number;
  readonly resultsFolder: string;
  /** Ends the shrinking. Each find is still kept, as small as it has become. */
  readonly signal: AbortSignal;
  readonly terminal: Pick<Terminal, "status">;
}

/** Ctrl-C must not cut short the run that makes the report of a find. Without a signal, `run` would listen for that itself. */
const uninterrupted = new AbortController().signal;

/** Makes the first run of each find and of each kind of suspect again, and records what it has kept of them. */
export async function keepFailures({ finds, suspects }: Summary, keeping: Keeping): Promise<void> {
  const { record, work, hunt } = keeping;
  // A summary counts the runs from 1, and a record from 0.
  const firstRunsOf = (groups: readonly { readonly runs: readonly number[] }[]): readonly number[] =>
    groups.map(({ runs: [first = 1] }) => first - 1);
  const planOf = (number: number): Plan => hunt.planOf(work.first_seed + number);

  const open = firstRunsOf(newFindsAmong(finds)).filter(
    (number) => !isFinished(record.tally.kept.get(number), keeping),
  );
  const untilMs = performance.now() + keeping.shrinkMs;
  for (const [index, number] of open.entries()) {
    // Each find gets an equal share of the time that is left.
    const shrinkMs = (untilMs - performance.now()) / (open.length - index);
    await keepFind(planOf(number), { ...keeping, shrinkMs }, (kept) => record.kept(number, kept));
  }

  for (const number of firstRunsOf(suspects.groups)) {
    if (record.tally.kept.has(number)) continue;
    const options = { results: record.folder.directory, observer: silentObserver, signal: uninterrupted };
    const { directory } = await run(storedTest(planOf(number), hunt.system), options);
    record.kept(number, { directory: directory.path });
  }
}

/** Whether an earlier session has kept a find, and this one could not make it smaller. */
const isFinished = (kept: KeptRun | undefined, { shrinkMs }: Keeping): boolean =>
  kept?.directory !== undefined && (kept.shrinking?.end === "done" || shrinkMs === 0);

/** Writes the replay file before the shrinking too, so that the find outlasts a kill. `tell` gets each state of it. */
async function keepFind(plan: Plan, keeping: Keeping, tell: (kept: KeptRun) => void): Promise<void> {
  const { record, work, hunt, tryRun, shrinkMs, signal } = keeping;
  const { system } = hunt;
  const { isEditedInPlace } = sourceOf(plan);
  const original = await simulateAndJudge(plan, system);
  // `needsWatchdog` is true for a Maelstrom program. Such a program is the user's code and may not be deterministic, so
  // its violation may be gone in this repeat.
  if (needsWatchdog(plan) && original.verdict.valid !== false) {
    const { message, hint } = notRepeatable(plan);
    return tell({ error: `It has no replay file, because ${message}; ${hint}` });
  }

  const file = replayFileOf(plan, keeping.resultsFolder);
  const writeReplay = (judged: JudgedSimulation, variations?: Awaited<ReturnType<typeof measureVariations>>) => {
    writeJson(file, { ...replayOf(judged), ...(isEditedInPlace && { hunt: work.load, variations }) });
    return { file, summary: judged.verdict.summary, found: sizeOf(original), shrunk: sizeOf(judged), variations };
  };

  const shrinks = shrinkMs > 0 && !signal.aborted;
  if (shrinks) tell({ replay: writeReplay(original), shrinking: { end: "under way", tried: 0, elapsed_ms: 0 } });
  const shrunk = shrinks ? await shrinkCase(plan, keeping) : null;
  const smallest = shrunk?.judged ?? original;

  const timeIsUp = shrinkMs === 0 ? AbortSignal.abort() : AbortSignal.timeout(Math.ceil(shrinkMs / 3));
  const measuring = AbortSignal.any([signal, timeIsUp]);
  const variations = isEditedInPlace ? await measureVariations(smallest.plan, tryRun, measuring) : undefined;
  const replay = writeReplay(smallest, variations);
  const { directory, story, storyParts } = await runReplay(fromHere(file), {
    plan: smallest.plan,
    system,
    resultsFolder: record.folder.directory,
    observer: silentObserver,
    signal: uninterrupted,
  });

  const faults = faultsOf(smallest.run).map(({ words }) => words);
  tell({
    directory: directory.path,
    replay,
    shrinking: shrunk?.shrinking,
    ...(story.length > 0 && { promise: storyParts.promise, story: story.join(" ") }),
    // The faults of a run that was not shrunk may all be innocent.
    ...(shrunk !== null && faults.length <= maxFaults && { steps: faults }),
    ...(isEditedInPlace && { timeline: [...caseLines(smallest.run)] }),
  });
}

/**
 * A replay file is named after the Maelstrom program, or after the mutant (the deliberate bug) that the run has. A mutant
 * that the user wrote is the path of a patch, so only the patch's file name is used.
 */
function replayFileOf(plan: Plan, resultsFolder: string): string {
  makeResultsFolder(resultsFolder, "hunt");
  const subject = sourceOf(plan).isEditedInPlace ? `${plan.system}-${plan.workload.name}` : knownBadOf(plan);
  const suffix = subject === null ? "" : `-${basename(subject, ".json")}`;
  return join(resolve(resultsFolder), "hunt", `seed-${plan.seed}${suffix}.replay.json`);
}

const sizeOf = (judged: JudgedSimulation) => ({
  faults: judged.run.faults,
  operations: judged.verdict.counts.operations,
});

/** Returns the smallest run with the violation, and how the shrinking has ended. Returns null if there is none. */
async function shrinkCase(plan: Plan, { hunt, work, tryRun, shrinkMs, signal, terminal }: Keeping) {
  const shrunk = await shrinkSimulation({
    plan,
    system: hunt.system,
    tryRun,
    limitMs: shrinkMs,
    signal,
    keepsNodes: work.load.nodes !== undefined,
    onProgress: ({ tried, faults, operations }) =>
      terminal.status(`shrinking: ${tried} tried, ${plural(faults, "fault")}, ${plural(operations, "operation")}`),
  });
  terminal.status("");
  if (shrunk === null) return null;

  const { judged, tried, elapsedMs, isOutOfTime, unjudged } = shrunk;
  const earlyEnd = signal.aborted ? "interrupted" : "out of time";
  const end = isOutOfTime ? earlyEnd : "done";
  return {
    judged,
    shrinking: { end, tried, elapsed_ms: Math.round(elapsedMs), unjudged: unjudged ?? undefined } as const,
  };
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

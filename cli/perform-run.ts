// Carries out one run for a command: shows its progress, lets Ctrl-C end it cleanly, and prints its result.
// `minos run` uses this, and so does every other command that makes a single run in its own process.
import { faultsOf, isBackToBack } from "../nemesis/index.js";
import { resultsOfRun } from "../campaign/index.js";
import {
  DamagedFile,
  exitCodeOf,
  orDamage,
  progressLine,
  readStoredHistory,
  runWith,
  judgeHere,
  type Judging,
  type ExitCode,
  type PartOfHunt,
  type Plan,
  type Run,
  type RunDirectory,
  batchVariable,
  heartbeatOf,
  type Heartbeat,
  type RunObserver,
  type RunOptions,
} from "../run/index.js";
import {
  leftoverNotes,
  shrinkCommandOf,
  sourceOf,
  systemLabelOf,
  type PreparedRun,
  assertTerminates,
} from "../plan/index.js";
import { failuresOf } from "../checker/index.js";
import { fromHere, plural } from "../common/index.js";
import { type Operation, type ReadonlyList } from "../history/index.js";
import { figuresOf } from "../reports/index.js";
import { createColors } from "./colors.js";
import { printExplanation } from "./explanation-text.js";
import { endedBySignals, handlePendingSignals, interruptible, keepResultFromSignals } from "./interrupt.js";
import { folded, labelled, wrappedFor, wrappingResults } from "./labelled.js";
import { offeredCommands } from "./offered-commands.js";
import { endOfRun } from "./run-end.js";
import type { Terminal } from "./terminal.js";
import { printStrength, printVerdict, resultDocument } from "./verdict-text.js";

/** Other parents, such as a test runner, use the channel to their child for messages of their own. */
const isChildOfBatch = process.env[batchVariable] === String(process.ppid);

/**
 * A user who presses Ctrl-C during a long check wants to end that check. A batch, however, sends the signal to all of its
 * runs and waits for their verdicts. One that is being judged just then would lose all its trials.
 */
export const judgingInBatch: Judging = { around: async (work) => work(), isOfBatch: true };

/** How a run tells of its course. */
interface Notes extends Required<Omit<RunObserver, "progress">> {
  /** The time between progress lines when the output is not a terminal. */
  readonly progressEveryMs: number;
}

/** On a terminal, a routine note shows only for a moment, so that the result is nearly all that stays on the screen. */
export function notesTo(terminal: Terminal): Notes {
  const note = (text: string): void => terminal.err(terminal.colors.dim(wrappedFor(process.stderr, text)));
  return { note, routine: terminal.live ? (text) => terminal.status(text) : note, progressEveryMs: 5000 };
}

/** The notes for runs that are only a means to a command's result. None comes twice, and progress comes seldom. */
export function briefNotesTo(terminal: Terminal): Notes {
  const notes = notesTo(terminal);
  const said = new Set<string>();
  const once = (tell: (text: string) => void) => (text: string) => {
    if (!said.has(text)) tell(text);
    said.add(text);
  };
  return { note: once(notes.note), routine: once(notes.routine), progressEveryMs: 30_000 };
}

function observerFor(terminal: Terminal, heartbeat: Heartbeat, { progressEveryMs, ...notes }: Notes): RunObserver {
  let lastLineMs = performance.now();
  const isOfBatch = isChildOfBatch || terminal.hosted !== undefined;
  let faultsAtHeartbeat: number | null = null;
  return {
    ...notes,
    progress: (progress) => {
      if (isOfBatch && progress.phase !== "boot" && progress.faultsConfirmed !== faultsAtHeartbeat) {
        faultsAtHeartbeat = progress.faultsConfirmed;
        // Without a callback, sending to a parent that is gone would raise an unhandled error.
        if (terminal.hosted === undefined) process.send?.(heartbeat, () => undefined);
        else terminal.hosted.heartbeat(heartbeat);
      }

      const line = progressLine(progress);
      if (terminal.live) terminal.status(line);
      else if (performance.now() - lastLineMs >= progressEveryMs && progress.elapsedMs > 0) {
        lastLineMs = performance.now();
        terminal.err(line);
      }
    },
  };
}

/** Says what is about to run. */
export function announce(plan: Plan, terminal: Terminal): void {
  const subject = sourceOf(plan).describe(plan);
  const faults = faultsOf(plan.nemesis);
  // Back-to-back trials begin only when the system serves again. So the run may end before the last ones.
  const atMost = isBackToBack(plan.nemesis) ? "up to " : "";
  const text = `${subject} ${plan.time_limit_ms / 1000} s, ${atMost}${plural(faults.length, "fault")}, seed ${plan.seed}`;
  // The text quotes the command of the user's client, if there is one, which must stay on one line.
  const lines = sourceOf(plan).commands.length > 0 ? [labelled("testing", text)] : folded("testing", text);
  for (const line of lines) terminal.err(line);
}

/** `rerun` is the command that repeats the run, if that is not `minos run`. */
type RunToPerform = PreparedRun &
  Pick<RunOptions, "freezeForMs" | "memory"> & { readonly partOfHunt?: PartOfHunt; readonly rerun?: string };

/** Makes the run and shows its progress. Ctrl-C ends it cleanly, which sets `interrupted`. */
export async function performRun(
  prepared: RunToPerform,
  resultsFolder: string,
  terminal: Terminal,
  notes = notesTo(terminal),
): Promise<Run & { readonly interrupted: boolean }> {
  await assertTerminates(prepared.plan);

  const notice =
    "healing the faults, stopping the nodes and judging the history so far (press Ctrl-C again to quit at once)";
  return interruptible(terminal, notice, async (signal) => {
    for (const note of await leftoverNotes(prepared.on)) terminal.err(note);

    // `memory` is the file of --crash-point-file.
    const { provenance, freezeForMs = null, memory = null, partOfHunt = {} } = prepared;
    const observer = observerFor(terminal, heartbeatOf(prepared, freezeForMs), notes);
    const options = {
      results: resultsFolder,
      signal,
      observer,
      freezeForMs,
      memory,
      provenance,
      ...offeredCommands(prepared, prepared.rerun),
    };
    const { hosted } = terminal;
    const judge = hosted?.judge ?? judgeHere(isChildOfBatch ? judgingInBatch : { around: endedBySignals });
    const result = await runWith({ judge, isShared: hosted !== undefined, partOfHunt }, prepared, options);
    // A signal may have come while the report was written. Handled any later, it would end the process without a
    // result.
    await handlePendingSignals();
    return { ...result, interrupted: signal.aborted };
  });
}

/** Runs a plan, prints its result (in detail with --explain), and returns the exit code. */
export async function runAndPrint(
  prepared: RunToPerform,
  options: { readonly results: string; readonly explain?: boolean },
  terminal: Terminal,
): Promise<ExitCode> {
  const beganMs = performance.now();
  const result = await performRun(prepared, options.results, terminal);
  keepResultFromSignals();
  const { verdict, directory } = result;
  if (options.explain === true) explain(result, terminal);

  const end = { ...result, system: systemLabelOf(prepared.plan), report: fromHere(directory.reportFile) };
  const canShrink = failuresOf(verdict).length > 0 && prepared.on.isVirtual !== true;

  for (const line of endOfRun(end, terminal.colors)) terminal.out(line);
  terminal.document({
    ...resultDocument(result, prepared.plan.seed),
    system: end.system,
    ...(canShrink && { shrink: shrinkCommandOf(prepared.plan, result) }),
    machine: result.machine,
    figures: figuresOf(verdict),
  });

  // Give the result to the tools of CI, such as --junit.
  const exitCode = exitCodeOf(verdict);
  const tookMs = performance.now() - beganMs;
  const { summary, violations } = verdict;
  const outcome = {
    exit_code: exitCode,
    duration_ms: tookMs,
    summary,
    violations,
    report: end.report,
    again: result.summary.commands[0].command,
  };
  const plainLines = endOfRun(end, createColors(false));
  terminal.results(resultsOfRun(prepared.plan, { ...outcome, not_tested: verdict.notTested ?? [] }, plainLines));
  return exitCode;
}

function explain({ verdict, directory }: Run, terminal: Terminal): void {
  if (terminal.json) return;
  printVerdict(verdict, terminal);

  let operations: ReadonlyList<Operation> | null = null;
  const readOperationsOnce = (): ReadonlyList<Operation> => {
    operations ??= storedOperations(directory, terminal);
    return operations;
  };
  printExplanation(verdict, readOperationsOnce, terminal);
  printStrength(verdict, terminal);

  const { out } = wrappingResults(terminal);
  for (const { message } of verdict.tested ?? []) out(`  tested: ${message}`);
  for (const message of verdict.limitations) out(`  not tested: ${message}`);
  for (const { message, advice } of verdict.notTested ?? []) {
    out(`  not tested: ${message}${advice === undefined ? "" : ` Advice: ${advice}`}`);
  }
  out("");
}

/** Reads the run's operations back from its folder. If the file is damaged, that only shortens the explanation. */
function storedOperations(directory: RunDirectory, terminal: Terminal): ReadonlyList<Operation> {
  const stored = orDamage(() => readStoredHistory(directory));
  if (!(stored instanceof DamagedFile)) return stored.packed;
  terminal.err(`${stored.brief}; the report shows the operations`);
  return [];
}

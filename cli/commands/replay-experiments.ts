// minos replay for the finds that a run has confirmed by its own experiments, and for their regressions. One run repeats
// them all, and each gets its own answer.
import {
  exitCodeOfOutcome,
  reasonOf,
  replayExperiments,
  SetupWarnings,
  type Outcome,
  type StoredExperiment,
} from "../../campaign/index.js";
import { fromHere } from "../../common/index.js";
import { huntCommandOf, systemLabelOf } from "../../plan/index.js";
import { combineExitCodes, exitCodes, type ExitCode, type Plan } from "../../run/index.js";
import { interruptible } from "../interrupt.js";
import { printRows, warningRows } from "../rows.js";
import type { Terminal } from "../terminal.js";

interface ExperimentsToReplay {
  /** The folder of the run or the regression. */
  readonly path: string;
  readonly plan: Plan;
  readonly experiments: readonly StoredExperiment[];
  readonly resultsFolder: string;
}

const isReproduced = (outcome: Outcome): boolean => outcome.kind === "violated" && outcome.isOtherBug !== true;

function labelOf(outcome: Outcome): string {
  if (outcome.kind === "violated") return isReproduced(outcome) ? "REPRODUCED" : "VIOLATION";
  return outcome.kind === "passed" ? "FIXED" : "UNKNOWN";
}

const exitCodeOf = (outcome: Outcome): ExitCode =>
  outcome.kind === "passed" ? exitCodes.valid : (exitCodeOfOutcome(outcome) ?? exitCodes.unknown);

/** The exit code is 1 if any experiment fails, 0 if all were carried out without a failure, and otherwise 2. */
export async function printReplayOfExperiments(input: ExperimentsToReplay, terminal: Terminal): Promise<ExitCode> {
  const { path, plan, experiments, resultsFolder } = input;
  const warnings = new SetupWarnings();
  const replayed = await interruptible(terminal, "ending this run", (signal) => {
    const onProgress = terminal.live ? terminal.status : terminal.err;
    const context = { executable: process.argv[1] ?? "", resultsFolder, signal, onProgress };
    return warnings.gather(() => replayExperiments(plan, experiments, context));
  });

  const outcomes = replayed.map(({ outcome }) => outcome);
  const exitCode = combineExitCodes(outcomes.map(exitCodeOf));
  const reports = new Set(outcomes.flatMap((outcome) => (outcome.kind === "violated" ? (outcome.report ?? []) : [])));
  printRows(
    [
      ...replayed.flatMap(({ title, outcome }) => [
        { label: labelOf(outcome), text: title },
        { label: outcome.kind === "violated" ? "what" : "why", text: reasonOf(outcome) },
      ]),
      ...warningRows(warnings),
      { label: "system", text: systemLabelOf(plan) },
      ...[...reports].map((report) => ({ label: "report", text: fromHere(report), isVerbatim: true })),
      ...(exitCode === exitCodes.valid ? [{ label: "next", text: huntCommandOf(plan), isVerbatim: true }] : []),
    ],
    terminal,
  );

  terminal.document({
    run: path,
    system: systemLabelOf(plan),
    reproduced: outcomes.some(isReproduced),
    fixed: exitCode === exitCodes.valid,
    finds: replayed.map(({ title, outcome }) => ({ title, outcome: outcome.kind, why: reasonOf(outcome) })),
    report: [...reports][0] ?? null,
    setup_warnings: warnings.list(),
  });
  return exitCode;
}

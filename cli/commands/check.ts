// minos check: judges histories that Minos, Jepsen or another tool has recorded, and prints a verdict for each.
// ../check-file.ts reads and judges one file. The exit code is the worst of all files.
import { setImmediate } from "node:timers/promises";
import type { Command } from "commander";
import { causeOf, type Cause } from "../../checker/index.js";
import { checkCommand, describeAssumed, type Asked, type JudgedDocument } from "../../plan/index.js";
import { combineExitCodes, exitCodes, type ExitCode } from "../../run/index.js";
import { fieldOf } from "../../history/index.js";
import { isolationOf } from "../../reports/index.js";
import { checkFile, historyFiles, type Checked } from "../check-file.js";
import type { Session } from "../cli.js";
import { printExplanation } from "../explanation-text.js";
import { endedBySignals, Interrupted, interruptible } from "../interrupt.js";
import { judgeSettings, withJudgeOptions, type JudgeOptions } from "../judge-options.js";
import { folded, labelled } from "../labelled.js";
import type { Terminal } from "../terminal.js";
import { printStrength, printVerdict } from "../verdict-text.js";

interface CheckFlags extends JudgeOptions {
  readonly explain?: boolean;
}

export function registerCheck(command: Command, session: Session): void {
  command
    .description(
      "Check whether a recorded history is consistent. A history is the list of the operations that clients performed, with their answers. Minos reads its own files, and those of Jepsen (EDN, JSON, text and logs), Porcupine, AWDIT, dbcop and Cobra. To write such a file from your own test, see docs/checker.md#write-a-history.\n\nMinos takes the model and the initial value from the file, unless you give --model or --initial. It reads Jepsen's files as compare-and-set registers that begin with null (nil). For transactions, it lists the isolation levels that hold, and the exit code is about the level of --consistency.\n\nA malformed file gets the verdict unknown (exit code 2). A file that cannot be read counts as bad usage (exit code 254).",
    )
    .argument(
      "<file...>",
      "The histories to check. Give files, the folders of runs, or - for standard input. For any other folder, Minos checks every history below it.",
    );
  withJudgeOptions(command)
    .option(
      "--explain",
      "Also show the operations that contradict each other, how each key was judged, and whether the test was strong enough to find a bug.",
    )
    .action(async (paths: readonly string[], flags: CheckFlags) => {
      const { terminal } = session;
      const checkAll = (signal: AbortSignal | null) => checkFiles(paths, flags, signal, terminal);
      // With --json, a document must be printed even after Ctrl-C. Without it, the signal may simply end the process.
      session.exitCode = await (terminal.json ? interruptible(terminal, null, checkAll) : checkAll(null));
    });
}

async function checkFiles(paths: readonly string[], flags: CheckFlags, signal: AbortSignal | null, terminal: Terminal) {
  // Test strength says how much a history could have shown. One measure of it judges deliberately corrupted copies of
  // the history. That is slow, and the other figures take several passes, so they are left out unless they will be shown.
  const showsStrength = terminal.json || flags.explain === true;
  const onlyVerdict = { corruptions: { count: 0 }, omitsFigures: true };
  const settings = { ...(await judgeSettings(flags)), ...(showsStrength ? {} : onlyVerdict) };
  const files = historyFiles(paths);

  async function checkUnlessInterrupted(file: string, prefix: string): Promise<Checked> {
    const skipped: Checked = { file, judged: null, error: "not judged: interrupted", exitCode: exitCodes.unknown };
    if (signal?.aborted === true) return skipped;
    try {
      return await endedBySignals(() => checkFile(file, settings, progressTo(terminal, prefix)));
    } catch (error) {
      if (error instanceof Interrupted) return skipped;
      throw error;
    }
  }

  const documents: Readonly<Record<string, unknown>>[] = [];
  const codes: ExitCode[] = [];
  for (const [index, file] of files.entries()) {
    // Judging blocks the event loop. This pause between two files lets the handlers of pending signals run.
    await setImmediate();
    const prefix = files.length > 1 ? `[${index + 1}/${files.length}] ` : "";
    const checked = await checkUnlessInterrupted(file, prefix);

    terminal.status("");
    if (checked.judged !== null) {
      if (files.length > 1) terminal.out(index === 0 ? file : `\n${file}`);
      printResult(file, checked.judged, settings.reading, flags.explain === true, terminal);
    } else if (signal?.aborted !== true) terminal.err(`${file}: ${checked.error}`);
    if (terminal.json) documents.push(documentOf(checked, settings.reading));
    codes.push(checked.exitCode);
  }

  // For a single history of transactions, the document repeats the isolation levels at its top.
  const { level, levels, class: anomaly } = (files.length === 1 ? documents[0] : undefined) ?? {};
  terminal.document({ level, levels, class: anomaly, results: documents });
  return combineExitCodes(codes);
}

/** Shows progress: a redrawn line on a terminal, otherwise a line every two seconds. */
function progressTo(terminal: Terminal, prefix: string): (status: string) => void {
  const everyMs = terminal.live ? 100 : 2_000;
  let printedMs = terminal.live ? -Infinity : performance.now();

  return (status) => {
    const nowMs = performance.now();
    if (nowMs - printedMs < everyMs) return;
    printedMs = nowMs;
    if (terminal.live) terminal.status(`${prefix}${status}`);
    else terminal.err(`${prefix}${status}`);
  };
}

/** The entry for one file in the document of `--json`. */
function documentOf(checked: Checked, asked: Asked): Readonly<Record<string, unknown>> {
  const { file, error, judged } = checked;
  if (judged === null) return { file, error };

  // `assumed` is how Minos has interpreted the file. Each entry of `advice` is another possible interpretation: `when`
  // says in which case it would be right, and `options` choose it.
  const { assumed, verdict, advice } = judged;
  const alternatives = advice.map(({ when, options }) => ({
    when,
    command: checkCommand(file, { ...asked, ...options }),
  }));
  const { level, levels, details } = isolationOf(verdict) ?? {};
  return { file, error, level, levels, class: fieldOf(details, "class"), assumed, ...verdict, advice: alternatives };
}

/** Advice for an unknown verdict about a file. The usual advice for these causes assumes that Minos made the run. */
const adviceForFiles: Partial<Record<Cause, string>> = {
  "checker-limit": "raise the limit that ran out: --checker-time, --checker-memory, --configurations or NODE_OPTIONS",
  "final-reads-missing": "end the test with final reads or a drain, and repeat each until it succeeds",
  "indeterminate-operations":
    "record an operation as fail where it cannot have happened, or let the clients wait longer",
};

/** Prints the verdict of a file, how the file was interpreted, and commands for other interpretations than `asked`. */
function printResult(
  file: string,
  { verdict, assumed, advice, document }: JudgedDocument,
  asked: Asked,
  explain: boolean,
  terminal: Terminal,
): void {
  const [reason] = verdict.unknown;
  printVerdict(verdict, terminal, reason && (reason.advice ?? adviceForFiles[causeOf(reason)]));

  const { level, assumed: assumedOfLevel = [] } = isolationOf(verdict) ?? {};
  const onLevel = `The verdict and the exit code are about ${level}; --consistency asks for another level.`;
  const lines = [
    ...(level === undefined ? [] : folded("note", onLevel)),
    ...folded("assumed", describeAssumed(assumed).join(", ")),
    ...assumedOfLevel.flatMap((message) => folded("", message)),
    ...advice.flatMap(({ when, options }) => [
      ...folded("advice", `If ${when}:`),
      labelled("", checkCommand(file, { ...asked, ...options })),
    ]),
  ];
  for (const line of lines) terminal.out(line);

  if (explain) {
    printExplanation(verdict, () => document.operations, terminal);
    printStrength(verdict, terminal);
  }
  if (verdict.valid === false) terminal.out(labelled("next", checkCommand(file, asked, "report")));
}

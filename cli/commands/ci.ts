// minos ci: the test that a project runs on each change. It has up to four parts:
//
//   regressions            each failed run that was kept must pass now, and must still fail on its known-bad build,
//                          which is a version of the system that has the bug
//   canary                 Minos falsifies some answers, to prove that the test can fail
//   fixed seeds            the same simulated runs every time
//   seeds of this commit   new simulated runs, until the budget ends
import type { Command } from "commander";
import { UsageError } from "../../common/index.js";
import {
  checksOf,
  chosenRegressions,
  CiPageFile,
  ciRows,
  commitHere,
  defaultRegressions,
  performChecks,
  pointLatestAtFailure,
  readRegressions,
  resultsOfCi,
  seconds,
  SetupWarnings,
  summariseCi,
  withFiles,
  type CiResult,
  type Part,
} from "../../campaign/index.js";
import { makeResultsFolder, type ExitCode } from "../../run/index.js";
import type { Session } from "../cli.js";
import { registerRegressionCommands } from "./ci-regressions.js";
import { interruptible } from "../interrupt.js";
import { contextOption, durationOption, resultsOption } from "../options.js";
import { printRows } from "../rows.js";
import { addResultOptions } from "../result-files.js";
import type { Terminal } from "../terminal.js";

interface CiOptions {
  readonly regressions: string;
  readonly only?: string;
  /** In milliseconds. */
  readonly budget?: number;
  readonly allowUnknown?: string;
  readonly results: string;
}

export function registerCi(ci: Command, session: Session): void {
  ci.description(
    "Run your regressions, and fail if a bug has come back. A regression is a failed run that you have kept with `minos ci add`.\n\nIf the system has simulated regressions, Minos also simulates it with further seeds. It then makes a canary run too, in which it falsifies answers to prove that the test can fail.",
  )
    .option("--regressions <folder>", "The folder that holds the regressions.", defaultRegressions)
    .option("--only <name>", "Run only the regression with this name.")
    .addOption(
      durationOption(
        "--budget <duration>",
        "The time that the command may take. Minos skips and lists the checks that would not end in time, and spends any time that is left on new seeds, which it derives from the commit. With `minos ci add`, this is how long to measure the failure, and with `minos ci renew`, how long to search for each bug.",
      ),
    )
    .option(
      "--allow-unknown <percent>",
      "The percentage of runs that may end without a verdict before the command fails. (default: 0)",
    )
    .addOption(resultsOption())
    .addOption(contextOption())
    .action(async (options: CiOptions) => {
      session.exitCode = await performCi(options, session.terminal);
    });
  addResultOptions(ci, session.terminal);
  registerRegressionCommands(ci, session);
}

/** The parts that end by themselves. The part "seeds of this commit" is endless, and so runs only with a budget. */
const finiteParts: readonly Part[] = ["regressions", "canary", "fixed seeds"];

async function performCi(options: CiOptions, terminal: Terminal): Promise<ExitCode> {
  const { budget: budgetMs = null } = options;
  const allowedShare = parseAllowedUnknown(options.allowUnknown);
  const regressions = chosenRegressions(readRegressions(options.regressions), options.only);
  const allParts: readonly Part[] = budgetMs === null ? finiteParts : [...finiteParts, "seeds of this commit"];
  const parts: readonly Part[] = options.only === undefined ? allParts : ["regressions"];
  makeResultsFolder(options.results);

  const page = new CiPageFile(options.results);
  const warnings = new SetupWarnings();
  const results: CiResult[] = [];
  const notice = "ending the current runs (press Ctrl-C again to quit at once)";
  const summary = await interruptible(terminal, notice, async (signal) => {
    const onProgress = terminal.live ? terminal.status : terminal.err;
    const surroundings = { executable: process.argv[1] ?? "", resultsFolder: options.results, signal, onProgress };
    const checks = await checksOf({ regressions, parts, commit: await commitHere() }, surroundings);
    // After an interrupt, some checks have not been made, and count as unknown. So the allowed share of unknown results
    // is then 0. Otherwise an interrupted test could pass.
    const summarySoFar = () => summariseCi(results, signal.aborted ? 0 : allowedShare, warnings.list());

    page.follow(checks, summarySoFar);
    const performAll = () =>
      performChecks({
        checks,
        budgetMs,
        signal,
        onBegin: ({ name }) => terminal.status(`${name} …`),
        async onResult(result) {
          terminal.err(`${result.check.name}: ${result.outcome.kind} (${seconds(result.tookMs)})`);
          results.push(await withFiles(result, options.results, terminal.err));
        },
      });
    await warnings.gather(performAll).finally(() => page.stop());
    return summarySoFar();
  });

  const forTools = resultsOfCi(summary, page.path);
  printRows(ciRows(summary, page.path), terminal);
  terminal.document({ ...summary, lines: forTools.lines, page: page.path });
  terminal.results(forTools);
  page.finish(summary);
  pointLatestAtFailure(summary, options.results);
  return summary.exit_code;
}

/** Parses --allow-unknown into a share from 0 to 1. */
function parseAllowedUnknown(text = "0"): number {
  const percent = Number(text.replace(/%$/, ""));
  if (text === "" || !(percent >= 0 && percent <= 100))
    throw new UsageError(`--allow-unknown: "${text}" is not a percentage from 0 to 100`);
  return percent / 100;
}

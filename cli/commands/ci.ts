// minos ci: the test that a project runs on each change. It has up to four parts:
//
//   regressions            each failed run that was kept must pass now, and must still fail on its known-bad build,
//                          which is a version of the system that has the bug
//   canary                 Minos falsifies some answers, to prove that the test can fail
//   fixed seeds            the same simulated runs every time
//   seeds of this commit   new simulated runs, until the budget ends
import { join, relative, resolve } from "node:path";
import type { Command } from "commander";
import { fromHere, messageOf, UsageError } from "../../common/index.js";
import {
  rerunCommandOf,
  chosenRegressions,
  ciRows,
  commitHere,
  unknownShareOfCi,
  performChecks,
  readRegressions,
  resultsOfCi,
  SetupWarnings,
  checksOf,
  defaultRegressions,
  whyOf,
  type CiResult,
  type Part,
  type CheckResult,
  type Results,
} from "../../campaign/index.js";
import { exitCodes, makeResultsFolder, writeJson, type ExitCode } from "../../run/index.js";
import type { Session } from "../cli.js";
import { registerRegressionCommands } from "./ci-regressions.js";
import { interruptible } from "../interrupt.js";
import { contextOption, durationOption, resultsOption } from "../options.js";
import { printRows, warningRows } from "../rows.js";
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

  const warnings = new SetupWarnings();
  const notice = "ending the current runs (press Ctrl-C again to quit at once)";
  const { kept: results, allowed } = await interruptible(terminal, notice, async (signal) => {
    const onProgress = terminal.live ? terminal.status : terminal.err;
    const surroundings = { executable: process.argv[1] ?? "", resultsFolder: options.results, signal, onProgress };
    const checks = await checksOf({ regressions, parts, commit: await commitHere() }, surroundings);
    const performed = await warnings.gather(() =>
      performChecks({
        checks,
        budgetMs,
        signal,
        onBegin: ({ name }) => terminal.status(`${name} …`),
        onResult: ({ check, outcome, tookMs }) =>
          terminal.err(`${check.name}: ${outcome.kind} (${(tookMs / 1000).toFixed(1)} s)`),
      }),
    );

    const kept: CiResult[] = [];
    for (const result of performed) kept.push(await keepViolation(result, options.results, terminal));
    // After an interrupt, some checks have not been made, and count as unknown. So the allowed share of unknown results
    // is then 0. Otherwise an interrupted test could pass.
    return { kept, allowed: signal.aborted ? 0 : allowedShare };
  });

  const summary = resultsOfCi(results, allowed, warningRows(warnings));
  printRows(ciRows(results, allowed, warningRows(warnings)), terminal);
  terminal.document({ ...documentOf(results, summary, allowed), setup_warnings: warnings.list() });
  terminal.results(summary);
  return summary.exitCode;
}

/** Parses --allow-unknown into a share from 0 to 1. */
function parseAllowedUnknown(text = "0"): number {
  const percent = Number(text.replace(/%$/, ""));
  if (text === "" || !(percent >= 0 && percent <= 100))
    throw new UsageError(`--allow-unknown: "${text}" is not a percentage from 0 to 100`);
  return percent / 100;
}

/** Writes a violation's replay file, and stores the run with its report. */
async function keepViolation(result: CheckResult, resultsFolder: string, terminal: Terminal): Promise<CiResult> {
  const { check, outcome } = result;
  if (outcome.kind !== "violated") return { ...result, replayFile: null, reportFile: null };
  // Only a run that was made in memory becomes a replay file. A real run has written its report already.
  const { unstored, report = null } = outcome;
  if (unstored === undefined) return { ...result, replayFile: null, reportFile: report && fromHere(report) };

  const folder = join(resultsFolder, "ci");
  makeResultsFolder(folder);
  const replayFile = join(folder, `${check.name.toLowerCase().replaceAll(/[^a-z0-9]+/g, "-")}.replay.json`);
  writeJson(replayFile, unstored.replayFile());

  try {
    const reportFile = await unstored.store(replayFile, resultsFolder);
    return { ...result, replayFile, reportFile: relative(process.cwd(), reportFile) };
  } catch (error) {
    // The violation counts even without a report.
    terminal.err(`no report: ${messageOf(error)}`);
    return { ...result, replayFile, reportFile: null };
  }
}

function passedOf(exitCode: ExitCode): boolean | "unknown" {
  if (exitCode === exitCodes.valid) return true;
  return exitCode === exitCodes.violation ? false : "unknown";
}

/** The document of `--json`. `allowed` is the share of runs that may end without a verdict. */
function documentOf(results: readonly CiResult[], { exitCode, lines }: Results, allowed: number): object {
  return {
    passed: passedOf(exitCode),
    exit_code: exitCode,
    unknown: unknownShareOfCi(results, allowed),
    lines,
    checks: results.map((result) => {
      const { check, outcome, tookMs, replayFile, reportFile } = result;
      return {
        part: check.part,
        name: check.name,
        title: check.title,
        system: check.system,
        outcome: outcome.kind,
        why: whyOf(outcome),
        runs: "runs" in outcome ? (outcome.runs ?? 1) : 1,
        took_ms: Math.round(tookMs),
        again: rerunCommandOf(result),
        replay: replayFile === null ? null : resolve(replayFile),
        report: reportFile === null ? null : resolve(reportFile),
        violation:
          outcome.kind === "violated"
            ? { class: outcome.violation.class, fingerprint: outcome.violation.fingerprint }
            : null,
      };
    }),
  };
}

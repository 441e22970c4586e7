// minos report: builds the HTML report, or a picture, of a stored run or a recorded history.
import { existsSync, statSync } from "node:fs";
import { basename, dirname, resolve } from "node:path";
import type { Command } from "commander";
import { rebuildReport } from "../../campaign/index.js";
import { documentReport } from "../../plan/index.js";
import {
  makeFolder,
  runDirectoryAt,
  UsageError,
  writeText,
  type ExitCode,
  type RunDirectory,
} from "../../run/index.js";
import { processFolder } from "../../cluster/index.js";
import { formatEdn, holdsCobraLogs } from "../../history/index.js";
import { drawPicture, findChromium, writePng, writeReport, type ReportInput } from "../../reports/index.js";
import { checkFile } from "../check-file.js";
import type { Session } from "../cli.js";
import { endedBySignals } from "../interrupt.js";
import { judgeSettings, withJudgeOptions, type JudgeOptions } from "../judge-options.js";
import { outputOption } from "../options.js";

interface ReportOptions extends JudgeOptions {
  readonly html?: string;
  readonly svg?: string;
  readonly png?: string;
  readonly edn?: string;
}

const help = `
A recorded history is judged as by minos check, with the same options. Its page is written to the current folder.
The page shows only what the file holds: it may lack nodes, faults and times.`;

export function registerReport(program: Command, session: Session): void {
  const command = program
    .command("report")
    .summary("write the report of a run, as a page or a picture")
    .description("build the HTML report of a stored run or a recorded history, or a picture of it")
    .argument("[history]", "a run's directory, or any history that minos check reads", "store/latest")
    .addOption(
      outputOption(
        "--html <file>",
        "where to write the page of a recorded history (default: the history's name with .html)",
      ),
    )
    .addOption(
      outputOption(
        "--svg <file>",
        "write a picture as SVG: verdict, counterexample, timeline, and the command that repeats the run",
      ),
    )
    .addOption(
      outputOption(
        "--png <file>",
        "write this picture as PNG; needs Chromium or Chrome on PATH, or its path in MINOS_CHROMIUM",
      ),
    )
    .addOption(
      outputOption("--edn <file>", "write the history as Jepsen's history.edn, which a long run does not write itself"),
    );
  withJudgeOptions(command)
    .addHelpText("after", help)
    .action(async (path: string, options: ReportOptions) => {
      const { terminal } = session;
      if (options.png !== undefined && findChromium() === null)
        throw new UsageError(
          "--png needs Chromium or Chrome: there is none on PATH and none named by MINOS_CHROMIUM",
          "--svg needs no browser",
        );
      const run = runAt(path);
      const built = await endedBySignals(() =>
        run === null ? reportFile(path, options) : { input: rebuildReport(run), page: run.reportFile },
      );
      if ("error" in built) {
        terminal.err(`${path}: ${built.error}`);
        terminal.document({ file: path, error: built.error });
        session.exitCode = built.exitCode;
        return;
      }
      const { input, page } = built;
      const judgedAgain = "judgedAgain" in input && input.judgedAgain;
      if (judgedAgain) terminal.err(input.verdict.summary);
      terminal.out(page);
      const pictures = [options.svg, options.png].filter((file) => file !== undefined).map((file) => resolve(file));
      if (pictures.length > 0) {
        const picture = await endedBySignals(() => drawPicture(input));
        for (const file of pictures) makeFolder(dirname(file));
        if (options.svg !== undefined) writeText(resolve(options.svg), picture.svg);
        if (options.png !== undefined) await writePng(resolve(options.png), picture, processFolder());
        for (const file of pictures) terminal.out(file);
      }
      if (options.edn !== undefined) {
        makeFolder(dirname(resolve(options.edn)));
        const isOfRun = input.events[0]?.type === "header";
        writeText(resolve(options.edn), formatEdn(input.events, !isOfRun || input.verdict.valid));
        terminal.out(resolve(options.edn));
      }
      const { valid, summary } = input.verdict;
      terminal.document({ report: page, pictures, valid, summary, judged_again: judgedAgain });
    });
}

/** Finds a stored run by its folder or history file; null for other files. Throws UsageError. */
function runAt(path: string): RunDirectory | null {
  const found = statSync(path, { throwIfNoEntry: false });
  if (found === undefined) throw new UsageError(`there is no ${path}`, "give a run's directory or a history's file");
  const directory = runDirectoryAt(found.isDirectory() ? path : dirname(path));
  const isRecord = found.isDirectory() || resolve(path) === directory.historyFile;
  if (isRecord && [directory.planFile, directory.verdictFile].some((file) => existsSync(file))) return directory;
  if (!found.isDirectory() || holdsCobraLogs(path)) return null;
  throw new UsageError(`${path} is not a run: it has no plan.json`, "give a folder below store/, or a file");
}

type Built =
  | { readonly input: ReportInput; readonly page: string }
  | { readonly error: string; readonly exitCode: ExitCode };

function reportFile(file: string, options: ReportOptions): Built {
  const settings = judgeSettings(options);
  const { judged, error, exitCode } = checkFile(file, settings, () => undefined);
  if (judged === null) return { error, exitCode };
  const page = resolve(options.html ?? `${basename(file)}.html`);
  const input = documentReport(file, settings.reading, judged);
  writeReport(page, input);
  return { input, page };
}

// minos report: builds the HTML report, or a picture, of a stored run or a recorded history.
import { existsSync, statSync } from "node:fs";
import { basename, dirname, relative, resolve } from "node:path";
import type { Command } from "commander";
import { rebuildReport } from "../../campaign/index.js";
import { documentReport } from "../../plan/index.js";
import { UsageError } from "../../common/index.js";
import { makeFolder, readStoredPlan, runDirectoryAt, writeText } from "../../run/index.js";
import { processFolder } from "../../cluster/index.js";
import { ednPieces, holdsCobraLogs } from "../../history/index.js";
import { drawPicture, findChromium, writePng, writeReport } from "../../reports/index.js";
import { checkFile } from "../check-file.js";
import type { Session } from "../cli.js";
import { endedBySignals } from "../interrupt.js";
import { writeIssue } from "../issue.js";
import { judgeSettings, withJudgeOptions, type JudgeOptions } from "../judge-options.js";
import { outputOption } from "../options.js";

/** The options that name a file to write. */
const outputs = {
  html: "where to write the page of a recorded history (default: the history's name with .html)",
  svg: "write a picture as SVG: verdict, counterexample, timeline, and the command that repeats the run",
  png: "write this picture as PNG; needs Chromium or Chrome on PATH, or its path in MINOS_CHROMIUM",
  edn: "write the history as Jepsen's history.edn, which a long run does not write itself",
};

type ReportOptions = JudgeOptions & Partial<Record<keyof typeof outputs, string>> & { readonly issue?: true };

const help = `
A recorded history is judged as by minos check, with the same options. Its page is written to the current folder.
The page shows only what the file holds: it may lack nodes, faults and times.`;

export function registerReport(command: Command, session: Session): void {
  command
    .description("build the HTML report of a stored run or a recorded history, or a picture of it")
    .argument("[history]", "a run's directory, or any history that minos check reads", "store/latest")
    .option("--issue", "write a violation as Markdown for a bug report, and an archive that repeats it");
  for (const [name, meaning] of Object.entries(outputs)) command.addOption(outputOption(`--${name} <file>`, meaning));
  withJudgeOptions(command)
    .addHelpText("after", help)
    .action(async (path: string, options: ReportOptions) => {
      const { terminal } = session;
      const lacking = "--png needs Chromium or Chrome: there is none on PATH and none named by MINOS_CHROMIUM";
      if (options.png !== undefined && findChromium() === null) throw new UsageError(lacking, "--svg needs no browser");
      const run = runAt(path);
      const built = await endedBySignals(() =>
        run === null ? reportFile(path, options) : { input: rebuildReport(run), page: run.reportFile },
      );
      if (built.input === null) {
        terminal.err(`${path}: ${built.error}`);
        terminal.document({ file: path, error: built.error });
        session.exitCode = built.exitCode;
        return;
      }
      const { input, page } = built;
      const { valid, summary } = input.verdict;
      const judgedAgain = "judgedAgain" in input && input.judgedAgain;
      if (judgedAgain) terminal.err(summary);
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
        const file = resolve(options.edn);
        const isOfRun = input.events.at(0)?.type === "header";
        makeFolder(dirname(file));
        writeText(file, ednPieces(input.events, !isOfRun || valid));
        terminal.out(file);
      }
      const subject = run === null ? relative(".", path) : readStoredPlan(run);
      const issue = options.issue && (await writeIssue(input, page, subject, judgeSettings(options).reading, terminal));
      terminal.document({ report: page, pictures, issue, valid, summary, judged_again: judgedAgain });
    });
}

/** Finds a stored run by its folder or history file; null for other files. Throws UsageError. */
function runAt(path: string) {
  if (path === "-") return null;
  const found = statSync(path, { throwIfNoEntry: false });
  if (found === undefined) throw new UsageError(`there is no ${path}`, "give a run's directory or a history's file");
  if (path.endsWith("replay.json")) throw new UsageError(`${path} is no run yet`, `first run: minos replay ${path}`);
  const directory = runDirectoryAt(found.isDirectory() ? path : dirname(path));
  const isRecord = found.isDirectory() || resolve(path) === directory.historyFile;
  if (isRecord && [directory.planFile, directory.verdictFile].some((file) => existsSync(file))) return directory;
  if (!found.isDirectory() || holdsCobraLogs(path)) return null;
  throw new UsageError(`${path} is not a run: it has no plan.json`, "give a folder below store/, or a file");
}

function reportFile(file: string, options: ReportOptions) {
  const settings = judgeSettings(options);
  const { judged, error, exitCode } = checkFile(file, settings, () => undefined);
  if (judged === null) return { input: null, error, exitCode };
  const page = resolve(options.html ?? `${file === "-" ? "history" : basename(file)}.html`);
  const input = documentReport(file, settings.reading, judged);
  writeReport(page, input);
  return { input, page };
}

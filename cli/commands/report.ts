// minos report: builds the HTML report of a stored run, or of a history that any tool has recorded. Options add a
// picture of it, the history in Jepsen's format, or a bug report (../issue.ts). A folder of many runs gets one page
// for all of them (../report-results.ts).
import { existsSync, statSync } from "node:fs";
import { basename, dirname, relative, resolve } from "node:path";
import type { Command } from "commander";
import { rebuildReport } from "../../campaign/index.js";
import { documentReport, isHistoryFolder } from "../../plan/index.js";
import { UsageError } from "../../common/index.js";
import { makeFolder, readStoredPlan, runDirectoryAt, writeText, type RunDirectory } from "../../run/index.js";
import { processFolder } from "../../cluster/index.js";
import { drawPicture, findChromium, writePng, writeReport, type ReportInput } from "../../reports/index.js";
import { checkFile } from "../check-file.js";
import type { Session } from "../cli.js";
import { endedBySignals } from "../interrupt.js";
import { writeIssue } from "../issue.js";
import { judgeSettings, withJudgeOptions, type JudgeOptions, type JudgeSettings } from "../judge-options.js";
import { outputOption } from "../options.js";
import { reportResults } from "../report-results.js";
import type { Terminal } from "../terminal.js";
import { ednWriter } from "../../history/index.js";
import { refuseOptionsBut } from "../unused-options.js";

/** The options that name a file to write. */
const outputs = {
  html: "Write the page to this path. (default: report.html in the folder of a run, the history's name with .html in the current folder, or runs.html in the folder of results)",
  svg: "Write a picture as SVG. It shows the verdict, the operations that contradict each other, a timeline, and the command that repeats the run.",
  png: "Write the same picture as PNG. This needs Chromium or Chrome on PATH, or its path in MINOS_CHROMIUM.",
  edn: "Write the history in the format of Jepsen's history.edn. A long run does not write that file by itself.",
};

const optionsOfOneRun = [...Object.keys(outputs), "issue", "include"];

interface ReportOptions extends JudgeOptions, Partial<Record<keyof typeof outputs, string>> {
  readonly issue?: true;
  readonly include?: readonly string[];
}

export function registerReport(command: Command, session: Session): void {
  command
    .description(
      "Build the report of a stored run or of a history file, as an HTML page or as a picture. For the results folder, Minos writes one page that lists its runs and groups their finds.\n\nMinos judges a history file as `minos check` does, and takes the same options for it. The page can show only what the file holds, so it may lack nodes, faults and times.",
    )
    .argument(
      "[history]",
      "The folder of a run, a folder of results, or any history file that `minos check` reads.",
      "results/latest",
    )
    .option(
      "--issue",
      "Write a bug report about the violation in Markdown, and an archive with which its reader can repeat the run.",
    )
    .option(
      "--include <name>",
      "With --issue, add a file that Minos has left out, or the real value of a variable that it has replaced. Repeat the option for several.",
      (name: string, earlier: readonly string[] | undefined) => [...(earlier ?? []), name],
    );
  for (const [name, meaning] of Object.entries(outputs)) command.addOption(outputOption(`--${name} <file>`, meaning));
  withJudgeOptions(command).action((path: string) => performReport(path, command, session));
}

async function performReport(path: string, command: Command, session: Session): Promise<void> {
  const options = command.opts<ReportOptions>();
  const { terminal } = session;
  if (options.png !== undefined && findChromium() === null) {
    const message = "--png needs Chromium or Chrome, and Minos found neither on PATH or in MINOS_CHROMIUM";
    throw new UsageError(message, "install one of them, or use --svg, which needs no browser");
  }

  if (options.include !== undefined && options.issue === undefined)
    throw new UsageError("--include applies only to a bug report", "add --issue");

  const run = runAt(path);
  if (run === null && isFolderOfResults(path)) {
    const situation = `on ${path}, which is not a single run`;
    refuseOptionsBut(command, ["html"], situation, "name a run, such as results/latest");
    reportResults(path, options.html, terminal);
    return;
  }

  if (run !== null)
    refuseOptionsBut(
      command,
      optionsOfOneRun,
      "on a stored run, which has its verdict",
      "to judge it in another way, use minos check",
    );

  const settings = await judgeSettings(options);
  const built = await endedBySignals(() =>
    run === null ? reportFile(path, settings, options.html) : reportRun(run, options.html),
  );
  if (built.input === null) {
    terminal.err(`${path}: ${built.error}`);
    terminal.document({ file: path, error: built.error });
    session.exitCode = built.exitCode;
    return;
  }

  const { input, page } = built;
  const { valid, summary } = input.verdict;
  // If a stored run had no verdict, as after a kill, it has only just been judged. So its verdict is news to the user.
  const judgedAgain = "judgedAgain" in input && input.judgedAgain;
  if (judgedAgain) terminal.err(summary);
  terminal.out(page);

  // The bug report comes first, because Minos then learns of further values that a picture must not show.
  const subject = run === null ? relative(".", path) : readStoredPlan(run);
  const issueOptions = { subject, asked: settings.reading, included: options.include ?? [] };
  const issue = options.issue && (await writeIssue(input, page, issueOptions, terminal));

  const pictures = await writePictures(input, options, terminal);
  if (options.edn !== undefined) writeEdn(input, resolve(options.edn), terminal);
  terminal.document({ report: page, pictures, issue, valid, summary, judged_again: judgedAgain });
}

/** Writes the files of --svg and --png, and returns their paths. */
async function writePictures(input: ReportInput, { svg, png }: ReportOptions, terminal: Terminal): Promise<string[]> {
  const files = [svg, png].filter((file) => file !== undefined).map((file) => resolve(file));
  if (files.length === 0) return files;

  const picture = await endedBySignals(() => drawPicture(input));
  for (const file of files) makeFolder(dirname(file));
  if (svg !== undefined) writeText(resolve(svg), picture.svg);
  if (png !== undefined) await writePng(resolve(png), picture, processFolder());

  for (const file of files) terminal.out(file);
  return files;
}

function writeEdn({ events, verdict }: ReportInput, file: string, terminal: Terminal): void {
  const ednPieces = ednWriter();
  if (ednPieces === undefined) throw new UsageError("--edn needs the extension formats, which is not installed");

  // Only the history of a Minos run has a header. If such a run was not valid, the EDN file notes its verdict. Passing
  // true leaves that note out, as is right for the history of another tool.
  const isOfRun = events.at(0)?.type === "header";
  makeFolder(dirname(file));
  writeText(file, ednPieces(events, isOfRun ? verdict.valid : true));
  terminal.out(file);
}

/** Finds a stored run by its folder or history file; null for other files and folders. Throws UsageError. */
function runAt(path: string) {
  if (path === "-") return null;
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats === undefined)
    throw new UsageError(
      `${path} does not exist`,
      "give the folder of a run, such as results/latest, or a history file",
    );
  if (path.endsWith("replay.json"))
    throw new UsageError(
      `${path} is a replay file, and a report needs a stored run`,
      `make that run first: minos replay ${path}`,
    );

  const directory = runDirectoryAt(stats.isDirectory() ? path : dirname(path));
  const isOwnHistory = stats.isDirectory() || resolve(path) === directory.historyFile;
  if (isOwnHistory && [directory.planFile, directory.verdictFile].some((file) => existsSync(file))) return directory;
  return null;
}

/** The history of another tool may be a folder too. */
const isFolderOfResults = (path: string): boolean =>
  path !== "-" && statSync(path).isDirectory() && !isHistoryFolder(path);

function reportRun(run: RunDirectory, html = run.reportFile) {
  const page = resolve(html);
  return { input: rebuildReport(run, page), page };
}

/** Judges a recorded history, and writes its page. If the file cannot be judged, `input` is null. */
function reportFile(file: string, settings: JudgeSettings, html: string | undefined) {
  const { judged, error, exitCode } = checkFile(file, settings, () => undefined);
  if (judged === null) return { input: null, error, exitCode };

  const page = resolve(html ?? `${file === "-" ? "history" : basename(file)}.html`);
  const input = documentReport(file, settings.reading, judged);
  writeReport(page, input);
  return { input, page };
}

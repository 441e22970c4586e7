// Finds the history files that `minos check` is given, and reads and judges each of them.
// `minos report` judges a recorded history in the same way.
import { statSync, readdirSync, realpathSync } from "node:fs";
import { join } from "node:path";
import {
  judgeDocument,
  isHistoryFolder,
  ofAllFormats,
  readAnyFormat,
  readOtherFormat,
  type JudgedDocument,
} from "../plan/index.js";
import { UsageError, messageOf, plainMessageOf, plural } from "../common/index.js";
import { exitCodeOf, exitCodes, moduleErrorOf, type ExitCode } from "../run/index.js";
import {
  InputTooLarge,
  InputTooSlow,
  MalformedHistory,
  openSource,
  OutOfMemory,
  readWithin,
} from "../history/index.js";
import type { JudgeSettings } from "./judge-options.js";

/** The result for one file. `judged` is null if the file is not a readable history. */
export type Checked = { readonly file: string; readonly exitCode: ExitCode } & (
  | { readonly judged: JudgedDocument; readonly error: null }
  | { readonly judged: null; readonly error: string }
);

/**
 * Reads and judges one file. `onStatus` gets texts about the progress. Errors become part of the result, so that one
 * bad file does not hide the results of the others.
 */
export function checkFile(file: string, settings: JudgeSettings, onStatus: (status: string) => void): Checked {
  onStatus(`reading ${file}`);
  try {
    // Reading and judging share one time limit.
    const { timeMs } = settings.budget;
    const deadlineMs = performance.now() + timeMs;
    const document = readWithin(timeMs, () => readDocument(file, settings, onStatus), settings.historyMb);
    if (document instanceof Error) return { file, judged: null, error: document.message, exitCode: exitCodes.unknown };

    const size = "judge" in document ? document.size : plural(document.packed.length, "operation");
    const status = `judging ${file}: ${size}`;
    onStatus(status);

    // A configuration is one state of the search for a linearization. The number of visited configurations is printed,
    // so that the user sees the search advance.
    let visited = 0;
    const onVisited = (configurations: number): void => {
      visited += configurations;
      onStatus(`${status}, ${visited} configurations visited`);
    };
    const budget = { ...settings.budget, timeMs: Math.max(1, deadlineMs - performance.now()), onVisited };
    const { reading: asked, ownModel, corruptions = {}, omitsFigures = false } = settings;
    const options = { asked, ownModel, corruptions, omitsFigures, budget };

    const judged = "judge" in document ? document.judge(options) : judgeDocument(document, options);
    return { file, judged, error: null, exitCode: exitCodeOf(judged.verdict) };
  } catch (error) {
    return { file, judged: null, ...describeError(error) };
  }
}

/**
 * Turns an error into a message and an exit code. A history that is malformed, or takes too much time or memory, is
 * unknown, and so is one on which the user's model throws. A file that is too large or cannot be read is a mistake of usage. Any other error is a crash of Minos.
 */
function describeError(error: unknown): { readonly error: string; readonly exitCode: ExitCode } {
  const moduleError = moduleErrorOf(error);
  if (moduleError !== null) return { error: moduleError.message, exitCode: exitCodes.unknown };
  if (error instanceof InputTooSlow)
    return { error: `${error.message}; allow more with --checker-time`, exitCode: exitCodes.unknown };
  if (error instanceof MalformedHistory || error instanceof OutOfMemory)
    return { error: error.message, exitCode: exitCodes.unknown };

  const isFileError = error instanceof InputTooLarge || (error instanceof Error && "syscall" in error);
  if (!isFileError) return { error: `Minos failed: ${messageOf(error)}`, exitCode: exitCodes.crash };

  // Some inputs are copied to a temporary folder before they are read.
  if ("syscall" in error && error.syscall === "mkdtemp")
    return { error: `${error.message}; set TMPDIR to a folder that can be written`, exitCode: exitCodes.usage };
  return { error: `cannot be read: ${plainMessageOf(error)}`, exitCode: exitCodes.usage };
}

/** Reads the history in a file or a folder. */
function readDocument(file: string, { reading }: JudgeSettings, onStatus: (status: string) => void) {
  const onRead = (bytes: number, size: number | null): void => {
    const progress = size === null ? `${Math.floor(bytes / 2 ** 20)} MiB` : `${Math.floor((100 * bytes) / size)} %`;
    onStatus(`reading ${file}: ${progress}`);
  };

  const ofFolder = isDirectory(file) ? readOtherFormat(file, reading) : null;
  return ofFolder ?? readAnyFormat(openSource(file, onRead), reading);
}

/** How many levels of subfolders are searched for histories. */
const maxDepth = 8;
const maxFiles = 10_000;

/** Expands folders into their histories, sorted by name, and lists each once. Throws UsageError for an empty folder. */
export function historyFiles(paths: readonly string[]): readonly string[] {
  const found = new Map<string, string>();
  for (const path of paths) {
    const files = isDirectory(path) ? filesIn(path, 0) : [path];
    if (files.length === 0)
      throw new UsageError(
        `${path} holds no history file`,
        `Minos looks for files named ${ofAllFormats("fileNamesOfRun").join(", ")} and *${ofAllFormats("endings").join(", *")}`,
      );

    for (const file of files) {
      const key = realPathOf(file);
      if (!found.has(key)) found.set(key, file);
    }
    if (found.size > maxFiles)
      throw new UsageError(
        `the folders hold more than ${maxFiles} histories, which is the most that one command checks`,
        "name fewer folders",
      );
  }
  return [...found.values()];
}

function isDirectory(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false;
}

/** Resolves links such as results/latest. The path of a missing file is kept, so that `checkFile` reports the file. */
function realPathOf(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    return path;
  }
}

/** The histories below a folder. Cobra stores one history as a folder of logs, which then counts as one file. */
function filesIn(folder: string, depth: number): readonly string[] {
  const names = readdirSync(folder).sort();
  // In the folder of a run, several files hold the same history. The first that exists is used, gzipped or not.
  const historyOfRun = ofAllFormats("fileNamesOfRun")
    .flatMap((name) => [name, `${name}.gz`])
    .find((name) => names.includes(name));
  if (historyOfRun !== undefined) return [join(folder, historyOfRun)];
  if (isHistoryFolder(folder)) return [folder];

  return names.flatMap((name) => {
    const path = join(folder, name);
    if (isDirectory(path)) return depth < maxDepth ? filesIn(path, depth + 1) : [];
    return ofAllFormats("endings").some((ending) => name.replace(/\.gz$/, "").endsWith(ending)) ? [path] : [];
  });
}

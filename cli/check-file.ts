// Finds the recorded histories for `minos check`, and takes each from its file to its verdict.
import { statSync, readdirSync, realpathSync } from "node:fs";
import { join } from "node:path";
import { judgeDocument, judgeTransactionDocument, type JudgedDocument } from "../plan/index.js";
import { UsageError, messageOf } from "../common/index.js";
import { exitCodeOf, exitCodes, type ExitCode } from "../run/index.js";
import {
  InputTooLarge,
  InputTooSlow,
  MalformedHistory,
  openSource,
  OutOfMemory,
  readHistory,
  readTransactions,
  readWithin,
  holdsCobraLogs,
} from "../history/index.js";
import type { JudgeSettings } from "./judge-options.js";

/** The result for one file. `judged` is null if the file is not a readable history. */
export type Checked = { readonly file: string; readonly exitCode: ExitCode } & (
  | { readonly judged: JudgedDocument; readonly error: null }
  | { readonly judged: null; readonly error: string }
);

/** Judges one file. Never throws, so that one bad file does not hide the others' results. */
export function checkFile(file: string, settings: JudgeSettings, onStatus: (doing: string) => void): Checked {
  const failed = (error: string, exitCode: ExitCode): Checked => ({ file, judged: null, error, exitCode });
  onStatus(`reading ${file}`);
  try {
    const { timeMs } = settings.budget;
    const deadlineMs = performance.now() + timeMs;
    const document = readWithin(timeMs, () => read(file, settings, onStatus), settings.historyMb);
    // Nothing could be judged, so nothing is known of the system.
    if (document instanceof Error) return failed(document.message, exitCodes.unknown);
    const size =
      "history" in document ? `${document.history.count} transactions` : `${document.packed.length} operations`;
    const doing = `judging ${file}: ${size}`;
    onStatus(doing);
    let visited = 0;
    const budget = { ...settings.budget, timeMs: Math.max(1, deadlineMs - performance.now()) };
    const onVisited = (configurations: number): void => {
      visited += configurations;
      onStatus(`${doing}, ${visited} configurations visited`);
    };
    const { reading: asked, corruptions = {} } = settings;
    const how = { asked, corruptions, budget: { ...budget, onVisited } };
    const judged = "history" in document ? judgeTransactionDocument(document, how) : judgeDocument(document, how);
    return { file, judged, error: null, exitCode: exitCodeOf(judged.verdict) };
  } catch (error) {
    if (error instanceof InputTooSlow)
      return failed(`${error.message}; allow more with --checker-time`, exitCodes.unknown);
    if (error instanceof MalformedHistory || error instanceof OutOfMemory)
      return failed(error.message, exitCodes.unknown);
    const isOfFile = error instanceof InputTooLarge || (error instanceof Error && "syscall" in error);
    const isOfCopy = isOfFile && "syscall" in error && error.syscall === "mkdtemp";
    if (isOfCopy) return failed(`${error.message}; set TMPDIR to a folder that can be written`, exitCodes.usage);
    if (isOfFile) return failed(`cannot be read: ${error.message}`, exitCodes.usage);
    return failed(`Minos failed: ${messageOf(error)}`, exitCodes.crash);
  }
}

function read(file: string, { reading }: JudgeSettings, onStatus: (doing: string) => void) {
  const onRead = (bytes: number, size: number | null): void =>
    onStatus(
      `reading ${file}: ${size === null ? `${Math.floor(bytes / 2 ** 20)} MiB` : `${Math.floor((100 * bytes) / size)} %`}`,
    );
  const folder = isDirectory(file) ? readTransactions(file, reading) : null;
  if (folder !== null) return folder;
  const source = openSource(file, onRead);
  return readTransactions(source, reading) ?? readHistory(source, reading);
}

/** These files of a run hold the same history. The first one that exists is used, packed or not. */
const records = ["history.jsonl", "history.edn", "history.txt", "jepsen.log"] as const;
const endings = [".jsonl", ".edn", ".log", ".txt", ".bincode"] as const;
const maxDepth = 8;
const maxFiles = 10_000;

/** Lists each history once, sorted by name within a folder. Throws UsageError if one has none. */
export function historyFiles(paths: readonly string[]): readonly string[] {
  const found = new Map<string, string>();
  for (const path of paths) {
    const own = isDirectory(path) ? filesIn(path, 0) : [path];
    if (own.length === 0)
      throw new UsageError(`${path} holds no history`, `looked for ${records.join(", ")} and *${endings.join(", *")}`);
    for (const file of own) {
      const key = identity(file);
      if (!found.has(key)) found.set(key, file);
    }
    if (found.size > maxFiles) throw new UsageError(`more than ${maxFiles} histories`, "name fewer folders");
  }
  return [...found.values()];
}

function isDirectory(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false;
}

/** Resolves links such as store/latest. A missing file is reported later. */
function identity(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    return path;
  }
}

function filesIn(folder: string, depth: number): readonly string[] {
  const names = readdirSync(folder).sort();
  const record = records.flatMap((name) => [name, `${name}.gz`]).find((name) => names.includes(name));
  if (record !== undefined) return [join(folder, record)];
  if (holdsCobraLogs(folder)) return [folder];
  return names.flatMap((name) => {
    const path = join(folder, name);
    if (isDirectory(path)) return depth < maxDepth ? filesIn(path, depth + 1) : [];
    return endings.some((ending) => name.replace(/\.gz$/, "").endsWith(ending)) ? [path] : [];
  });
}

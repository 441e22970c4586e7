// Each run has a directory `store/<name>/<UTC timestamp>`. `store/latest` links to the newest.
import {
  accessSync,
  constants,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  unlinkSync,
} from "node:fs";
import { dirname, join, relative, resolve, normalize, sep } from "node:path";
import { rm } from "node:fs/promises";
import * as v from "valibot";
import { isNodeName, namesIn, type NodeName } from "../../cluster/index.js";
import { draftOf, messageOf, writeAtomically, UsageError, orUsageError } from "../../common/index.js";
import { maskedValue, maxBytesOf, readBounded } from "../../history/index.js";
import { DamagedFile, orDamage, readStoredText, parsedJson } from "./damage.js";

/** The files of one run's directory. */
export type RunDirectory = Readonly<ReturnType<typeof runDirectoryAt>>;

export function runDirectoryAt(path: string) {
  const absolute = resolve(path);
  return {
    path: absolute,
    planFile: join(absolute, "plan.json"),
    environmentFile: join(absolute, "environment.json"),
    historyFile: join(absolute, "history.jsonl"),
    ednFile: join(absolute, "history.edn"),
    faultsFile: join(absolute, "faults.jsonl"),
    machineFile: join(absolute, "machine.json"),
    verdictFile: join(absolute, "verdict.json"),
    reportFile: join(absolute, "report.html"),
    /** Only simulated runs and programs have one. */
    traceFile: join(absolute, "trace.jsonl"),
  };
}

/** The run in a folder that the user named. Throws UsageError if it has no history. */
export function runWithHistoryAt(path: string): RunDirectory {
  const directory = runDirectoryAt(path);
  if (existsSync(directory.historyFile)) return directory;
  throw new UsageError(`${path} is not a run: it has no history.jsonl`, "give a folder below store/");
}

/** `20261122T194530.123Z`: sorts by time and is a file name everywhere. */
export const timestampName = (date: Date): string => date.toISOString().replaceAll(/[-:]/g, "");

/** `20261122T194530.123Z`, and `…Z-2` for a second one of the same moment. */
const stampPattern = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)\.(\d{3})Z(?:-\d+)?$/;

export function timeOfStamp(name: string): number | null {
  const iso = name.replace(stampPattern, "$1-$2-$3T$4:$5:$6.$7Z");
  const ms = Date.parse(iso);
  return iso === name || Number.isNaN(ms) ? null : ms;
}

/** Like `mkdir -p`. Recursive `mkdirSync` hangs below folders such as /proc. */
export function makeFolder(path: string): void {
  if (existsSync(path)) return;
  makeFolder(dirname(path));
  try {
    mkdirSync(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
  }
}

/** Makes the results folder or a folder in it. Throws UsageError if the user cannot write there. */
export function makeResultsFolder(path: string): void {
  try {
    makeFolder(path);
    // The dot refuses a file.
    accessSync(`${path}/.`, constants.W_OK);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOSPC" || code === "EDQUOT") throw error;
    throw new UsageError(
      `the results folder cannot be written: ${messageOf(error)}`,
      "name another folder with --results",
    );
  }
}

/** Makes a fresh directory; two runs that start in the same millisecond get two directories. */
export function createRunDirectory(resultsFolder: string, name: string, startedAt: Date): RunDirectory {
  const parent = join(resolve(resultsFolder), name);
  makeResultsFolder(parent);
  const stamp = timestampName(startedAt);
  for (let attempt = 0; attempt < 1000; attempt++) {
    const path = join(parent, attempt === 0 ? stamp : `${stamp}-${attempt + 1}`);
    try {
      mkdirSync(path);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "EEXIST") continue;
      throw error;
    }
    pointLatestAt(resolve(resultsFolder), path);
    return runDirectoryAt(path);
  }
  throw new Error(`no free run directory under ${parent}`);
}

/** Replaces the link, atomically where possible, for concurrent campaigns. Does nothing without links. */
function pointLatestAt(resultsFolder: string, path: string): void {
  const temporary = draftOf(join(resultsFolder, ".latest"));
  const link = join(resultsFolder, "latest");
  try {
    if (process.platform === "win32") {
      // There a symlink needs a privilege, and no rename replaces a link to a folder.
      if (lstatSync(link, { throwIfNoEntry: false })?.isSymbolicLink() === true) unlinkSync(link);
      return symlinkSync(path, link, "junction");
    }
    symlinkSync(relative(resultsFolder, path), temporary);
    renameSync(temporary, link);
  } catch {
    if (existsSync(temporary)) rmSync(temporary, { force: true });
  }
}

/** Throws UsageError that names the file. */
export const readJson = (path: string, maxBytes = maxBytesOf.document): unknown =>
  orUsageError(`${path} cannot be read`, () => JSON.parse(readBounded(path, maxBytes).toString()));

/** Reads the lines of a JSON Lines file that fit the schema. An unreadable file has none. */
export function readJsonLines(path: string, schema: v.GenericSchema = v.unknown()): readonly unknown[] {
  const text = orDamage(() => readStoredText(path));
  if (text instanceof DamagedFile) return [];
  const values = text.split("\n").map(parsedJson);
  return values.filter((value) => value !== undefined && v.is(schema, value));
}

export const jsonLines = (values: readonly unknown[]): string =>
  values.map((value) => `${JSON.stringify(value)}\n`).join("");

/** Writes JSON as `writeAtomically` does, with its secrets masked. */
export function writeJson(path: string, value: unknown, how: { readonly durable?: boolean } = {}): void {
  writeAtomically(path, `${JSON.stringify(maskedValue(value), null, 2)}\n`, how);
}

export { writeAtomically as writeText };

/** The names of the subfolders, without links. A missing folder has none. */
export function foldersIn(path: string): readonly string[] {
  if (!existsSync(path)) return [];
  return readdirSync(path, { withFileTypes: true }).flatMap((entry) => (entry.isDirectory() ? entry.name : []));
}

/** The nodes that have a folder in the run, by name, with n2 before n10. */
export function storedNodes({ path }: RunDirectory): readonly NodeName[] {
  const nodes = foldersIn(join(path, "nodes")).filter(isNodeName);
  return nodes.toSorted((one, other) => one.localeCompare(other, "en", { numeric: true }));
}

/**
 * Removes the nodes' data from a run's folder, except what holds the files to keep. A valid run needs no evidence
 * on disk, and three idle members of etcd alone take 370 MB.
 */
export async function trimData(runFolder: string, filesToKeep: readonly string[]): Promise<void> {
  const kept = new Set(filesToKeep.map((path) => normalize(path).split(sep)[0]));
  if (kept.has(".")) return;
  const folders = namesIn(join(runFolder, "nodes")).map((node) => join(runFolder, "nodes", node, "data"));
  const paths = folders.flatMap((data) => namesIn(data).flatMap((name) => (kept.has(name) ? [] : join(data, name))));
  // A file that cannot be removed only costs space, so it must not cost the verdict.
  await Promise.allSettled(paths.map((path) => rm(path, { recursive: true })));
}

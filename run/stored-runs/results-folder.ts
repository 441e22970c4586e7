// The layout of the results folder, and helpers that read and write the files in it.
// Each run has a directory `results/<name>/<UTC timestamp>`, and the link `results/latest` leads to the newest.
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
  writeFileSync,
  type Dirent,
} from "node:fs";
import { dirname, join, relative, resolve, normalize, sep } from "node:path";
import { rm } from "node:fs/promises";
import * as v from "valibot";
import { assertNoMountIn, isNodeName, isOwnFolder, namesIn, readText, type NodeName } from "../../cluster/index.js";
import { draftOf, messageOf, orElse, writeAtomically, UsageError, orUsageError } from "../../common/index.js";
import { maskedValue, maxBytesOf, readBounded } from "../../history/index.js";
import { DamagedFile, orDamage, readStoredText, parsedJson } from "./damage.js";

/** The results folder of a command without `--results`. */
export const defaultResultsFolder = "results";

/** The absolute paths of one run's directory and of the files in it. The files need not exist. */
export interface RunDirectory {
  readonly path: string;
  readonly planFile: string;
  /** Describes the machine and Minos' version, and says where each option came from. */
  readonly environmentFile: string;
  readonly historyFile: string;
  /** The history in Jepsen's format. */
  readonly ednFile: string;
  /** The fault events of the history once more, so that they can be read without it. */
  readonly faultsFile: string;
  /** How busy the machine was during the run. */
  readonly machineFile: string;
  readonly verdictFile: string;
  readonly reportFile: string;
  /** The messages between nodes. Only simulated runs and Maelstrom programs have this file. */
  readonly traceFile: string;
  /** Only a run that was made from a replay file has one of its own, because `minos run` cannot follow its plan. */
  readonly replayFile: string;
}

export function runDirectoryAt(path: string): RunDirectory {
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
    traceFile: join(absolute, "trace.jsonl"),
    replayFile: join(absolute, "run.replay.json"),
  };
}

/** The run in a folder that the user named. Throws UsageError if it has no history. */
export function runWithHistoryAt(path: string): RunDirectory {
  const directory = runDirectoryAt(path);
  if (existsSync(directory.historyFile)) return directory;
  if (!existsSync(path))
    throw new UsageError(`${path} does not exist`, "give the folder of a stored run, or make one with: minos run");
  throw new UsageError(
    `${path} is not a run: it has no history.jsonl`,
    "give the folder of a single run, such as results/latest",
  );
}

/**
 * A folder's name for a time, such as `20261122T194530.123Z`. Such names sort by time, and are valid on every system.
 */
export const timestampName = (date: Date): string => date.toISOString().replaceAll(/[-:]/g, "");

/** Matches `20261122T194530.123Z`, and `…Z-2` for a second run of the same millisecond. */
const stampPattern = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)\.(\d{3})Z(?:-\d+)?$/;

/** The Unix time in milliseconds of a name from `timestampName`, or null for any other name. */
export function timeOfStamp(name: string): number | null {
  const iso = name.replace(stampPattern, "$1-$2-$3T$4:$5:$6.$7Z");
  const ms = Date.parse(iso);
  return iso === name || Number.isNaN(ms) ? null : ms;
}

/** Like `mkdir -p`. It does not use the `recursive` option of `mkdirSync`, which hangs below folders such as /proc. */
export function makeFolder(path: string): void {
  if (existsSync(path)) return;
  makeFolder(dirname(path));
  try {
    mkdirSync(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
  }
}

/** The `.gitignore` with which a folder of results ignores itself. Minos knows such a folder by this text. */
const selfIgnore = "# Minos keeps its results here. They may hold the data of your system.\n*\n";

/** Whether Minos has marked this folder as one that holds only results. */
export const ignoresItself = (folder: string): boolean => readText(join(folder, ".gitignore")) === selfIgnore;

const liesInIgnored = (path: string): boolean =>
  ignoresItself(path) || (path !== dirname(path) && liesInIgnored(dirname(path)));

/** Whether a folder holds nothing, or only runs with their link and their list. */
function holdsOnlyRuns(folder: string): boolean {
  const isOfRuns = (entry: Dirent): boolean => {
    if (!entry.isDirectory()) return ["latest", "runs.html"].includes(entry.name);
    return timeOfStamp(entry.name) !== null || holdsOnlyRuns(join(folder, entry.name));
  };
  return orElse(false, () => readdirSync(folder, { withFileTypes: true }).every(isOfRuns));
}

/**
 * Makes the results folder, and the folder at `parts` in it. The outermost of them that holds none of the user's files
 * ignores itself in Git, because results hold logs and the unmasked files of nodes.
 * Throws UsageError if the user cannot write there.
 */
export function makeResultsFolder(resultsFolder: string, ...parts: readonly string[]): void {
  const path = join(resolve(resultsFolder), ...parts);
  makeWritableFolder(path);
  if (liesInIgnored(path)) return;

  const root = resolve(resultsFolder);
  const folders = [root, ...parts.map((_, index) => join(root, ...parts.slice(0, index + 1)))];
  const own = folders.find((folder) => folder !== process.cwd() && holdsOnlyRuns(folder));
  // Another run may be writing the same file, and an outer folder may be closed to this user.
  if (own !== undefined) orElse(undefined, () => writeFileSync(join(own, ".gitignore"), selfIgnore, { flag: "wx" }));
}

/** Makes a folder in the results folder. Throws UsageError if the user cannot write there. */
export function makeWritableFolder(path: string): void {
  try {
    makeFolder(path);
    // With the trailing dot, this also fails if the path is a file.
    accessSync(`${path}/.`, constants.W_OK);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    // A full disk or an exceeded quota is no mistake of the user's, so it does not become a UsageError.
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
  makeResultsFolder(resultsFolder, name);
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
  throw new Error(`Minos found no unused name for the run's folder under ${parent}`);
}

/**
 * Points the link `latest` at a run. Where possible a rename replaces it atomically, because runs may start at the same
 * time. On a file system without links, nothing happens.
 */
export function pointLatestAt(resultsFolder: string, path: string): void {
  const temporary = draftOf(join(resultsFolder, ".latest"));
  const link = join(resultsFolder, "latest");
  try {
    if (process.platform === "win32") {
      // On Windows a symlink needs a privilege, so a junction is used. A rename cannot replace it, so it is removed
      // first.
      if (lstatSync(link, { throwIfNoEntry: false })?.isSymbolicLink() === true) unlinkSync(link);
      return symlinkSync(path, link, "junction");
    }
    symlinkSync(relative(resultsFolder, path), temporary);
    renameSync(temporary, link);
  } catch {
    if (existsSync(temporary)) rmSync(temporary, { force: true });
  }
}

/** Reads and parses a JSON file. Throws a UsageError that names the file. */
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
export function writeJson(path: string, value: unknown, options: { readonly durable?: boolean } = {}): void {
  writeAtomically(path, `${JSON.stringify(maskedValue(value), null, 2)}\n`, options);
}

export { writeAtomically as writeText };

/** The names of the subfolders, without links. A missing folder has none. */
export function foldersIn(path: string): readonly string[] {
  if (!existsSync(path)) return [];
  const entries = readdirSync(path, { withFileTypes: true });
  return entries.filter((entry) => entry.isDirectory()).map((entry) => entry.name);
}

/** The nodes that have a folder in the run, by name, with n2 before n10. */
export function storedNodes({ path }: RunDirectory): readonly NodeName[] {
  const nodes = foldersIn(join(path, "nodes")).filter(isNodeName);
  return nodes.toSorted((one, other) => one.localeCompare(other, "en", { numeric: true }));
}

/** A node or another service whose log a run has stored, together with the arrival times of its lines. */
export interface LogSource {
  readonly name: string;
  readonly folder: string;
  readonly isService: boolean;
}

/** The nodes, and then the other services. Only the folders tell their names, since a controller may add any. */
export function storedLogSources(directory: RunDirectory): readonly LogSource[] {
  const nodes: readonly string[] = storedNodes(directory);
  // A node that has failed to boot has a folder in both places.
  const services = foldersIn(join(directory.path, "services")).filter((name) => !nodes.includes(name));

  return [
    ...nodes.map((name) => ({ name, folder: join(directory.path, "nodes", name), isService: false })),
    ...services.toSorted().map((name) => ({ name, folder: join(directory.path, "services", name), isService: true })),
  ];
}

/**
 * Removes the nodes' data from a run's folder, to save space: three idle members of etcd alone take 370 MB.
 * `filesToKeep` are paths within a node's data folder, and "." keeps everything.
 */
export async function trimData(runFolder: string, filesToKeep: readonly string[]): Promise<void> {
  // Data is removed by top-level entry, so a file to keep also keeps the whole entry that contains it.
  const keptEntries = new Set(filesToKeep.map((path) => normalize(path).split(sep)[0]));
  if (keptEntries.has(".")) return;

  const dataFolders = foldersIn(join(runFolder, "nodes")).map((node) => join(runFolder, "nodes", node, "data"));
  // A node may have put a link or a mount in place of its data folder. The files behind it are not the run's.
  const paths = dataFolders.filter(isOwnFolder).flatMap((folder) =>
    namesIn(folder)
      .filter((name) => !keptEntries.has(name))
      .map((name) => join(folder, name)),
  );
  // Errors are ignored. A file that cannot be removed only costs space, and must not make the run fail.
  await Promise.allSettled(
    paths.map(async (path) => {
      assertNoMountIn(path);
      await rm(path, { recursive: true });
    }),
  );
}

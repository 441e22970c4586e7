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
import { dirname, join, relative, resolve } from "node:path";
import * as v from "valibot";
import { parse } from "yaml";
import { isNodeName, type NodeName } from "../../cluster/index.js";
import { draftOf, maskedValue, maxBytesOf, messageOf, readBounded, writeAtomically } from "../../history/index.js";
import { UsageError } from "../exit-code.js";
import { DamagedFile, orDamage, readStoredText } from "./damage.js";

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
export function timestampName(date: Date): string {
  return date.toISOString().replaceAll(/[-:]/g, "");
}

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

/** Reads a file that the user named. Throws UsageError that calls it `name`. */
export function readText(path: string, name = path): string {
  try {
    return readBounded(path, maxBytesOf.settings).toString();
  } catch (error) {
    throw new UsageError(`${name} cannot be read: ${messageOf(error)}`);
  }
}

export function parseYaml(text: string, path: string, schema = "core"): unknown {
  try {
    return parse(text, { schema });
  } catch (error) {
    throw new UsageError(`${path} is neither YAML nor JSON: ${messageOf(error)}`);
  }
}

/** Throws UsageError that names the file. */
export function readJson(path: string, maxBytes = maxBytesOf.document): unknown {
  try {
    return JSON.parse(readBounded(path, maxBytes).toString());
  } catch (error) {
    throw new UsageError(`${path} cannot be read: ${messageOf(error)}`);
  }
}

/** Reads the lines of a JSON Lines file that fit the schema. An unreadable file has none. */
export function readJsonLines(path: string, schema: v.GenericSchema = v.unknown()): readonly unknown[] {
  const text = orDamage(() => readStoredText(path));
  if (text instanceof DamagedFile) return [];
  return text.split("\n").flatMap((line): unknown[] => {
    try {
      const value: unknown = JSON.parse(line);
      return v.is(schema, value) ? [value] : [];
    } catch {
      return [];
    }
  });
}

export const jsonLines = (values: readonly unknown[]): string =>
  values.map((value) => `${JSON.stringify(value)}\n`).join("");

/** Writes JSON as `writeAtomically` does, with its secrets masked. */
export function writeJson(path: string, value: unknown, how: { readonly durable?: boolean } = {}): void {
  writeAtomically(path, `${JSON.stringify(maskedValue(value), null, 2)}\n`, how);
}

export { writeAtomically as writeText };

/** The nodes that have a folder in the run, by name, with n2 before n10. */
export function storedNodes({ path }: RunDirectory): readonly NodeName[] {
  const folder = join(path, "nodes");
  const names = existsSync(folder) ? readdirSync(folder, { withFileTypes: true }) : [];
  return names
    .flatMap((entry) => (entry.isDirectory() && isNodeName(entry.name) ? entry.name : []))
    .toSorted((one, other) => one.localeCompare(other, "en", { numeric: true }));
}

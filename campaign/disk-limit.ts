// Keeps the ended runs of a hunt or of a shrink within one limit of disk space.
//
// The nodes' data can take hundreds of megabytes, so only the first run of each failure keeps it, and only while all
// such data fits into half of the limit. Beyond the limit, files go in the order of `#makeRoom`, the oldest first. The
// runs that a summary names never lose what `report`, `replay` and `shrink` need, even if that exceeds the limit.
import { execFileSync } from "node:child_process";
import { existsSync, lstatSync, mkdirSync, renameSync } from "node:fs";
import { join } from "node:path";
import { assertNoMountIn, isOwnFolder, logFile, logTimesFile, namesIn, removeFolderOfRuns } from "../cluster/index.js";
import { orElse, UsageError, writeAtomically } from "../common/index.js";
import { foldersIn, nodeDataOf, readJson, runDirectoryAt, storedLogsOf, timeOfStamp } from "../run/index.js";
import { type RunSummary, findAtSpeedOf } from "./batch/run-summary.js";
import { keyWithRequestsOf } from "./summary/failure-key.js";
import { shrinkFolderOf } from "./repro/trials/journal.js";

const limitVariable = "MINOS_DISK_LIMIT_MB";
const defaultLimitMb = 100;
/** The rest of the limit is left to the record and the summary. */
const shareOfRuns = 0.9;
const shareOfData = 0.5;
const archiveName = "packed.tar.gz";
const minPackedBytes = 4e6;
/** Data that takes longer to pack would hardly fit into the limit. */
const packTimeoutMs = 5_000;

/** Throws UsageError if the variable holds no limit. */
export function limitInBytes(): number {
  const text = process.env[limitVariable] || String(defaultLimitMb);
  if (Number(text) > 0) return Number(text) * 1e6;
  throw new UsageError(`${limitVariable}=${text} is not valid`, "give a number of megabytes, or Infinity");
}

/** The space that a file or a folder takes, or would take in a copy that fills its holes. Links are not followed. */
export function bytesOnDisk(path: string): number {
  const stats = orElse(null, () => lstatSync(path));
  if (stats === null) return 0;

  const entries = stats.isDirectory() ? namesIn(path) : [];
  return entries.reduce((sum, name) => sum + bytesOnDisk(join(path, name)), Math.max(stats.size, stats.blocks * 512));
}

/** The repeats of a run lie in its folder, perhaps with clusters that are under way. They have a limit of their own. */
function bytesOfRun(folder: string): number {
  const entries = namesIn(folder).map((name) => join(folder, name));
  const ownEntries = entries.filter((path) => path !== shrinkFolderOf({ folder }));
  return ownEntries.reduce((sum, path) => sum + bytesOnDisk(path), 0);
}

/** A file that cannot be removed only costs space, and must not end a hunt. */
const remove = (path: string): void => orElse(undefined, () => removeFolderOfRuns(path));

/**
 * Replaces the content of a large folder by an archive, because many systems reserve files that are mostly zeros. A
 * sparse copy spares gzip those zeros. Only the `cp` of GNU makes one, so elsewhere the folder stays as it is.
 */
function pack(folder: string): void {
  if (bytesOnDisk(folder) < minPackedBytes || existsSync(join(folder, archiveName))) return;

  const copy = `${folder}.sparse`;
  const packed = `${folder}.packed`;
  const options = { stdio: "ignore", timeout: packTimeoutMs } as const;
  try {
    if (!isOwnFolder(folder)) return;
    assertNoMountIn(folder);
    mkdirSync(packed, { mode: 0o700 });
    execFileSync("cp", ["-aT", "--sparse=always", folder, copy], options);
    execFileSync("tar", ["--sparse", "-I", "gzip -1", "-cf", join(packed, archiveName), "-C", copy, "."], options);

    removeFolderOfRuns(folder);
    renameSync(packed, folder);
  } catch {
    remove(packed);
  } finally {
    remove(copy);
  }
}

/** What can be removed of a run, and how. */
const removers = {
  data: (folder: string) => nodeDataOf(folder).forEach(remove),
  // `minos report --edn` writes this file again.
  edn: (folder: string) => remove(runDirectoryAt(folder).ednFile),
  logs(folder: string) {
    const rest = existsSync(runDirectoryAt(folder).reportFile) ? "; report.html has the nodes' main lines" : "";
    const note = `minos: this log was removed to stay within ${limitVariable}${rest}\n`;
    for (const log of storedLogsOf(runDirectoryAt(folder))) {
      orElse(undefined, () => writeAtomically(log, note, { durable: false }));
      if (log.endsWith(logFile)) remove(join(log, "..", logTimesFile));
    }
  },
  everything: remove,
};
type Part = keyof typeof removers;

type Result = Pick<RunSummary, "valid" | "violations" | "unknown">;

interface EndedRun {
  readonly folder: string;
  readonly isValid: boolean;
  /** Equal for the runs with the same violation, suspicion or find at speed, and empty for all others. */
  readonly failure: string;
  readonly removed: Set<Part>;
  bytes: number;
}

export class DiskLimit {
  /** The runs that still have files, by their folders, in the order of their ends. */
  readonly #runs = new Map<string, EndedRun>();
  #bytes = 0;
  #dataBytes = 0;

  constructor(private readonly limitBytes = limitInBytes()) {}

  /** Counts a run that has ended, and makes room for it. Without a `result`, its stored verdict is read. */
  add(folder: string, result?: Result): void {
    if (this.#runs.has(folder) || !existsSync(folder)) return;

    const outcome: Result = result ?? orElse({}, () => readJson(runDirectoryAt(folder).verdictFile) as Result);
    const failure = keyWithRequestsOf(outcome) || (findAtSpeedOf(outcome)?.withheld?.class ?? "");
    const isValid = outcome.valid === true;
    // A valid run has only the files that the system has asked to collect.
    if (!isValid && !this.#keepsData(folder, failure)) removers.data(folder);

    const bytes = bytesOfRun(folder);
    this.#runs.set(folder, { folder, isValid, failure, removed: new Set(), bytes });
    this.#bytes += bytes;
    this.#makeRoom();
  }

  /** Counts all runs of one name, also those that were killed or dropped. None of them may be under way. */
  addAllIn(parent: string): void {
    const stamps = foldersIn(parent).filter((name) => timeOfStamp(name) !== null);
    for (const stamp of stamps.toSorted()) this.add(join(parent, stamp));
  }

  /** Reserves the room for the data of a new failure, and returns whether there was enough. */
  #keepsData(folder: string, failure: string): boolean {
    if (failure === "" || [...this.#runs.values()].some((run) => run.failure === failure)) return false;

    const data = nodeDataOf(folder);
    data.forEach(pack);
    const bytes = data.reduce((sum, path) => sum + bytesOnDisk(path), this.#dataBytes);
    if (bytes > shareOfData * this.limitBytes) return false;

    this.#dataBytes = bytes;
    return true;
  }

  get #isExceeded(): boolean {
    return this.#bytes > shareOfRuns * this.limitBytes;
  }

  #makeRoom(): void {
    if (!this.#isExceeded) return;

    const all = [...this.#runs.values()];
    const named = all.filter((run) => isNamed(run, all));
    const valid = all.filter(({ isValid }) => isValid);
    const others = all.filter((run) => !run.isValid && !named.includes(run));

    this.#removeWhileExceeded("edn", all);
    this.#removeWhileExceeded("logs", valid);
    this.#removeWhileExceeded("everything", valid);
    this.#removeWhileExceeded("logs", others);
    this.#removeWhileExceeded("everything", others);
    this.#removeWhileExceeded("data", named);
    this.#removeWhileExceeded("logs", named);
  }

  #removeWhileExceeded(part: Part, runs: readonly EndedRun[]): void {
    for (const run of runs) {
      if (!this.#isExceeded) return;
      if (run.removed.has(part)) continue;

      removers[part](run.folder);
      run.removed.add(part);
      if (part === "everything") this.#runs.delete(run.folder);

      const bytes = bytesOfRun(run.folder);
      this.#bytes += bytes - run.bytes;
      run.bytes = bytes;
    }
  }
}

/**
 * Whether the user is sent to this run. Of each failure, a hunt names the run that has ended first, and later the one
 * with the lowest number. A shrink names the last one. The user may also have begun to shrink any other.
 */
function isNamed(run: EndedRun, all: readonly EndedRun[]): boolean {
  if (run.failure === "") return false;

  const alike = all.filter(({ failure }) => failure === run.failure).map(({ folder }) => folder);
  return [alike[0], alike.toSorted()[0], alike.at(-1)].includes(run.folder) || existsSync(shrinkFolderOf(run));
}

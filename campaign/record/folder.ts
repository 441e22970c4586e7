// The folder of a campaign or a hunt, which this code calls a batch. A job is a batch whose runs are divided into
// shards, so that workers on many machines can make them. These workers share the folder. It may be on a network, and
// the engine that starts them, such as Kubernetes, may start one twice. So there are no locks: each session (one
// process that makes runs) appends only to a record of its own, and readers join the records.
//
//   batch.json          which runs to make, and in how many shards
//   records/*.ndjson    one file for each session
//   closed/3            shard 3 needs no worker any more
//   refused/3           why a worker of shard 3 was refused
//   ended               a merge has reported all shards, so the job's name is used up
//
// A worker that is refused, for example because it has another build, leaves a note. The last step of the job, which
// merges the results, then stops waiting and gives no verdict: the records may be those of another job with that name.
import { randomBytes } from "node:crypto";
import { existsSync, realpathSync, statSync, writeFileSync, rmSync } from "node:fs";
import { join, resolve, basename } from "node:path";
import { adoptPlaceholders, namesIn } from "../../cluster/index.js";
import { maskedValue } from "../../history/index.js";
import { UsageError, plural } from "../../common/index.js";
import {
  createRunDirectory,
  DamagedFile,
  makeResultsFolder,
  makeWritableFolder,
  readStored,
  writeJson,
  orDamage,
  timeOfStamp,
  makeFolder,
  readStoredText,
  writeText,
} from "../../run/index.js";
import { hashOf, headerSchema, recordVersion, type Header } from "./header.js";
import { allShards, type Shard } from "./shards.js";

/** The subfolder for the notes of refused workers. The script for Docker Swarm writes there too. */
export const refusalsName = "refused";

/** The error of a refused worker whose note is already written. */
class Refusal extends UsageError {}

/**
 * Leaves the note that a worker of the shard `index` (0 if that is unknown) was refused, in the job's `directory`.
 * Returns the error that the worker should throw.
 */
export function refuse(directory: string, index: number, { message, hint }: Pick<UsageError, "message" | "hint">) {
  try {
    makeFolder(join(directory, refusalsName));
    writeText(join(directory, refusalsName, String(index)), hint === null ? message : `${message}; ${hint}`);
  } catch {
    // The folder may be unwritable. The reason for the refusal matters more than that, so it is still returned.
  }
  return new Refusal(message, hint ?? undefined);
}

/** Removes the note of a shard, because a later worker of it was accepted. */
function forgetRefusal(directory: string, { index }: Shard): void {
  const note = join(directory, refusalsName, String(index));
  if (existsSync(note)) rmSync(note, { force: true });
}

/** If a worker of the job in `directory` has left a note that it was refused, throws UsageError with that note. */
export function assertNoWorkerRejected(directory: string): void {
  const notes = join(directory, refusalsName);
  const name = namesIn(notes).find((entry) => /^\d+$/.test(entry));
  if (name === undefined) return;

  const note = orDamage(() => readStoredText(join(notes, name)).trim());
  const reason = note instanceof DamagedFile ? note.message : note;
  throw new UsageError(
    `there is no verdict, because the worker of shard ${name} could not join the job: ${reason}`,
    `correct that, and start the job again under a new name; to merge the runs that exist so far, delete ${notes}`,
  );
}

/** Throws UsageError unless the text can name a job's folder. */
export function parseJobId(text: string): string {
  if (/^[A-Za-z0-9][\w.-]{0,127}$/.test(text) && text !== "latest") return text;
  throw new UsageError(
    `--job: "${text}" cannot be used as the name of the job's folder`,
    'use letters, digits, "-", "_" and "."',
  );
}

export const headerFile = (directory: string): string => join(directory, "batch.json");

/**
 * Leaves a note about a worker's UsageError, so that the merge of its job stops waiting. Returns the error to throw.
 *
 * The first argument has the worker's command-line options. `name` is the name of its campaign, or null if the worker
 * failed before it could read that name. In that case the note goes to each campaign that has a job with this id.
 */
export function recordWorkerError(
  { results, job, shard = "" }: { readonly results: string; readonly job?: string; readonly shard?: string },
  { kind, name }: { readonly kind: Header["work"]["kind"]; readonly name: string | null },
  error: unknown,
): unknown {
  if (job === undefined || !(error instanceof UsageError) || error instanceof Refusal) return error;
  const kindFolder = resolve(results, `${kind}s`);
  const hasThisJob = (batchName: string): boolean => existsSync(headerFile(join(kindFolder, batchName, job)));
  const batchNames = name === null ? namesIn(kindFolder).filter(hasThisJob) : [name];

  // `shard` is the unparsed text of `--shard`, such as "2/4".
  const shardIndex = Number(/^\d{1,6}/.exec(shard)?.[0] ?? 0);
  for (const batchName of batchNames) refuse(join(kindFolder, batchName, job), shardIndex, error);
  return error;
}

/** An open folder of a campaign or a hunt. `header` is the content of its `batch.json`. */
export class BatchFolder {
  /**
   * Identifies the work, that is, the runs to make and their options (see `hashOf`). The hash is part of each record's
   * file name: two workers with different work may both believe that they wrote `batch.json`, and a reader must be able
   * to tell their records apart.
   */
  readonly hash: string;

  private constructor(
    readonly directory: string,
    readonly header: Header,
  ) {
    this.hash = hashOf(header);
  }

  /** Opens an existing folder. Throws DamagedFile if its `batch.json` is missing, damaged or outdated. */
  static at(path: string): BatchFolder {
    const header = readStored(headerFile(path), headerSchema, recordVersion) as Header;
    return new BatchFolder(realpathSync(path), header);
  }

  /**
   * Makes a new folder in the results folder, or joins the folder of the job with the name `job`.
   * Throws UsageError if that job has other work, or has ended.
   */
  static begin(
    resultsFolder: string,
    fields: Omit<Header, "version" | "began" | "shards">,
    job: string | null,
  ): BatchFolder {
    const { work, shard } = fields;
    const now = new Date();
    const shards = shard?.of ?? null;
    const header: Header = {
      version: recordVersion,
      began: now.toISOString(),
      shards,
      ...maskedValue(fields),
      // The folder of a job holds all shards. With `--shard` but no `--job`, the folder holds only that one.
      shard: job === null ? shard : null,
    };

    const kindFolder = resolve(resultsFolder, `${work.kind}s`);
    const name = work.kind === "hunt" ? "" : work.name;
    makeResultsFolder(resultsFolder, `${work.kind}s`);
    const directory = job === null ? createRunDirectory(kindFolder, name, now).path : join(kindFolder, name, job);
    if (!existsSync(headerFile(directory))) {
      makeWritableFolder(directory);
      writeJson(headerFile(directory), header);
      if (shard !== null) forgetRefusal(directory, shard);
      return new BatchFolder(directory, header);
    }

    const existing = BatchFolder.at(directory);
    const obstacle = existing.#obstacleTo(header);
    if (obstacle !== null)
      throw refuse(directory, shard?.index ?? 0, {
        message: `the job ${directory} has ${obstacle}`,
        hint: "give each job its own name with --job",
      });

    if (shard !== null) forgetRefusal(directory, shard);
    // In stored options, each secret is replaced by a random placeholder, which differs from machine to machine. The
    // stored header has the placeholders of the worker that wrote it. So map them to this worker's own secrets.
    adoptPlaceholders(existing.header.work, header.work);
    return existing;
  }

  /** Why a worker with this header may not join, as the end of "the job has …". Null if it may. */
  #obstacleTo(header: Header): string | null {
    if (this.header.shards !== header.shards) return plural(this.header.shards ?? 1, "shard");
    if (this.hash !== hashOf(header)) return "different runs, different options or a different build";
    // An ended job accepts no worker even if the hashes are equal. The hash misses some changes of a system, such as
    // another binary that the same module starts, and the old results must not be taken for those of the new binary.
    return this.hasEnded ? "ended" : null;
  }

  get hasEnded(): boolean {
    return existsSync(this.#pathOf("ended"));
  }

  /** Marks the job as ended. A worker that comes later with its name is refused. */
  end(): void {
    writeFileSync(this.#pathOf("ended"), "");
  }

  /** The time since the first session began. */
  get ageMs(): number {
    return Math.max(0, Date.now() - Date.parse(this.header.began));
  }

  /** The path for the record of a new session. Records sort by the order of their sessions. */
  newRecord(shard: Shard | null): string {
    makeWritableFolder(this.#pathOf("records"));
    const sequenceNumber = String(namesIn(this.#pathOf("records")).length).padStart(7, "0");
    const name = `${sequenceNumber}-${shard?.index ?? "all"}-${this.hash}-${randomBytes(6).toString("hex")}.ndjson`;
    return this.#pathOf("records", name);
  }

  /** The paths of the records of one shard, or of all for null. Throws DamagedFile if one belongs to other work. */
  records(shard: Shard | null = null): readonly string[] {
    // macOS puts a hidden `._NAME` beside each file on some shares and in archives. Skip those.
    const names = namesIn(this.#pathOf("records")).filter((name) => name.endsWith(".ndjson") && !name.startsWith("."));
    const foreign = names.find((name) => !name.includes(`-${this.hash}-`));
    if (foreign !== undefined)
      throw new DamagedFile(
        this.#pathOf("records", foreign),
        "comes from other runs, options, shards or another build than batch.json",
        "start all workers with the same command and image, and give each job its own name",
      );

    const wanted = names.filter((name) => shard === null || name.split("-")[1] === String(shard.index));
    return wanted.toSorted().map((name) => this.#pathOf("records", name));
  }

  /** The bytes of all records, and when the last of them changed. */
  growth(): { readonly bytes: number; readonly changedMs: number } {
    const all = this.records()
      .map((path) => statSync(path, { throwIfNoEntry: false }))
      .filter((status) => status !== undefined);
    return {
      bytes: all.reduce((sum, { size }) => sum + size, 0),
      changedMs: all.reduce((last, { mtimeMs }) => Math.max(last, mtimeMs), 0),
    };
  }

  /** Marks a shard as needing no further worker. */
  close({ index }: Shard): void {
    makeWritableFolder(this.#pathOf("closed"));
    writeFileSync(this.#pathOf("closed", String(index)), "");
  }

  /** The shards that still need a worker. */
  openShards(): readonly number[] {
    const closed = new Set(namesIn(this.#pathOf("closed")));
    return allShards(this.header.shards ?? 1).filter((index) => !closed.has(String(index)));
  }

  #pathOf(...names: readonly string[]): string {
    return join(this.directory, ...names);
  }
}

/**
 * When a run, a campaign or a hunt began, as Unix time: by its folder's name, or by its header. Null if neither tells.
 */
export function beganMsOf(directory: string): number | null {
  const byName = timeOfStamp(basename(directory));
  if (byName !== null) return byName;
  const folder = orDamage(() => BatchFolder.at(directory));
  return folder instanceof DamagedFile ? null : Date.parse(folder.header.began);
}

// The folder of a campaign or a hunt. The workers of a job share it. It may be on a network, and an
// engine may start a worker twice. So there are no locks: each process appends only to a record of
// its own, and readers join the records.
//
//   batch.json          which runs to make, and in how many shards
//   records/*.ndjson    one file for each session
//   closed/3            shard 3 needs no worker any more
//   refused/3           why a worker of shard 3 was refused
//   ended               a merge has reported all shards, so the job's name is used up
//
// A worker that is refused leaves a note. The last step then stops waiting and gives no verdict: the records may be
// those of another job with that name.
import { randomBytes } from "node:crypto";
import { existsSync, realpathSync, statSync, writeFileSync, rmSync } from "node:fs";
import { join, resolve, basename } from "node:path";
import { adoptPlaceholders, namesIn } from "../../cluster/index.js";
import { maskedValue } from "../../history/index.js";
import { UsageError } from "../../common/index.js";
import {
  createRunDirectory,
  DamagedFile,
  makeResultsFolder,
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

/** The script for Swarm writes here too. */
export const refusalsName = "refused";

/** An error that has left its note. */
class Refusal extends UsageError {}

/** Leaves the note, if the folder takes it, and returns the error to throw. */
export function refuse(directory: string, index: number, { message, hint }: Pick<UsageError, "message" | "hint">) {
  try {
    makeFolder(join(directory, refusalsName));
    writeText(join(directory, refusalsName, String(index)), [message, hint ?? []].flat().join("; "));
  } catch {
    // The worker's own error says more than this one.
  }
  return new Refusal(message, hint ?? undefined);
}

/** A worker of this shard was accepted after all. */
function forgetRefusal(directory: string, { index }: Shard): void {
  const note = join(directory, refusalsName, String(index));
  if (existsSync(note)) rmSync(note, { force: true });
}

/** Throws UsageError with the message of a refused worker. */
export function assertNoWorkerRejected(directory: string): void {
  const notes = join(directory, refusalsName);
  const name = namesIn(notes).find((one) => /^\d+$/.test(one));
  if (name === undefined) return;
  const said = orDamage(() => readStoredText(join(notes, name)).trim());
  throw new UsageError(
    `there is no verdict, because the worker of shard ${name} was refused: ${said instanceof DamagedFile ? said.message : said}`,
    `remove the cause, and start the job under a new name. To merge the runs that are there, delete ${notes}`,
  );
}

/** Throws UsageError unless the text can name a job's folder. */
export function parseJobId(text: string): string {
  if (/^[A-Za-z0-9][\w.-]{0,127}$/.test(text) && text !== "latest") return text;
  throw new UsageError(`--job: "${text}" cannot name a folder`, 'use letters, digits, "-", "_" and "."');
}

export const headerFile = (directory: string): string => join(directory, "batch.json");

/**
 * Tells the last step of a job about a worker's UsageError, and returns the error to throw. `name` is
 * that of its campaign. If the worker did not get that far, each job of its name gets the note.
 */
export function recordWorkerError(
  { results, job, shard = "" }: { readonly results: string; readonly job?: string; readonly shard?: string },
  { kind, name }: { readonly kind: Header["work"]["kind"]; readonly name: string | null },
  error: unknown,
): unknown {
  if (job === undefined || !(error instanceof UsageError) || error instanceof Refusal) return error;
  const kinds = resolve(results, `${kind}s`);
  const known = name === null ? namesIn(kinds).filter((one) => existsSync(headerFile(join(kinds, one, job)))) : [name];
  for (const one of known) refuse(join(kinds, one, job), Number(/^\d{1,6}/.exec(shard)?.[0] ?? 0), error);
  return error;
}

export class BatchFolder {
  /** Each record's name has it, because two first workers may race for `batch.json`. */
  readonly hash: string;

  private constructor(
    readonly directory: string,
    readonly header: Header,
  ) {
    this.hash = hashOf(header);
  }

  /** Throws DamagedFile. */
  static at(path: string): BatchFolder {
    const header = readStored(headerFile(path), headerSchema, recordVersion) as Header;
    return new BatchFolder(realpathSync(path), header);
  }

  /** Makes a new folder in the results folder, or joins that of a job. Throws UsageError if that is other work, or has ended. */
  static begin(
    resultsFolder: string,
    asked: Omit<Header, "version" | "began" | "shards">,
    job: string | null,
  ): BatchFolder {
    const { work, shard } = asked;
    const now = new Date();
    const shards = shard?.of ?? null;
    const header: Header = {
      version: recordVersion,
      began: now.toISOString(),
      shards,
      ...maskedValue(asked),
      shard: job === null ? shard : null,
    };
    const kinds = resolve(resultsFolder, `${work.kind}s`);
    const name = work.kind === "hunt" ? "" : work.name;
    const directory = job === null ? createRunDirectory(kinds, name, now).path : join(kinds, name, job);
    if (!existsSync(headerFile(directory))) {
      makeResultsFolder(directory);
      writeJson(headerFile(directory), header);
      if (shard !== null) forgetRefusal(directory, shard);
      return new BatchFolder(directory, header);
    }
    const known = BatchFolder.at(directory);
    const obstacle = known.#obstacleTo(header);
    if (obstacle !== null)
      throw refuse(directory, shard?.index ?? 0, {
        message: `the job ${directory} has ${obstacle}`,
        hint: "give each job its own name with --job",
      });
    if (shard !== null) forgetRefusal(directory, shard);
    adoptPlaceholders(known.header.work, header.work);
    return known;
  }

  /** Completes "the job has …"; null if a worker with this header may join. */
  #obstacleTo(header: Header): string | null {
    if (this.header.shards !== header.shards) return `${this.header.shards ?? 1} shards`;
    if (this.hash !== hashOf(header)) return "other runs, options or another build";
    // The hash does not see every change of a system, such as another binary behind a module.
    return this.hasEnded ? "ended" : null;
  }

  get hasEnded(): boolean {
    return existsSync(this.#in("ended"));
  }

  /** From now on, a worker with this job's name belongs to another job. */
  end(): void {
    writeFileSync(this.#in("ended"), "");
  }

  /** The time since the first session began. */
  get ageMs(): number {
    return Math.max(0, Date.now() - Date.parse(this.header.began));
  }

  /** The path for the record of a new session. Records sort by the order of their sessions. */
  newRecord(shard: Shard | null): string {
    makeResultsFolder(this.#in("records"));
    const place = String(namesIn(this.#in("records")).length).padStart(7, "0");
    const name = `${place}-${shard?.index ?? "all"}-${this.hash}-${randomBytes(6).toString("hex")}.ndjson`;
    return this.#in("records", name);
  }

  /** The records of one shard, or all. Throws DamagedFile if one belongs to other work. */
  records(shard: Shard | null = null): readonly string[] {
    // Copies and shares of macOS keep a `._` file beside each file.
    const names = namesIn(this.#in("records")).filter((name) => name.endsWith(".ndjson") && !name.startsWith("."));
    const foreign = names.find((name) => !name.includes(`-${this.hash}-`));
    if (foreign !== undefined)
      throw new DamagedFile(
        this.#in("records", foreign),
        "comes from other runs, options, shards or another build than batch.json",
        "start all workers with the same command and image, and give each job its own name",
      );
    const wanted = names.filter((name) => shard === null || name.split("-")[1] === String(shard.index));
    return wanted.toSorted().map((name) => this.#in("records", name));
  }

  /** The bytes of all records, and when the last of them changed. */
  growth(): { readonly bytes: number; readonly changedMs: number } {
    const all = this.records().flatMap((path) => statSync(path, { throwIfNoEntry: false }) ?? []);
    return {
      bytes: all.reduce((sum, { size }) => sum + size, 0),
      changedMs: all.reduce((last, { mtimeMs }) => Math.max(last, mtimeMs), 0),
    };
  }

  close({ index }: Shard): void {
    makeResultsFolder(this.#in("closed"));
    writeFileSync(this.#in("closed", String(index)), "");
  }

  /** The shards that still need a worker. */
  openShards(): readonly number[] {
    const closed = new Set(namesIn(this.#in("closed")));
    return allShards(this.header.shards ?? 1).filter((index) => !closed.has(String(index)));
  }

  #in(...names: readonly string[]): string {
    return join(this.directory, ...names);
  }
}

/** When a campaign or a hunt began, as Unix time: by the folder's name, or by its header. Null: unknown. */
export function beganMsOf(directory: string): number | null {
  const byName = timeOfStamp(basename(directory));
  if (byName !== null) return byName;
  const folder = orDamage(() => BatchFolder.at(directory));
  return folder instanceof DamagedFile ? null : Date.parse(folder.header.began);
}

// The folder that the workers of one job share. It may lie on a network, and an engine may start a
// worker twice. So there are no locks: each process appends only to a record file of its own, and
// readers join these files.
//
//   job.json            which work this is, in how many shards, and when it began
//   records/*.ndjson    one file for each start of a worker
//   closed/3            shard 3 needs no worker any more
import { randomBytes } from "node:crypto";
import { closeSync, existsSync, fsyncSync, openSync, statSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import * as v from "valibot";
import { namesIn } from "../../cluster/index.js";
import { maxBytesOf, readBounded } from "../../history/index.js";
import { UsageError } from "../../run/exit-code.js";
import { DamagedFile, orDamage, readStored, withStoredFile } from "../../run/stored-runs/damage.js";
import { makeStoreFolder, timeOfStamp, writeJson } from "../../run/stored-runs/store.js";
import { allShards, shardsAtMost, type Shard } from "./shards.js";

const jobSchema = v.object({
  /** Equal for equal runs, options and builds. */
  hash: v.string(),
  shards: v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(shardsAtMost)),
  began: v.pipe(v.string(), v.isoTimestamp()),
});

type Job = Readonly<v.InferOutput<typeof jobSchema>>;

/** Throws UsageError unless the word can name a job's folder. */
export function parseJobId(word: string): string {
  if (/^[A-Za-z0-9][\w.-]{0,127}$/.test(word) && word !== "latest") return word;
  throw new UsageError(`--job: "${word}" cannot name a folder`, 'use letters, digits, "-", "_" and "."');
}

/** A file of JSON lines that only this process appends to. */
export class RecordFile {
  readonly #descriptor: number;

  constructor(path: string) {
    this.#descriptor = openSync(path, "a");
  }

  /** Returns when the line is on the disk. */
  append(line: object): void {
    writeFileSync(this.#descriptor, `${JSON.stringify(line)}\n`);
    fsyncSync(this.#descriptor);
  }

  close(): void {
    closeSync(this.#descriptor);
  }
}

/** Reads a record, without a last line that is torn or still being written. Throws DamagedFile. */
export function readRecord(path: string, schema: v.GenericSchema): readonly unknown[] {
  if ((statSync(path, { throwIfNoEntry: false })?.size ?? 0) === 0) return [];
  const lines = withStoredFile(path, () => readBounded(path, maxBytesOf.text).toString()).split("\n");
  return lines.slice(0, -1).map((line, at) => {
    const { success, output } = v.safeParse(v.pipe(v.string(), v.parseJson()), line);
    if (success && v.is(schema, output)) return output;
    const hint = "delete that line; --resume then repeats what it recorded";
    throw new DamagedFile(path, `is damaged in line ${at + 1}`, hint);
  });
}

export class JobFolder {
  private constructor(
    readonly directory: string,
    readonly job: Job,
  ) {}

  /** Null: the folder is not that of a job. Throws DamagedFile. */
  static at(directory: string): JobFolder | null {
    const file = join(directory, "job.json");
    return existsSync(file) ? new JobFolder(directory, readStored(file, jobSchema) as Job) : null;
  }

  /**
   * Opens the folder for a worker. The first worker makes it, and lets `describe` write the files
   * that say what the work is. Throws UsageError if the folder holds other work.
   */
  static join(directory: string, work: Omit<Job, "began">, describe: () => void): JobFolder {
    const known = JobFolder.at(directory);
    if (known === null) {
      makeStoreFolder(directory);
      describe();
      const job = { ...work, began: new Date().toISOString() };
      writeJson(join(directory, "job.json"), job);
      return new JobFolder(directory, job);
    }
    if (known.job.hash === work.hash && known.job.shards === work.shards) return known;
    const other = known.job.hash === work.hash ? `${known.job.shards} shards` : "other runs, options or another build";
    throw new UsageError(`the job ${directory} has ${other}`, "give each job its own name with --job");
  }

  /** The time since the first worker began. */
  ageMs(now: Date): number {
    return Math.max(0, now.getTime() - Date.parse(this.job.began));
  }

  /** Opens a new record for this process. `shard` is null for the last step and for a resume. */
  newRecord(shard: Shard | null): RecordFile {
    makeStoreFolder(this.#in("records"));
    const name = `${shard?.index ?? "all"}-${this.#work}-${randomBytes(6).toString("hex")}.ndjson`;
    return new RecordFile(this.#in("records", name));
  }

  /** The records of one shard, or all. Throws DamagedFile if one belongs to other work. */
  records(shard: Shard | null = null): readonly string[] {
    // Copies and shares of macOS keep a `._` file beside each file.
    const names = namesIn(this.#in("records")).filter((name) => name.endsWith(".ndjson") && !name.startsWith("."));
    const foreign = names.find((name) => !name.includes(`-${this.#work}-`));
    if (foreign !== undefined)
      throw new DamagedFile(
        this.#in("records", foreign),
        "comes from other runs, options, shards or another build than job.json",
        "start all workers with the same command and image, and give each job its own name",
      );
    const wanted = shard === null ? names : names.filter((name) => name.startsWith(`${shard.index}-`));
    return wanted.toSorted().map((name) => this.#in("records", name));
  }

  close({ index }: Shard): void {
    makeStoreFolder(this.#in("closed"));
    writeFileSync(this.#in("closed", String(index)), "");
  }

  /** The shards that still need a worker. */
  openShards(): readonly number[] {
    const closed = new Set(namesIn(this.#in("closed")));
    return allShards(this.job.shards).filter((index) => !closed.has(String(index)));
  }

  /** Names the work in each record's name, because two first workers may race for `job.json`. */
  get #work(): string {
    return `of-${this.job.shards}-${this.job.hash.slice(0, 12)}`;
  }

  #in(...names: readonly string[]): string {
    return join(this.directory, ...names);
  }
}

/** When a campaign or a hunt began, as Unix time: by its folder's name, or by its job. Null: unknown. */
export function beganMsOf(directory: string): number | null {
  const byName = timeOfStamp(basename(directory));
  if (byName !== null) return byName;
  const folder = orDamage(() => JobFolder.at(directory));
  return folder instanceof JobFolder ? Date.parse(folder.job.began) : null;
}

/** The bytes of some records, and when the last of them changed. */
export function growthOf(records: readonly string[]): { readonly bytes: number; readonly changedMs: number } {
  const all = records.flatMap((path) => statSync(path, { throwIfNoEntry: false }) ?? []);
  return {
    bytes: all.reduce((sum, { size }) => sum + size, 0),
    changedMs: all.reduce((last, { mtimeMs }) => Math.max(last, mtimeMs), 0),
  };
}

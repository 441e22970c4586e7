// The folder of a hunt. It is always that of a job, if only of one worker: `hunt.json` says what to
// search, and the records hold the result of each seed.
import { createHash } from "node:crypto";
import { existsSync, realpathSync } from "node:fs";
import { join, resolve } from "node:path";
import * as v from "valibot";
import { UsageError } from "../../run/exit-code.js";
import { JobFolder, readRecord, type RecordFile } from "../shards/job-folder.js";
import type { Shard } from "../shards/shards.js";
import { readStored } from "../../run/stored-runs/damage.js";
import { createRunDirectory, writeJson } from "../../run/stored-runs/store.js";
import type { HuntResult, HuntThreadData } from "./hunt-messages.js";
import { HuntTally, type LeastRun, type SeedResult } from "./tally.js";

/** `hunt.json`. */
export interface HuntHeader extends HuntThreadData {
  readonly firstSeed: number;
  /** Null: until the time is up. */
  readonly seeds: number | null;
  /** The part that this folder or worker searches; null: all. */
  readonly shard: Shard | null;
  /** The seeds were divided, so each of them must have a result. */
  readonly sharded: boolean;
  readonly searchMs: number | null;
  readonly keepGoing: boolean;
  readonly least: LeastRun;
  readonly build: string | null;
}

const [text, number] = [v.string(), v.number()];
const whole = (least: number) => v.pipe(number, v.integer(), v.minValue(least), v.maxValue(2 ** 32));

const headerSchema = v.object({
  system: text,
  timeLimitMs: number,
  ratePerS: number,
  workload: v.optional(text),
  isolation: v.optional(text),
  settings: v.optional(text),
  firstSeed: whole(0),
  seeds: v.nullable(whole(1)),
  shard: v.nullable(v.object({ index: whole(1), of: whole(1) })),
  sharded: v.boolean(),
  searchMs: v.nullable(number),
  keepGoing: v.boolean(),
  least: v.object({ completed: number, faults: number }),
  build: v.nullable(text),
});

const sizes = { operations: number, completed: number, faults: number, skippedFaults: number, simulatedMs: number };
const ofAll = { seed: number, states: v.array(text), ...sizes };
const notValid = { summary: text, classes: v.array(text), checkers: v.array(text) };
const lineSchema = v.object({
  elapsedMs: number,
  processorMs: number,
  results: v.array(
    v.variant("valid", [
      v.object({ valid: v.literal(true), ...ofAll }),
      v.object({ valid: v.union([v.literal(false), v.picklist(["unknown", "threw"])]), ...ofAll, ...notValid }),
    ]),
  ),
});

/** The seeds that ended since the line before, and the time that they took. */
interface Line {
  readonly elapsedMs: number;
  readonly processorMs: number;
  readonly results: readonly SeedResult[];
}

/** A kill loses the seeds of this last period. A resume runs them again. */
const writeEveryMs = 1_000;

const headerFile = (directory: string): string => join(directory, "hunt.json");
export const isHuntFolder = (directory: string): boolean => existsSync(headerFile(directory));

export class HuntRecord {
  /** The recorded results of the header's shard. The hunt adds its own. */
  readonly tally: HuntTally;
  #file: RecordFile | null = null;
  #unwritten: SeedResult[] = [];
  #written: Omit<Line, "results">;

  private constructor(
    readonly folder: JobFolder,
    readonly header: HuntHeader,
  ) {
    this.tally = tallyOf(header, folder.records(header.shard));
    this.#written = this.tally.progress();
  }

  /** Makes a new folder, or joins that of the job `id`. Throws UsageError if that is other work. */
  static begin(storeRoot: string, header: HuntHeader, id: string | null): HuntRecord {
    const hunts = resolve(storeRoot, "hunts");
    const directory = id === null ? createRunDirectory(hunts, "", new Date()).path : join(hunts, id);
    const { shard, searchMs: _, ...work } = header;
    const hash = createHash("sha256").update(JSON.stringify(work)).digest("hex");
    const describe = (): void => writeJson(headerFile(directory), { ...header, shard: id === null ? shard : null });
    return new HuntRecord(JobFolder.join(directory, { hash, shards: shard?.of ?? 1 }, describe), header);
  }

  /** Opens a hunt's folder, or `latest`. Throws UsageError. */
  static open(storeRoot: string, word: string): HuntRecord {
    const { folder, header } = openHunt(word === "latest" ? join(storeRoot, "hunts", "latest") : word);
    return new HuntRecord(folder, header);
  }

  get directory(): string {
    return this.folder.directory;
  }

  get shards(): number {
    return this.folder.job.shards;
  }

  /** Records a result that the tally has counted. A violation goes to the disk at once. */
  add(result: HuntResult): void {
    // Summaries ask only whether a state was seen never, once or more often.
    const states = result.states.filter((state) => this.tally.timesSeen(state) <= 2);
    const { seed, valid, operations, completed, faults, skippedFaults, simulatedMs } = result;
    const figures = { operations, completed, faults, skippedFaults, simulatedMs };
    this.#unwritten.push(valid === true ? { seed, valid, states, ...figures } : { ...result, states });
    if (valid === false || this.tally.elapsedMs - this.#written.elapsedMs >= writeEveryMs) this.#write();
  }

  close(): void {
    this.#write();
    this.#file?.close();
  }

  #write(): void {
    const [before, now] = [this.#written, this.tally.progress()];
    const times = { elapsedMs: now.elapsedMs - before.elapsedMs, processorMs: now.processorMs - before.processorMs };
    this.#file ??= this.folder.newRecord(this.header.shard);
    this.#file.append({ ...times, results: this.#unwritten } satisfies Line);
    [this.#written, this.#unwritten] = [now, []];
  }
}

function openHunt(path: string): { readonly folder: JobFolder; readonly header: HuntHeader } {
  const folder = isHuntFolder(path) ? JobFolder.at(realpathSync(path)) : null;
  if (folder === null) throw new UsageError(`${path} is not a hunt`, "name the folder that holds hunt.json");
  return { folder, header: readStored(headerFile(path), headerSchema) as HuntHeader };
}

function tallyOf({ least, firstSeed, seeds }: HuntHeader, records: readonly string[]): HuntTally {
  const tally = new HuntTally(least);
  // Any other seed would seem to close a gap.
  const isAsked = ({ seed }: SeedResult): boolean => seed >= firstSeed && seed < firstSeed + (seeds ?? Infinity);
  const others: SeedResult[] = [];
  for (const path of records)
    for (const { elapsedMs, processorMs, results } of readRecord(path, lineSchema) as readonly Line[]) {
      tally.spend(elapsedMs, processorMs);
      for (const result of results.filter(isAsked))
        if (result.valid === false) tally.take(result);
        else others.push(result);
    }
  // Two workers can run the same seed. If a system is not deterministic, its violation counts.
  for (const result of others) tally.take(result);
  return tally;
}

/** Reads the folders of one hunt: that of a job, or one for each shard. Throws UsageError. */
export function readHunts([first = "", ...others]: readonly string[]) {
  const { folder, header } = openHunt(first);
  const folders = others.map((path) => {
    const other = openHunt(path).folder;
    if (other.job.hash === folder.job.hash && other.job.shards === folder.job.shards) return other;
    throw new UsageError(
      `${path} belongs to a different hunt than ${first}: their seeds, options, shards or builds differ`,
    );
  });
  const records = new Set([folder, ...folders].flatMap((one) => one.records()));
  return { header, shards: folder.job.shards, tally: tallyOf(header, [...records]) };
}

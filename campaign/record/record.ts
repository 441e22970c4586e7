// The record of a session: a JSON line for the runs that started or ended since the line before.
// A campaign or a hunt resumes from its records after any crash.
import { closeSync, fsyncSync, openSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import * as v from "valibot";
import { maskedValue, maxBytesOf } from "../../history/index.js";
import {
  DamagedFile,
  exitCodes,
  orDamage,
  readStoredText,
  sizeNames,
  validitySchema,
  withKnownMeasures,
  type Sizes,
} from "../../run/index.js";
import type { RunSummary, Untested } from "../batch/run-summary.js";
import { untestedInBoth } from "./coverage.js";
import type { BatchFolder } from "./folder.js";
import { cellSchema, isJob, runNumber, type Cell, type Header } from "./header.js";
import { keptOf } from "./large-campaign.js";
import type { Shard } from "./shards.js";
import { bareRun, Tally } from "./tally.js";

const text = v.string();
const number = v.number();
const untested = v.optional(
  v.array(v.looseObject({ id: text, topic: v.optional(text), services: v.optional(v.array(text)) })),
);
const staleness = v.object({ bins: v.array(v.object({ falsified: number, caught: number })) });

/** The fields of a run's verdict or output that summaries rely on. */
export const runSchema = (more: v.ObjectEntries): v.GenericSchema =>
  v.pipe(
    v.looseObject({
      valid: v.optional(validitySchema),
      summary: v.optional(text),
      report: v.optional(text),
      counts: v.optional(v.object({ ok: number, fail: number, info: number })),
      violations: v.optional(v.array(v.object({ class: text, fingerprint: text, message: text }))),
      unknown: v.optional(v.array(v.object({ code: text, message: text }))),
      coverage: v.optional(v.object({ seen: v.array(text), possible: v.array(text) })),
      machine: v.optional(
        v.object({ name: text, processors: number, busy_share: v.nullable(number), load_average: number }),
      ),
      canary: v.optional(v.object({ caught: v.boolean(), falsified: number, staleness: v.nullish(staleness) })),
      sizes: v.optional(v.object(v.entriesFromList(sizeNames, number))),
      states: v.optional(v.array(text)),
      not_tested: untested,
      ...more,
    }),
    v.check((document) => v.is(withKnownMeasures, document)),
  );

const exitCodeSchema = v.picklist(Object.values(exitCodes));
const resultSchema = runSchema({ exit_code: exitCodeSchema, duration_ms: number, summary: text });

const lineSchema = v.object({
  elapsed_ms: number,
  processor_ms: number,
  started: v.array(v.object({ run: runNumber, pid: v.pipe(number, v.integer(), v.minValue(1)) })),
  drawn: v.optional(v.array(v.object({ run: runNumber, cell: cellSchema }))),
  ended: v.array(v.object({ run: runNumber, final: v.boolean(), result: resultSchema })),
  /** The valid runs of a hunt: number, sizes, and the protocol states that were still rare. */
  valid: v.array(v.tuple([runNumber, v.pipe(v.array(number), v.length(sizeNames.length)), v.array(text)])),
  /** What no valid run so far has tested. Only a line that changes this list has it. */
  not_tested: untested,
});

type Line = Omit<v.InferOutput<typeof lineSchema>, "ended" | "not_tested"> & {
  not_tested?: readonly Untested[];
  readonly ended: { readonly run: number; readonly final: boolean; readonly result: RunSummary }[];
};

const emptyLine = (): Line => ({ elapsed_ms: 0, processor_ms: 0, started: [], ended: [], valid: [] });

/**
 * Reads the sound lines of a record, without a last line that is torn or still being written. If
 * anything else is unreadable, it adds a sentence to `damaged`.
 */
function* linesOf(path: string, damaged: string[]): Generator<Line> {
  if (statSync(path, { throwIfNoEntry: false })?.size === 0) return;
  const whole = orDamage(() => readStoredText(path, maxBytesOf.text));
  if (whole instanceof DamagedFile) return void damaged.push(whole.message);
  const wrong: number[] = [];
  for (const [at, line] of whole.split("\n").slice(0, -1).entries()) {
    const { success, output } = v.safeParse(v.pipe(text, v.parseJson()), line);
    if (success && v.is(lineSchema, output)) yield output as Line;
    else wrong.push(at + 1);
  }
  const more = wrong.length > 1 ? ` and ${wrong.length - 1} more` : "";
  if (wrong.length > 0) damaged.push(`${path} is damaged in line ${wrong[0]}${more}`);
}

/** Adds up the records of one shard, or all, in some folders of the same work. Throws DamagedFile for a record of other work. */
export function tallyOf(header: Header, folders: readonly BatchFolder[], shard: Shard | null): Tally {
  const tally = new Tally(header, shard);
  for (const folder of folders)
    for (const path of folder.records(shard))
      for (const line of linesOf(path, tally.damaged)) {
        for (const { run, cell } of line.drawn ?? []) tally.drawn.set(run, cell);
        for (const { run, pid } of line.started) tally.started(run, pid);
        for (const { run, final, result } of line.ended) tally.ended(run, movedTo(folder.directory, result), final);
        if (line.not_tested !== undefined) tally.notTested = untestedInBoth(tally.notTested, line.not_tested);
        for (const [run, figures, states] of line.valid) {
          const sizes = Object.fromEntries(sizeNames.map((name, at) => [name, figures[at]])) as Sizes;
          tally.ended(run, { ...bareRun(exitCodes.valid), sizes, states }, true);
        }
        tally.spend(line.elapsed_ms, line.processor_ms);
      }
  return tally;
}

/** Points a run's paths into the campaign's folder, which each machine may see at another path. */
export function movedTo(campaignFolder: string, result: RunSummary): RunSummary {
  const before = result["directory"];
  if (typeof before !== "string") return result;
  const now = join(campaignFolder, ...before.split(/[/\\]/).slice(-2));
  const paths = ["directory", "report", "history"].flatMap((field) => {
    const path = result[field];
    return typeof path === "string" && path.startsWith(before) ? [[field, now + path.slice(before.length)]] : [];
  });
  return { ...result, ...(Object.fromEntries(paths) as object) };
}

/** A kill loses the valid runs that a hunt made in this last period. A resume makes them again. */
const writeEveryMs = 1_000;

export class BatchRecord {
  /** All results so far: those of earlier sessions, and those that this one adds. */
  readonly tally: Tally;
  readonly header: Header;
  #descriptor: number | null = null;
  #line = emptyLine();
  #counted = { atMs: performance.now(), cpu: process.cpuUsage() };

  /** `shard` is the part that this session works on; null: all. Throws DamagedFile. */
  constructor(
    readonly folder: BatchFolder,
    readonly shard: Shard | null = folder.header.shard,
  ) {
    this.header = folder.header;
    this.tally = tallyOf(folder.header, [folder], shard);
  }

  /** Whether this session is one worker of a job. */
  get isWorker(): boolean {
    return isJob(this.header) && this.shard !== null;
  }

  /** Starts the clock of the working time. */
  begin(): void {
    this.#counted = { atMs: performance.now(), cpu: process.cpuUsage() };
    this.#write();
  }

  /** The draw reaches the disk with the start of its run. */
  drew(run: number, cell: Cell): void {
    this.tally.drawn.set(run, cell);
    (this.#line.drawn ??= []).push({ run, cell });
  }

  started(run: number, pid: number): void {
    this.tally.started(run, pid);
    this.#line.started.push({ run, pid });
    this.#write();
  }

  /** Returns when the result is on the disk, unless it is a valid run of a hunt. */
  ended(run: number, whole: RunSummary, final: boolean): void {
    const result = keptOf(this.header, run, whole);
    this.tally.ended(run, result, final);
    // Neither a hunt nor a large campaign keeps this list for each run.
    if (whole.exit_code === exitCodes.valid && whole.not_tested !== undefined) {
      const left = untestedInBoth(this.tally.notTested, whole.not_tested);
      if (!isDeepStrictEqual(left, this.tally.notTested)) this.tally.notTested = this.#line.not_tested = left;
    }
    // Summaries ask only whether a state was seen never, once or more often.
    const states = result.states?.filter((state) => this.tally.timesSeen(state) <= 2);
    const { sizes } = result;
    const isBrief = this.header.work.kind === "hunt" && sizes !== undefined && result.exit_code === exitCodes.valid;
    if (isBrief) this.#line.valid.push([run, sizeNames.map((name) => sizes[name]), states ?? []]);
    else this.#line.ended.push({ run, final, result: states === undefined ? result : { ...result, states } });
    if (!isBrief || performance.now() - this.#counted.atMs >= writeEveryMs) this.#write();
  }

  /** Writes what is left. Later results go to a new record. */
  close(): void {
    if (this.#descriptor === null && this.#line.valid.length === 0) return;
    closeSync(this.#write());
    this.#descriptor = null;
  }

  #write(): number {
    const { user, system } = process.cpuUsage(this.#counted.cpu);
    const times = {
      elapsed_ms: Math.round(performance.now() - this.#counted.atMs),
      processor_ms: Math.round((user + system) / 1000),
    };
    this.#counted = { atMs: performance.now(), cpu: process.cpuUsage() };
    this.tally.spend(times.elapsed_ms, times.processor_ms);
    const line = `${JSON.stringify(maskedValue({ ...this.#line, ...times }))}\n`;
    this.#line = emptyLine();
    const descriptor = this.#descriptor ?? openSync(this.folder.newRecord(this.shard), "a");
    // A full disk can tear the line. Nothing may follow it in this file.
    this.#descriptor = null;
    writeFileSync(descriptor, line);
    fsyncSync(descriptor);
    return (this.#descriptor = descriptor);
  }
}

// Writes and reads records. A record is the append-only log of one session, that is, of one process that makes runs of
// a campaign or a hunt. Each of its JSON lines lists the runs that have started or ended since the line before, and is
// synced at once. After any crash, a new session reads all records into a `Tally`, and makes the runs that are missing.
//
// A simulated hunt ends many runs in a second. So its valid runs are stored in a short form, and are collected for up to
// a second before their line is written.
import { closeSync, fsyncSync, openSync, statSync, writeFileSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import * as v from "valibot";
import { unknownCodes } from "../../checker/index.js";
import { orElse } from "../../common/index.js";
import { maskedValue, maxBytesOf, transitionKinds, withCurrentCauses } from "../../history/index.js";
import {
  installedSelfTest,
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
import { untestedInBoth } from "./untested.js";
import type { BatchFolder } from "./folder.js";
import {
  cellSchema,
  isJob,
  isSimulatedHunt,
  runNumber,
  type Cell,
  type Header,
  keyOfPair,
  type Pair,
} from "./header.js";
import { keptRunSchema, withPaths, type KeptRun } from "./kept-run.js";
import { setupSchema, stateSchema, type BatchState, type Setup } from "./state.js";
import { retainedResult } from "./large-campaign.js";
import { repeatsSchema, type Repeats } from "./repeats.js";
import type { Shard } from "./shards.js";
import type { SystemTraits } from "./system-traits.js";
import { resultWithoutDetails, Tally } from "./tally.js";

const text = v.string();
const number = v.number();
/** A list of what was not tested, such as a kind of fault that never came. */
const untested = v.optional(
  v.array(
    v.looseObject({ id: text, topic: v.optional(text), advice: v.optional(text), services: v.optional(v.array(text)) }),
  ),
);

/** What a run has reached (see `run/judge/reached.ts`). */
const reached = v.object({
  trials: v.array(
    v.object({
      trial: number,
      family: text,
      begin_ns: number,
      confirmed: v.boolean(),
    }),
  ),
  fault_kinds: v.optional(v.array(v.object({ kind: text, faults: number, confirmed: number, why: v.optional(text) }))),
  workloads: v.array(v.object({ name: text, judged: v.boolean() })),
  transitions: v.object(v.entriesFromList(transitionKinds, v.object({ seen: number, interrupted: number }))),
});

/** Checks the fields of a run's verdict or JSON output that summaries rely on. */
export const runSchema = (extraFields: v.ObjectEntries): v.GenericSchema =>
  v.pipe(
    v.looseObject({
      valid: v.optional(validitySchema),
      summary: v.optional(text),
      report: v.optional(text),
      counts: v.optional(v.object({ ok: number, fail: number, info: number })),
      violations: v.optional(v.array(v.object({ class: text, fingerprint: text, message: text }))),
      unknown: v.optional(v.array(v.object({ code: v.picklist(unknownCodes), message: text }))),
      coverage: v.optional(v.object({ seen: v.array(text), possible: v.array(text) })),
      machine: v.optional(
        v.object({ name: text, processors: number, busy_share: v.nullable(number), load_average: number }),
      ),
      canary: v.optional(v.lazy(() => installedSelfTest()?.outcomeSchema ?? v.unknown())),
      sizes: v.optional(v.object(v.entriesFromList(sizeNames, number))),
      states: v.optional(v.array(text)),
      setup_warnings: v.optional(v.array(text)),
      reached: v.optional(reached),
      not_tested: untested,
      ...extraFields,
    }),
    v.check((document) => v.is(withKnownMeasures, document)),
  );

const processId = v.pipe(number, v.integer(), v.minValue(1));
const exitCodeSchema = v.picklist(Object.values(exitCodes));
const resultSchema = runSchema({ exit_code: exitCodeSchema, duration_ms: number, summary: text });

const lineSchema = v.object({
  /** When the line was written, as an ISO time. */
  at: v.optional(text),
  /** The state that the session has entered. */
  state: v.optional(stateSchema),
  setup: v.optional(setupSchema),
  /** What a simulated hunt has kept of these runs. A later entry for a run replaces an earlier one. */
  kept: v.optional(v.array(v.object({ run: runNumber, kept: keptRunSchema }))),
  /** The wall time and the processor time since the previous line. */
  elapsed_ms: number,
  processor_ms: number,
  /**
   * The runs that have started in a process. A resume finds a process that is left over by its id, and tells by the id
   * of the session's process whether that session still lives.
   */
  started: v.array(v.object({ run: runNumber, pid: processId, session_pid: v.optional(processId) })),
  /** What a hunt on real nodes has drawn for these runs. */
  drawn: v.optional(v.array(v.object({ run: runNumber, cell: cellSchema }))),
  /** The pairs of a workload and a family of faults that such a hunt can try on this machine. */
  possible_pairs: v.optional(v.array(v.object({ workload: text, family: text }))),
  /** What the system of such a hunt has. */
  traits: v.optional(v.object({ has_leader: v.boolean(), has_replicas: v.boolean() })),
  /** The ids of the images that these runs were the first to have, by their names (`images.ts`). */
  images: v.optional(v.record(text, text)),
  /** A result that is not `final`, such as that of an interrupted run, is replaced when the run is made again. */
  ended: v.array(v.object({ run: runNumber, final: v.boolean(), result: resultSchema })),
  /** What the repeats of these failed runs have shown so far. A later entry for a run replaces an earlier one. */
  repeated: v.optional(v.array(v.object({ run: runNumber, repeats: repeatsSchema }))),
  /**
   * The valid runs of a simulated hunt, in short form. Each has the run's number, its sizes in the order of `sizeNames`,
   * and the states that it was the first or the second to reach (`tally.ts` explains states).
   */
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
 * Reads the intact lines of a record. A last line without a line break is torn or still being written, and is ignored.
 * If anything else is unreadable, a sentence about it is added to `damaged`.
 */
function* linesOf(path: string, damaged: string[]): Generator<Line> {
  if (statSync(path, { throwIfNoEntry: false })?.size === 0) return;
  const content = orDamage(() => readStoredText(path, maxBytesOf.text));
  if (content instanceof DamagedFile) {
    damaged.push(content.message);
    return;
  }

  const damagedLines: number[] = [];
  for (const [index, line] of content.split("\n").slice(0, -1).entries()) {
    const { success, output } = v.safeParse(v.pipe(text, v.parseJson()), line);
    if (success && v.is(lineSchema, output)) yield withCurrentCauses(output as Line);
    else damagedLines.push(index + 1);
  }

  const more = damagedLines.length > 1 ? ` and ${damagedLines.length - 1} more` : "";
  if (damagedLines.length > 0) damaged.push(`${path} is damaged in line ${damagedLines[0]}${more}`);
}

/**
 * Reads the records in these folders into a tally. `shard` selects the records of one part of the runs, and null all.
 * Throws DamagedFile for a record that was written for other runs, other options or another build.
 */
export function tallyOf(header: Header, folders: readonly BatchFolder[], shard: Shard | null): Tally {
  const tally = new Tally(header, shard, folders.length === 1 ? folders[0]?.directory : null);
  for (const folder of folders) {
    for (const path of folder.records(shard)) {
      for (const line of linesOf(path, tally.damaged)) addLine(tally, line, folder);
    }
  }
  return tally;
}

function addLine(tally: Tally, line: Line, folder: BatchFolder): void {
  // The records of a job's workers overlap in time.
  if (line.at !== undefined && line.at > (tally.updated ?? "")) tally.updated = line.at;
  tally.batchState = line.state ?? tally.batchState;
  tally.setup = line.setup ?? tally.setup;
  tally.traits = line.traits ?? tally.traits;
  tally.images.add(line.images);
  for (const pair of line.possible_pairs ?? []) tally.possiblePairs.set(keyOfPair(pair), pair);
  for (const { run, cell } of line.drawn ?? []) tally.drawn.set(run, cell);
  for (const { run, pid, session_pid } of line.started) tally.started(run, pid, session_pid);
  for (const { run, final, result } of line.ended) tally.ended(run, withPathsIn(folder.directory, result), final);
  for (const { run, repeats } of line.repeated ?? []) tally.repeats.set(run, repeats);
  const inFolder = (path: string): string => resolve(folder.directory, path);
  for (const { run, kept } of line.kept ?? []) tally.kept.set(run, withPaths(kept, inFolder));
  if (line.not_tested !== undefined) tally.notTested = untestedInBoth(tally.notTested, line.not_tested);

  for (const [run, figures, states] of line.valid) {
    const sizes = Object.fromEntries(sizeNames.map((name, index) => [name, figures[index]])) as Sizes;
    tally.ended(run, { ...resultWithoutDetails(exitCodes.valid), sizes, states }, true);
  }
  tally.spend(line.elapsed_ms, line.processor_ms);
}

/**
 * Rewrites the paths in a run's result so that they lead into `campaignFolder`. The machine that recorded them may have
 * had that folder at another path.
 */
export function withPathsIn(campaignFolder: string, result: RunSummary): RunSummary {
  const recordedFolder = result["directory"];
  if (typeof recordedFolder !== "string") return result;

  // The last two parts of the path are the run's name and its timestamp.
  const localFolder = join(campaignFolder, ...recordedFolder.split(/[/\\]/).slice(-2));
  const localPaths: Record<string, string> = {};
  for (const field of ["directory", "report", "history"]) {
    const path = result[field];
    if (typeof path !== "string" || !path.startsWith(recordedFolder)) continue;
    localPaths[field] = localFolder + path.slice(recordedFolder.length);
  }
  return { ...result, ...localPaths };
}

/**
 * The valid runs of a simulated hunt are collected for up to this long before they are written. If the process is killed, the
 * results that are not yet written are lost, and a resume repeats their runs.
 */
const writeEveryMs = 1_000;

/** The record of the current session. Each event goes both into the file and into the tally. */
export class BatchRecord {
  /** All results so far: those of earlier sessions, and those that this one adds. */
  readonly tally: Tally;
  readonly header: Header;
  /** Whether this session has begun to make runs. */
  hasBegun = false;
  /** How many lines this session has written. */
  changes = 0;
  /** The open file of the record, or null if the next write has to create one. */
  #descriptor: number | null = null;
  #hasSearched = false;
  /** The events that are not written yet. */
  #line = emptyLine();
  /** The wall time and the processor time at the previous write. Each line stores the time that has passed since. */
  #lastWrite = { atMs: performance.now(), cpu: process.cpuUsage() };

  /**
   * `shard` is the part that this session works on, or null for all runs. Reads the earlier records. Throws
   * DamagedFile.
   */
  constructor(
    readonly folder: BatchFolder,
    readonly shard: Shard | null = folder.header.shard,
  ) {
    this.header = folder.header;
    this.tally = tallyOf(folder.header, [folder], shard);
  }

  /** Whether this session is a worker: it makes one shard of a job, and shares the folder with other workers. */
  get isWorker(): boolean {
    return isJob(this.header) && this.shard !== null;
  }

  /** Starts to measure the time that this session spends on runs, and creates its record. */
  begin(): void {
    this.hasBegun = true;
    this.#lastWrite = { atMs: performance.now(), cpu: process.cpuUsage() };
    this.#write();
  }

  /** Records the state of the session. That of one session says nothing about a job, so it is not written there. */
  entered(state: BatchState): void {
    this.tally.batchState = state;
    if (!isJob(this.header)) this.#line.state = state;

    // A full disk must not keep the session from printing its finds. Writing the summary then reports the error.
    orElse(null, () => this.#write());
    this.#hasSearched ||= state.phase === "shrinking";
  }

  /** Adds to what is known of the set-up. It reaches the disk when the session begins. */
  isSetUp(setup: Partial<Setup>): void {
    this.#line.setup = { backends: [], ...this.#line.setup, ...setup };
    this.tally.setup = this.#line.setup;
  }

  /** Notes what a hunt on real nodes has drawn for a run. This reaches the disk when the run starts. */
  drew(run: number, cell: Cell): void {
    this.tally.drawn.set(run, cell);
    this.#line.drawn ??= [];
    this.#line.drawn.push({ run, cell });
  }

  /** Notes the pairs that a hunt on real nodes can try, so that any later summary can name the untried ones. */
  canTry(pairs: readonly Pair[]): void {
    for (const pair of pairs) this.tally.possiblePairs.set(keyOfPair(pair), pair);
    this.#line.possible_pairs = [...pairs];
  }

  /** Notes what the system of a hunt on real nodes has, so that a later summary need not load the system. */
  hasTraits(traits: SystemTraits): void {
    this.tally.traits = traits;
    this.#line.traits = traits;
  }

  started(run: number, pid: number): void {
    this.tally.started(run, pid, process.pid);
    this.#line.started.push({ run, pid, session_pid: process.pid });
    this.#write();
  }

  /**
   * Records the result of a run, and returns when it is on the disk. Only a valid run of a simulated hunt
   * may be written later.
   * A result that is not `final` makes the next session repeat the run.
   */
  ended(run: number, fullResult: RunSummary, final: boolean): void {
    const result = retainedResult(this.header, run, fullResult);
    this.tally.ended(run, result, final);

    const newImages = this.tally.images.newAmong(fullResult.images);
    this.tally.images.add(newImages);
    if (Object.keys(newImages).length > 0) this.#line.images = { ...this.#line.images, ...newImages };

    // A summary says what none of the valid runs has tested. Hunts and large campaigns do not store that list for each
    // run, so the intersection of all lists is recorded whenever it changes.
    if (fullResult.exit_code === exitCodes.valid && fullResult.not_tested !== undefined) {
      const stillUntested = untestedInBoth(this.tally.notTested, fullResult.not_tested);
      if (!isDeepStrictEqual(stillUntested, this.tally.notTested)) {
        this.tally.notTested = stillUntested;
        this.#line.not_tested = stillUntested;
      }
    }

    // A hunt counts the states that its runs reach (see `tally.ts`), but only needs to know whether no run, one run or
    // several have reached a state. So a state that two runs had reached before this one is not written.
    const states = result.states?.filter((state) => this.tally.timesSeen(state) <= 2);
    const { sizes } = result;
    const isPlainlyValid = result.exit_code === exitCodes.valid && result.setup_warnings === undefined;
    // Whether the run is stored in the short form, in the line's field `valid`.
    const isBrief = isSimulatedHunt(this.header) && sizes !== undefined && isPlainlyValid;
    if (isBrief) this.#line.valid.push([run, sizeNames.map((name) => sizes[name]), states ?? []]);
    else this.#line.ended.push({ run, final, result: states === undefined ? result : { ...result, states } });
    if (!isBrief || performance.now() - this.#lastWrite.atMs >= writeEveryMs) this.#write();
  }

  /** Records what the repeats of a failed run have shown so far. */
  repeated(run: number, repeats: Repeats): void {
    this.tally.repeats.set(run, repeats);
    this.#line.repeated = [{ run, repeats }];
    this.#write();
  }

  /** Records which files a simulated hunt has kept of a run. */
  kept(run: number, kept: KeptRun): void {
    this.tally.kept.set(run, kept);
    this.#line.kept = [{ run, kept: withPaths(kept, (path) => relative(this.folder.directory, path)) }];
    this.#write();
  }

  /** Writes what is left. Later results go to a new record. */
  close(): void {
    if (this.#descriptor === null && this.#line.valid.length === 0) return;
    closeSync(this.#write());
    this.#descriptor = null;
  }

  /** Appends the pending line and syncs it. Returns the descriptor of the record, which stays open. */
  #write(): number {
    const { user, system } = process.cpuUsage(this.#lastWrite.cpu);
    // A simulated hunt shrinks after its search. That time counts neither against its budget nor for its speed.
    const isAfterSearch = isSimulatedHunt(this.header) && this.#hasSearched;
    const times = {
      elapsed_ms: isAfterSearch ? 0 : Math.round(performance.now() - this.#lastWrite.atMs),
      processor_ms: isAfterSearch ? 0 : Math.round((user + system) / 1000),
    };
    this.#lastWrite = { atMs: performance.now(), cpu: process.cpuUsage() };
    this.tally.spend(times.elapsed_ms, times.processor_ms);
    this.tally.updated = new Date().toISOString();
    this.changes += 1;

    const line = `${JSON.stringify(maskedValue({ at: this.tally.updated, ...this.#line, ...times }))}\n`;
    this.#line = emptyLine();
    const descriptor = this.#descriptor ?? openSync(this.folder.newRecord(this.shard), "a");
    // A full disk can tear the line, and a line appended after a torn one would be unreadable too. So the descriptor is
    // forgotten until the write has succeeded. If it throws, the next write starts a new record.
    this.#descriptor = null;
    writeFileSync(descriptor, line);
    fsyncSync(descriptor);
    this.#descriptor = descriptor;
    return descriptor;
  }
}

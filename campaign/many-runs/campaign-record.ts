// The folder of a campaign. `campaign.json` holds the runs to make. A record gets a line for each
// start and end, so that a campaign can be resumed after any crash. A job has many records.
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, realpathSync, truncateSync } from "node:fs";
import { join, resolve } from "node:path";
import { maxBytesOf, messageOf, readBounded } from "../../history/index.js";
import type { Campaign } from "./campaign-file.js";
import { exitCodes, UsageError } from "../../run/exit-code.js";
import { JobFolder, RecordFile } from "../shards/job-folder.js";
import type { Shard } from "../shards/shards.js";
import { isStarved } from "../batch/parallel.js";
import { recordFile, recordsOf, RunStates, type CellState, type Ended, type RecordLine } from "./run-states.js";
import { placesOf } from "./slow-first.js";
import { createRunDirectory, writeJson } from "../../run/stored-runs/store.js";
import { DamagedFile } from "../../run/stored-runs/damage.js";
import { readHeader, sessionBegins } from "./stored-campaign.js";

/** `campaign.json`. */
export interface CampaignHeader extends Pick<Campaign, "name" | "plans" | "cells" | "canary"> {
  readonly version: 1;
  /** Equal for equal runs, flags and builds: shards that are to be merged must have it. */
  readonly hash: string;
  /** Null: as many as the machine has room for. */
  readonly parallel: number | null;
  readonly time_ms: number | null;
  readonly shard: Shard | null;
  /** Flags that every run gets. */
  readonly flags: readonly string[];
  /** The command-line options behind `flags`. */
  readonly words: Readonly<Record<string, string>>;
  /** The system's build. Resuming with another build would mix results. */
  readonly build: string | null;
}

export class CampaignRecord {
  /** Indexes of the runs in this shard, in the order of their starts. */
  readonly places: readonly number[];
  readonly #states: RunStates;
  #file: RecordFile | null = null;

  private constructor(
    readonly directory: string,
    readonly header: CampaignHeader,
    /** Set if several workers share the folder. */
    readonly job: JobFolder | null,
  ) {
    this.places = placesOf(header, header.shard);
    this.#states = new RunStates(directory, recordsOf(directory, job, header.shard));
    // These files only repeat the header, so a resume repairs them.
    mkdirSync(join(directory, "plans"), { recursive: true });
    header.plans.forEach((plan, entry) => writeJson(planFile(directory, entry), plan));
  }

  static create(storeRoot: string, header: CampaignHeader, now: Date): CampaignRecord {
    const { path } = createRunDirectory(join(storeRoot, "campaigns"), header.name, now);
    writeJson(headerFile(path), header);
    return new CampaignRecord(path, header, null);
  }

  /** Begins or resumes one shard of the job `id`. Throws UsageError if that job is other work. */
  static join(storeRoot: string, header: CampaignHeader & { readonly shard: Shard }, id: string): CampaignRecord {
    const directory = resolve(storeRoot, "campaigns", header.name, id);
    const describe = (): void => writeJson(headerFile(directory), { ...header, shard: null });
    const job = JobFolder.join(directory, { hash: header.hash, shards: header.shard.of }, describe);
    return new CampaignRecord(directory, header, job);
  }

  /** Opens a campaign's folder, or `latest`. Throws UsageError if there is none. */
  static open(storeRoot: string, word: string): CampaignRecord {
    const path = word === "latest" ? join(storeRoot, "campaigns", "latest") : word;
    try {
      const directory = realpathSync(resolve(path));
      return new CampaignRecord(directory, readHeader(headerFile(directory)), JobFolder.at(directory));
    } catch (error) {
      throw new UsageError(
        `${path} is not a campaign that can be resumed: ${messageOf(error)}`,
        error instanceof DamagedFile ? error.hint : "name the folder that holds campaign.json, or latest",
      );
    }
  }

  state(place: number): CellState {
    return this.#states.state(place);
  }

  /** How often this campaign or shard has been started. */
  get sessions(): number {
    return this.#states.sessions;
  }

  /** Records that the campaign starts or resumes. */
  beginSession(now: Date): void {
    this.#append({ type: sessionBegins, at: now.toISOString() });
  }

  /** The working time of all sessions. For a job it is the time since its first worker began. */
  spentMs(now: Date): number {
    return this.job?.ageMs(now) ?? this.#states.spentMs(now);
  }

  started(cell: number, pid: number): void {
    this.#append({ type: "started", cell, pid, at: new Date().toISOString() });
  }

  ended(cell: number, { exitCode, document, durationMs, stderrTail }: Ended, interrupted: boolean): void {
    const [final, at] = [isFinal({ exitCode, document }, interrupted), new Date().toISOString()];
    this.#append({ type: "ended", cell, final, at, exitCode, document, durationMs, stderrTail });
  }

  close(): void {
    this.#file?.close();
  }

  #append(line: RecordLine): void {
    this.#file ??= this.job?.newRecord(this.header.shard) ?? continued(recordFile(this.directory));
    this.#file.append(line);
    this.#states.take(line);
  }
}

/** Whether a result stays. Interrupted or disturbed runs are repeated, except for violations. */
export function isFinal({ exitCode, document }: Pick<Ended, "exitCode" | "document">, interrupted: boolean): boolean {
  if (exitCode === exitCodes.violation) return true;
  if (isStarved(document)) return false;
  if (interrupted || exitCode === exitCodes.crash || exitCode === exitCodes.usage) return false;
  const reasons = document?.unknown ?? [];
  return !reasons.some(({ code }) => code === "interrupted" || code === "infrastructure");
}

export const planFile = (directory: string, entry: number): string => join(directory, "plans", `${entry}.json`);
export const headerFile = (directory: string): string => join(directory, "campaign.json");

/** Opens a record for more lines. Drops a torn last line, because nothing has acted on it. */
function continued(path: string): RecordFile {
  if (existsSync(path)) truncateSync(path, readBounded(path, maxBytesOf.text).lastIndexOf("\n") + 1);
  return new RecordFile(path);
}

export function headerOf(
  campaign: Campaign,
  rest: Pick<CampaignHeader, "parallel" | "shard" | "flags" | "words" | "build">,
): CampaignHeader {
  const { name, plans, cells, canary, timeMs } = campaign;
  // Other flags or another build make it a different campaign.
  const hash = createHash("sha256")
    .update(JSON.stringify([campaign.hash, rest.flags, rest.build]))
    .digest("hex");
  return { version: 1, name, hash, plans, cells, canary, time_ms: timeMs, ...rest };
}

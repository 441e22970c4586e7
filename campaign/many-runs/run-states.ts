// The state of each run of a campaign, from the lines of its records.
import { join } from "node:path";
import { exitCodes } from "../../run/exit-code.js";
import { readRecord, type JobFolder } from "../shards/job-folder.js";
import type { Shard } from "../shards/shards.js";
import { isStarved } from "../batch/parallel.js";
import type { CellResult, RunDocument } from "./runs.js";
import { recordLineSchema, sessionBegins } from "./stored-campaign.js";

export type Ended = Omit<CellResult, "cell">;

/** The recorded state of one run. */
export interface CellState {
  readonly attempts: number;
  /** The process of an attempt whose end was not recorded. */
  readonly openPid: number | null;
  readonly last: Ended | null;
  /** The result in `last` stays, and the run is not repeated. */
  readonly final: boolean;
  /** The first starved result, if the run has another one too. */
  readonly starvedBefore?: Ended;
}

export type RecordLine =
  | { readonly type: typeof sessionBegins; readonly at: string }
  | { readonly type: "started"; readonly cell: number; readonly pid: number; readonly at: string }
  | ({ readonly type: "ended"; readonly cell: number; readonly final: boolean; readonly at: string } & Ended);

/** The only record of a campaign that is not a job. */
export const recordFile = (directory: string): string => join(directory, "record.ndjson");

/** The records of a campaign's folder: all, or those of one shard of a job. */
export const recordsOf = (directory: string, job: JobFolder | null, shard: Shard | null = null): readonly string[] =>
  job === null ? [recordFile(directory)] : job.records(shard);

export class RunStates {
  readonly #states = new Map<number, CellState>();
  /** Working time up to the last line, without gaps between sessions. */
  #spentMs = 0;
  #lastLineMs: number | null = null;
  #sessions = 0;

  /** Reads the records of the campaign in `directory`. Throws DamagedFile. */
  constructor(
    private readonly directory: string,
    records: readonly string[],
  ) {
    const lines = records.flatMap((path) => readRecord(path, recordLineSchema) as readonly RecordLine[]);
    // Clocks may differ between machines, so no verdict depends on this order.
    if (records.length > 1) lines.sort((one, other) => Date.parse(one.at) - Date.parse(other.at));
    for (const line of lines) this.take(line);
  }

  state(place: number): CellState {
    return this.#states.get(place) ?? { attempts: 0, openPid: null, last: null, final: false };
  }

  get sessions(): number {
    return this.#sessions;
  }

  /** How long the campaign has been at work, over all sessions. */
  spentMs(now: Date): number {
    return this.#spentMs + Math.max(0, now.getTime() - (this.#lastLineMs ?? Infinity));
  }

  take(line: RecordLine): void {
    const atMs = Date.parse(line.at);
    if (line.type === sessionBegins) this.#sessions += 1;
    else this.#spentMs = this.spentMs(new Date(atMs));
    this.#lastLineMs = atMs;
    if (line.type === sessionBegins) return;
    const before = this.state(line.cell);
    if (line.type === "started") {
      this.#states.set(line.cell, { ...before, attempts: before.attempts + 1, openPid: line.pid });
      return;
    }
    const { exitCode, document, durationMs, stderrTail, final } = line;
    const ended = { exitCode, document: movedTo(this.directory, document), durationMs, stderrTail };
    // Two workers can make the same run. No other result undoes or hides a violation.
    const stays = before.final && (before.last?.exitCode === exitCodes.violation || exitCode !== exitCodes.violation);
    const [last, other] = stays ? [before.last, ended] : [ended, before.last];
    const starvedBefore = before.starvedBefore ?? (other !== null && isStarved(other.document) ? other : null);
    this.#states.set(line.cell, {
      attempts: before.attempts,
      openPid: null,
      last,
      final: stays || final,
      ...(starvedBefore === null ? {} : { starvedBefore }),
    });
  }
}

/** Points a run's paths into the campaign's folder, which each machine may see at another path. */
export function movedTo(campaignFolder: string, document: RunDocument | null): RunDocument | null {
  const before = document?.["directory"];
  if (document === null || typeof before !== "string") return document;
  const now = join(campaignFolder, ...before.split(/[/\\]/).slice(-2));
  const paths = ["directory", "report", "history"].flatMap((field) => {
    const path = document[field];
    return typeof path === "string" && path.startsWith(before) ? [[field, now + path.slice(before.length)]] : [];
  });
  return { ...document, ...(Object.fromEntries(paths) as RunDocument) };
}

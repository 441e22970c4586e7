// Records when the lines of a node's log arrived, by the runner's clock. The log's own timestamps
// may be missing, or wrong under a clock fault.
//
// Each line of `nodes/<n>/log-times.jsonl` is `[endByte, sinceMs, seenMs]`. The new bytes up to
// `endByte` were written after `sinceMs` and seen at `seenMs`.
import { LimitedFile } from "./limited-file.js";

export const logFile = "log.txt";
export const logTimesFile = "log-times.jsonl";
/** Has a line `[byte, unixMs]` for each restart of the node: where its new life begins in the log, and when. */
export const logRestartsFile = "log-restarts.jsonl";

/** `[endByte, sinceMs, seenMs]`; Unix time of the runner's monotonic clock. */
export type LogMark = readonly [endByte: number, sinceMs: number, seenMs: number];

/** Unix time that never jumps: the process's start time plus its monotonic clock. */
export function steadyUnixMs(): number {
  return performance.timeOrigin + performance.now();
}

/** Closer marks are merged, because a node may write thousands of times a second. */
const togetherMs = 10;

export class LogTimes {
  readonly #file: LimitedFile;
  #endByte = 0;
  #pending: { readonly sinceMs: number; seenMs: number } | null = null;

  /** `trouble` is called once if the file cannot be written. The log continues without times. */
  constructor(path: string, trouble: (detail: string) => void) {
    this.#file = new LimitedFile(path, (reason) => trouble(`times of log lines are not kept: ${reason}`));
  }

  /** Records that the log grew to `endByte` between `sinceMs` and `seenMs`. */
  grown(endByte: number, sinceMs: number, seenMs: number): void {
    if (this.#pending !== null && seenMs - this.#pending.sinceMs > togetherMs) this.#write();
    this.#pending ??= { sinceMs, seenMs };
    this.#pending.seenMs = seenMs;
    this.#endByte = endByte;
    if (seenMs - this.#pending.sinceMs > togetherMs) this.#write();
  }

  close(): void {
    this.#write();
    this.#file.close();
  }

  #write(): void {
    const pending = this.#pending;
    this.#pending = null;
    if (pending === null) return;
    const round = (ms: number): number => Math.round(ms * 1000) / 1000;
    const mark: LogMark = [this.#endByte, round(pending.sinceMs), round(pending.seenMs)];
    this.#file.append(Buffer.from(`${JSON.stringify(mark)}\n`));
  }
}

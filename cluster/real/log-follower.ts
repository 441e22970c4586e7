// Follows a node's log while the node runs, and reports the lines that show a crash.
//
// The node writes to a file and not to a pipe, so a busy or dead Minos never blocks it. Minos polls the file. Two kinds
// of lines are reported: those that match one of the system's `crashPatterns`, and the panics of common runtimes, which
// panics.ts recognizes. One file holds all lives of a node; a life lasts from one start to the next exit.
import { appendFileSync, closeSync, openSync, readSync, statSync } from "node:fs";
import { open, type FileHandle } from "node:fs/promises";
import { dirname, join } from "node:path";
import { StringDecoder } from "node:string_decoder";
import { setImmediate as nextTurn } from "node:timers/promises";
import type { Panic } from "../cluster.js";
import { logRestartsFile, steadyUnixMs, type LogTimes } from "./log-times.js";
import { PanicReader } from "./panics.js";

const pollEveryMs = 100;
/** The most that is read in one turn of the event loop. With smaller chunks, a busy Minos falls seconds behind. */
const chunkBytes = 1024 * 1024;
/** A longer line is judged by its beginning. */
const maxLineLength = 16 * 1024;
/** At most this many lines are reported for each life of a node, because one crash may print many that match. */
const maxReports = 20;
/** The wait after the first line of a panic. By then the process has printed its stack trace and ended. */
const panicWithinMs = 500;
/**
 * A logged error can explain an exit for this long. A program that gives up because of an error either exits sooner, or
 * logs the error again.
 */
const recentMs = 3_000;

/** An error or an exit quotes at most this many of the last lines of a log. */
export const tailLines = 40;
/** The last lines of a node are taken from this many bytes at the end of the log. */
const tailBytes = 16 * 1024;

/** The functions that `poll` calls, and their common timer. */
const polls = new Set<() => void>();
let timer: NodeJS.Timeout | undefined;

/**
 * Calls `check` regularly, until the returned function is called. All callers share one timer, because waking the
 * process costs more than a check.
 */
export function poll(check: () => void): () => void {
  if (polls.size === 0) timer = setInterval(() => polls.forEach((registered) => registered()), pollEveryMs).unref();
  polls.add(check);
  return () => {
    if (polls.delete(check) && polls.size === 0) clearInterval(timer);
  };
}

export class LogFollower {
  readonly #stopPolling: () => void;
  /** Lines that Minos itself has added to the log. Such a line never counts as a crash. */
  readonly notes = new Set<string>();
  readonly #decoder = new StringDecoder("utf8");
  /** How many bytes of the file have been read. */
  #offset = 0;
  #partialLine = "";
  #reportCount = 0;
  readonly #panics = new PanicReader();
  #panicTimer: NodeJS.Timeout | undefined;
  /** The offset in the file at which the current life of the node begins. */
  #lifeOffset = 0;
  /** How Minos is ending the current life, or null if it is not. */
  #requestedEnd: "signal" | "out-of-memory" | null = null;
  /** The last pieces of text that were read, each with the time of its read. */
  #recent: { readonly text: string; readonly atMs: number }[] = [];
  /**
   * While `endLife` reports an exit, the lines that match a crash pattern wait here, so that they are reported after
   * the exit. Null at other times.
   */
  #deferredMatches: string[] | null = null;
  /** The read that is in progress, if there is one. */
  #reading: Promise<void> | null = null;
  /** The read that follows the current one. All callers of `catchUp` during the current read share it. */
  #nextRead: Promise<void> | null = null;
  /** The time just before the last poll. New bytes were written after it. */
  #polledAtMs = steadyUnixMs();

  /**
   * `patterns` are the system's crash patterns. `onMatch` gets each line that shows a crash, and whether that is an
   * uncaught exception. `onTrouble` gets errors of reading. `times` records when the log has grown.
   */
  constructor(
    readonly path: string,
    private readonly patterns: readonly RegExp[],
    private readonly onMatch: (line: string, isException: boolean) => void,
    private readonly onTrouble: (detail: string) => void,
    private readonly times: LogTimes | null = null,
    /** Whether a server process of the node (see node-watch.ts) has just ended whose executable matches `program`. */
    private readonly hasEnded: (program: RegExp) => boolean = () => false,
  ) {
    this.#stopPolling = poll(() => {
      if (this.#reading === null && this.#hasGrown()) void this.catchUp();
    });
  }

  /** Resolves when everything that was in the file at the time of the call has been looked at. */
  catchUp(): Promise<void> {
    if (this.#reading !== null) {
      this.#nextRead ??= this.#reading.then(() => {
        this.#nextRead = null;
        return this.catchUp();
      });
      return this.#nextRead;
    }

    this.#reading = this.#read().finally(() => {
      this.#reading = null;
    });
    return this.#reading;
  }

  /** Reads to the end of the file, and judges a last line that has no line break. Call this when the node has ended. */
  async finishLine(): Promise<void> {
    await this.catchUp();
    if (this.#partialLine !== "") this.judge(this.#partialLine);
    this.#partialLine = "";
  }

  /** The last lines that the current life has logged. */
  tail(): Promise<readonly string[]> {
    return readTail(this.path, this.#lifeOffset);
  }

  /** What this life has logged in the last seconds. */
  get recent(): string {
    const pieces = this.#recent.filter(({ atMs }) => steadyUnixMs() - atMs < recentMs);
    return pieces.map(({ text }) => text).join("");
  }

  /**
   * Reports what is left in the log of the previous life, and resets the state. Call this before each start, while the
   * previous exit still counts as expected, so that a panic in those lines is judged as part of that exit.
   */
  async beginLife(): Promise<void> {
    await this.finishLine();
    this.reportPanic();

    this.#panics.outlived = undefined;
    this.#lifeOffset = this.#offset;
    this.#reportCount = 0;
    this.#requestedEnd = null;
    this.#recent = [];

    try {
      if (this.#offset > 0)
        appendFileSync(join(dirname(this.path), logRestartsFile), `[${this.#offset},${steadyUnixMs()}]\n`);
    } catch {
      // Only the report reads this file. Without the entry, it cannot tell this life's lines from earlier ones.
    }
  }

  /**
   * Call this before Minos ends the node. From then on, a panic is reported only if it is certain, that is, if only a
   * dying process prints such text (see panics.ts). None is reported at all if Minos makes the node run out of memory.
   */
  expectEnd(cause: "signal" | "out-of-memory" = "signal"): void {
    void this.catchUp();
    this.reportPanic();
    this.#requestedEnd = cause;
  }

  /**
   * Call this when the node has exited. Passes to `report` what the log says about the exit. Any last lines that match
   * a crash pattern are reported afterwards.
   */
  async endLife(
    report: (evidence: { readonly logTail: readonly string[]; readonly panic?: Panic }) => void,
  ): Promise<void> {
    const deferredMatches: string[] = [];
    this.#deferredMatches = deferredMatches;
    // If a fault has ended the node, the rest of the log is read in the background. A long log would delay the fault.
    if (this.#requestedEnd !== null) void this.finishLine();
    else await this.finishLine();

    // The whole node has ended by itself, so even a panic that is not certain counts.
    const panic = this.#requestedEnd === null ? this.#panics.find(() => true) : undefined;
    report({ logTail: await this.tail(), ...(panic && { panic }) });
    this.#deferredMatches = null;
    for (const line of deferredMatches) this.onMatch(line, false);
  }

  /** Reports a panic in the lines so far, without waiting for more of them. */
  reportPanic(): void {
    clearTimeout(this.#panicTimer);
    const panic = this.#panics.find((program) => this.#requestedEnd === null && this.hasEnded(program));
    if (panic === undefined || this.#requestedEnd === "out-of-memory") return;
    // If the line matches a crash pattern, `judge` has reported it already, and it must not be reported twice.
    if (this.#matchesCrashPattern(panic.line)) return;
    if (this.#reportCount++ < maxReports) this.onMatch(panic.line, panic.isException);
  }

  /**
   * Call this when a server process that ended at `atMs` has been replaced by a new one. If it logged a panic shortly
   * before its end, that panic did not count then, because the process still ran. So it is reported now.
   * Returns whether the replacement is worth reporting: false if Minos itself is ending the node, and true otherwise.
   */
  reportReplaced({ program, atMs }: { readonly program: string; readonly atMs: number }): boolean {
    if (this.#requestedEnd !== null) return false;

    const panic = this.#panics.outlived;
    if (panic === undefined || !panic.endOf.test(program)) return true;
    const isShortlyBeforeEnd = panic.atMs <= atMs && atMs - panic.atMs < recentMs;
    if (isShortlyBeforeEnd) this.onMatch(panic.line, panic.isException);
    return true;
  }

  /** This uses `search` and not `test`, because `test` would carry the position of a /g pattern from line to line. */
  #matchesCrashPattern(line: string): boolean {
    return this.patterns.some((pattern) => line.search(pattern) !== -1);
  }

  /** Stops following the log, and reports what is left in it. */
  async stop(): Promise<void> {
    this.#stopPolling();
    await this.finishLine();
    this.reportPanic();
    this.times?.close();
  }

  /**
   * Whether the file has unread bytes. After an error this returns true, so that `#read` meets and reports the error.
   */
  #hasGrown(): boolean {
    const polledAtMs = steadyUnixMs();
    try {
      if ((statSync(this.path, { throwIfNoEntry: false })?.size ?? 0) > this.#offset) return true;
    } catch {
      return true;
    }
    this.#polledAtMs = polledAtMs;
    return false;
  }

  /** Reads the new bytes. The calls are synchronous, because a trip through the thread pool costs more than a read. */
  async #read(): Promise<void> {
    let file: number | null = null;
    try {
      file = openSync(this.path, "r");
      const polledAtMs = steadyUnixMs();
      const end = statSync(this.path).size;
      if (end > this.#offset) this.times?.grown(end, this.#polledAtMs, steadyUnixMs());
      this.#polledAtMs = polledAtMs;

      const buffer = Buffer.allocUnsafe(Math.min(chunkBytes, Math.max(0, end - this.#offset)));
      while (this.#offset < end) {
        const bytesRead = readSync(file, buffer, 0, Math.min(buffer.length, end - this.#offset), this.#offset);
        if (bytesRead === 0) break;
        this.#offset += bytesRead;
        this.#handleText(this.#decoder.write(buffer.subarray(0, bytesRead)));
        if (this.#offset < end) await nextTurn();
      }
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") this.onTrouble(`${this.path}: ${String(error)}`);
    } finally {
      if (file !== null) closeSync(file);
    }
  }

  #handleText(text: string): void {
    this.#recent.push({ text: text.slice(-4 * tailBytes), atMs: steadyUnixMs() });
    if (this.#recent.length > recentMs / pollEveryMs) this.#recent.shift();

    const lines = (this.#partialLine + text).split("\n");
    this.#partialLine = (lines.pop() ?? "").slice(0, maxLineLength);
    for (const line of lines) this.judge(line);
  }

  /** Reports the line if it matches a crash pattern, and collects it in case it belongs to a panic. */
  judge(text: string): void {
    const line = text.replace(/\r$/, "");
    if (this.notes.has(line)) return;

    if (this.#panics.take(line)) this.#panicTimer = setTimeout(() => this.reportPanic(), panicWithinMs).unref();
    if (this.#panics.isFull) this.reportPanic();

    if (this.#reportCount >= maxReports || !this.#matchesCrashPattern(line)) return;
    this.#reportCount += 1;
    if (this.#deferredMatches === null) this.onMatch(line.slice(0, maxLineLength), false);
    else this.#deferredMatches.push(line.slice(0, maxLineLength));
  }
}

/** Reads the last lines of a log, but nothing before `firstByte`. Returns no lines if the file cannot be read. */
export async function readTail(path: string, firstByte = 0): Promise<readonly string[]> {
  let file: FileHandle | null = null;
  try {
    file = await open(path, "r");
    const { size } = await file.stat();
    const from = Math.min(size, Math.max(firstByte, size - tailBytes));
    const buffer = Buffer.alloc(size - from);
    const { bytesRead } = await file.read(buffer, 0, buffer.length, from);

    const lines = buffer.toString("utf8", 0, bytesRead).trimEnd().split("\n");
    // A read that begins in the middle of the log probably begins in the middle of a line.
    if (from > firstByte) lines.shift();
    return lines.filter((line, index) => line !== "" || index > 0).slice(-tailLines);
  } catch {
    return [];
  } finally {
    await file?.close();
  }
}

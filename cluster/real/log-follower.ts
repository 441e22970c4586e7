// Follows a node's log. The log is a file, so that a busy or dead Minos never blocks the node.
import { appendFileSync, closeSync, openSync, readSync, statSync } from "node:fs";
import { open, type FileHandle } from "node:fs/promises";
import { dirname, join } from "node:path";
import { StringDecoder } from "node:string_decoder";
import { setImmediate as nextTurn } from "node:timers/promises";
import type { Panic } from "../cluster.js";
import { logRestartsFile, steadyUnixMs, type LogTimes } from "./log-times.js";
import { PanicReader } from "./panics.js";

const pollEveryMs = 100;
/** One turn of the event loop takes so much. Small chunks fell seconds behind on a busy runner. */
const chunkBytes = 1024 * 1024;
/** A longer line is judged by its beginning. */
const maxLineLength = 16 * 1024;
/** The limit for each life of a node, because one panic prints many lines. */
const maxReports = 20;
/** By then a panic has printed its trace, and its process has ended. */
const panicWithinMs = 500;
/** A program that gives up over an error has ended by then, or names it again. */
const recentMs = 3_000;

export const tailLines = 40;
const tailBytes = 16 * 1024;

const polls = new Set<() => void>();
let timer: NodeJS.Timeout | undefined;

/** All logs share one timer, because waking up costs more than looking. Returns a function that ends the polls. */
export function poll(check: () => void): () => void {
  if (polls.size === 0) timer = setInterval(() => polls.forEach((one) => one()), pollEveryMs).unref();
  polls.add(check);
  return () => {
    if (polls.delete(check) && polls.size === 0) clearInterval(timer);
  };
}

export class LogFollower {
  readonly #stopPolling: () => void;
  /** Lines that Minos added to the log. They never count as a crash. */
  readonly notes = new Set<string>();
  readonly #decoder = new StringDecoder("utf8");
  #offset = 0;
  #rest = "";
  #reports = 0;
  readonly #panics = new PanicReader();
  #panicTimer: NodeJS.Timeout | undefined;
  /** Where the present life of the node begins. */
  #lifeOffset = 0;
  /** How Minos has asked this life to end. */
  #requestedEnd: "signal" | "out-of-memory" | null = null;
  #recent: { readonly text: string; readonly atMs: number }[] = [];
  /** Matches that wait until the exit is reported. */
  #held: string[] | null = null;
  #reading: Promise<void> | null = null;
  /** The read after the current one. All callers in the meantime share it. */
  #next: Promise<void> | null = null;
  /** The time just before the last poll. New bytes were written after it. */
  #polledAtMs = steadyUnixMs();

  constructor(
    readonly path: string,
    private readonly patterns: readonly RegExp[],
    private readonly onMatch: (line: string, isException: boolean) => void,
    private readonly onTrouble: (detail: string) => void,
    private readonly times: LogTimes | null = null,
    /** Whether a server of the node has just ended whose program has such a name. */
    private readonly hasEnded: (program: RegExp) => boolean = () => false,
  ) {
    this.#stopPolling = poll(() => {
      if (this.#reading === null && this.#hasGrown()) void this.catchUp();
    });
  }

  /** Resolves when everything that was in the file at the time of the call has been looked at. */
  catchUp(): Promise<void> {
    if (this.#reading !== null) {
      this.#next ??= this.#reading.then(() => {
        this.#next = null;
        return this.catchUp();
      });
      return this.#next;
    }
    this.#reading = this.#read().finally(() => (this.#reading = null));
    return this.#reading;
  }

  /** Treats the unterminated rest as a line. Call this when the writer has ended. */
  async finishLine(): Promise<void> {
    await this.catchUp();
    if (this.#rest !== "") this.judge(this.#rest);
    this.#rest = "";
  }

  tail(): Promise<readonly string[]> {
    return readTail(this.path, this.#lifeOffset);
  }

  /** What this life has logged in the last seconds. */
  get recent(): string {
    return this.#recent.flatMap(({ text, atMs }) => (steadyUnixMs() - atMs < recentMs ? text : [])).join("");
  }

  /** Call this before each start, while the rules of the last life are in force. */
  async beginLife(): Promise<void> {
    await this.finishLine();
    this.reportPanic();
    this.#panics.outlived = undefined;
    this.#lifeOffset = this.#offset;
    this.#reports = 0;
    this.#requestedEnd = null;
    this.#recent = [];
    try {
      if (this.#offset > 0)
        appendFileSync(join(dirname(this.path), logRestartsFile), `[${this.#offset},${steadyUnixMs()}]\n`);
    } catch {
      // The report then shows lines of earlier lives too.
    }
  }

  /** Call this before Minos ends the node. From then on, only a certain panic counts, and none for lack of memory. */
  expectEnd(how: "signal" | "out-of-memory" = "signal"): void {
    void this.catchUp();
    this.reportPanic();
    this.#requestedEnd = how;
  }

  /** Gives `report` what the log says about an exit. Matches in the last lines are reported after it. */
  async endLife(
    report: (said: { readonly logTail: readonly string[]; readonly panic?: Panic }) => void,
  ): Promise<void> {
    const held: string[] = (this.#held = []);
    // A long log takes long to read, and must not delay a fault.
    if (this.#requestedEnd !== null) void this.finishLine();
    else await this.finishLine();
    const panic = this.#requestedEnd === null ? this.#panics.find(() => true) : undefined;
    report({ logTail: await this.tail(), ...(panic && { panic }) });
    this.#held = null;
    for (const line of held) this.onMatch(line, false);
  }

  /** Reports a panic in the lines so far, without waiting for more of them. */
  reportPanic(): void {
    clearTimeout(this.#panicTimer);
    const panic = this.#panics.find((program) => this.#requestedEnd === null && this.hasEnded(program));
    if (panic === undefined || this.#requestedEnd === "out-of-memory" || this.#matchesCrashPattern(panic.line)) return;
    if (this.#reports++ < maxReports) this.onMatch(panic.line, panic.isException);
  }

  /** Reports a panic after which a server took a while to end. False: Minos itself is ending the node. */
  reportReplaced({ program, atMs }: { readonly program: string; readonly atMs: number }): boolean {
    if (this.#requestedEnd !== null) return false;
    const panic = this.#panics.outlived;
    if (panic?.endOf.test(program) === true && panic.atMs <= atMs && atMs - panic.atMs < recentMs)
      this.onMatch(panic.line, panic.isException);
    return true;
  }

  /** `search` ignores the state that a /g pattern would carry from line to line. */
  #matchesCrashPattern(line: string): boolean {
    return this.patterns.some((pattern) => line.search(pattern) !== -1);
  }

  async stop(): Promise<void> {
    this.#stopPolling();
    await this.finishLine();
    this.reportPanic();
    this.times?.close();
  }

  /** An error counts as growth, so that the read reports it. */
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

  /** It reads synchronously, because each step through the thread pool costs more than the read. */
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
        this.#take(this.#decoder.write(buffer.subarray(0, bytesRead)));
        if (this.#offset < end) await nextTurn();
      }
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") this.onTrouble(`${this.path}: ${String(error)}`);
    } finally {
      if (file !== null) closeSync(file);
    }
  }

  #take(text: string): void {
    this.#recent.push({ text: text.slice(-4 * tailBytes), atMs: steadyUnixMs() });
    if (this.#recent.length > recentMs / pollEveryMs) this.#recent.shift();
    const lines = (this.#rest + text).split("\n");
    this.#rest = (lines.pop() ?? "").slice(0, maxLineLength);
    for (const line of lines) this.judge(line);
  }

  /** Reports the line if it matches a crash pattern. */
  judge(text: string): void {
    const line = text.replace(/\r$/, "");
    if (this.notes.has(line)) return;
    if (this.#panics.take(line)) this.#panicTimer = setTimeout(() => this.reportPanic(), panicWithinMs).unref();
    if (this.#panics.isFull) this.reportPanic();
    if (this.#reports >= maxReports || !this.#matchesCrashPattern(line)) return;
    this.#reports += 1;
    if (this.#held === null) this.onMatch(line.slice(0, maxLineLength), false);
    else this.#held.push(line.slice(0, maxLineLength));
  }
}

/** The last lines of a log from this byte on; empty when there is none. */
export async function readTail(path: string, firstByte = 0): Promise<readonly string[]> {
  let file: FileHandle | null = null;
  try {
    file = await open(path, "r");
    const { size } = await file.stat();
    const from = Math.min(size, Math.max(firstByte, size - tailBytes));
    const buffer = Buffer.alloc(size - from);
    const { bytesRead } = await file.read(buffer, 0, buffer.length, from);
    const lines = buffer.toString("utf8", 0, bytesRead).trimEnd().split("\n");
    if (from > firstByte) lines.shift();
    return lines.filter((line, index) => line !== "" || index > 0).slice(-tailLines);
  } catch {
    return [];
  } finally {
    await file?.close();
  }
}

// Follows a node's log. The log is a file, so that a busy or dead Minos never blocks the node.
import { closeSync, openSync, readSync, statSync } from "node:fs";
import { open, type FileHandle } from "node:fs/promises";
import { StringDecoder } from "node:string_decoder";
import { setImmediate as nextTurn } from "node:timers/promises";
import { steadyUnixMs, type LogTimes } from "./log-times.js";

const pollEveryMs = 100;
/** One turn of the event loop takes so much. Small chunks fell seconds behind on a busy runner. */
const chunkBytes = 1024 * 1024;
/** A longer line is judged by its beginning. */
const maxLineLength = 16 * 1024;
/** The limit per node, because one panic prints many lines. */
const maxReports = 20;

export const tailLines = 40;
const tailBytes = 16 * 1024;

const polls = new Set<() => void>();
let timer: NodeJS.Timeout | undefined;

/** All logs share one timer, because waking up costs more than looking. Returns a function that ends the polls. */
function poll(check: () => void): () => void {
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
  #reading: Promise<void> | null = null;
  /** The read after the current one. All callers in the meantime share it. */
  #next: Promise<void> | null = null;
  /** The time just before the last poll. New bytes were written after it. */
  #polledAtMs = steadyUnixMs();

  constructor(
    readonly path: string,
    private readonly patterns: readonly RegExp[],
    private readonly onMatch: (line: string) => void,
    private readonly onTrouble: (detail: string) => void,
    private readonly times: LogTimes | null = null,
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
    return readTail(this.path);
  }

  async stop(): Promise<void> {
    this.#stopPolling();
    await this.finishLine();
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
    const lines = (this.#rest + text).split("\n");
    this.#rest = (lines.pop() ?? "").slice(0, maxLineLength);
    for (const line of lines) this.judge(line);
  }

  /** Reports the line if it matches a crash pattern. */
  judge(text: string): void {
    const line = text.replace(/\r$/, "");
    if (this.notes.has(line)) return;
    // `search` ignores the state that a /g pattern would carry from line to line.
    if (this.#reports >= maxReports || !this.patterns.some((pattern) => line.search(pattern) !== -1)) return;
    this.#reports += 1;
    this.onMatch(line.slice(0, maxLineLength));
  }
}

/** The last lines of a log; empty when there is none. */
export async function readTail(path: string): Promise<readonly string[]> {
  let file: FileHandle | null = null;
  try {
    file = await open(path, "r");
    const { size } = await file.stat();
    const from = Math.max(0, size - tailBytes);
    const buffer = Buffer.alloc(size - from);
    const { bytesRead } = await file.read(buffer, 0, buffer.length, from);
    const lines = buffer.toString("utf8", 0, bytesRead).trimEnd().split("\n");
    if (from > 0) lines.shift();
    return lines.filter((line, index) => line !== "" || index > 0).slice(-tailLines);
  } catch {
    return [];
  } finally {
    await file?.close();
  }
}

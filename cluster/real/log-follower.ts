// Follows a node's log while the node runs, and reports the lines that show a crash.
//
// The node writes to a file and not to a pipe, so a busy or dead Minos never blocks it. Minos polls the file. Two kinds
// of lines are reported: those that match one of the system's `crashPatterns`, and the panics of common runtimes, which
// panic-reader.ts pairs with the ends of processes. One file holds all lives of a node; a life lasts from one start to
// the next exit.
import { closeSync, openSync, readSync, statSync } from "node:fs";
import { open, type FileHandle } from "node:fs/promises";
import { StringDecoder } from "node:string_decoder";
import { setImmediate as nextTurn } from "node:timers/promises";
import { stripVTControlCharacters } from "node:util";
import { kindOfCrash } from "../../common/index.js";
import { describeProcessEnd } from "../../history/index.js";
import type { ClusterEvent } from "../cluster.js";
import type { ExitStatus } from "../crashes.js";
import type { ProcessEnd } from "./exits/process-ends.js";
import { originalLogOf } from "./masked-logs.js";
import { steadyUnixMs, type LogTimes } from "./log-times.js";
import { PanicReader, type LogFinding } from "./panic-reader.js";

const pollEveryMs = 100;
/** The most that is read in one turn of the event loop. With smaller chunks, a busy Minos falls seconds behind. */
const chunkBytes = 1024 * 1024;
/** A longer line is judged by its beginning. */
const maxLineLength = 16 * 1024;
/**
 * Once a life of a node has reported this many crashes, it reports only those of a new kind. So a flood of one bug
 * neither fills the history nor hides another bug.
 */
const maxReports = 20;
/** The most crashes that one life reports in all, and also the most caught panics. */
const maxKinds = 100;
/** The wait after the first line of a panic. By then the process has printed its stack trace and ended. */
const panicWithinMs = 500;
/** The last lines of a process are in the log within this time after its end. */
const linesWithinMs = 250;
/** A container engine may report an exit this long after the end of the processes. */
const exitWithinMs = 3_000;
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

/** What is known of the processes of a node. */
export interface ProcessView {
  /** Whether Minos learns the exit status of each process. */
  seesExits(): boolean;
  /** Whether all known processes have ended, so that the exit of the node is about to be reported. */
  haveAllEnded(): boolean;
  /** Asks the same of a node on another machine, whose exit may be reported minutes later. Undefined for other nodes. */
  askIfAllEnded?(): Promise<boolean> | undefined;
}

const unwatchedProcesses: ProcessView = { seesExits: () => false, haveAllEnded: () => false };

/** What a log says about an exit. */
export type ExitFindings = Pick<Extract<ClusterEvent, { type: "exited" }>, "logTail" | "panic" | "lastWords">;

export class LogFollower {
  readonly #stopPolling: () => void;
  /** Lines that Minos itself has added to the log. Such a line never counts as a crash. */
  readonly notes = new Set<string>();
  /** Each of these gets every line that the node itself has logged. */
  readonly lineListeners = new Set<(line: string) => void>();
  readonly #decoder = new StringDecoder("utf8");
  /** How many bytes of the file have been read. */
  #offset = 0;
  #partialLine = "";
  /** The kind of each crash that this life has reported, and that of each warning. */
  #reported: Record<LogFinding["type"], string[]> = { panic: [], "caught-panic": [], "process-failed": [] };
  readonly #panics = new PanicReader(() => this.processes.seesExits());
  #panicTimer: NodeJS.Timeout | undefined;
  /** The offset in the file at which the current life of the node begins. */
  #lifeOffset = 0;
  /** How Minos is ending the current life, or null if it is not. */
  #requestedEnd: "signal" | "out-of-memory" | null = null;
  /** Whether the exit of the current life has been judged. */
  #hasExited = false;
  /** When the current life was found to have ended, if that was before the report of its exit. */
  #endedAtMs: number | undefined;
  /** When a line has last matched a crash pattern. */
  #matchedAtMs = -Infinity;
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
   * `patterns` are the system's crash patterns. `onFinding` gets the crashes and the caught panics. `onTrouble` gets
   * errors of reading. `times` records when the log has grown.
   */
  constructor(
    readonly path: string,
    private readonly patterns: readonly RegExp[],
    private readonly onFinding: (finding: LogFinding) => void,
    private readonly onTrouble: (detail: string) => void,
    private readonly times: LogTimes | null = null,
    private readonly processes: ProcessView = unwatchedProcesses,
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

  /** Reads nothing more of the file. A flood may have left a backlog that would take many seconds. */
  giveUp(): void {
    this.#offset = Infinity;
  }

  /** The last lines that the current life has logged. */
  tail(): Promise<readonly string[]> {
    return readTail(this.path, this.#lifeOffset);
  }

  /** What this life has logged in the last seconds. */
  get recent(): string {
    const untilMs = this.#endedAtMs ?? steadyUnixMs();
    const pieces = this.#recent.filter(({ atMs }) => untilMs - atMs < recentMs);
    return pieces.map(({ text }) => text).join("");
  }

  /**
   * Reports what is left in the log of the previous life, and resets the state. Call this before each start, while the
   * previous exit still counts as expected, so that a panic in those lines is judged as part of that exit.
   */
  async beginLife(): Promise<void> {
    await this.finishLine();
    this.reportPanics();

    this.#panics.beginLife();
    this.#lifeOffset = this.#offset;
    this.#reported = { panic: [], "caught-panic": [], "process-failed": [] };
    this.#requestedEnd = null;
    this.#hasExited = false;
    this.#endedAtMs = undefined;
    this.#recent = [];
  }

  /**
   * Call this before Minos ends the node. From then on, an error code proves nothing, so only a fatal signal or
   * the status of a panic is a crash. None is reported at all if Minos makes the node run out of memory.
   */
  expectEnd(cause: "signal" | "out-of-memory" = "signal"): void {
    void this.catchUp();
    this.reportPanics();
    this.#requestedEnd = cause;
  }

  /**
   * Call this when the node has exited. Passes to `report` what the log says about the exit. Any last lines that match
   * a crash pattern are reported afterwards.
   */
  async endLife(status: ExitStatus, report: (findings: ExitFindings) => void): Promise<void> {
    const deferredMatches: string[] = [];
    this.#deferredMatches = deferredMatches;
    // If a fault has ended the node, the rest of the log is read in the background. A long log would delay the fault.
    if (this.#requestedEnd !== null) {
      this.#panics.takeStop(status);
      this.#judgeSoon();
      void this.finishLine();
    } else await this.finishLine();

    this.#hasExited = true;
    const { others = [], ...findings } =
      this.#requestedEnd === null ? this.#panics.judgeExit(status, this.#endedAtMs) : {};
    report({ logTail: await this.tail(), ...findings });
    this.#deferredMatches = null;
    for (const panic of others) this.#reportJudged(panic);
    for (const line of deferredMatches) this.#report({ type: "panic", line });
  }

  /** Call this when a process inside the node has ended. */
  takeEnd(end: ProcessEnd): void {
    if (this.#hasExited) return;

    this.#panics.takeEnd(this.#requestedEnd === null ? end : { ...end, stage: "stopping" });
    if (this.#panicTimer === undefined && this.#panics.hasUnjudgedEnds) this.#judgeSoon();
  }

  /** Reports the panics in the lines so far, and the processes that have ended by `untilMs`, without waiting for more. */
  reportPanics(untilMs = Infinity): void {
    clearTimeout(this.#panicTimer);
    this.#panicTimer = undefined;
    const findings = this.#panics.judge(untilMs);
    if (this.#panics.hasUnjudgedEnds) this.#judgeSoon();
    if (this.#requestedEnd === "out-of-memory") return;

    // A node that is being stopped may well log an exception, which deserves no warning.
    for (const finding of findings)
      if (finding.type === "panic" || this.#requestedEnd === null) this.#reportJudged(finding);
  }

  #judgeSoon(): void {
    clearTimeout(this.#panicTimer);
    this.#panicTimer = setTimeout(() => void this.#reportUnlessExiting(), panicWithinMs).unref();
  }

  /** If the whole node has ended, its panic belongs to its exit, so that gets some time to be reported. */
  async #reportUnlessExiting(): Promise<void> {
    const answer = this.#hasExited ? undefined : this.processes.askIfAllEnded?.();
    if (answer !== undefined && (await answer.catch(() => false))) {
      this.#endedAtMs ??= steadyUnixMs();
      return;
    }

    if (this.processes.haveAllEnded()) {
      this.#panicTimer = setTimeout(() => this.reportPanics(), exitWithinMs).unref();
      return;
    }

    // On a busy machine, this timer may fire before the poll that would read the last lines of a process.
    void this.catchUp();
    this.reportPanics(steadyUnixMs() - linesWithinMs);
  }

  /** Whether Minos itself is ending the node. */
  get isEndRequested(): boolean {
    return this.#requestedEnd !== null;
  }

  #reportJudged(finding: LogFinding): void {
    // `judge` has reported each line that matches a crash pattern. Such a line also stands for the end that follows it.
    const isBareEnd = finding.type === "panic" && finding.cause === undefined;
    if (isBareEnd && steadyUnixMs() - this.#matchedAtMs < recentMs) return;
    if (finding.type !== "process-failed" && this.#matchesCrashPattern(finding.line)) return;

    this.#report(finding);
  }

  #report(finding: LogFinding): void {
    const kinds = this.#reported[finding.type];
    if (kinds.length >= maxKinds) return;

    const kind = finding.type === "process-failed" ? describeProcessEnd(finding.process) : kindOfCrash(finding.line);
    const allowsRepeats = finding.type === "panic" && kinds.length < maxReports;
    if (!allowsRepeats && kinds.includes(kind)) return;
    kinds.push(kind);
    this.onFinding(finding);
  }

  /** This uses `search` and not `test`, because `test` would carry the position of a /g pattern from line to line. */
  #matchesCrashPattern(line: string): boolean {
    return this.patterns.some((pattern) => line.search(pattern) !== -1);
  }

  /** Stops following the log, and reports what is left in it. */
  async stop(): Promise<void> {
    this.#stopPolling();
    await this.finishLine();
    this.reportPanics();
    this.times?.close();
  }

  /**
   * Whether the file has unread bytes. After an error this returns true, so that `#read` meets and reports the error.
   */
  #hasGrown(): boolean {
    const polledAtMs = steadyUnixMs();
    try {
      if ((statSync(originalLogOf(this.path), { throwIfNoEntry: false })?.size ?? 0) > this.#offset) return true;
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
      file = openSync(originalLogOf(this.path), "r");
      const polledAtMs = steadyUnixMs();
      const end = statSync(originalLogOf(this.path)).size;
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
    // Many loggers write their colours also into a file.
    const line = stripVTControlCharacters(text).replace(/\r$/, "");
    if (this.notes.has(line)) return;
    for (const listener of this.lineListeners) listener(line);

    if (this.#panics.take(line)) this.#judgeSoon();
    if (this.#panics.isFull) this.reportPanics();

    if (!this.#matchesCrashPattern(line)) return;
    this.#matchedAtMs = steadyUnixMs();
    const match = line.slice(0, maxLineLength);
    if (this.#deferredMatches === null) this.#report({ type: "panic", line: match });
    else if (this.#deferredMatches.length < maxKinds) this.#deferredMatches.push(match);
  }
}

/** Reads the last lines of a log, but nothing before `firstByte`. Returns no lines if the file cannot be read. */
export async function readTail(path: string, firstByte = 0): Promise<readonly string[]> {
  let file: FileHandle | null = null;
  try {
    file = await open(originalLogOf(path), "r");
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

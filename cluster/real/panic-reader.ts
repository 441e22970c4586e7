// Pairs the panics in a node's log with the ends of its processes.
//
// The same text can mean a crash or nothing. "thread 'main' panicked" is the end of most Rust programs, but an async
// runtime catches that panic and serves on. So the reader collects lines and ends for a moment, finds all panics in the
// lines (panics.ts), and gives each end the last panic that fits it. exits/process-ends.ts says what such a pair proves.
//
//   log        ── panic A ───────── panic B ───────────────────────────────►
//   processes  ───── code 0 ────────── code 101 ────────── SIGSEGV ────────►
//              A is survived        B is a crash           a crash without words
//
// A process may take seconds to end after its panic, so a panic that seems survived is remembered for a while.
import { isTrailer, kindOfCrash, lastWordsIn, startOfMessage } from "../../common/index.js";
import { describeProcessEnd } from "../../history/index.js";
import type { ClusterEvent, LastWords, Panic } from "../cluster.js";
import { fatalSignalOf, type ExitStatus } from "../crashes.js";
import {
  fits,
  isLongLived,
  maxDyingMs,
  mayBeCrash,
  mayBePartOfStart,
  unseenStatus,
  weigh,
} from "./exits/process-ends.js";
import type { ProcessEnd, Proof } from "./exits/process-ends.js";
import { steadyUnixMs } from "./log-times.js";
import { codeOfRustPanic, findPanics, suspiciousLine, type LoggedPanic } from "./panics.js";

/** A crash or a warning, as the event of its node without the node's name. */
export type LogFinding =
  | Omit<Extract<ClusterEvent, { type: "panic" }>, "node">
  | Omit<Extract<ClusterEvent, { type: "caught-panic" }>, "node">
  | Omit<Extract<ClusterEvent, { type: "process-failed" }>, "node">;

/** A panic, with the time at which it was read, and the number of the line of the whole log that follows it. */
interface ReadPanic extends LoggedPanic {
  readonly atMs: number;
  readonly nextLineNumber: number;
  readonly lines: readonly string[];
  /** The log had this line before. A start script may print an old log again, so the text alone proves nothing. */
  readonly isRepeated: boolean;
}

interface ReadLine {
  readonly text: string;
  readonly atMs: number;
}

/** At least this many lines before a suspicious one are kept, because a panic may begin earlier. */
const contextLines = 64;
/** The most lines that are collected for one search, and also the most entries of `#seenPanics`. */
const maxLines = 2_000;
/** Longer lines are cut. */
const maxLineLength = 500;
/** The last words of a process are searched in this many lines, and have no more. */
const maxLinesOfLastWords = 200;
/** The most panics that are remembered for a later end. */
const maxLeads = 100;

const doubtOfStart = { doubt: "the node was starting, and the process that ended may have been a part of that" };

/** Follows the panics in the lines of one log. */
export class PanicReader {
  /** The lines that have not been searched yet. */
  #unsearched: ReadLine[] = [];
  /** Whether one of those lines matches `suspiciousLine`. */
  #hasSuspect = false;
  /** The last lines of the node's current life. */
  #tail: ReadLine[] = [];
  #lineCount = 0;
  readonly #seenPanics = new Set<string>();
  /** The latest panics with which no process has ended so far. */
  #leads: ReadPanic[] = [];
  /** The ends that have not been judged yet. */
  #ends: ProcessEnd[] = [];
  /** How often the node has been started. */
  #lifeCount = 0;
  /** The kinds of panics with which processes ended in the node's first start, before any fault. */
  readonly #kindsOfFirstStart = new Set<string>();
  /** The program of each process that died without a panic in that start. A name that Minos could not read is empty. */
  readonly #programsOfFirstStart: string[] = [];
  /** The same list for the start of the node's current life. */
  #programsOfThisStart: string[] = [];
  /** Whether a process has ended together with a panic in the start of the node's current life. */
  #hasDoubtedStart = false;

  /** `seesExits` says whether `takeEnd` gets the status of every process of the node that fails. */
  constructor(private readonly seesExits: () => boolean) {}

  /** Collects a line. Returns true for the first line that may belong to a panic; call `judge` a moment after that. */
  take(text: string): boolean {
    const line = { text: text.slice(0, maxLineLength), atMs: steadyUnixMs() };
    this.#lineCount += 1;
    this.#unsearched.push(line);
    this.#tail.push(line);
    if (this.#tail.length > 2 * maxLinesOfLastWords) this.#tail = this.#tail.slice(-maxLinesOfLastWords);
    if (this.#hasSuspect) return false;

    if (this.#unsearched.length > 2 * contextLines) this.#unsearched = this.#unsearched.slice(-contextLines);
    this.#hasSuspect = suspiciousLine.test(text);
    return this.#hasSuspect;
  }

  /** Collects the end of a process. Call `judge` a moment later, when its last lines have arrived. */
  takeEnd(end: ProcessEnd): void {
    if (mayBeCrash(end)) this.#ends.push(end);
  }

  /** Collects the status of a node that Minos has stopped, unless it only repeats that of a process inside. */
  takeStop({ code, signal }: ExitStatus): void {
    if (this.#ends.some((end) => isSameStatus(end, { code, signal }))) return;

    const life = { startedMs: -Infinity, endedMs: steadyUnixMs(), restartedAfterMs: Infinity, heldUpMs: 0 };
    if (code !== null || signal !== null)
      this.takeEnd({ code, signal, ...life, program: "", isServer: true, stage: "stopping" });
  }

  get hasUnjudgedEnds(): boolean {
    return this.#ends.length > 0;
  }

  /** Whether the reader holds as many lines as it should. Call `judge` then. */
  get isFull(): boolean {
    return this.#unsearched.length >= maxLines;
  }

  /** Forgets the previous life of the node. */
  beginLife(): void {
    this.#tail = [];
    this.#unsearched = [];
    this.#leads = [];
    this.#lifeCount += 1;
    this.#programsOfThisStart = [];
    this.#hasDoubtedStart = false;
  }

  /** Judges the panics since the last call, and the processes that have ended by `untilMs`. */
  judge(untilMs = Infinity): readonly LogFinding[] {
    return this.#judge(this.#search(), untilMs);
  }

  #judge(panics: readonly ReadPanic[], untilMs: number): readonly LogFinding[] {
    this.#leads = [...this.#leads.slice(-maxLeads), ...panics];
    const due = this.#ends.filter(({ endedMs }) => endedMs <= untilMs);
    this.#ends = this.#ends.filter(({ endedMs }) => endedMs > untilMs);

    // The last end gets the last panic, so the ends are paired from behind.
    const ofEnds = due.toReversed().flatMap((end) => this.#judgeEnd(end) ?? []);
    const unpaired = panics.filter((panic) => this.#leads.includes(panic));
    return [...unpaired.flatMap((panic) => this.#judgeUnpaired(panic) ?? []), ...ofEnds.toReversed()];
  }

  #judgeEnd(end: ProcessEnd): LogFinding | undefined {
    const fitting = this.#leads.filter((lead) => fits(lead, end));
    // Other processes go on logging the errors that they catch, such as the supervisor that has lost this worker.
    const lead = fitting.findLast(({ handling }) => handling === "uncaught") ?? fitting.at(-1);
    const process = { program: end.program, code: end.code, signal: end.signal };
    const line = lead?.line ?? describeProcessEnd(process);

    const proof = this.#weigh(end, lead);
    if (proof === "nothing") return undefined;

    // A panic that has proved nothing against this process may still be that of another one.
    if (proof === "crash" || lead?.cause === "lost-connection")
      this.#leads = this.#leads.filter((other) => other !== lead);
    if (proof === "warning") return { type: "process-failed", process };

    const lastWords = lead === undefined ? { line, lines: [line], ageMs: 0 } : lastWordsOf(lead);
    return { type: "panic", line, lastWords, process, cause: lead?.cause, ...(proof !== "crash" && proof) };
  }

  /** A kind of failure that the node had in its very first start, before any fault, is a normal part of its start. */
  #weigh(end: ProcessEnd, lead: ReadPanic | undefined): Proof {
    const proof = weigh(end, lead);
    if (proof === "nothing" || proof === "warning" || !mayBePartOfStart(end, lead)) return proof;

    const isFirstStart = this.#lifeCount <= 1;
    if (lead === undefined) {
      this.#programsOfThisStart.push(end.program);
      if (isFirstStart) this.#programsOfFirstStart.push(end.program);
      if (isFirstStart || this.#hasDiedInFirstStart(end)) return this.#mayHideDeath() ? doubtOfStart : "warning";
    } else {
      const kind = kindOfCrash(lead.line);
      if (isFirstStart) this.#kindsOfFirstStart.add(kind);
      if (this.#kindsOfFirstStart.has(kind)) return "nothing";
    }

    // A second such end in one start shows a server that its supervisor starts again and again.
    if (this.#hasDoubtedStart) return proof;
    this.#hasDoubtedStart = true;
    return doubtOfStart;
  }

  /**
   * Whether the program of `end` died in the node's first start too. On a busy machine, a probe can be gone before Minos
   * has read its name, so an empty name matches that of any other short command.
   */
  #hasDiedInFirstStart(end: ProcessEnd): boolean {
    const programs = this.#programsOfFirstStart;
    if (end.program !== "" && programs.includes(end.program)) return true;
    if (end.isServer || isLongLived(end)) return false;

    return end.program === "" ? programs.length > 0 : programs.includes("");
  }

  /**
   * Whether an unread name may hide a real death in this start. For example, a probe dies in every start, and the server
   * dies in a restart too. That start then has more deaths than the first one, and not all of them have a known name.
   */
  #mayHideDeath(): boolean {
    const expected = this.#programsOfFirstStart;
    const deaths = this.#programsOfThisStart;
    return deaths.length > expected.length && deaths.some((program) => program === "" || !expected.includes(program));
  }

  /** Judges a panic with which no process is known to have ended. */
  #judgeUnpaired(panic: ReadPanic): LogFinding | undefined {
    const { kind, line, cause, isRepeated } = panic;
    const crash = { type: "panic", line, cause, lastWords: lastWordsOf(panic) } as const;
    if (kind === "sanitizer" && !isRepeated) return crash;

    const claimsDeath = (kind === "fatal" || kind === "report") && !isRepeated && cause !== "lost-connection";
    if (claimsDeath && !this.seesExits()) return { ...crash, ...unseenStatus };
    return kind === "report" ? undefined : { type: "caught-panic", line, lastWords: crash.lastWords };
  }

  /**
   * Call this when the whole node has ended by itself. Returns its last words, the `panic` if they are one, and the
   * other findings of its last moment.
   */
  judgeExit(
    status: ExitStatus,
    endedMs = steadyUnixMs(),
  ): { panic?: Panic; lastWords: LastWords | undefined; others: readonly LogFinding[] } {
    const isBySignal = fatalSignalOf(status) !== undefined;
    const panics = this.#search().filter(({ kind }) => kind !== "report" || !isBySignal);
    const last = [...this.#leads, ...panics].findLast(({ kind }) => kind !== "report");
    const own = last !== undefined && this.#hasEndedWith(last, status, endedMs) ? last : undefined;

    // The node's exit stands for the process whose status it repeats, and for the errors of those that end with it.
    this.#ends = this.#ends.filter((end) => !isSameStatus(end, status)).map((end) => ({ ...end, stage: "stopping" }));
    const others = this.#judge(
      panics.filter((panic) => panic !== own),
      Infinity,
    );
    if (own === undefined) return { lastWords: this.#lastWordsInTail(), others };

    // The status of a Rust panic proves the cause, however long ago it was logged.
    const isOfRust = status.code === codeOfRustPanic;
    const lastWords = { ...lastWordsOf(own, endedMs), ...(isOfRust && { ageMs: 0 }) };
    // A node that may exit by design can do so long after a panic that it has caught.
    if (!panics.includes(own) && !isOfRust) return { lastWords, others };

    const isCertain = (own.kind === "fatal" || own.kind === "sanitizer") && !own.isRepeated;
    return { panic: { line: own.line, isCertain, cause: own.cause }, lastWords, others };
  }

  /** The last message of the node's current life. Undefined if it has logged nothing. */
  #lastWordsInTail(): LastWords | undefined {
    const tail = this.#tail.slice(-maxLinesOfLastWords);
    const texts = tail.map(({ text }) => text);
    const words = lastWordsIn(texts);
    if (words === undefined) return undefined;

    const ageMs = Math.round(steadyUnixMs() - (tail[words.start]?.atMs ?? 0));
    return { line: words.line, lines: texts.slice(words.start), ageMs };
  }

  /** Whether the node's last panic has ended it: either the status fits the panic, or no other message follows it. */
  #hasEndedWith(panic: ReadPanic, { code, signal }: ExitStatus, endedMs: number): boolean {
    if (code === codeOfRustPanic && panic.code === code) return true;
    if (panic.kind === "recovered" || endedMs - panic.atMs >= maxDyingMs) return false;

    // Go exits with 2, and a shell reports a signal as a code above 128.
    const isAbnormal = signal !== null || code === 2 || (code ?? 0) > 128;
    if ((panic.kind === "sanitizer" && !panic.isRepeated) || (panic.kind === "fatal" && isAbnormal)) return true;

    const laterCount = this.#lineCount - panic.nextLineNumber;
    if (laterCount > this.#tail.length) return false;
    return this.#tail.slice(this.#tail.length - laterCount).every(({ text }) => isTrailer(text));
  }

  /** Finds the panics in the unsearched lines, and forgets those lines. */
  #search(): readonly ReadPanic[] {
    if (!this.#hasSuspect) return [];

    const lines = this.#unsearched;
    const texts = lines.map(({ text }) => text);
    const panics = findPanics(texts);
    this.#unsearched = [];
    this.#hasSuspect = false;

    const linesBefore = this.#lineCount - lines.length;
    return panics.map((panic, position) => {
      const isRepeated = this.#seenPanics.has(panic.line);
      if (this.#seenPanics.size < maxLines) this.#seenPanics.add(panic.line);

      // The panic's stack trace goes on until the next message, or the next panic.
      const limit = Math.min(panics[position + 1]?.start ?? texts.length, panic.start + maxLinesOfLastWords);
      let end = Math.min(panic.end, limit);
      while (end < limit && isTrailer(texts[end] ?? "")) end += 1;

      return {
        ...panic,
        isRepeated,
        atMs: lines[panic.start]?.atMs ?? steadyUnixMs(),
        nextLineNumber: linesBefore + panic.end,
        lines: texts.slice(Math.min(panic.start, startOfMessage(texts, panic.end - 1)), end),
      };
    });
  }
}

const isSameStatus = (first: ExitStatus, second: ExitStatus): boolean =>
  (fatalSignalOf(first) ?? first.code) === (fatalSignalOf(second) ?? second.code);

function lastWordsOf({ line, lines, atMs }: ReadPanic, endedMs = steadyUnixMs()): LastWords {
  return { line, lines, ageMs: Math.max(0, Math.round(endedMs - atMs)) };
}

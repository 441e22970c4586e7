// Recognizes panics in a node's log: what runtimes, shells and supervisors print when a process dies of its own bug.
//
// An exit code is not enough to find crashes, because a supervisor or a start script may hide the death of a server.
// But text alone can mislead: a server may log the stack trace of an error that it has handled. So there are two kinds
// of patterns:
//
// - A certain pattern matches text that only a dying process prints. The first time that such a line appears, it counts
//   by itself. If the same line appears again, it is treated as uncertain, because it may be an echo of an old log.
// - An uncertain pattern (one with `endOf`) counts only if a server process of the node has ended at about the same
//   time. node-watch.ts finds that out.
import type { Panic } from "../cluster.js";
import { steadyUnixMs } from "./log-times.js";

interface Pattern {
  /** Matches whole lines. The group `line`, or else the match, is what a verdict quotes. */
  readonly text: RegExp;
  /** Set if the pattern is uncertain. A match then counts only if a server has ended whose executable matches this. */
  readonly endOf?: RegExp;
  /** Set for an uncaught exception. Such a match is ignored if it is about a lost connection. */
  readonly isException?: true;
}

/** Matches the path of every executable. */
const anyProgram = /^/;

// prettier-ignore
const patterns: readonly Pattern[] = [
  // A fatal panic in Go: its message, an empty line, and a stack trace. The pattern must not match the logged trace of
  // a recovered panic. Such a trace has no empty line before it, or has `debug.Stack` or the call of `panic` near its
  // top.
  { text: /^(?<line>(?:panic|fatal error): .*)\n(?:.+\n){0,20}\n(?:goroutine \d+ .*|runtime stack):\n(?!runtime\/debug\.Stack|(?:.*\n){0,6}panic\()/m },
  // A fatal signal in Go.
  { text: /^SIG(?:SEGV|BUS|ILL|FPE|ABRT|TRAP|SYS): .*(?=\nPC=)/m },
  // A panic of the main thread in Rust.
  { text: /^(?<line>thread 'main'(?: \(\d+\))? panicked at .*(?::\n.*)?)$/m },
  // Aborts of the runtimes of Rust and C++, and of the checks against overflows in glibc.
  { text: /^(?:fatal runtime error: |terminate called |libc\+\+abi: terminating|\*\*\* (?:stack smashing|buffer overflow) detected).*/m },
  // glibc's assert and its checks of the heap.
  { text: /^(?:\S+: \S+:\d+: .+: Assertion `.*' failed\.|double free or corruption \(.+\)|(?:free|malloc|realloc)\(\): (?:invalid|corrupted|double free).*)$/m },
  // The sanitizers of Clang and GCC.
  { text: /^(?:==\d+== ?(?:ERROR|WARNING): (?:Address|Memory|UndefinedBehavior)|WARNING: Thread)Sanitizer: .*/m },
  // Fatal errors of the JVM, Python, .NET and Node.js.
  { text: /^(?:# A fatal error has been detected by the Java Runtime|Fatal Python error: |Unhandled exception\. [\w.]+Exception|FATAL ERROR: .*JavaScript heap out of memory).*/m },
  // A shell reports that a command has died of a signal. dash and BusyBox print only the signal's description, and bash
  // adds the script, the line, the pid and the command.
  { text: /^(?:\S+: line \d+: +\d+ (?:Segmentation fault|Bus error|Illegal instruction|Floating point exception|Aborted)\b.*|(?:Segmentation fault|Bus error|Illegal instruction|Floating point exception)(?: \(core dumped\))?|Aborted \(core dumped\))$/m },
  // supervisord, PostgreSQL and nginx report the fatal signal of a child.
  { text: /^.{0,80}(?:exited: \S+ \(terminated by SIG(?:SEGV|BUS|ILL|FPE|ABRT)\b|LOG: .{1,60} \(PID \d+\) was terminated by signal (?:4|6|7|8|11):|\[alert\] .{1,40} exited on signal (?:4|6|7|8|11)\b).*/m },
  // Panics of Go and Rust that may have been recovered. A supervisor may put its own prefix before each line.
  { text: /^(?:(?:.{0,60} )?(?:panic: |fatal error: |thread '.*'(?: \(\d+\))? panicked at ).*|Aborted)$/m, endOf: anyProgram },
  // An uncaught exception of Python. The pattern must not match a traceback that only leads to a further exception
  // ("During handling…"), so that the last exception of a chain is quoted.
  { text: /^(?:  \+ Exception Group )?Traceback \(most recent call last\):\n(?: .*\n)+?(?: {4}\| (?!Traceback))?(?<line>\w.*)\n(?!\n(?:During handling|The above exception))/m, endOf: /python|pypy/, isException: true },
  // An uncaught exception of Java.
  { text: /^Exception in thread ".*" .*/m, endOf: /java/, isException: true },
  // An uncaught exception of Node.js: the error, which may follow a line of carets, and later the version of Node.js.
  { text: /^(?: *\^+\n+|(?=\w*Error\b))(?<line>.+)\n(?:(?! *\^+\n|\w*Error\b).*\n){0,60}?Node\.js v\d+/m, endOf: /node/, isException: true },
  // The end of Erlang's virtual machine.
  { text: /^(?:Kernel pid terminated|Crash dump is being written to).*/m, endOf: /beam/, isException: true },
];

/** A cheap first test: every panic has a line that matches this. The `patterns` are tried only after such a line. */
const suspiciousLine =
  /panic|[Ff]atal |FATAL |terminat|\*\*\* |Assertion|free|alloc\(|Sanitizer|Segmentation|Bus error|Illegal|Floating|Aborted|on signal|Traceback|Exception in|^Unhandled|^SIG|Node\.js v|^Crash dump/;

/**
 * Matches the prefix that a supervisor such as pm2 puts before a line of an exception. The prefix has the same width in
 * each line, so `find` also searches a copy of the lines from which that many characters have been cut off.
 */
const supervisorPrefix = /^[^+\n]{1,80}(?=Traceback \(most|Exception in thread "|Node\.js v\d)/m;

/**
 * Matches the message of an exception about a lost or refused connection. Faults cause those on purpose, so a program
 * that exits with one has no bug. The pattern must not match the bare word "connection", which may just be the name of
 * a variable in another error.
 */
const lostConnection =
  /(?:connect|timeout|socket|brokenpipe|(?<!sqlite3\.)operational|unknownhost|gai|URL)\w*(?:error|exception)\b|\.(?:timeout|\w*disconnected)(?::|$)|\bE(?:CONN[A-Z]+|PIPE|TIMEDOUT|NOTFOUND|AI_AGAIN|(?:HOST|NET)UNREACH)\b|connection (?:\w+ ){0,2}(?:refused|reset|closed|lost|terminated|timeout)|(?:lost|closed) (?:the )?connection|(?:not|to) connect\b|timed out|broken pipe|socket hang up|fetch failed|no route to host/i;

/** At least this many lines before a suspicious one are kept, because a panic may begin earlier. */
const contextLines = 64;
/** The most lines that are collected for one search, and also the most entries of `#seenPanics`. */
const maxLines = 2_000;
/** Longer lines are cut. */
const maxLineLength = 500;

/** Finds panics in the lines of one log. A panic has several lines, so it collects them first. */
export class PanicReader {
  #lines: string[] = [];
  /** Whether one of the lines matches `suspiciousLine`. */
  #hasSuspect = false;
  /** The lines of earlier matches. A repeated one is not certain, because a start script may print an old log again. */
  readonly #seenPanics = new Set<string>();
  /**
   * The last match that did not count because its server was still running. The server may end a moment later, and
   * `LogFollower.reportReplaced` then reports this panic after all.
   */
  outlived: (Panic & { readonly endOf: RegExp; readonly atMs: number }) | undefined;

  /** Collects a line. Returns true for the first line that may belong to a panic; call `find` a moment after that. */
  take(line: string): boolean {
    if (this.#lines.length < maxLines) this.#lines.push(line.slice(0, maxLineLength));
    if (this.#hasSuspect) return false;

    if (this.#lines.length > 2 * contextLines) this.#lines = this.#lines.slice(-contextLines);
    this.#hasSuspect = suspiciousLine.test(line);
    return this.#hasSuspect;
  }

  /** Whether further lines would be dropped. Call `find` then. */
  get isFull(): boolean {
    return this.#lines.length >= maxLines;
  }

  /**
   * Searches the lines that were collected since the last call, and forgets them. `hasEnded` says whether a server
   * whose program matches has just ended.
   */
  find(hasEnded: (program: RegExp) => boolean): Panic | undefined {
    const text = this.#hasSuspect ? `${this.#lines.join("\n")}\n` : "";
    const prefixWidth = supervisorPrefix.exec(text)?.[0].length;
    const unprefixed =
      prefixWidth === undefined ? "" : `${this.#lines.map((line) => line.slice(prefixWidth)).join("\n")}\n`;

    this.#lines = [];
    this.#hasSuspect = false;

    for (const { text: pattern, endOf, isException = false } of patterns) {
      const searched = isException ? unprefixed + text : text;
      const matches = [...searched.matchAll(new RegExp(pattern, "gm"))];

      // The last match comes first, because it is nearest to the end of the process.
      for (const match of matches.toReversed()) {
        const line = (match.groups?.["line"] ?? match[0]).replace("\n", " ");
        if (isException && lostConnection.test(line)) continue;

        const isCertain = endOf === undefined && !this.#seenPanics.has(line);
        if (this.#seenPanics.size < maxLines) this.#seenPanics.add(line);
        if (isCertain || hasEnded(endOf ?? anyProgram)) return { line, isCertain, isException };
        this.outlived = { line, isCertain, isException, endOf: endOf ?? anyProgram, atMs: steadyUnixMs() };
      }
    }
    return undefined;
  }
}

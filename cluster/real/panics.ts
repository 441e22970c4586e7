// The default patterns: what runtimes, shells and supervisors print when a process dies of its own mistake.
import type { Panic } from "../cluster.js";
import { steadyUnixMs } from "./log-times.js";

interface Pattern {
  /** Matches whole lines. The group `line`, or else the match, is what a verdict quotes. */
  readonly text: RegExp;
  /** Set if a living program or a helper may print the same. It then counts only if a server with such a program has ended. */
  readonly endOf?: RegExp;
  readonly isException?: true;
}

const anyProgram = /^/;

// prettier-ignore
const patterns: readonly Pattern[] = [
  // Go. The trace of a recovered panic has no empty line before it, or has the call of `panic` near its top.
  { text: /^(?<line>(?:panic|fatal error): .*)\n(?:.+\n){0,20}\n(?:goroutine \d+ .*|runtime stack):\n(?!runtime\/debug\.Stack|(?:.*\n){0,6}panic\()/m },
  { text: /^SIG(?:SEGV|BUS|ILL|FPE|ABRT|TRAP|SYS): .*(?=\nPC=)/m },
  { text: /^(?<line>thread 'main'(?: \(\d+\))? panicked at .*(?::\n.*)?)$/m },
  { text: /^(?:fatal runtime error: |terminate called |libc\+\+abi: terminating|\*\*\* (?:stack smashing|buffer overflow) detected).*/m },
  { text: /^(?:\S+: \S+:\d+: .+: Assertion `.*' failed\.|double free or corruption \(.+\)|(?:free|malloc|realloc)\(\): (?:invalid|corrupted|double free).*)$/m },
  { text: /^(?:==\d+== ?(?:ERROR|WARNING): (?:Address|Memory|UndefinedBehavior)|WARNING: Thread)Sanitizer: .*/m },
  { text: /^(?:# A fatal error has been detected by the Java Runtime|Fatal Python error: |Unhandled exception\. [\w.]+Exception|FATAL ERROR: .*JavaScript heap out of memory).*/m },
  // dash and BusyBox print the bare text; bash adds the script, the line, the pid and the command.
  { text: /^(?:\S+: line \d+: +\d+ (?:Segmentation fault|Bus error|Illegal instruction|Floating point exception|Aborted)\b.*|(?:Segmentation fault|Bus error|Illegal instruction|Floating point exception)(?: \(core dumped\))?|Aborted \(core dumped\))$/m },
  // supervisord, PostgreSQL and nginx report the fatal signal of a child.
  { text: /^.{0,80}(?:exited: \S+ \(terminated by SIG(?:SEGV|BUS|ILL|FPE|ABRT)\b|LOG: .{1,60} \(PID \d+\) was terminated by signal (?:4|6|7|8|11):|\[alert\] .{1,40} exited on signal (?:4|6|7|8|11)\b).*/m },
  // A supervisor may put its own prefix before each line.
  { text: /^(?:(?:.{0,60} )?(?:panic: |fatal error: |thread '.*'(?: \(\d+\))? panicked at ).*|Aborted)$/m, endOf: anyProgram },
  { text: /^(?:  \+ Exception Group )?Traceback \(most recent call last\):\n(?: .*\n)+?(?: {4}\| (?!Traceback))?(?<line>\w.*)\n(?!\n(?:During handling|The above exception))/m, endOf: /python|pypy/, isException: true },
  { text: /^Exception in thread ".*" .*/m, endOf: /java/, isException: true },
  { text: /^(?: *\^+\n+|(?=\w*Error\b))(?<line>.+)\n(?:(?! *\^+\n|\w*Error\b).*\n){0,60}?Node\.js v\d+/m, endOf: /node/, isException: true },
  { text: /^(?:Kernel pid terminated|Crash dump is being written to).*/m, endOf: /beam/, isException: true },
];

/** Each pattern has a line that this matches. It is all that an ordinary line costs. */
const suspicious =
  /panic|[Ff]atal |FATAL |terminat|\*\*\* |Assertion|free|alloc\(|Sanitizer|Segmentation|Bus error|Illegal|Floating|Aborted|on signal|Traceback|Exception in|^Unhandled|^SIG|Node\.js v|^Crash dump/;

/** What a supervisor such as pm2 puts before each line of an exception. Its width stays, also if it holds the time. */
const prefix = /^[^+\n]{1,80}(?=Traceback \(most|Exception in thread "|Node\.js v\d)/m;

/** A program that gives up when it loses a connection has made no mistake. A variable named `connection` does not match. */
const lostConnection =
  /(?:connect|timeout|socket|brokenpipe|(?<!sqlite3\.)operational|unknownhost|gai|URL)\w*(?:error|exception)\b|\.(?:timeout|\w*disconnected)(?::|$)|\bE(?:CONN[A-Z]+|PIPE|TIMEDOUT|NOTFOUND|AI_AGAIN|(?:HOST|NET)UNREACH)\b|connection (?:\w+ ){0,2}(?:refused|reset|closed|lost|terminated|timeout)|(?:lost|closed) (?:the )?connection|(?:not|to) connect\b|timed out|broken pipe|socket hang up|fetch failed|no route to host/i;

const linesBefore = 64;
const maxLines = 2_000;
const maxLineLength = 500;

/** Finds panics in the lines of one log. A panic has several lines, so it collects them first. */
export class PanicReader {
  #lines: string[] = [];
  #hasSuspect = false;
  /** A start script may print the end of an old log again. */
  readonly #known = new Set<string>();
  /** The last panic whose server still ran, and which may yet end with it. */
  outlived: (Panic & { readonly endOf: RegExp; readonly atMs: number }) | undefined;

  /** Returns true at the first line that may belong to a panic. Call `find` a moment later. */
  take(line: string): boolean {
    if (this.#lines.length < maxLines) this.#lines.push(line.slice(0, maxLineLength));
    if (this.#hasSuspect) return false;
    if (this.#lines.length > 2 * linesBefore) this.#lines = this.#lines.slice(-linesBefore);
    return (this.#hasSuspect = suspicious.test(line));
  }

  /** Whether it can take no further lines before `find`. */
  get isFull(): boolean {
    return this.#lines.length >= maxLines;
  }

  /** The panic in the lines since the last call. `hasEnded` says whether a server with such a program has just ended. */
  find(hasEnded: (program: RegExp) => boolean): Panic | undefined {
    const text = this.#hasSuspect ? `${this.#lines.join("\n")}\n` : "";
    const width = prefix.exec(text)?.[0].length;
    const bare = width === undefined ? "" : `${this.#lines.map((line) => line.slice(width)).join("\n")}\n`;
    this.#lines = [];
    this.#hasSuspect = false;
    for (const { text: pattern, endOf, isException = false } of patterns)
      for (const match of [...(isException ? bare + text : text).matchAll(new RegExp(pattern, "gm"))].toReversed()) {
        const line = (match.groups?.["line"] ?? match[0]).replace("\n", " ");
        if (isException && lostConnection.test(line)) continue;
        const isCertain = endOf === undefined && !this.#known.has(line);
        if (this.#known.size < maxLines) this.#known.add(line);
        if (isCertain || hasEnded(endOf ?? anyProgram)) return { line, isCertain, isException };
        this.outlived = { line, isCertain, isException, endOf: endOf ?? anyProgram, atMs: steadyUnixMs() };
      }
    return undefined;
  }
}

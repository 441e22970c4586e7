// Recognizes panics in a node's log: what runtimes, shells and supervisors print when a program meets its own bug.
//
// An exit code is not enough to find crashes, because a supervisor or a start script may hide the death of a server.
// But text alone can mislead: a server may log a panic that it has caught. So each pattern has a kind, which says how
// much its text proves. panic-reader.ts gets the rest of the proof from the node's processes.
import { isAboutLostConnection } from "./lost-connections.js";
import { pythonTraceback, wrappedExceptions } from "./python-tracebacks.js";

/**
 * - `reported`: a shell, a supervisor or a sanitizer reports the failure of a process. The text is proof enough.
 * - `fatal`: a runtime prints this as it ends the process. It is a crash unless no process of the node has ended.
 * - `main-thread`: this usually ends the process, but can be caught. It is a crash if a server has ended, or if any
 *   process has ended while no server was known.
 * - `catchable`: a living program may print this too. It is a crash only if a server has ended.
 * - `recovered`: the text itself says that the program has caught the panic.
 */
export type PanicKind = "reported" | "fatal" | "main-thread" | "catchable" | "recovered";

/** What the text of a panic says about whether the program has caught it. */
export type Handling = "caught" | "uncaught" | "unclear";

interface Pattern {
  readonly kind: PanicKind;
  /** Matches whole lines. The group `line`, or else the match, is what a verdict quotes. */
  readonly text: RegExp;
  /** Matches the executables of the servers that can end with such a panic. Default: all. */
  readonly endOf?: RegExp;
  /** Set for an uncaught exception. Such a match is ignored if it is about a lost connection. */
  readonly isException?: true;
  /** Reads from the matched text whether a `catchable` panic was caught. Default: that is unclear. */
  readonly handlingOf?: (text: string) => Handling;
  /** Returns the lines of the exceptions that the matched one only wraps. A lost connection may be among them. */
  readonly wrappedIn?: (match: RegExpExecArray) => readonly string[];
}

const alwaysUncaught = (): Handling => "uncaught";

/**
 * Python's traceback begins at the frame that has caught the exception. So that of an uncaught one begins at the top
 * of a module, or of a process of `multiprocessing`.
 */
function handlingOfTraceback(text: string): Handling {
  const firstFunction = /File ".*", line \d+, in (\S+)/.exec(text)?.[1];
  if (firstFunction === undefined) return "unclear";
  return ["<module>", "_run_module_as_main", "_bootstrap"].includes(firstFunction) ? "uncaught" : "caught";
}

/** Python prints the wrapped exceptions above the last traceback. */
const wrappedInPython = (match: RegExpExecArray): readonly string[] =>
  wrappedExceptions(match.input.slice(0, match.index + match[0].length));

/** Matches a line of a stack trace in Java: a frame, the number of frames left out, or a further exception. */
const lineOfJavaTrace = /^\s*(?:at \S+\(|\.\.\. \d+ |Caused by: |Suppressed: )/;
/** Matches a line that may begin another stack trace, because it names an exception or begins with a class. */
const startOfJavaTrace = /Exception|Error\b|Throwable|^\s*(?:[a-z]\w*\.)+[A-Z][\w$]*(?:: |$)/;
/** A stack trace goes on across this many other lines in a row, which are the rest of a message or of other threads. */
const maxLinesInsideTrace = 5;
/** Matches an exception that the one above it wraps. */
const causeInJava = /^Caused by: /;

/** Java prints the wrapped exceptions below the stack trace, which follows the matched line. */
function wrappedInJava(match: RegExpExecArray): readonly string[] {
  const linesBelow = match.input.slice(match.index + match[0].length + 1).split("\n");
  const causes: string[] = [];
  let otherLinesInRow = 0;

  for (const line of linesBelow) {
    const isOfTrace = lineOfJavaTrace.test(line);
    otherLinesInRow = isOfTrace ? 0 : otherLinesInRow + 1;
    if (!isOfTrace && (startOfJavaTrace.test(line) || otherLinesInRow > maxLinesInsideTrace)) break;

    if (causeInJava.test(line)) causes.push(line);
  }
  return causes;
}

/** Node.js prints a wrapped error as the property `cause`, and a code such as ECONNRESET as the property `code`. */
const wrappedInNode = (match: RegExpExecArray): readonly string[] =>
  match[0].match(/^ +(?:\[cause\]|code): .*/gm) ?? [];

/** Matches the path of every executable. */
const anyProgram = /^/;

/** If two patterns match the same lines, the earlier one counts. */
// prettier-ignore
const patterns: readonly Pattern[] = [
  // A fatal panic in Go: its message, an empty line, and a stack trace. The pattern must not match the logged trace of
  // a recovered panic. Such a trace has no empty line before it, or has `debug.Stack` or the call of `panic` near its
  // top.
  { kind: "fatal", text: /^(?<line>(?:panic|fatal error): .*)\n(?:(?!panic: |fatal error: ).+\n){0,20}\n(?:goroutine \d+ .*|runtime stack):\n(?!runtime\/debug\.Stack|(?:.*\n){0,6}panic\()/m },
  // A fatal signal in Go.
  { kind: "fatal", text: /^SIG(?:SEGV|BUS|ILL|FPE|ABRT|TRAP|SYS): .*(?=\nPC=)/m },
  // A panic of the main thread in Rust.
  { kind: "main-thread", text: /^(?<line>thread 'main'(?: \(\d+\))? panicked at .*?(?::\n.*)?)$/m },
  // Aborts of the runtimes of Rust and C++, and of the checks against overflows in glibc.
  { kind: "fatal", text: /^(?:fatal runtime error: |terminate called (?:after throwing|without an active exception|recursively)|libc\+\+abi: terminating|\*\*\* (?:stack smashing|buffer overflow) detected).*/m },
  // glibc's assert and its checks of the heap.
  { kind: "fatal", text: /^(?:\S+: \S+:\d+: .+: Assertion `.*' failed\.|double free or corruption \(.+\)|(?:free|malloc|realloc)\(\): (?:invalid|corrupted|double free).*)$/m },
  // The sanitizers of Clang and GCC.
  { kind: "reported", text: /^(?:==\d+== ?(?:ERROR|WARNING): (?:Address|Memory|UndefinedBehavior)|WARNING: Thread)Sanitizer: .*/m },
  // Fatal errors of the JVM, Python, .NET and Node.js.
  { kind: "fatal", text: /^(?:# A fatal error has been detected by the Java Runtime|Fatal Python error: |Unhandled exception\. [\w.]+Exception|FATAL ERROR: .*JavaScript heap out of memory).*/m },
  // A shell reports that a command has died of a signal. dash and BusyBox print only the signal's description, and bash
  // adds the script, the line, the pid and the command.
  { kind: "reported", text: /^(?:\S+: line \d+: +\d+ (?:Segmentation fault|Bus error|Illegal instruction|Floating point exception|Aborted)\b.*|(?:Segmentation fault|Bus error|Illegal instruction|Floating point exception)(?: \(core dumped\))?|Aborted \(core dumped\))$/m },
  // supervisord, PostgreSQL and nginx report the fatal signal of a child.
  { kind: "reported", text: /^.{0,80}(?:exited: \S+ \(terminated by SIG(?:SEGV|BUS|ILL|FPE|ABRT)\b|LOG: .{1,60} \(PID \d+\) was terminated by signal (?:4|6|7|8|11):|\[alert\] .{1,40} exited on signal (?:4|6|7|8|11)\b).*/m },
  // Panics of Go that net/http or a middleware has recovered.
  { kind: "recovered", text: /^.{0,80}(?:http2?: panic serving |panic recovered|[Rr]ecovered (?:from )?panic).*/m },
  // Panics of Go and Rust that may have been recovered. A supervisor may put its own prefix before each line.
  { kind: "catchable", text: /^(?:(?:.{0,60} )?(?:panic: .*|fatal error: .*|thread '.*'(?: \(\d+\))? panicked at .*?(?::\n.*)?)|Aborted)$/m },
  // An uncaught exception of Python.
  { kind: "catchable", text: pythonTraceback, endOf: /python|pypy/, isException: true, handlingOf: handlingOfTraceback, wrappedIn: wrappedInPython },
  // An uncaught exception of Java.
  { kind: "catchable", text: /^Exception in thread ".*" .*/m, endOf: /java/, isException: true, wrappedIn: wrappedInJava },
  // An uncaught exception of Node.js: the error, which may follow a line of carets, and later the version of Node.js.
  { kind: "catchable", text: /^(?: *\^+\n+|(?=\w*Error\b))(?<line>.+)\n(?:(?! *\^+\n|\w*Error\b).*\n){0,60}?Node\.js v\d+/m, endOf: /node/, isException: true, handlingOf: alwaysUncaught, wrappedIn: wrappedInNode },
  // The end of Erlang's virtual machine: the reason, and then a line about the dump, which is the same for all reasons.
  { kind: "catchable", text: /^(?<line>(?:Kernel pid terminated|(?:init|Runtime) terminating |Crash dump is being written to).*)(?:\n+Crash dump is being written to.*)?/m, endOf: /beam/, isException: true, handlingOf: alwaysUncaught },
  // A failed assertion in any other form, such as that of musl or of a program's own macro.
  { kind: "catchable", text: /^.{0,120}\b[Aa]ssertion (?:failed\b|[`'"].{1,200}['"] failed\b).*/m, isException: true },
];

/** A cheap first test: every panic has a line that matches this. The `patterns` are tried only after such a line. */
export const suspiciousLine =
  /panic|[Ff]atal |FATAL |terminat|\*\*\* |[Aa]ssertion|free|alloc\(|Sanitizer|Segmentation|Bus error|Illegal|Floating|Aborted|on signal|Traceback|Exception in|^Unhandled|^SIG|Node\.js v|^Crash dump/;

/**
 * Matches the prefix that a supervisor such as pm2 puts before a line of an exception. The prefix has the same width in
 * each line, so `findPanics` also searches a copy of the lines from which that many characters have been cut off.
 */
const supervisorPrefix = /^[^+\n]{1,80}(?=Traceback \(most|Exception in thread "|Node\.js v\d)/m;

export interface LoggedPanic {
  readonly kind: PanicKind;
  /** What a verdict quotes. */
  readonly line: string;
  /** The index of the first line that the pattern has matched, and that of the line after the last. */
  readonly start: number;
  readonly end: number;
  /** Matches the executables of the servers that can end with this panic. Undefined if none can. */
  readonly endOf: RegExp | undefined;
  readonly isException: boolean;
  readonly handling: Handling;
}

/** Finds all panics in these lines of a log, in their order. */
export function findPanics(lines: readonly string[]): readonly LoggedPanic[] {
  const text = `${lines.join("\n")}\n`;
  const prefixWidth = supervisorPrefix.exec(text)?.[0].length;
  const unprefixed = prefixWidth === undefined ? "" : `${lines.map((line) => line.slice(prefixWidth)).join("\n")}\n`;

  const panics: LoggedPanic[] = [];
  for (const pattern of patterns) {
    const matches = [...(pattern.isException ? matchesOf(pattern, unprefixed) : []), ...matchesOf(pattern, text)];
    for (const match of matches) {
      const overlapsAnother = panics.some(({ start, end }) => start < match.end && match.start < end);
      if (!overlapsAnother) panics.push(match);
    }
  }
  return joinReports(panics.toSorted((first, second) => first.start - second.start));
}

function matchesOf({ text: pattern, ...traits }: Pattern, text: string): readonly LoggedPanic[] {
  const { kind, endOf, isException, handlingOf, wrappedIn } = traits;
  const panics: LoggedPanic[] = [];
  let start = 0;
  let countedUntil = 0;
  for (const match of text.matchAll(new RegExp(pattern, "gm"))) {
    start += lineCountOf(text.slice(countedUntil, match.index)) - 1;
    countedUntil = match.index;

    const line = (match.groups?.["line"] ?? match[0]).replace("\n", " ");
    const wrapped = wrappedIn?.(match) ?? [];
    if (isException && isAboutLostConnection(line, wrapped)) continue;

    const end = start + lineCountOf(match[0].trimEnd());
    const programs = kind === "recovered" ? undefined : (endOf ?? anyProgram);
    const handling = handlingOf?.(match[0]) ?? "unclear";
    panics.push({ kind, line, start, end, endOf: programs, isException: isException === true, handling });
  }
  return panics;
}

const lineCountOf = (text: string): number => text.split("\n").length;

/** Matches what a shell or a supervisor says about a process that has aborted, as a failed assertion makes it do. */
const abortReport = /\bAborted\b|\bSIGABRT\b|\bsignal 6\b/;

/**
 * One death may be logged twice: by the dying process, and then by its parent. The two count as one panic, which has
 * the words of the process and the certainty of the report.
 */
function joinReports(panics: readonly LoggedPanic[]): readonly LoggedPanic[] {
  const joined: LoggedPanic[] = [];
  for (const panic of panics) {
    const previous = joined.at(-1);
    if (previous === undefined || !isReportOf(previous, panic)) joined.push(panic);
    else if (panic.kind === "reported")
      joined[joined.length - 1] = { ...previous, kind: "reported", isException: false };
  }
  return joined;
}

function isReportOf(previous: LoggedPanic, { kind, line }: LoggedPanic): boolean {
  // dash prints nothing but this word, which is too common to prove a death by itself.
  if (kind !== "reported" && line !== "Aborted") return false;
  if (previous.kind === "fatal") return true;
  return previous.kind !== "reported" && previous.endOf === anyProgram && abortReport.test(line);
}

/** Whether the panic is only the report of an abort. A program aborts on purpose, and has usually said why just before. */
export const isReportOfAbort = ({ kind, line }: LoggedPanic): boolean =>
  line === "Aborted" || (kind === "reported" && abortReport.test(line) && isReportOfDeath(line));

/** Whether the panic may come from a program that tries an instruction, to learn whether the processor has it. */
export const mayBeProbe = ({ kind, line }: LoggedPanic): boolean =>
  kind === "reported" && line.includes("Illegal instruction");

/** Whether the line only reports that a process has died, and so follows the words of that process. */
export const isReportOfDeath = (line: string): boolean => findPanics([line])[0]?.kind === "reported";

// Recognizes panics in a node's log: what runtimes, shells and supervisors print when a program meets its own bug.
//
// A panic is only a lead, because a server may log one that it has caught. exits/process-ends.ts takes the proof from the
// exit status of a process. The panic then says why that process has failed, and tells one bug from another.
import type { Panic } from "../cluster.js";
import { isAboutLostConnection, showsMistake } from "./lost-connections.js";
import { pythonTraceback, wrappedExceptions } from "./python-tracebacks.js";

/**
 * - `sanitizer`: a sanitizer has found a bug. Like a failed assertion, that counts even if the process lives on.
 * - `report`: a shell or a supervisor speaks of a fatal signal. That matters only where Minos sees no exit status.
 * - `fatal`: a runtime prints this as it ends the process.
 * - `catchable`: a living program may print this too.
 * - `recovered`: the text itself says that the program has caught the panic.
 */
export type PanicKind = "sanitizer" | "report" | "fatal" | "catchable" | "recovered";

/** What the text of a panic says about whether the program has caught it. */
export type Handling = "caught" | "uncaught" | "unclear";

interface Pattern {
  readonly kind: PanicKind;
  /** Matches whole lines. The group `line`, or else the match, is what a verdict quotes. */
  readonly text: RegExp;
  /** Matches the executables that can end with such a panic. Default: all. */
  readonly runtime?: RegExp;
  /** The code with which the runtime exits after this panic, if that is not the 1 of any other error. */
  readonly code?: number;
  /** Reads from the matched text whether a `catchable` panic was caught. Default: that is unclear. */
  readonly handlingOf?: (text: string) => Handling;
  /** Returns the lines of the exceptions that the matched one only wraps. A lost connection may be among them. */
  readonly wrappedIn?: (match: RegExpExecArray) => readonly string[];
}

const alwaysUncaught = (): Handling => "uncaught";

/**
 * Python's traceback begins at the frame that has caught the exception. So that of an uncaught one begins at the top
 * of a module, or of a forked worker. A CalledProcessError is logged by the parent of the process that has failed.
 */
function handlingOfTraceback(text: string): Handling {
  const firstFunction = firstFunctionIn(text);
  if (firstFunction === undefined || text.includes("CalledProcessError")) return "unclear";
  return ["<module>", "_run_module_as_main", "_bootstrap", "spawn_worker"].includes(firstFunction)
    ? "uncaught"
    : "caught";
}

const firstFunctionIn = (traceback: string): string | undefined => /File ".*", line \d+, in (\S+)/.exec(traceback)?.[1];

/** A script that catches an exception at its top level prints the same traceback as one that ends with it. */
export const mayBeCaughtAtTopLevel = (lines: readonly string[]): boolean =>
  firstFunctionIn(lines.join("\n")) === "<module>";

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

const handlingInJava = (text: string): Handling => (text.includes('thread "main"') ? "uncaught" : "unclear");

const codeOfGoPanic = 2;
export const codeOfRustPanic = 101;

/** If two patterns match the same lines, the earlier one counts. */
// prettier-ignore
const patterns: readonly Pattern[] = [
  // A fatal panic in Go: its message, an empty line, and a stack trace. The pattern must not match the logged trace of
  // a recovered panic. Such a trace has no empty line before it, or has `debug.Stack` or the call of `panic` near its
  // top.
  { kind: "fatal", code: codeOfGoPanic, text: /^(?<line>(?:panic|fatal error): .*)\n(?:(?!panic: |fatal error: ).+\n){0,20}\n(?:goroutine \d+ .*|runtime stack):\n(?!runtime\/debug\.Stack|(?:.*\n){0,6}panic\()/m },
  // A fatal signal in Go.
  { kind: "fatal", code: codeOfGoPanic, text: /^SIG(?:SEGV|BUS|ILL|FPE|ABRT|TRAP|SYS): .*(?=\nPC=)/m },
  // Aborts of the runtimes of Rust and C++, and of the checks against overflows in glibc.
  { kind: "fatal", text: /^(?:fatal runtime error: |terminate called (?:after throwing|without an active exception|recursively)|libc\+\+abi: terminating|\*\*\* (?:stack smashing|buffer overflow) detected).*/m },
  // glibc's assert and its checks of the heap.
  { kind: "fatal", text: /^(?:\S+: \S+:\d+: .+: Assertion `.*' failed\.|double free or corruption \(.+\)|(?:free|malloc|realloc)\(\): (?:invalid|corrupted|double free).*)$/m },
  // The sanitizers of Clang and GCC.
  { kind: "sanitizer", text: /^(?:==\d+== ?(?:ERROR|WARNING): (?:Address|Memory|UndefinedBehavior)|WARNING: Thread)Sanitizer: .*/m },
  // Fatal errors of the JVM, Python, .NET and Node.js.
  { kind: "fatal", text: /^(?:# A fatal error has been detected by the Java Runtime|Fatal Python error: |Unhandled exception\. [\w.]+Exception|FATAL ERROR: .*JavaScript heap out of memory).*/m },
  // A shell reports that a command has died of a signal. dash and BusyBox print only the signal's description, and bash
  // adds the script, the line, the pid and the command.
  { kind: "report", text: /^(?:\S+: line \d+: +\d+ (?:Segmentation fault|Bus error|Illegal instruction|Floating point exception|Aborted)\b.*|(?:Segmentation fault|Bus error|Illegal instruction|Floating point exception)(?: \(core dumped\))?|Aborted \(core dumped\))$/m },
  // Any supervisor names the fatal signal of a child.
  { kind: "report", text: /^.{0,120}\b(?:exited|terminated|killed|died|sent)\b.{0,60}\b(?:SIG(?:SEGV|BUS|ILL|FPE|ABRT)|signal (?:4|6|7|8|11))\b.*/m },
  // Panics of Go that net/http or a middleware has recovered.
  { kind: "recovered", text: /^.{0,80}(?:http2?: panic serving |panic recovered|[Rr]ecovered (?:from )?panic).*/m },
  // Panics of Go and Rust that may have been recovered. A supervisor may put its own prefix before each line.
  { kind: "catchable", code: codeOfGoPanic, text: /^(?:.{0,60} )?(?:panic|fatal error): .*/m },
  { kind: "catchable", code: codeOfRustPanic, text: /^(?:.{0,60} )?thread '.*'(?: \(\d+\))? panicked at .*?(?::\n.*)?$/m },
  // An uncaught exception of Python.
  { kind: "catchable", text: pythonTraceback, runtime: /python|pypy/, handlingOf: handlingOfTraceback, wrappedIn: wrappedInPython },
  // An uncaught exception of Java.
  { kind: "catchable", text: /^Exception in thread ".*" .*/m, runtime: /java/, handlingOf: handlingInJava, wrappedIn: wrappedInJava },
  // An uncaught exception of Node.js: the error, which may follow a line of carets, and later the version of Node.js.
  { kind: "catchable", text: /^(?: *\^+\n+|(?=\w*Error\b))(?<line>.+)\n(?:(?! *\^+\n|\w*Error\b).*\n){0,60}?Node\.js v\d+/m, runtime: /node/, handlingOf: alwaysUncaught, wrappedIn: wrappedInNode },
  // Uncaught exceptions of Ruby and PHP. Below its stack trace, Ruby prints those that were being handled, in the same form.
  { kind: "catchable", text: /^(?<line>\S+:\d+:in [`'].*\([A-Z][\w:]*\))$(?:(?:(?:\n(?!\tfrom ).*){0,5}?(?:\n\tfrom .*)+)?\n\S+:\d+:in [`'].*\([A-Z][\w:]*\)$)*/m, runtime: /ruby/, handlingOf: alwaysUncaught },
  { kind: "catchable", text: /^(?:PHP )?Fatal error: +Uncaught .*/m, runtime: /php/, handlingOf: alwaysUncaught },
  // The end of Erlang's virtual machine: the reason, and then a line about the dump, which is the same for all reasons.
  { kind: "catchable", text: /^(?<line>(?:Kernel pid terminated|(?:init|Runtime) terminating |Crash dump is being written to).*)(?:\n+Crash dump is being written to.*)?/m, runtime: /beam/, handlingOf: alwaysUncaught },
  // A failed assertion in any other form, such as that of musl or of a program's own macro.
  { kind: "catchable", text: /^.{0,120}\b[Aa]ssertion (?:failed\b|[`'"].{1,200}['"] failed\b).*/m },
];

/** A cheap first test: every panic has a line that matches this. The `patterns` are tried only after such a line. */
export const suspiciousLine =
  /panic|[Ff]atal |FATAL |terminat|\*\*\* |[Aa]ssertion|free|alloc\(|Sanitizer|Segmentation|Bus error|Illegal|Floating|Aborted|signal \d|:in [`']|Traceback|Exception in|^Unhandled|SIG[A-Z]|Node\.js v|^Crash dump/;

/**
 * Matches the prefix that a supervisor such as pm2 puts before a line of an exception. The prefix has the same width in
 * each line, so `findPanics` also searches a copy of the lines from which that many characters have been cut off.
 */
const supervisorPrefix = /^[^+\n]{1,80}(?=Traceback \(most|Exception in thread "|Node\.js v\d)/m;

/** Matches the prefix that a logger puts before only the first line of a traceback. The other lines must stay whole. */
const loggerPrefix = /^.+(?=Traceback \(most recent call last\):\n {2}File ")/gm;

export interface LoggedPanic {
  readonly kind: PanicKind;
  /** What a verdict quotes. */
  readonly line: string;
  /** The index of the first line that the pattern has matched, and that of the line after the last. */
  readonly start: number;
  readonly end: number;
  /** The two fields are those of the pattern that has matched. */
  readonly runtime: RegExp | undefined;
  readonly code: number | undefined;
  readonly cause: Panic["cause"];
  readonly handling: Handling;
}

/** Finds all panics in these lines of a log, in their order. */
export function findPanics(lines: readonly string[]): readonly LoggedPanic[] {
  const text = `${lines.join("\n")}\n`.replaceAll(loggerPrefix, "");
  const prefixWidth = supervisorPrefix.exec(text)?.[0].length;
  const unprefixed = prefixWidth === undefined ? "" : `${lines.map((line) => line.slice(prefixWidth)).join("\n")}\n`;

  const panics: LoggedPanic[] = [];
  for (const pattern of patterns) {
    const matches = [...(pattern.runtime ? matchesOf(pattern, unprefixed) : []), ...matchesOf(pattern, text)];
    for (const match of matches) {
      const overlapsAnother = panics.some(({ start, end }) => start < match.end && match.start < end);
      if (!overlapsAnother) panics.push(match);
    }
  }
  return panics.toSorted((first, second) => first.start - second.start);
}

function matchesOf({ text: pattern, ...traits }: Pattern, text: string): readonly LoggedPanic[] {
  const { kind, runtime, code, handlingOf, wrappedIn } = traits;
  const panics: LoggedPanic[] = [];
  let start = 0;
  let countedUntil = 0;
  for (const match of text.matchAll(new RegExp(pattern, "gm"))) {
    start += lineCountOf(text.slice(countedUntil, match.index)) - 1;
    countedUntil = match.index;

    const line = (match.groups?.["line"] ?? match[0]).replace("\n", " ");
    const cause = causeOf(kind, line, wrappedIn?.(match) ?? []);
    // Under faults, servers log such exceptions all the time, so they do not even deserve a warning.
    const isException = kind === "catchable" && code === undefined;
    if (isException && (cause === "lost-connection" || requestedExit.test(line))) continue;

    const end = start + lineCountOf(match[0].trimEnd());
    const handling = kind === "fatal" ? "uncaught" : (handlingOf?.(match[0]) ?? "unclear");
    panics.push({ kind, line, start, end, runtime, code, cause, handling });
  }
  return panics;
}

const lineCountOf = (text: string): number => text.split("\n").length;

/** Matches the exceptions with which Python carries out an exit, as when a supervisor tells a worker to stop. */
const requestedExit = /^(?:SystemExit|KeyboardInterrupt)\b/;

function causeOf(kind: PanicKind, line: string, wrapped: readonly string[]): LoggedPanic["cause"] {
  const mayBeRaised = kind === "catchable" || line.startsWith("panic: ");
  if (!mayBeRaised) return "mistake";
  if (isAboutLostConnection(line, wrapped)) return "lost-connection";
  return showsMistake(line) ? "mistake" : "error";
}

/** Whether the line only reports that a process has died, and so follows the words of that process. */
export const isReportOfDeath = (line: string): boolean => findPanics([line])[0]?.kind === "report";

// Finds the last words of a process in its log: the message that says why it ended, with its stack trace.
//
// The last line of a log is often not that message, and an error further up is often one that the process survived:
//
//   error: cache entry has no owner          survived, because another message follows it
//   ERROR Unable to load the database        ┐
//   java.io.IOException: bad epoch           │ the last words
//       at Database.load(Database.java:3)    ┘
//   INFO  audit log is disabled              ┐ trailers, which give no reason
//   ERROR Exiting JVM with code 1            ┘
//
// So the search skips the trailers at the end of the log, and takes the one message before them. A line that is not
// known to be a trailer counts as a message. A wrong guess then quotes a dull line, and never lets a known bug explain
// a crash that it has not caused.
import { createHash } from "node:crypto";
import { calendarWord, kindOfLine } from "./kind-of-line.js";

/**
 * A line that continues a stack trace of Java, Python, Node.js, Rust, Go or .NET, or an empty one. Some loggers indent
 * the level of a message, so an indented "ERROR" continues nothing.
 */
const traceLine =
  /^(?:$|\s(?!\s*(?:ERROR|FATAL|WARN)\s)|[}\]]$|Caused by: |Node\.js v|note: run with|stack backtrace:|exit status \d+$|goroutine \d+ |created by |\[signal )/;
/** A call in a stack trace of Go, whose arguments are hexadecimal numbers: `main.(*log).append(0xc01, {0x4, 0x0})`. */
const goCallLine = /^\S+\((?:0x[\da-f]+\??|[{}, ._])*\)$/;
const javaCauseLine = /^Caused by: /;
const pythonFirstLine = /^Traceback \(most recent/;
/** The line with which Python joins the tracebacks of two exceptions, of which the first has led to the second. */
const pythonChainLine = /^(?:During handling of the above|The above exception was)/;
/** A line that begins with the name of an exception's class. */
const exceptionLine = /^[\w.$]*(?:Error|Exception)\b/;
const errorLevel = /\b(?:error|fatal|panic|severe|crit(?:ical)?)\b/i;
/** A low level of severity, in the forms of most loggers, of Elixir and spdlog, of logfmt, and of PostgreSQL. */
const lowLevel = /\b(?:INFO?|DEBUG|DBG|TRACE)\b|(?:\[|\blevel\W{1,3})(?:info|debug|trace)\b|\bLOG: {2}/;
/** A text has its level within this many characters. */
const maxLevelColumn = 60;
/** A line of JSON with a low level, which pino and Bunyan give as a number, or an informational line of glog. */
const structuredChatterLine =
  /^\{(?:(?!"(?:level|severity)":).)*"(?:level|severity)": ?"?(?:info|debug|trace|INFO|DEBUG|TRACE|[123]0)\b|^I\d{4} \d/;
/** A line of Minos or of a shell about a process that has ended. */
const obituaryLine = /^minos: |^(?:\S+: line \d+: +\d+ )?(?:Aborted|Segmentation fault|Bus error)\b/;

/** A word of letters that stands alone. Times, numbers and the names of loggers and threads do not match. */
const proseWord = /(?<=^|\s)(?:[A-Za-z][a-z]+|[A-Z]{2,})(?=[:,.;!]*(?:\s|$))/g;
const farewellWord =
  /^(?:exit(?:ing|ed)?|shut(?:ting|down)?|stopp(?:ing|ed)|clos(?:ing|ed)|abort(?:ing|ed)|terminating|(?:good)?bye)$/;
const fillerWord = /^(?:error|fatal|warn|warning|down|with|code|status|now|the|jvm|server|process)$/;

/** Whether the line is routine output, of the level INFO or a lower one. "fatal: bad reply to INFO" is not. */
export function isChatter(line: string): boolean {
  if (structuredChatterLine.test(line)) return true;

  const column = line.search(lowLevel);
  if (column === -1 || column > maxLevelColumn) return false;
  const before = line.slice(0, column);
  return !errorLevel.test(before) && !/WARN|Error|Exception/.test(before);
}

/**
 * Whether the line only announces the end, as "Exiting with code 1" and "Stopping etcd" do. These lines also give a
 * reason, and so are no farewells: "channel closed", "bad_header, exiting" and "aborting: bad_header".
 */
function isFarewell(line: string): boolean {
  const words = (line.match(proseWord) ?? []).filter(
    (word) => !calendarWord.test(word) && !fillerWord.test(word.toLowerCase()),
  );
  const [first] = words;
  if (first === undefined || !farewellWord.test(first.toLowerCase()) || exceptionLine.test(line)) return false;

  const column = line.lastIndexOf(first);
  const hasReason = /[,;] +$/.test(line.slice(0, column)) || /: \D/.test(line.slice(column));
  const otherWords = words.filter((word) => !farewellWord.test(word.toLowerCase()));
  return !hasReason && otherWords.length <= 1;
}

/** Whether a line may follow a process's last words without being a message of its own. */
export function isTrailer(line: string): boolean {
  const isOfTrace = traceLine.test(line) || goCallLine.test(line);
  return isOfTrace || isChatter(line) || obituaryLine.test(line) || isFarewell(line);
}

export interface LastWords {
  /** The line that says best why the process ended. */
  readonly line: string;
  /** The index of the first line of the message. The last words are all lines from there on. */
  readonly start: number;
}

/** Finds the last words in the last lines of a log. Returns undefined if all lines are empty. */
export function lastWordsIn(lines: readonly string[]): LastWords | undefined {
  const lastMessage = lines.findLastIndex((line) => !isTrailer(line));
  const index = lastMessage === -1 ? lines.findLastIndex((line) => line.trim() !== "") : lastMessage;
  const line = lines[index];
  if (line === undefined) return undefined;

  // The JVM wraps an exception in more general ones, and prints the innermost last.
  const rootCause = lines.slice(index).findLast((later) => javaCauseLine.test(later));
  return { line: rootCause ?? line, start: startOfMessage(lines, index) };
}

/**
 * Finds where the message begins whose main line is at `index`. Python prints the stack trace above an exception, and
 * the loggers of the JVM print a line of their own above it.
 */
export function startOfMessage(lines: readonly string[], index: number): number {
  const lineAt = (position: number): string => lines[position] ?? "";

  let start = index;
  for (let above = index - 1; above >= 0; above -= 1) {
    const line = lineAt(above);
    const isInChain = pythonChainLine.test(line) || pythonChainLine.test(lineAt(above + 2));
    if (pythonFirstLine.test(line)) start = above;
    else if (!/^\s|^$/.test(line) && !isInChain) break;
  }
  if (start < index) return start;

  const isLoggedByJvm = /^(?:[a-z]\w*\.)+[A-Z]/.test(lineAt(index)) && errorLevel.test(lineAt(index - 1));
  return isLoggedByJvm ? index - 1 : index;
}

/**
 * A short text that is equal for the crashes of one bug, such as "KeyError 5d41a0". Numbers, paths and quoted names do
 * not change it. The line's other words are only hashed, because a fingerprint is published and a log may hold secrets.
 */
export function kindOfCrash(line: string): string {
  const exception = /\b[A-Z]\w*(?:Error|Exception)\b/.exec(line)?.[0];
  const hash = createHash("sha256").update(kindOfLine(line)).digest("hex").slice(0, 6);
  return exception === undefined ? hash : `${exception} ${hash}`;
}

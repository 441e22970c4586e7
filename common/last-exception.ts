// Finds the exception of which a process has died, among the others that its last words quote.
//
// A handler may catch a known error and then fail over a new one. Most runtimes print both, each in its own way:
//
//   Python    the handled exception comes first, and "During handling of the above exception" follows it
//   Go        "panic: A [recovered]" comes first, and the last panic is indented below it
//   Node.js   the earlier error is the property `[cause]` of the last one
//   Ruby      the earlier exceptions follow the last one
//   Java      they follow after "Caused by:" or "Suppressed:", and in .NET after "--->"
//
// The process has survived all of them but the last, so the others cannot tell which bug has ended it.

/** A supervisor may put its prefix before each line, so the patterns of Python and Node.js are not anchored. */
const pythonChainLine = /During handling of the above exception|The above exception was the direct cause/;
const goPanicLine = /^\t?panic: /;
const nestedErrorLine = /\s\[(?:cause|errors)\]: |^ ---> /;
const rubyExceptionLine = /^\S+:\d+:in [`'].*\([A-Z][\w:]*\)$/;
const javaCauseLine = /^(?:.{1,80} )?Caused by: /;
const javaSuppressedLine = /^\s+Suppressed: /;
/** An exception of Java that has no message, such as an InvocationTargetException, only stands for its cause. */
const javaWrapperLine = /(?:Exception|Error)$/;

interface Words {
  readonly line: string;
  readonly lines: readonly string[];
}

/** The lines of the last exception, with its stack trace. `line` is the one among `lines` that a verdict quotes. */
export function lastExceptionIn({ line, lines }: Words): readonly string[] {
  // The quoted line is the first panic, because the fingerprints of stored crashes are made from it.
  if (lines.filter((text) => goPanicLine.test(text)).length > 1)
    return lines.slice(lines.findLastIndex((text) => goPanicLine.test(text)));

  const lastInChain = lines.slice(lines.findLastIndex((text) => pythonChainLine.test(text)) + 1);
  const ownLines = withoutSuppressed(lastInChain);
  const end = startOfEarlierException(line, ownLines);
  return [line, ...withoutMessagesInSource(ownLines.slice(0, end))];
}

/** The index at which an exception begins that is printed below the last one, or the number of lines if none does. */
function startOfEarlierException(quotedLine: string, lines: readonly string[]): number {
  // A server that logs an exception and then exits has wrapped it on its way up, so the verdict quotes the root cause.
  let countsCause = javaCauseLine.test(quotedLine) || javaWrapperLine.test(quotedLine);
  let hasSeenRuby = false;

  for (const [index, text] of lines.entries()) {
    const isRuby = rubyExceptionLine.test(text);
    const isJavaCause = javaCauseLine.test(text);
    if (nestedErrorLine.test(text) || (isRuby && hasSeenRuby) || (isJavaCause && !countsCause)) return index;

    hasSeenRuby ||= isRuby;
    if (isJavaCause) countsCause = javaCauseLine.test(quotedLine) || javaWrapperLine.test(text);
  }
  return lines.length;
}

const indentationOf = (line: string): number => line.search(/\S|$/);

/** Leaves out the exceptions that Java has suppressed. Their frames are indented further, and their causes as far. */
function withoutSuppressed(lines: readonly string[]): readonly string[] {
  let depth = Infinity;
  return lines.filter((line) => {
    const indentation = indentationOf(line);
    if (indentation > depth || (indentation === depth && line.includes("Caused by: "))) return false;

    depth = javaSuppressedLine.test(line) ? indentation : Infinity;
    return depth === Infinity;
  });
}

/** The line of a Python traceback that names a frame. The frame's source code follows it, with a deeper indentation. */
const pythonFrameLine = /^\s+File ".*", line \d+/;
const stringLiteral = /"[^"]*"|'[^']*'/g;

/**
 * Empties the messages in the source code that a Python traceback quotes, because the program has not logged them. For
 * example, `assert owners[key], "it has no owner"` may end with a KeyError. A string of one word is a name, and stays.
 */
function withoutMessagesInSource(lines: readonly string[]): readonly string[] {
  return lines.map((line, index) => {
    const isSource = pythonFrameLine.test(lines[index - 1] ?? "") && line.startsWith("    ");
    return isSource ? line.replaceAll(stringLiteral, (literal) => (literal.includes(" ") ? '""' : literal)) : line;
  });
}

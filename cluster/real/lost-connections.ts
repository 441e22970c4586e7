// Decides whether a panic or an uncaught exception is about a lost connection or shows a mistake, for panics.ts.
//
// Faults break connections on purpose, so a program that exits with such an exception has no bug. But the code that
// handles a lost connection seldom runs, and often has a mistake. Its exception may then mention the first one:
//
//   ConnectionRefusedError: [Errno 111] Connection refused                     a lost connection
//   AttributeError: 'ConnectionRefusedError' object has no attribute 'code'    a mistake in its handler
//
// The runtime writes the message of such a mistake, and quotes in it the names that the code has used. So the name of a
// class or of an error code proves nothing there.

/**
 * Matches the words with which a message reports a lost connection. The bare word "connection" is not among them,
 * because it may just be the name of a variable in another error. The statuses 429, 500 and 503 count too, because the
 * faults of the outside service give them.
 */
const wordsOfLostConnection =
  /connection (?:\w+ ){0,2}(?:refused|reset|closed|lost|terminated|timeout)|(?:lost|closed) (?:the )?connection|(?:not|to) connect\b|timed out|i\/o timeout|context deadline exceeded|no such host|network is unreachable|broken pipe|socket hang up|no route to host|fetch failed|server disconnected|failed to respond|service unavailable|too many requests|internal server error|(?:status|code|error|HTTP)\W{1,3}(?:429|50[03])\b|while sending to the backend/i;

/** Matches the names of the classes and the error codes that stand for a lost connection. */
const nameOfLostConnection =
  /(?:connect|timeout|socket|brokenpipe|(?<!sqlite3\.)operational|unknownhost|gai|URL)\w*(?:error|exception)\b|\.(?:timeout|\w*disconnected|IncompleteRead)(?::|$)|\bE(?:CONN[A-Z]+|PIPE|TIMEDOUT|NOTFOUND|AI_AGAIN|(?:HOST|NET)UNREACH)\b/i;

/**
 * Matches the exceptions with which the runtimes of Python, JavaScript and Java report a mistake in the program. The
 * function `fetch` of Node.js also throws a TypeError, "terminated", if it cannot read a body. That error is no
 * mistake and does not match, so the error that it wraps decides whether a connection was lost.
 */
const nameOfMistake =
  /\b(?:(?:Attribute|Index|Key|Name|Range|Reference|Type|UnboundLocal|ZeroDivision)Error|(?:NullPointer|ClassCast|\w*IndexOutOfBounds)Exception)\b(?!: terminated$)/;

/** Matches the words with which the runtimes of Go, Rust and Ruby report the same mistakes. */
const wordsOfMistake =
  /runtime error: |interface conversion: |nil map|(?:closed|nil) channel|panic: sync: |out of (?:bounds|range for)|on a `None` value|attempt to .*(?:overflow|zero)|unreachable code|NoMethodError/;

/** A failed assertion is a mistake too. But the program writes its message, which may quote a lost connection. */
export const showsMistake = (line: string): boolean =>
  nameOfMistake.test(line) || wordsOfMistake.test(line) || /\bAssertionError\b|\b[Aa]ssertion\b.*\bfailed\b/.test(line);

function reportsLostConnection(line: string): boolean {
  const [beforeMistake = ""] = line.split(nameOfMistake);
  return wordsOfLostConnection.test(line) || nameOfLostConnection.test(beforeMistake);
}

/**
 * Whether the exception in `line`, or one of those that it wraps, is about a lost connection. A wrapped one excuses
 * nothing if another exception of the chain shows a mistake in the program.
 */
export function isAboutLostConnection(line: string, wrapped: readonly string[]): boolean {
  if (reportsLostConnection(line)) return true;

  const others = [line, ...wrapped].filter((exception) => !reportsLostConnection(exception));
  return wrapped.some(reportsLostConnection) && !others.some(showsMistake);
}

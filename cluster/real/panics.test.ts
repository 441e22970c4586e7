// Shows that the default patterns find the panics of common runtimes, and nothing that a correct system logs.
import { describe, expect, test } from "vitest";
import { endOf } from "./exits/testing/ends.js";
import { PanicReader } from "./panic-reader.js";
import { findPanics } from "./panics.js";

function readerOf(log: string, reader = new PanicReader(() => false)): PanicReader {
  for (const line of log.split("\n")) reader.take(line);
  return reader;
}

/**
 * The first panic that is more than a warning on a machine that hides some exits. `ended` is the program of a server
 * that has just failed.
 */
function panicIn(log: string, ended: string | null = null, reader = new PanicReader(() => false)): string | undefined {
  readerOf(log, reader);
  if (ended !== null) reader.takeEnd(endOf(1, { program: ended, isServer: true }));

  const crashes = reader.judge().filter((finding) => finding.type === "panic");
  return crashes.find(({ cause }) => cause !== undefined)?.line;
}

const go = "panic: bad index\n\ngoroutine 7 [running]:\nmain.f()\n\t/src/main.go:3 +0x1";
const python = 'Traceback (most recent call last):\n  File "a.py", line 1, in f\n    d[3]\nKeyError: 3';
const rust = "thread 'main' panicked at src/main.rs:2:5:\nbad index\nnote: run with `RUST_BACKTRACE=1`";
const assertion = "db: log.c:12: append: Assertion `n > 0' failed.";
const java = 'Exception in thread "main" java.lang.IllegalStateException: bad\n\tat Main.main(Main.java:3)';

test.for([
  go,
  "fatal error: concurrent map writes\n\ngoroutine 9 [running]:\nmain.f()",
  "panic: nil\n[signal SIGSEGV: segmentation violation]\n\ngoroutine 1 [running]:\nmain.f()",
  "terminate called after throwing an instance of 'std::out_of_range'",
  "terminate called without an active exception",
  "terminate called recursively",
  "db: log.c:12: append: Assertion `n > 0' failed.",
  "==12==ERROR: AddressSanitizer: heap-use-after-free on address 0x1",
  "# A fatal error has been detected by the Java Runtime Environment:",
  "Unhandled exception. System.NullReferenceException: bad",
  "SIGABRT: abort\nPC=0x46f1c1 m=0 sigcode=0",
  "Segmentation fault",
  "/run.sh: line 3:    12 Aborted                 (core dumped) db",
  "2027-01-01 10:00:00,000 WARN exited: db (terminated by SIGSEGV (core dumped); not expected)",
])("only a dying process prints this: %j", (log) => {
  expect(panicIn(`started\n${log}\nstarted`)).toContain(log.split("\n")[0]);
});

test.for([
  [python, "/usr/bin/python3.11", "KeyError: 3"],
  [java, "/opt/jdk/bin/java", "IllegalStateException"],
  ["a.js:1\nf()\n^\n\nTypeError: bad\n    at f (a.js:1:1)\n\nNode.js v20.1.0", "/bin/node", "TypeError: bad"],
  ["a.js:1\nf()\n^\n\n[Error: ENOENT: open 'x'] {\n}\n\nNode.js v20.1.0", "/bin/node", "ENOENT"],
  [python.replace("KeyError: 3", "KeyError: 'timeout'"), "python", "timeout"],
  [
    python.replace("KeyError: 3", "AttributeError: 'Connection' object has no attribute 'connect'"),
    "python",
    "connect",
  ],
  ["<anonymous_script>:1\n{\n \n\nSyntaxError: bad JSON\n    at parse\n\nNode.js v20.1.0", "node", "bad JSON"],
  [python.replace("KeyError: 3", "sqlite3.OperationalError: no such table: t"), "python", "no such table"],
  [
    "  + Exception Group Traceback (most recent call last):\n  | ExceptionGroup: x\n    | Traceback (most recent call last):\n    | KeyError: 1",
    "python",
    "KeyError: 1",
  ],
  [python.replaceAll(/^/gm, "0|db  | "), "python", "KeyError: 3"],
  [python.replace("KeyError", "another thread logs this: 1\nKeyError"), "python", "KeyError: 3"],
  [python.replace("KeyError: 3", "main.<locals>.Refused"), "python", "Refused"],
  [`10:00:01 db.1 | ${java}`, "java", "IllegalStateException"],
  ["Crash dump is being written to: erl_crash.dump...done", "/erts/beam.smp", "Crash dump"],
  ["thread 'tokio-runtime-worker' panicked at a.rs:1:1:", "/bin/db", "tokio"],
  ["a.rb:3:in `fetch': key not found: :id (KeyError)", "ruby3.1", "key not found"],
  ["PHP Fatal error:  Uncaught TypeError: bad in /a.php:3", "php8.2", "TypeError: bad"],
  [rust, "/bin/db", "bad index"],
  ["Assertion failed: n > 0 (log.c: append: 12)", "/bin/db", "n > 0"],
  ["0|db | panic: bad index", "/bin/db", "panic: bad index"],
  ["panic: bad\ngoroutine 7 [running]:\nruntime/debug.Stack()", "/bin/db", "panic: bad"],
  ["panic: bad\n\ngoroutine 7 [running]:\nmain.f.func1()\n\ta.go:1\npanic({0x1})", "/bin/db", "panic: bad"],
] as const)(
  "a helper or a living server may print this, so it counts only if the server ends: %j",
  ([log, program, line]) => {
    expect(panicIn(log)).toBeUndefined();
    expect(panicIn(log, program)).toContain(line);
  },
);

test("the mixed tracebacks of two threads that have lost their connections are no panic", () => {
  const frame = '  File "socketserver.py", line 691, in process_request_thread';
  const log = [
    "Traceback (most recent call last):",
    frame,
    "Exception occurred during processing of request from ('10.0.0.1', 54444)",
    "Traceback (most recent call last):",
    frame,
    "BrokenPipeError: [Errno 32] Broken pipe",
    frame,
    "BrokenPipeError: [Errno 32] Broken pipe",
  ];

  expect(findPanics(log)).toEqual([]);
});

test.for(['INFO:     127.0.0.1:5000 - "GET / HTTP/1.1" 200 OK', "WARNING: slow query", "debug: tick"])(
  "the log line %j inside a traceback is not taken for its exception",
  (logged) => {
    const panicsWith = (exception: string) =>
      findPanics(["Traceback (most recent call last):", '  File "app.py", line 1, in <module>', logged, exception]);

    expect(panicsWith("KeyError: 3")).toMatchObject([{ line: "KeyError: 3" }]);
    expect(panicsWith("ConnectionResetError: [Errno 104] Connection reset by peer")).toEqual([]);
  },
);

describe("a chain of exceptions in Python", () => {
  const refused = "ConnectionRefusedError: [Errno 111] Connection refused";
  const during = "\n\nDuring handling of the above exception, another exception occurred:\n\n";
  const directCause = "\n\nThe above exception was the direct cause of the following exception:\n\n";

  const traceback = (source: string, exception: string, name = "put"): string =>
    `Traceback (most recent call last):\n  File "store.py", line 9, in ${name}\n    ${source}\n${exception}`;
  const lostConnection = traceback("send(request)", refused);
  const wrapper = traceback('raise StoreError("request failed")', "StoreError: request failed");

  test.for([
    ["wraps a lost connection", [lostConnection, during, wrapper]],
    ["names one as its cause", [lostConnection, directCause, traceback("raise GaveUp from last", "GaveUp", "retry")]],
    ["wraps a lost connection twice", [lostConnection, directCause, wrapper, during, wrapper]],
  ] as const)("is no panic if it only %s", ([, parts]) => {
    expect(findPanics(parts.join("").split("\n"))).toEqual([]);
  });

  test.for([
    ["the handler of a lost connection fails", [lostConnection, during, traceback("del peers[id]", "KeyError: 3")]],
    ["that handler fails without a raise", [lostConnection, during, traceback("int(term)", "ValueError: x")]],
    ["that handler calls a function that raises", [lostConnection, during, traceback("raise Gap", "Gap", "replay")]],
    ["that handler fails inside its raise", [lostConnection, during, traceback("raise Lost(ids[3])", "KeyError: 3")]],
    ["it wraps another error", [traceback("del peers[id]", "KeyError: 3"), during, wrapper]],
    ["the lost connection is no part of it", [lostConnection, "\n", wrapper]],
  ] as const)("is a panic if %s", ([, parts]) => {
    expect(findPanics(parts.join("").split("\n"))).toHaveLength(1);
  });
});

test.for([
  [
    "Java",
    'Exception in thread "main" app.StoreFailure: no result\n\nSorry.\n\tat App.main(App.java:3)\nCaused by: CAUSE',
  ],
  ["Node.js", "Error: no result\n    at main (/app.js:3:9) {\n  [cause]: CAUSE\n}\n\nNode.js v20.19.0"],
  ["Node.js' fetch", "TypeError: terminated\n    at abort (undici:3:9) {\n  [cause]: CAUSE\n}\n\nNode.js v20.20.2"],
] as const)("an exception of %s is no panic if its cause is a lost connection", ([, log]) => {
  const panicsWith = (cause: string) => findPanics(log.replace("CAUSE", cause).split("\n"));

  expect(panicsWith("IOError: Connection refused")).toEqual([]);
  expect(panicsWith("IOError: bad checksum")).toHaveLength(1);
});

test("a cause that sounds like a lost connection does not hide a null pointer below it", () => {
  const log = [
    'Exception in thread "main" java.lang.RuntimeException: apply failed',
    "Caused by: app.ConnectException: task failed",
    "Caused by: java.lang.NullPointerException",
  ];

  expect(findPanics(log)).toHaveLength(1);
});

describe("a stack trace of Java that another line interrupts", () => {
  const panicsWith = (between: string) =>
    findPanics([
      'Exception in thread "main" app.StoreFailure: no result',
      "\tat App.put(App.java:9)",
      between,
      "\tat App.main(App.java:3)",
      "Caused by: java.net.ConnectException: Connection refused",
    ]);

  test.for(["10:00:01 INFO served 3 requests", "10.0.0.2: down", "n2.cluster.local: down"])(
    "keeps its cause below the line %j",
    (line) => {
      expect(panicsWith(line)).toEqual([]);
    },
  );

  test.for([
    "10:00:01 WARN java.io.IOException: no peer",
    " java.io.IOException: no peer",
    "ERROR failed: app.RpcError: no peer",
    "app.PeerFailure: no peer",
  ])("is not excused by the cause of the stack trace that begins with %j", (start) => {
    expect(panicsWith(start)).toHaveLength(1);
  });
});

test.for([
  python.replace("KeyError: 3", "AttributeError: 'ConnectionRefusedError' object has no attribute 'code'"),
  python.replace("KeyError: 3", 'TypeError: can only concatenate str (not "ConnectionRefusedError") to str'),
  java.replace("IllegalStateException: bad", "ClassCastException: class java.net.ConnectException cannot be cast"),
  "a.js:1\nf()\n^\n\nReferenceError: ECONNRESET is not defined\n    at f (a.js:1:1)\n\nNode.js v20.1.0",
])("a mistake of the program is a panic, although its message names a lost connection: %j", (log) => {
  expect(findPanics(log.split("\n"))).toHaveLength(1);
});

test("a traceback of Patroni is no panic of the PostgreSQL that it stops", () => {
  expect(panicIn(python, "/usr/lib/postgresql/15/bin/postgres")).toBeUndefined();
});

test.for([
  "2027/01/01 http: panic serving 10.0.0.1:5: bad\ngoroutine 7 [running]:\nnet/http.(*conn).serve.func1()",
  "WARN Unexpected exception\njava.lang.IllegalStateException: bad\n\tat Main.main(Main.java:3)",
  'put k "Segmentation fault"\nput k "panic: bad"',
  "LOG:  server process (PID 7) was terminated by signal 9: Killed\nFATAL:  terminating connection",
  "[Warning] Aborted connection 3 to db\nKilled\nTerminated",
  "terminate called for the idle compactor",
  python.replace("KeyError: 3", "psycopg2.OperationalError: server closed the connection"),
  python.replace("KeyError: 3", "socket.timeout: timed out"),
  java.replace("IllegalStateException: bad", "RuntimeException: java.net.ConnectException: Connection refused"),
  "a.js:1\nf()\n^\n\nError: Connection terminated unexpectedly\n    at f (a.js:1:1)\n\nNode.js v20.1.0",
  "a.js:1\nf()\n^\n\nError: aborted\n    at f (a.js:1:1) {\n  code: 'ECONNRESET'\n}\n\nNode.js v20.20.2",
  java.replace("IllegalStateException: bad", "AssertionError: java.net.SocketException: Socket closed"),
  python.replace("KeyError: 3", "httpx.RemoteProtocolError: Server disconnected without sending a response."),
  python.replace("KeyError: 3", "http.client.IncompleteRead: IncompleteRead(1 bytes read, 98 more expected)"),
  java.replace("java.lang.IllegalStateException: bad", "NoHttpResponseException: n2:80 failed to respond"),
  java.replace(
    "java.lang.IllegalStateException: bad",
    "PSQLException: An I/O error occurred while sending to the backend.",
  ),
  "undici:1\nf()\n^\n\nTypeError: fetch failed\n    at f (a.js:1:1)\n\nNode.js v20.20.2",
  `${python}\n\nDuring handling of the above exception, another exception occurred:\n\n${python.replace("Key", "Connection")}`,
])("this is no panic even if a server ends: %j", (log) => {
  expect(panicIn(log, "python java node beam")).toBeUndefined();
});

test("a panic that is printed again counts only if a server ends again", () => {
  const reader = new PanicReader(() => false);
  expect([null, null, "db"].map((ended) => panicIn(go, ended, reader))).toEqual([
    "panic: bad index",
    undefined,
    "panic: bad index",
  ]);
});

const codeOne = { code: 1, signal: null };

test.for([
  ["a traceback after an error", `error: survived\n${python}`, "KeyError: 3"],
  ["a traceback after another", `${python.replace("3]", "survived]")}\n\n${python}`, "KeyError: 3"],
  ["an error after a traceback", `${python.replace("Key", "survived")}\nno segment`, "no segment"],
  ["an error after a logged assertion", `${assertion.replace("n > 0", "survived")}\nno segment`, "no segment"],
  [
    "an exception before a farewell",
    `error: survived\n${java}\nINFO closed 3 files\nShutting down`,
    java.split("\n")[0],
  ],
] as const)("the last words of a node that ends with %s leave out what it has survived", ([, log, line]) => {
  const { lastWords } = readerOf(log).judgeExit(codeOne);
  expect(lastWords?.line).toBe(line);
  expect(lastWords?.lines.join("\n")).not.toContain("survived");
});

test("the code 101 shows that an earlier panic of Rust has ended the node, whatever was logged since", () => {
  const reader = readerOf(rust);
  reader.judge();
  reader.take("waiting for 3 tasks");

  expect(reader.judgeExit({ code: 101, signal: null }).panic?.line).toContain("bad index");
  expect(reader.judgeExit(codeOne).panic).toBeUndefined();
});

const erlang = "Kernel pid terminated (application_controller) (no_segment)";

test.for([
  [
    "a shell's report of its abort",
    "error: survived\nCheck failed: n > 0\nAborted (core dumped)",
    "Check failed: n > 0",
  ],
  ["dash's report of its abort", "error: survived\nCheck failed: n > 0\nAborted", "Check failed: n > 0"],
  ["Erlang's crash dump", `${erlang}\n\nCrash dump is being written to: erl_crash.dump...done`, erlang],
  ["a dump of Go soon after a recovered panic", `panic: survived\nINFO served\n${go}`, "panic: bad index"],
] as const)("the last words of a node whose log ends with %s give its own reason", ([, log, line]) => {
  const { lastWords } = readerOf(log).judgeExit({ code: 134, signal: null });
  expect(lastWords?.line).toBe(line);
  expect(lastWords?.lines.join("\n")).not.toContain("survived");
});

test("a traceback is read whole if a logger has prefixed only its first line", () => {
  const linesOf = (exception: string) => [
    "Jan 01 18:51:58 (96) Traceback (most recent call last):",
    '  File "runner.py", line 9, in work',
    "    language = member.preferred_language",
    exception,
  ];

  expect(findPanics(linesOf("OperationalError: server closed the connection"))).toEqual([]);
  expect(findPanics(linesOf("KeyError: 'en'"))).toMatchObject([{ line: "KeyError: 'en'", handling: "caught" }]);
});

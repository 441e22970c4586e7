// Shows what a log and the exit status of a process prove together, and that words alone prove no crash.
import { expect, test } from "vitest";
import type { ProcessEnd } from "./exits/process-ends.js";
import { endOf } from "./exits/testing/ends.js";
import { steadyUnixMs } from "./log-times.js";
import { PanicReader } from "./panic-reader.js";

const go = "panic: bad index\n\ngoroutine 7 [running]:\nmain.f()\n\t/src/main.go:3 +0x1";
const caught = 'Traceback (most recent call last):\n  File "a.py", line 1, in f\n    d[3]\nKeyError: 3';
const uncaught = caught.replace("in f", "in <module>");
const rust = "thread 'main' panicked at src/main.rs:2:5:\nbad index";
const assertion = "db: log.c:12: append: Assertion `n > 0' failed.";
const report = "WARNING: [pool shop] child 7 exited on signal 11 (SIGSEGV)";
const server = { isServer: true };
const starting = { isServer: true, stage: "starting" } as const;

type Status = Parameters<typeof endOf>[0];

function readerOf(log: string, ends: readonly ProcessEnd[], reader = new PanicReader(() => true)): PanicReader {
  for (const line of log.split("\n")) reader.take(line);
  for (const end of ends) reader.takeEnd(end);
  return reader;
}

/** The gravest finding. */
function outcomeOf(...args: Parameters<typeof readerOf>): string {
  const findings = readerOf(...args).judge();
  const crash = findings.find((finding) => finding.type === "panic");
  if (crash === undefined) return findings.length === 0 ? "nothing" : "warning";
  return crash.doubt === undefined ? "crash" : "doubtful";
}

test.for<[string, string, Status, Partial<ProcessEnd>, string]>([
  ["a silent SIGSEGV", "", "SIGSEGV", {}, "crash"],
  ["an abort by the process itself", "", "SIGABRT", { abortedBy: "self" }, "crash"],
  ["an abort by the supervisor", "", "SIGABRT", { abortedBy: "other" }, "warning"],
  ["an abort by an unseen sender", "", "SIGABRT", { abortedBy: "unknown" }, "doubtful"],
  ["that abort after an assertion", assertion, "SIGABRT", { abortedBy: "unknown" }, "crash"],
  ["a killed worker after a traceback", uncaught, "SIGKILL", {}, "warning"],
  ["a recycled worker after a traceback", uncaught, 155, {}, "warning"],
  ["a worker's uncaught exception", uncaught, 1, {}, "crash"],
  ["a worker's error code after a caught exception", caught, 1, {}, "doubtful"],
  ["a server's error code after a caught exception", caught, 1, server, "crash"],
  ["a worker that is told to exit", caught.replace("KeyError", "SystemExit"), 1, {}, "warning"],
  ["another program's code after a traceback", uncaught, 1, { program: "curl" }, "warning"],
  ["a panic of Go with its code", go, 2, {}, "crash"],
  ["a panic of Go with another code", go, 1, {}, "warning"],
  ["a panic of Go over a lost connection", go.replace("bad index", "connection refused"), 2, {}, "warning"],
  ["a panic of Rust with its code", rust, 101, {}, "crash"],
  ["a worker's bare code", "", 3, {}, "warning"],
  ["a restarted worker's bare code", "", 3, { restartedAfterMs: 100 }, "doubtful"],
  ["a server's bare code", "", 3, server, "crash"],
  ["a shell's code", "", 1, { program: "dash" }, "nothing"],
  ["an exception during a stop", uncaught, 1, { stage: "stopping" }, "warning"],
  ["SIGSEGV during a stop", "", "SIGSEGV", { stage: "stopping" }, "crash"],
  ["SIGSEGV in the first start", "", "SIGSEGV", starting, "crash"],
  ["a panic of Go in the first start", go, 2, starting, "crash"],
  ["a server's uncaught exception in the first start", uncaught, 1, starting, "crash"],
  ["an uncaught mistake in the first start, before any port is open", uncaught, 1, { stage: "starting" }, "crash"],
  ["a server's unseen end after a panic", rust, null, server, "doubtful"],
  ["a fork's unseen end after a caught exception", caught, null, {}, "warning"],
])("%s: $4", ([, log, status, more, outcome]) => {
  expect(outcomeOf(log, [endOf(status, more)])).toBe(outcome);
});

test("a short command may answer with an error code, also beside a caught exception", () => {
  const command = endOf(1, { startedMs: steadyUnixMs() - 50 });

  expect(outcomeOf("", [command])).toBe("nothing");
  expect(outcomeOf(caught, [command])).toBe("warning");
});

test("a worker that ends long after a traceback at the top of a script is doubtful, unless the traceback is of a fork", () => {
  const laterEnd = endOf(1, { endedMs: steadyUnixMs() + 3_000 });

  expect(outcomeOf(uncaught, [laterEnd])).toBe("doubtful");
  expect(outcomeOf(uncaught.replace("<module>", "_bootstrap"), [laterEnd])).toBe("crash");
});

const refusal = uncaught.replace("KeyError: 3", "RuntimeError: there is no new configuration");

test.for<[string, string, Partial<ProcessEnd>, string]>([
  ["a command that faults have held up may answer with an exception", refusal, { heldUpMs: 1_500 }, "warning"],
  ["such a command may answer with a bare code", "", { heldUpMs: 1_500 }, "nothing"],
  ["such a command may be polled", refusal, { heldUpMs: 1_500, restartedAfterMs: 600 }, "warning"],
  ["a mistake of such a command is still doubtful", uncaught, { heldUpMs: 1_500 }, "doubtful"],
  ["a process with a second of its own is a worker", refusal, { heldUpMs: 700 }, "crash"],
  ["it is doubtful if a wait that Minos cannot see may explain that", refusal, { maxUnseenWaitMs: 1_500 }, "doubtful"],
  ["a short unseen wait explains nothing", refusal, { maxUnseenWaitMs: 200 }, "crash"],
  ["a process that is restarted at once is a worker", refusal, { heldUpMs: 1_500, restartedAfterMs: 50 }, "crash"],
  ["a server is no command, however long it was held up", refusal, { heldUpMs: 1_800, isServer: true }, "crash"],
])("%s", ([, log, more, outcome]) => {
  const end = endOf(1, { startedMs: steadyUnixMs() - 1_800, ...more });

  expect(outcomeOf(log, [end])).toBe(outcome);
});

test.for([go, rust, uncaught, assertion, "http: panic serving 10.0.0.1:5: bad", 'Exception in thread "pool-1" a.Bad'])(
  "this is one warning if no process fails: %j",
  (log) => {
    expect(readerOf(log, []).judge()).toMatchObject([{ type: "caught-panic" }]);
  },
);

test("a supervisor's words prove nothing, and raise a doubt only where Minos sees no statuses", () => {
  expect(outcomeOf(report, [])).toBe("nothing");
  expect(outcomeOf(report, [], new PanicReader(() => false))).toBe("doubtful");
});

test("each of several crashes is found, and a shell's report of one is no further crash", () => {
  const reader = readerOf(`${assertion}\nAborted (core dumped)\n${go}`, [endOf("SIGABRT"), endOf(2)]);

  expect(reader.judge()).toMatchObject([
    { type: "panic", line: assertion },
    { type: "panic", line: "panic: bad index" },
  ]);
});

test("a server that fails has survived all of its tracebacks but the last", () => {
  expect(readerOf(`${caught}\n${caught.replace("Key", "Index")}`, [endOf(1, server)]).judge()).toMatchObject([
    { type: "caught-panic", line: "KeyError: 3" },
    { type: "panic", line: "IndexError: 3" },
  ]);
});

test.for([
  [rust, 101],
  [caught, 1],
  ["", "SIGILL"],
] as const)("%j and %s may be a part of each start, but not of the time after it", ([log, status]) => {
  const reader = new PanicReader(() => true);

  reader.beginLife();
  expect(outcomeOf(log, [endOf(status, starting)], reader)).toBe("warning");
  reader.beginLife();
  expect(outcomeOf(log, [endOf(status, starting)], reader)).toBe("warning");
  expect(outcomeOf(log, [endOf(status, server)], reader)).toBe("crash");
});

test.for([
  ["dash", "", 0, "warning"],
  ["", "dash", 0, "warning"],
  ["dash", "store", 0, "doubtful"],
  ["", "store", 5_000, "doubtful"],
  ["", "", 0, "warning"],
  ["", "", 5_000, "doubtful"],
] as const)("if %j died in the first start, %j with a life of %i ms in a restart gives %j", (row) => {
  const [firstProgram, program, lifeMs, outcome] = row;
  const probe = { ...endOf("SIGILL", starting), isServer: false };
  const reader = new PanicReader(() => true);
  reader.beginLife();
  outcomeOf("", [{ ...probe, program: firstProgram }], reader);

  reader.beginLife();

  expect(outcomeOf("", [{ ...probe, program, startedMs: probe.endedMs - lifeMs }], reader)).toBe(outcome);
});

test.for([
  [["dash"], ["dash", "dash"], "warning"],
  [["dash", "dash"], ["dash", ""], "warning"],
  [["dash"], ["dash", ""], "doubtful"],
  [["dash"], ["", "dash"], "doubtful"],
  [[""], ["dash", "store"], "doubtful"],
  [[""], ["", "", ""], "doubtful"],
] as const)("if only %j died in the first start, the deaths of %j in a restart give %j", (row) => {
  const [firstPrograms, programs, outcome] = row;
  const probe = { ...endOf("SIGILL", starting), isServer: false };
  const deathOf = (program: string): ProcessEnd => ({ ...probe, program, startedMs: probe.endedMs });
  const reader = new PanicReader(() => true);
  reader.beginLife();
  outcomeOf("", firstPrograms.map(deathOf), reader);

  reader.beginLife();

  expect(outcomeOf("", programs.map(deathOf), reader)).toBe(outcome);
});

test("a panic that only a restart has is doubtful, and a crash if the same start has another", () => {
  const reader = new PanicReader(() => true);
  reader.beginLife();
  reader.beginLife();

  expect(outcomeOf(rust, [endOf(101, starting)], reader)).toBe("doubtful");
  expect(outcomeOf(rust, [endOf(101, starting)], reader)).toBe("crash");
});

test("a node's exit stands for a process with the same status, and hides no other", () => {
  const othersAt = (code: number) => readerOf("", [endOf("SIGSEGV")]).judgeExit({ code, signal: null }).others;

  expect(othersAt(139)).toEqual([]);
  expect(othersAt(0)).toMatchObject([{ type: "panic", process: { signal: "SIGSEGV" } }]);
});

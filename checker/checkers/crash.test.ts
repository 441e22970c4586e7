// Shows what a verdict says about the end of a node.
import { expect, test } from "vitest";
import { History, type HistoryEvent, type NodeDetails } from "../../history/index.js";
import { checkCrashes } from "./crash.js";
import { callsTo } from "../../history/testing/calls-to.js";
import { nodeEvent } from "../../history/testing/node-events.js";

const check = (events: readonly HistoryEvent[]) => checkCrashes(History.of(events));
const exited = (detail: Partial<NodeDetails["exited"]>): HistoryEvent =>
  nodeEvent("exited", "n1", 1e9, { expected: false, detail });

test.for([
  [["error: a peer is gone", "open snapshot.tmp: file exists", ""], "open snapshot.tmp: file exists"],
  [["panic: bad", "", "goroutine 1 [running]:", "main.f()", "\ta.go:1"], "panic: bad"],
  [["error: old", "Error: bad", "    at f (a.js:1:1) {", "}", "", "Node.js v20.1.0"], "Error: bad"],
  [["error: old", "fatal: no segment", "INFO flushed 3 files", "Exiting with code 1"], "fatal: no segment"],
  [["error: old", "bad header, exiting"], "bad header, exiting"],
  [
    ["java.lang.RuntimeException: no start", "\tat A.a(A.java:1)", "Caused by: X: gap", "\t... 4 more"],
    "Caused by: X: gap",
  ],
] as const)("a crash quotes the line with which the node ended: %j", ([log_tail, line]) => {
  expect(check([exited({ code: 1, log_tail })]).violations[0]?.message).toBe(
    `Node n1 exited at 1.000 s with code 1, which was not requested. Its log says: ${line}`,
  );
});

test("an unknown end is one reason for each node and cause, also if a file names a cause that does not exist", () => {
  const ends = ["disk-full", "disk-full", "other"].map((cause) => exited({ code: 1, unknown: { cause, why: "x" } }));
  const { valid, unknown } = check(ends);
  expect([valid, ...unknown.map(({ cause }) => cause)]).toEqual(["unknown", "disk-full", "test-failed"]);
});

test("a server that a supervisor has replaced is a warning, unless a crash explains it", () => {
  const replaced: HistoryEvent = {
    type: "runner",
    time: 1e9,
    what: "server-replaced",
    detail: { program: "db", node: "n1" },
  };
  expect(check([replaced, replaced])).toMatchObject({
    valid: true,
    warnings: [expect.stringMatching(/in n1 \(db\) ended by itself.* 2 times/)],
  });
  expect(check([replaced, exited({ code: 1 })]).warnings).toBeUndefined();
});

test("crashes share a fingerprint only if their lines are of one kind, and it quotes no more than an exception", () => {
  const fingerprintOf = (line: string) => check([exited({ code: 1, log_tail: [line] })]).violations[0]?.fingerprint;

  expect(fingerprintOf("KeyError: 'segment'")).toMatch(/^crash\/crash\/exited KeyError \w{6}$/);
  expect(fingerprintOf("no segment 17 in /tmp/a")).toBe(fingerprintOf("no segment 4 in /tmp/b"));
  expect(fingerprintOf(`the file ${"/deep".repeat(50)}/log.1 has no header`)).toBe(
    fingerprintOf("the file /tmp/log.2 has no header"),
  );
  expect(fingerprintOf("no segment 17 in /tmp/a")).not.toBe(fingerprintOf("no header 17 in /tmp/a"));
});

test.for([
  ["dies of SIGSEGV", { code: null, signal: "SIGSEGV" }, "", 0],
  ["dies of SIGSEGV behind a shell", { code: 139 }, "", 0],
  ["logs only at the level INFO", { code: 1 }, "INFO ", 0],
  ["has served since its last message", { code: 1 }, "WARN ", 900],
] as const)("a node that %s has one fingerprint, whatever it has logged last", ([, status, level, ms_ago]) => {
  const violationAfter = (message: string) => {
    const line = level + message;
    const exit = exited({ ...status, last_words: { line, lines: [line], ms_ago } });
    return check([...callsTo("n1", "ok", 0.8), exit]).violations[0];
  };

  const first = violationAfter("wrote a snapshot");
  const second = violationAfter("lost the peer");

  expect(second?.fingerprint).toBe(first?.fingerprint);
  expect(second?.logLine).toBeUndefined();
});

const caught = nodeEvent("panic", "n1", 2e9, { expected: true, detail: { line: "lock poisoned" } });
const killed = nodeEvent("exited", "n1", 5e9, { expected: true, detail: { signal: "SIGKILL" } });

test("a panic after which the node serves on is a warning", () => {
  expect(check([...callsTo("n1", "ok", 1, 1.5), caught, ...callsTo("n1", "ok", 2.5, 4)])).toMatchObject({
    valid: true,
    warnings: ["n1 logged a panic at 2.000 s, and did not end: lock poisoned"],
  });
});

test("a hang after a panic makes the run unknown, although a restart has cured it", () => {
  const hang = [...callsTo("n1", "ok", 1, 1.5), caught, ...callsTo("n1", "info", 2.5, 4)];

  const result = check([...hang, ...callsTo("n2", "ok", 4.5), killed, ...callsTo("n1", "ok", 6)]);

  expect(result).toMatchObject({ valid: "unknown", unknown: [{ cause: "node-not-back" }] });
});

test("a follower that served no client before its panic is not taken to hang", () => {
  expect(check([...callsTo("n1", "fail", 1, 1.5), caught, ...callsTo("n1", "fail", 2.5, 4)]).valid).toBe(true);
});

test("a leader that logs an exception as it steps down, and then refuses clients, is not taken to hang", () => {
  const refuses = [...callsTo("n1", "ok", 1, 1.5), caught, ...callsTo("n1", "fail", 2.5, 4)];

  expect(check([...refuses, ...callsTo("n2", "ok", 4.5)]).valid).toBe(true);
  expect(check(refuses).valid).toBe("unknown");
});

test("the crash of a worker names its program and its signal", () => {
  const process = { program: "php", code: null, signal: "SIGSEGV" };
  const detail = { line: "the process php died of SIGSEGV", process };

  expect(check([nodeEvent("panic", "n1", 2e9, { expected: false, detail })]).violations).toMatchObject([
    { message: "Node n1 failed at 2.000 s (the process php died of SIGSEGV)." },
  ]);
});

test("a warning does not claim that a panic was survived if Minos could not see that", () => {
  const unseen: HistoryEvent = { type: "runner", time: 3e9, what: "exits-unseen", detail: { node: "n1", why: "x" } };

  expect(check([caught, unseen]).warnings).toEqual([
    "n1 logged a panic at 2.000 s, and Minos cannot see whether a process died of it: lock poisoned",
  ]);
});

// Shows which violations an entry of the list explains, and above all which it does not.
import { mkdirSync, readdirSync, existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { unknownReason, type Verdict, type Violation } from "../../checker/index.js";
import { EndedAtBoot, lastWordsOfLog } from "../../cluster/index.js";
import { folderWith } from "../../cli/testing/perform.js";
import { History, type HistoryEvent, type JsonValue } from "../../history/index.js";
import { callsTo } from "../../history/testing/calls-to.js";
import { knownBugsOf } from "../prepare/known-bugs.js";
import { withKnownBugs, withKnownEnd, withLoggedTimes } from "./known-bugs.js";
import { runDirectoryAt } from "../stored-runs/results-folder.js";
import "../../system/extension.js";

const link = "https://example.org/7";
const entry = { title: "gap", link, system: "toy", versions: ["3.9"], log: "log has a gap at *." };
const said = "ERROR the log has a gap at 17.";

const testOf = (name: string, version: string, upgradeTo?: string) =>
  ({ system: { name, version }, plan: { upgrade_to: upgradeTo } }) as Parameters<typeof knownBugsOf>[0];
const fileOf = (text: string): string => join(folderWith({ "bugs.yaml": text }).cwd, "bugs.yaml");
const bugsOf = (fields: object, tested = testOf("toy", "3.9.6")) =>
  knownBugsOf(tested, fileOf(JSON.stringify([{ ...entry, ...fields }])));

const violation = (name: string, atS: number, checker = name, shape = "") =>
  ({
    class: name,
    checker,
    timeNs: atS * 1e9,
    fingerprint: `${name}/${checker}/${shape}`,
    operations: [],
  }) as unknown as Violation;
const event = (node: string, what: string, atS: number, detail: JsonValue = null) =>
  ({ type: "node", node, what, time: atS * 1e9, expected: what === "started", detail }) as HistoryEvent;
const exit = (node: string, atS: number, line: string) => event(node, "exited", atS, { log_tail: [line, "bye"] });

function judged(fields: object, violations: Violation[], events: HistoryEvent[] = [], loggedS: number[] = []) {
  const bugs = bugsOf(fields).map((bug) => ({
    ...bug,
    logged: loggedS.map((atS) => ({ node: "n1", timeNs: atS * 1e9 })),
  }));
  return withKnownBugs(
    { valid: false, summary: "Violation.", violations, unknown: [] } as unknown as Verdict,
    bugs,
    History.of(events),
  );
}
const accepted = (...given: Parameters<typeof judged>) =>
  judged(...given).violations.map(({ known }) => known?.isAccepted === true);

describe("a crash", () => {
  const crash = violation("crash", 30);

  test("with the line is known, stays a violation, and does not cover a lost write beside it", () => {
    const verdict = judged({}, [violation("lost write", 30), crash], [exit("n1", 30, said)], [29.9]);
    expect(verdict.violations.map(({ known }) => known)).toEqual([undefined, { title: "gap", link, isAccepted: true }]);
    expect(verdict).toMatchObject({
      valid: false,
      summary: `Known bug: gap (${link}). No known bug explains: lost write. Violation.`,
    });
  });

  test("is not known by the line of another node, or of another life", () => {
    const both = [violation("crash", 29.5), crash];
    const first = exit("n1", 29.5, said);
    const second = exit("n1", 30, "another error");
    expect(accepted({}, both, [first, exit("n2", 30, "another error")], [29.4])).toEqual([true, false]);
    expect(accepted({}, both, [first, event("n1", "started", 29.6), second], [29.4])).toEqual([true, false]);
    expect(accepted({}, [crash], [exit("n1", 30, said), exit("n2", 30, "another error")])).toEqual([false]);
  });

  const words = (line: string, msAgo = 0) => ({ line, lines: [line], ms_ago: msAgo });
  const twoCrashes = [violation("crash", 29.9), crash];

  test("that is both a declared line and an exit is known by the last words of the exit", () => {
    const events = [event("n1", "panic", 29.9, { line: "FATAL a check has failed" }), exit("n1", 30, said)];
    expect(accepted({}, twoCrashes, events)).toEqual([true, true]);
  });

  test("that is both a declared line and a supervisor's report is known by that line", () => {
    const report = "LOG:  server process (PID 7) was terminated by signal 6: Aborted";
    const events = [event("n1", "panic", 29.9, { line: said }), event("n1", "panic", 30, { line: report })];
    expect(accepted({}, twoCrashes, events)).toEqual([true, true]);
  });

  test("is not known by an error that the node has logged before its last words", () => {
    const events = [event("n1", "exited", 30, { log_tail: [said, "fatal: no segment"] })];
    expect(accepted({}, [crash], events)).toEqual([false]);
  });

  test("is not known by a routine line that follows its last words", () => {
    const events = [event("n1", "exited", 30, { log_tail: ["fatal: no segment", said.replace("ERROR", "INFO")] })];
    expect(accepted({}, [crash], events)).toEqual([false]);
  });

  test("is not known by a declared line that the node has survived", () => {
    const events = [event("n1", "panic", 29.9, { line: said }), exit("n1", 30, "KeyError: 'segment'")];
    expect(accepted({}, twoCrashes, events)).toEqual([true, false]);
  });

  test("behind a supervisor is not known by the crash just before it", () => {
    const panicAt = (atS: number, line: string) => event("n1", "panic", atS, { line, last_words: words(line) });
    expect(accepted({}, twoCrashes, [panicAt(29.9, said), panicAt(30, "panic: other")])).toEqual([true, false]);
  });

  test("is known by an old last message only if the node has not served since", () => {
    const silentExit = event("n1", "exited", 30, { log_tail: [], last_words: words(said, 2_000) });
    expect(accepted({}, [crash], [...callsTo("n1", "info", 29), silentExit])).toEqual([true]);
    expect(accepted({}, [crash], [...callsTo("n1", "ok", 29), silentExit])).toEqual([false]);
  });

  test("by a sudden signal is known only by a fresh message, even if the node has served nobody", () => {
    const segfault = (msAgo: number) =>
      event("n1", "exited", 30, { signal: "SIGSEGV", log_tail: [], last_words: words(said, msAgo) });
    expect(accepted({}, [crash], [segfault(50)])).toEqual([true]);
    expect(accepted({}, [crash], [segfault(1_500)])).toEqual([false]);
  });

  test("is known by the source code in a traceback, but not by a message in that code", () => {
    const frame = ['  File "log.py", line 7, in replay', `    assert offsets["next"], "${said}"`];
    const endingWith = (line: string) => [
      event("n1", "exited", 30, { log_tail: ["Traceback (most recent call last):", ...frame, line] }),
    ];
    expect(accepted({}, [crash], endingWith("KeyError: 'next'"))).toEqual([false]);
    expect(accepted({}, [crash], endingWith(`AssertionError: ${said}`))).toEqual([true]);
    expect(accepted({ log: 'assert offsets["next"]' }, [crash], endingWith("KeyError: 'next'"))).toEqual([true]);
  });

  test("explains an unavailable system only while it keeps every node down", () => {
    const both = [crash, violation("unavailable", 45)];
    const down = [event("n1", "started", 0), exit("n1", 30, said)];
    expect(accepted({}, both, down, [29.9])).toEqual([true, true]);
    for (const running of [event("n2", "started", 31), event("n1", "started", 31)])
      expect(accepted({}, both, [...down, running], [29.9])).toEqual([true, false]);
  });

  test("is not known if the line also came without harm", () => {
    expect(accepted({}, [crash], [exit("n1", 30, said)], [5, 29.9])).toEqual([false]);
  });
});

test.each([
  ["just before it", [7], 8, true],
  ["just before it, and again after it", [25, 50], 30, true],
  ["never", [], 30, false],
  ["long before it", [15], 30, false],
  ["after it", [35], 30, false],
  ["just before it, but also long before", [15, 29], 30, false],
  ["just before it, but also during the boot", [-1, 7], 8, false],
])("a lost write whose line came %s (%j, for %i s) is known: %s", (_, loggedS, atS, isKnown) => {
  expect(accepted({ classes: ["lost write"] }, [violation("lost write", atS)], [], loggedS)).toEqual([isKnown]);
});

const traceback = (line: string) => `Traceback (most recent call last):\n  File "a.py", line 1, in <module>\n${line}`;
const handled = `${traceback(`ValueError: ${said}`)}\n\nDuring handling of the above exception, another exception occurred:\n\n`;
const goStack = "\n\ngoroutine 1 [running]:\nmain.main()\n\t/main.go:3 +0x1";
const inMain = 'Exception in thread "main" java.lang';
const nodeError = (line: string, cause: string) =>
  `  ^\n\nError: ${line}\n    at f (a.js:1:1) {\n  [cause]: Error: ${cause}\n      at g (a.js:2:1)\n}\n\nNode.js v20.1.0`;
const rubyError = (line: string) => `a.rb:4:in \`f': ${line} (RuntimeError)\n\tfrom a.rb:1:in \`<main>'`;

// prettier-ignore
test.for<[string, string, boolean]>([
  ["Python: a handled exception is survived", handled + traceback("NameError: x"), false],
  ["Python: so is one that the next names as its cause", handled.replace("During handling of the above", "The above exception was the direct cause of the following") + traceback("OSError: x"), false],
  ["Python: the last exception of a chain counts", handled.replace(said, "x") + traceback(`OSError: ${said}`), true],
  ["Go: a recovered panic is survived", `panic: ${said} [recovered]\n\tpanic: x${goStack}`, false],
  ["Go: the last panic counts", `panic: x [recovered]\n\tpanic: ${said}${goStack}`, true],
  ["Node.js: the cause of a new error is survived", nodeError("x", said), false],
  ["Node.js: the error that was thrown counts", nodeError(said, "x"), true],
  ["Ruby: the exception that was being handled is survived", `${rubyError("x")}\n${rubyError(said)}`, false],
  ["Ruby: the last exception counts", `${rubyError(said)}\n${rubyError("x")}`, true],
  ["Rust: a caught panic is survived", `thread 'a' panicked at a.rs:1:1:\n${said}\nthread 'main' panicked at a.rs:2:1:\nx`, false],
  ["Java: the cause of a new, uncaught exception is survived", `${inMain}.IllegalStateException: x\n\tat A.a(A.java:1)\nCaused by: a.Gap: ${said}`, false],
  ["Java: a wrapper without a message stands for its cause", `${inMain}.ExceptionInInitializerError\n\tat A.a(A.java:1)\nCaused by: a.Gap: ${said}`, true],
  ["Java: a suppressed exception is survived", `${inMain}.NullPointerException\n\tat A.a(A.java:1)\n\tSuppressed: a.Gap: x\n\t\tat A.b(A.java:2)\n\tCaused by: a.Gap: ${said}`, false],
  ["Java: the root cause of a logged failure counts", `ERROR exiting abnormally\njava.lang.RuntimeException: no start\n\tat A.a(A.java:1)\nCaused by: a.Gap: ${said}\n\t... 4 more`, true],
  ["Java: so do its frames", `ERROR exiting abnormally\njava.lang.RuntimeException: no start\nCaused by: java.io.EOFException\n\tat ${said}`, true],
])("%s", ([, log, isKnown]) => {
  const { line = "", lines = [] } = lastWordsOfLog(log.split("\n")) ?? {};
  const end = event("n1", "exited", 30, { log_tail: [], last_words: { line, lines, ms_ago: 0 } });

  expect(accepted({}, [violation("crash", 30)], [end])).toEqual([isKnown]);
});

test("a death during the boot is known by its last exception only", () => {
  const knownOf = (log: string) =>
    (withKnownEnd(new EndedAtBoot("n1 ended", null, log.split("\n")), bugsOf({})) as EndedAtBoot).known;

  expect(knownOf(traceback(`ValueError: ${said}`))).toEqual({ title: "gap", link, isAccepted: true });
  expect(knownOf(handled + traceback("NameError: x"))).toBeUndefined();
});

test("a known crash is not accepted beside a doubtful death that no entry explains", () => {
  const unknown = [unknownReason("unexplained-end", "n2 exited")];
  const verdict = { valid: false, summary: "", violations: [violation("crash", 30)], unknown } as unknown as Verdict;

  const { violations, summary } = withKnownBugs(verdict, bugsOf({}), History.of([exit("n1", 30, said)]));

  expect(violations[0]?.known?.isAccepted).toBe(false);
  expect(summary).toContain("No known bug explains the further cause unexplained-end.");
});

describe("an outage", () => {
  const isKnown = (...events: HistoryEvent[]) =>
    accepted({ classes: ["unavailable"] }, [violation("unavailable", 30)], events, [24])[0];

  test("is known by a line of the node that fails", () => {
    expect(isKnown(...callsTo("n1", "fail", 29), ...callsTo("n2", "ok", 29.5))).toBe(true);
  });

  test("is not known by a line of a node that serves", () => {
    expect(isKnown(...callsTo("n1", "ok", 29), ...callsTo("n2", "fail", 29.5))).toBe(false);
  });

  test("is not known by a line of an earlier life", () => {
    expect(isKnown(exit("n1", 25, ""), event("n1", "started", 25.3), ...callsTo("n1", "fail", 29))).toBe(false);
  });

  test("of a replica that stays behind is known only by a line of that replica", () => {
    const lagOf = (replica: string) => ({ ...violation("unavailable", 30), replica });

    expect(accepted({ classes: ["unavailable"] }, [lagOf("n1"), lagOf("n3")], [], [24])).toEqual([true, false]);
  });

  test("is known by a line of a node without clients, on which the others may depend", () => {
    expect(isKnown(...callsTo("api", "fail", 29))).toBe(true);
  });
});

test("an entry with only a class labels a violation, and does not accept it", () => {
  const { violations } = judged({ log: undefined, classes: ["lost write"] }, [violation("lost write", 30)]);
  expect(violations[0]?.known).toEqual({ title: "possibly gap", link, isAccepted: false });
});

test("an assertion explains its own failure and a crash of its node, and no other", () => {
  const failures = ["one leader", "one leader at most"].map((id) => violation("assertion", 30, "assertions", id));
  const violations = [...failures, violation("crash", 30.1), violation("crash", 30.2), violation("lost write", 31)];
  const events = [event("n1", "assertion", 30, { id: "one leader" }), exit("n1", 30.1, ""), exit("n2", 30.2, "")];
  const fields = { log: undefined, assertion: "one leader" };
  expect(accepted(fields, violations, events)).toEqual([true, false, false, false, false]);
  expect(accepted({ ...fields, classes: ["crash"] }, violations, events)).toEqual([true, false, true, false, false]);
});

test("the logs of all nodes give the times of a line", async () => {
  const directory = runDirectoryAt(folderWith({}).cwd);
  const folder = join(directory.path, "nodes", "n2");
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, "log.txt"), `${said}\nfine\n${said}\n`);
  writeFileSync(join(folder, "log-times.jsonl"), `[${said.length + 1},0,900]\n[100,900,3000]\n`);
  expect(await withLoggedTimes(bugsOf({}), directory, 1000)).toMatchObject([
    { logged: [-1e8, 2e9].map((timeNs) => ({ node: "n2", timeNs })) },
  ]);
});

describe("an entry applies", () => {
  test.each([
    ["3.9", "3.9.6", true],
    ["3.9", "3.90.0", false],
    ["3.9.4..3.9.10", "3.9.6", true],
    ["3.9.4..3.9.10", "3.9.3", false],
    ["3.9.4..3.9.10", "3.9.11", false],
    ["3.8..3.9", "3.10.0", false],
    ["3.10", "3.1.0", false],
    ["3.10", "3.10.1", true],
    ["unversioned", "", true],
    ["unversioned", "3.9.6", false],
    ["3.9", "", false],
  ])("with the versions %s to %j: %s", (range, version, applies) => {
    const file = fileOf(`- { title: t, link: "${link}", system: toy, versions: [${range}], classes: [crash] }`);
    expect(knownBugsOf(testOf("toy", version), file).length > 0).toBe(applies);
  });

  test("neither to another system, nor to an upgrade beyond its versions", () => {
    expect([bugsOf({}, testOf("other", "3.9.6")), bugsOf({}, testOf("toy", "3.9.6", "4.0.0"))]).toEqual([[], []]);
  });

  test.each([
    ["mode=old", true],
    ["sync=on,mode=old", true],
    ["mode=older", false],
    [undefined, false],
  ])("with the setting mode=old to a run with %j: %s", (settings, applies) => {
    const { system, plan } = testOf("toy", "3.9.6");
    const tested = { system, plan: { ...plan, ...(settings !== undefined && { settings }) } };
    expect(bugsOf({ settings: ["mode=old"] }, tested).length > 0).toBe(applies);
  });

  test("to a module by its path from the list", () => {
    const file = fileOf(JSON.stringify([{ ...entry, system: "./toy.ts" }]));
    expect(knownBugsOf(testOf(join(file, "../toy.ts"), "3.9"), file)).toHaveLength(1);
  });
});

test("a shipped list labels by default, and is accepted only on request", () => {
  const gap = (accepts?: string) => knownBugsOf(testOf("zookeeper", "3.9.6"), accepts)[0];
  expect([gap()?.isAccepted, gap("shipped")?.isAccepted]).toEqual([false, true]);
  expect("java.lang.IllegalStateException: Committed proposal cached out of order: 0x4").toMatch(gap()?.line ?? "?");
  const withList = readdirSync("system").filter((name) => existsSync(join("system", name, "known-bugs.yaml")));
  for (const name of withList) expect(() => knownBugsOf(testOf(name, "1"))).not.toThrow();
});

test.each([
  [{ link: undefined }, "entry 1: link: it is missing"],
  [{ versions: "3.9" }, "entry 1: versions: expected a list, as in [a, b]"],
  [{ versions: ["3.9.."] }, "entry 1: versions.0: expected 3.9.4, 3.8..3.9 or unversioned"],
  [{ versions: [">=3.9"] }, "entry 1: versions.0: expected 3.9.4, 3.8..3.9 or unversioned"],
  [{ log: "*Exception***" }, "entry 1: log: expected 12 or more characters of one line, besides each *"],
  [{ log: undefined }, "entry 1 needs one of the fields log, assertion, classes or causes"],
  [{ causes: ["nodes-starved"] }, "expected a cause in the system"],
  [{ error: "read-only" }, 'entry 1: the field "error" works only together with the field "causes"'],
  [{ line: "x" }, "entry 1: line: no such field"],
  [{ within: "10" }, 'entry 1: within: "10" is not a duration'],
])("the entry %j is refused", (fields, message) => {
  expect(() => bugsOf(fields)).toThrow(message);
});

test("a file that is missing, or is no list, is refused", () => {
  expect(() => knownBugsOf(testOf("toy", "1"), "none.yaml")).toThrow("the list of known bugs none.yaml cannot be read");
  expect(() => knownBugsOf(testOf("toy", "1"), fileOf("title: x"))).toThrow("expected a list of bugs");
});

describe("wrong data", () => {
  const ofLoss = { classes: ["lost write"] };
  const lossThrough = { ...violation("lost write", 30), operations: [0] };

  test("is known by a line of the node that shows it", () => {
    expect(accepted(ofLoss, [lossThrough], [...callsTo("n1", "ok", 29)], [25])).toEqual([true]);
  });

  test("is only possibly the bug whose line another node has logged", () => {
    const ofKeyWrittenOnce = { ...violation("lost write", 30, "written-once"), replica: "n2" };

    const { violations } = judged(ofLoss, [lossThrough, ofKeyWrittenOnce], [...callsTo("n2", "ok", 29)], [25]);

    const possibly = { title: "possibly gap", link, isAccepted: false };
    expect(violations.map(({ known }) => known)).toEqual([possibly, possibly]);
  });

  test("is not known by a line of an earlier life", () => {
    const events = [exit("n1", 26, "bye"), event("n1", "started", 27), ...callsTo("n1", "ok", 29)];

    expect(accepted(ofLoss, [lossThrough], events, [25])).toEqual([false]);
  });

  test("is known by the line of another node if the entry says so", () => {
    const spreading = { ...ofLoss, from_any_node: true };

    expect(accepted(spreading, [lossThrough], [...callsTo("n2", "ok", 29)], [25])).toEqual([true]);
  });
});

test("an entry explains an outage that is only suspected, because nobody has stated the bound", () => {
  const bugs = bugsOf({ classes: ["unavailable"] }).map((bug) => ({ ...bug, logged: [{ node: "n1", timeNs: 25e9 }] }));
  const knownAt = (atS: number) => {
    const unknown = [{ ...unknownReason("overdue", "late"), suspected: violation("unavailable", atS) }];
    const verdict = { valid: "unknown", summary: "Unknown.", violations: [], unknown } as unknown as Verdict;
    return withKnownBugs(verdict, bugs, History.of([])).unknown[0]?.known?.isAccepted;
  };

  expect([knownAt(30), knownAt(60)]).toEqual([true, undefined]);
});

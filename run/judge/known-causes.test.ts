// Shows which unknown runs an entry in a list of known bugs explains.
import { join } from "node:path";
import { expect, test } from "vitest";
import { notJudged, unknownReason } from "../../checker/index.js";
import { folderWith } from "../../cli/testing/perform.js";
import { History, type HistoryEvent } from "../../history/index.js";
import { callsTo } from "../../history/testing/calls-to.js";
import { nodeEvent } from "../../history/testing/node-events.js";
import { knownBugsOf } from "../prepare/known-bugs.js";
import { withKnownCause } from "./known-causes.js";

const link = "https://example.org/7";
const tested = { system: { name: "toy", version: "3.9" }, plan: {} } as Parameters<typeof knownBugsOf>[0];

const stuck = notJudged(unknownReason("not-settled", "group 0 accepted no write"), {});

const failing = (node: string, error: string, ...timesS: readonly number[]): readonly HistoryEvent[] =>
  callsTo(node, "fail", ...timesS).map((event) => (event.type === "fail" ? { ...event, error } : event));
const isFull = "error: segment 7 is full";

/** By default, n1 refuses its clients until the run ends at 20 s. The bug's line comes from n1. */
function marked(fields: object, loggedS: readonly number[] = [], verdict = stuck, events = failing("n1", isFull, 20)) {
  const entry = { title: "full", link, system: "toy", versions: ["3.9"], causes: ["not-settled"], ...fields };
  const file = join(folderWith({ "bugs.yaml": JSON.stringify([entry]) }).cwd, "bugs.yaml");
  const logged = loggedS.map((atS) => ({ node: "n1", timeNs: atS * 1e9 }));
  const bugs = knownBugsOf(tested, file).map((bug) => ({ ...bug, logged }));
  return withKnownCause(verdict, bugs, History.of(events));
}

test("a run with a listed cause names the bug, and stays unknown", () => {
  expect(marked({})).toMatchObject({
    valid: "unknown",
    unknown: [{ cause: "not-settled", known: { title: "full", link, isAccepted: true } }],
    summary: expect.stringContaining(`Known bug: full (${link}). Unknown`),
  });
});

test.each<[string, object, readonly number[], boolean]>([
  ["another cause", { causes: ["node-not-back"] }, [], false],
  ["an error that the clients got", { error: "segment * is full" }, [], true],
  ["another error", { error: "checksum mismatch" }, [], false],
  ["a line that a node logged", { log: "switching to read-only" }, [7], true],
  ["a line that no node logged", { log: "switching to read-only" }, [], false],
  ["a line that also came during the boot", { log: "switching to read-only" }, [-1, 7], false],
])("an entry with %s explains the run or not", (_, fields, loggedS, isKnown) => {
  expect(marked(fields, loggedS).unknown[0]?.known !== undefined).toBe(isKnown);
});

const restart = [nodeEvent("exited", "n1", 19.5e9), nodeEvent("started", "n1", 19.6e9)];
const deadlock = failing("n1", "deadlock", 20);
const firstFault: HistoryEvent = {
  type: "fault",
  time: 2e9,
  fault: 0,
  stage: "requested",
  kind: "kill",
  spec: { kind: "kill" },
  targets: ["n1"],
  evidence: {},
};
const byError = { error: "segment * is full" };
const byLine = { log: "switching to read-only" };

const handled = ["ValueError: switching to read-only", "During handling of the above exception, another one occurred:"];

/** An exception that has ended a thread of n1, and not its process. */
function caught(atS: number, line: string, earlierLines: readonly string[] = []): HistoryEvent {
  const words = { line, lines: [...earlierLines, line], ms_ago: 0 };
  return nodeEvent("panic", "n1", atS * 1e9, { detail: { line, last_words: words } });
}

test.each<[string, object, readonly HistoryEvent[]]>([
  ["an error of an earlier life", byError, [...failing("n1", isFull, 19.4), ...restart, ...deadlock]],
  ["an error that another has replaced", byError, [...failing("n1", isFull, 15), ...deadlock]],
  [
    "an error of a node that serves again",
    byError,
    [...failing("n2", isFull, 19.5), ...callsTo("n2", "ok", 19.6, 19.7), ...deadlock],
  ],
  ["a line of an earlier life", byLine, [...restart, ...deadlock]],
  ["a line after which the node has served for long", byLine, [...callsTo("n1", "ok", 18), ...deadlock]],
  ["a line of a node that serves", byLine, [...callsTo("n1", "ok", 8), ...failing("n2", "deadlock", 20)]],
  [
    "an error of one failing node, beside another error and a node that serves,",
    byError,
    [...failing("n2", isFull, 19.5), ...callsTo("n3", "ok", 19.7), ...deadlock],
  ],
  [
    "a line of one failing node, beside another one and a node that serves,",
    byLine,
    [...failing("n2", "deadlock", 19.5), ...callsTo("n3", "ok", 19.7), ...deadlock],
  ],
  [
    "a line of a node without clients, after which the others have served for long,",
    byLine,
    [...callsTo("api", "ok", 18), ...failing("api", "deadlock", 20)],
  ],
  ["a line that another exception has followed", byLine, [caught(12, "RuntimeError: deadlock"), ...deadlock]],
  ["a line that a mistake has followed at once", byLine, [caught(7.3, "NameError: repair"), ...deadlock]],
  ["an exception whose handler has failed", byLine, [caught(7.3, "RuntimeError: no repair", handled), ...deadlock]],
])("%s does not explain a stall", (_, fields, events) => {
  expect(marked(fields, [7], stuck, events).unknown[0]?.known).toBeUndefined();
});

test.each<[string, readonly HistoryEvent[]]>([
  ["its own stack trace follows", [caught(7.3, "OSError: read-only")]],
  ["a lost connection follows", [caught(12, "ConnectionResetError: Connection reset by peer")]],
  ["all other nodes fail with its node", failing("n2", "no leader", 19.5)],
  [
    "a follower refuses as it did before the faults",
    [...failing("n2", "follower", 1), firstFault, ...failing("n2", "follower", 19.5), ...callsTo("n3", "ok", 19.7)],
  ],
])("a line still explains a stall if %s", (_, events) => {
  expect(marked(byLine, [7], stuck, [...events, ...deadlock]).unknown[0]?.known).toBeDefined();
});

test.each([
  ["switching to read-only", true],
  ["mmap: ENOMEM", false],
])("a doubtful death is explained only by its own last words: %s", (line, isKnown) => {
  const death = { ...stuck, unknown: [unknownReason("unexplained-end", "n1 exited")] };
  const detail = { log_tail: [line], unknown: { cause: "unexplained-end", why: "" } };
  const exit = nodeEvent("exited", "n1", 8e9, { expected: false, detail });

  const { unknown } = marked({ ...byLine, causes: ["unexplained-end"] }, [7], death, [exit]);

  expect(unknown[0]?.known !== undefined).toBe(isKnown);
});

test("an entry does not explain a run in which its cause is only a further reason", () => {
  const unknown = [unknownReason("node-not-back", "n1 did not come back"), ...stuck.unknown];
  expect(marked({}, [], { ...stuck, unknown }).unknown).toEqual(unknown);
});

const hanging = unknownReason("node-not-back", "n1 did not come back");
const readOnly = unknownReason("stopped-working", "group 1 accepted no write");

test("an entry does not hide a second suspicion that it does not name", () => {
  const verdict = { ...stuck, unknown: [hanging, readOnly] };

  const { unknown, summary } = marked({ causes: ["node-not-back"] }, [], verdict);
  expect(unknown).toEqual(verdict.unknown);
  expect(summary).toContain('The known bug "full" does not explain the further cause stopped-working.');

  const withBoth = marked({ causes: ["node-not-back", "stopped-working"] }, [], verdict);
  expect(withBoth.unknown[0]?.known?.isAccepted).toBe(true);
});

test("an entry also explains the waits that its symptom has made fail", () => {
  const waits = [unknownReason("fault-not-ended", "n1 was not ready"), ...stuck.unknown];
  const unknown = [hanging, ...waits, unknownReason("too-short", "too few operations")];
  expect(marked({ causes: ["node-not-back"] }, [], { ...stuck, unknown }).unknown[0]?.known?.isAccepted).toBe(true);
});

// Each promise of a watch, kept and broken, in a few operations.
import { expect, test } from "vitest";
import { readHistory } from "../../formats/read-history.js";
import type { JsonValue } from "../../../history/index.js";
import { judgeDocument } from "../../../plan/index.js";
import { verdictOfSteps, type OperationRow } from "./testing/listed.js";

/** Without a revision, a write is indeterminate. */
const write = (called: string, input: JsonValue, revision?: number): OperationRow =>
  revision === undefined ? [called, input, null, "info"] : [called, input, revision];
const put = (name: string, value: number, revision?: number) => write("put-entry", { name, value }, revision);
const remove = (name: string, revision?: number) => write("delete-entry", { name }, revision);
const both = (changes: Record<string, JsonValue>, revision?: number) =>
  write("change-entries", { changes: Object.entries(changes) }, revision);
const watch = (more: object = { from: 1 }, watcher = 1): OperationRow => ["watch", { watcher, ...more }];
const got = (...events: JsonValue[]): OperationRow => ["events", { watcher: 1 }, { events }];
const progress = (revision: number): OperationRow => ["events", { watcher: 1 }, { events: [], progress: revision }];
const failed: OperationRow = ["events", { watcher: 1 }, null, "fail"];

const x = [2, "x", 7] as const;
const y = [3, "y", 8] as const;
const z = [4, "x", 9] as const;
const puts = [put("x", 7, 2), put("y", 8, 3), put("x", 9, 4)];
const u = [2, "u", 1] as const;
const v = [2, "v", 2] as const;
const gone = [2, "v", null] as const;
const zAfter = (told: JsonValue): JsonValue => [4, "x", 9, told];

test.each<readonly [string, string, readonly OperationRow[]]>([
  ["progress between events", "valid", [...puts, watch(), got(x), progress(2), progress(2), got(y, z), progress(9)]],
  ["progress below the start", "valid", [...puts, watch({ from: 4 }), progress(2), got(z)]],
  ["an event below the start, after progress", "early event", [...puts, watch({ from: 4 }), progress(2), got(y)]],
  ["progress past a change", "missed event", [...puts, watch(), got(x), progress(3)]],
  ["progress past a later write", "missed event", [watch(), progress(2), put("x", 7, 2)]],
  ["progress past a change, after a failed call", "missed event", [...puts, watch(), failed, progress(3), got(z)]],
  ["a gap after a failed call", "missed event", [...puts, watch(), got(x), failed, got(z)]],
  ["all events, and a failed call between them", "valid", [...puts, watch(), got(x), failed, got(y, z)]],
  ["progress below an event", "watch goes back", [...puts, watch(), got(x, y), progress(2)]],
  ["progress that falls", "watch goes back", [watch(), progress(3), progress(2)]],
  ["an event below progress", "watch goes back", [put("x", 7), watch(), progress(2), got(x)]],

  ["a whole transaction, in any order", "valid", [both({ u: 1, v: 2 }, 2), watch(), got(v, u)]],
  ["a transaction that deletes nothing", "valid", [both({ u: 1, v: null }, 2), watch(), got(u)]],
  ["a transaction of deletes", "valid", [both({ u: null, v: null }, 2), watch(), got([2, "u", null], gone)]],
  ["half of a transaction", "split revision", [both({ u: 1, v: 2 }, 2), watch(), got(u)]],
  ["half of an indeterminate one", "split revision", [both({ u: 1, v: 2 }), watch(), got(v)]],
  ["its delete in a later answer", "split revision", [both({ u: 1, v: null }, 2), watch(), got(u), got(gone)]],
  ["a transaction in two revisions", "split revision", [both({ u: 1, v: 2 }), watch(), got(u), got([3, "v", 2])]],
  [
    "a transaction without its delete",
    "split revision",
    [put("v", 5, 1), both({ u: 1, v: null }, 2), watch(), got([1, "v", 5], u)],
  ],
  [
    "no event of a transaction of deletes",
    "missed event",
    [put("v", 5, 1), both({ u: null, v: null }, 2), watch({ from: 2 }), progress(2)],
  ],
  [
    "a delete that may have come first",
    "valid",
    [put("v", 5, 1), remove("v"), both({ u: 1, v: null }, 3), watch({ from: 3 }), got([3, "u", 1])],
  ],
  ["one of its events twice", "watch goes back", [both({ u: 1, v: 2 }, 2), watch(), got(u, v, u)]],
  ["two writes in one revision", "revision conflict", [put("u", 1), put("v", 2), watch(), got(u, v)]],
  ["two deletes in one revision", "revision conflict", [remove("u"), remove("v"), watch(), got([2, "u", null], gone)]],

  ["one entry", "valid", [put("x", 7, 2), put("xy", 8), put("x", 9, 4), watch({ from: 1, name: "x" }), got(x, z)]],
  ["its part of a transaction", "valid", [both({ u: 1, v: 2 }, 2), watch({ name: "u" }), got(u)]],
  ["only the first event of its entry", "unknown", [...puts, watch({ from: 1, name: "x" }), got(x)]],
  ["an entry that never changes", "unknown", [...puts, watch({ from: 1, name: "u" }), progress(4)]],
  ["no start, and not the last write", "unknown", [put("x", 7, 2), watch({}), got(x), put("y", 8, 3)]],
  ["another entry", "unwatched event", [...puts, watch({ name: "x" }), got(x, y)]],
  ["another prefix", "unwatched event", [...puts, watch({ prefix: "y" }), got(x)]],
  ["a gap in its prefix", "missed event", [put("xy", 7, 2), put("x", 9, 4), watch({ from: 1, prefix: "x" }), got(z)]],
  ["no start, and no old events", "valid", [...puts, watch({}), got(y, z)]],
  ["no start, and a gap", "missed event", [...puts, watch({}), got(x, z)]],
  ["no start, and not the next write", "missed event", [watch({}), ...puts, got(y, z)]],

  [
    "the previous value",
    "valid",
    [...puts, watch(), got([...x, { created: true }], y, zAfter({ previous: [2, 7], created: false }))],
  ],
  ["another previous value", "wrong previous value", [...puts, watch(), got(x, y, zAfter({ previous: [2, 8] }))]],
  ["another previous revision", "wrong previous value", [...puts, watch(), got(x, y, zAfter({ previous: [3, 7] }))]],
  [
    "a previous put in the revision of another",
    "wrong previous value",
    [put("x", 5), ...puts, watch({ from: 4 }), got(zAfter({ previous: [3, 5] }))],
  ],
  ["a second creation", "wrong previous value", [...puts, watch(), got(x, y, zAfter({ created: true }))]],
  ["no first creation", "wrong previous value", [...puts, watch(), got([...x, { created: false }])]],
  [
    "an unseen previous put",
    "valid",
    [put("x", 7, 2), put("x", 5), put("x", 9, 4), watch({ from: 4 }), got(zAfter({ previous: [3, 5] }))],
  ],
  [
    "a creation after an unseen delete",
    "valid",
    [put("x", 7, 2), remove("x"), put("x", 9, 4), watch({ from: 4 }), got(zAfter({ created: true }))],
  ],
  [
    "a creation, though it saw no delete",
    "wrong previous value",
    [put("x", 7, 2), remove("x"), put("x", 9, 4), watch(), got(x, zAfter({ created: true }))],
  ],
])("a watcher with %s: %s", (_, expected, steps) => {
  const { valid, violations, unknown } = verdictOfSteps(steps);
  expect(violations[0]?.class ?? (valid === true ? "valid" : valid)).toBe(expected);
  expect(unknown.filter(({ code }) => code === "malformed" || code === "checker-threw")).toEqual([]);
});

test.each<readonly [string, OperationRow]>([
  ["until", watch({ from: 1, until: 3 }, 2)],
  ["lease", ["put-entry", { name: "x", value: 1, lease: 5 }, 9]],
  ["fragment", ["events", { watcher: 1 }, { events: [], fragment: true }]],
])("the unknown field %s is refused by its name", (name, step) => {
  const { summary } = verdictOfSteps([...puts, watch(), got(x, y, z), step]);
  expect(summary).toMatch(new RegExp(`^Unknown.*it has no field "${name}"`));
});

test("a valid verdict names the changes that no watcher has asked for", () => {
  const { valid, warnings } = verdictOfSteps([...puts, watch({ from: 1, name: "y" }), got(y)]);
  expect([valid, warnings]).toEqual([true, [expect.stringContaining("no watcher received 2 of the acknowledged")]]);
});

test("a previous value that the client has not decoded is no violation", () => {
  const { summary } = verdictOfSteps([...puts, watch(), got(x, y, zAfter({ previous: [2, "7"] }))]);
  expect(summary).toMatch(/^Unknown.*turned a number into a text/);
});

test("the sentences name the notification and the previous value", () => {
  const sentenceOf = (...steps: OperationRow[]) => verdictOfSteps([...puts, watch(), ...steps]).violations[0]?.message;
  expect(sentenceOf(got(x), progress(3))).toMatch(
    /a progress notification for revision 3 .* after revision 2, but .* put of y = 8/,
  );
  expect(sentenceOf(got(x, y, zAfter({ previous: [2, 8] })))).toMatch(
    /replaced 8 of revision 2, but .* put of x = 7 as revision 2/,
  );
});

test.each([
  [true, true],
  [false, false],
])("a file in EDN may name all fields with keywords, :created %s", (created, valid) => {
  const calls = [
    ["change-entries", '{:changes [["u" 1] ["v" nil]]}', "2"],
    ["watch", '{:watcher 1 :prefix "u"}', "nil"],
    ["events", "{:watcher 1}", `{:events [[2 "u" 1 {:created ${created}}]] :progress 2}`],
  ];
  const lines = calls.flatMap(([called, ...values]) =>
    values.map((value, at) => `{:process 0 :type ${at === 0 ? ":invoke" : ":ok"} :f :${called} :value ${value}}`),
  );
  const file = readHistory(lines.join("\n"));
  if (file instanceof Error) throw file;
  expect(judgeDocument(file, { asked: {}, budget: {} }).verdict.valid).toBe(valid);
});

test("the anomaly of one watcher hides no other watcher's on the same key, and a repeated one counts once", () => {
  const gotBy = (watcher: number, ...events: JsonValue[]): OperationRow => ["events", { watcher }, { events }];
  const skipping = [watch({ from: 1 }, 1), gotBy(1, x, z), gotBy(1, x)];
  const early = [watch({ from: 4 }, 2), gotBy(2, y)];
  const skippingToo = [watch({ from: 1 }, 3), gotBy(3, x, z)];

  const { violations } = verdictOfSteps([...puts, ...skipping, ...early, ...skippingToo]);

  expect(violations.map((violation) => violation.class).toSorted()).toEqual(["early event", "missed event"]);
});

test("a change that a notification has overtaken has another fingerprint than one that an event has", () => {
  const fingerprintWith = (answer: OperationRow) =>
    verdictOfSteps([...puts, watch(), answer]).violations[0]?.fingerprint;

  expect(fingerprintWith(progress(3))).toBe("missed event/watch/progress notification");
  expect(fingerprintWith(got(z))).toBe("missed event/watch/first event");
});

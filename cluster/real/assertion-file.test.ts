// Writes lines as the SDKs of Antithesis do, and checks what is reported. test/jar/ runs the real SDKs.
import { appendFileSync, existsSync, mkdtempSync, rmSync, statSync, symlinkSync } from "node:fs";
import { truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { ClusterEvent } from "../cluster.js";
import { nodeName } from "../names.js";
import { assertionsFileIn, followAssertions } from "./assertion-file.js";

const started = '{"antithesis_sdk":{"protocol_version":"1.1.0"}}\n';

function line(id: string, fields: object = {}): string {
  const location = { file: "main.go", begin_line: 14 };
  const always = { id, message: id, location, assert_type: "always", hit: true, must_hit: true, condition: true };
  return `${JSON.stringify({ antithesis_assert: { ...always, ...fields } })}\n`;
}
const failure = (id: string): string => line(id, { condition: false });

function followed() {
  const folder = mkdtempSync(join(tmpdir(), "minos-assertions-"));
  const events: ClusterEvent[] = [];
  const file = followAssertions(nodeName("n1"), assertionsFileIn(folder), (event) => events.push(event));
  onTestFinished(() => {
    file.close();
    rmSync(folder, { recursive: true });
  });
  /** Appends the text, and returns what is reported anew. */
  const after = (text: string, hasEnded = false): readonly string[] => {
    appendFileSync(file.path, text);
    file.read(hasEnded);
    return events.splice(0).map((event) => {
      if (event.type === "assertion") return `${event.state} ${event.line ?? event.id}`.trim();
      return event.type === "error" && event.endsRun === true ? event.detail : event.type;
    });
  };
  return { ...file, after };
}

const failed = (id: string): string => `failed "${id}" at main.go:14, with {}`;

test.for([
  ["a true Always", {}, "reached a"],
  ["a false Always", { condition: false }, failed("a")],
  ["a false AlwaysOrUnreachable", { condition: false, must_hit: false }, failed("a")],
  ["a declared Always", { hit: false, condition: false }, "unmet a"],
  ["a true Sometimes", { assert_type: "sometimes" }, "reached a"],
  ["a false Sometimes", { assert_type: "sometimes", condition: false }, "unmet a"],
  ["a Reachable", { assert_type: "reachability" }, "reached a"],
  ["a declared Reachable", { assert_type: "reachability", hit: false }, "unmet a"],
  ["an Unreachable", { assert_type: "reachability", must_hit: false }, failed("a")],
  ["a declared Unreachable", { assert_type: "reachability", must_hit: false, hit: false }, "declared a"],
] as const)("%s is reported with its meaning", ([, fields, report]) => {
  expect(followed().after(line("a", fields))).toEqual([report]);
});

test("what Go's SDK says about its own build is no failure, and a program's events are no assertions", () => {
  const lines = [started, failure("Go application under test compiled with CGO enabled"), '{"event":1}\n', "text\n"];
  expect(followed().after(lines.join(""))).toEqual(["declared"]);
});

test("a pass is reported once, and each failure again", () => {
  expect(followed().after((line("a") + failure("a")).repeat(2))).toEqual(["reached a", failed("a"), failed("a")]);
});

test("Python's NaN and Infinity leave a line readable", () => {
  const text = line("a", { condition: false, details: "DETAILS" }).replace('"DETAILS"', "[NaN, -Infinity]");
  expect(followed().after(text)).toEqual(['failed "a" at main.go:14, with [null,null]']);
});

test("a failure is short, and has no control characters", () => {
  const [report = ""] = followed().after(line("\u001b[2J", { condition: false, details: "x".repeat(2 ** 21) }));
  expect(report).toMatch(/^failed " \[2J" at main\.go:14, with "x{400,500}$/);
});

test.for([0, 1, 400])("a file that was emptied is read anew, also if it has grown by %i lines since", (more) => {
  const { path, after } = followed();
  after(started + line("a", { details: "same" }));
  truncateSync(path);
  const again = started + line("b", { details: "same" }) + line("a").repeat(more);
  expect(after(again)).toEqual(["reached b"]);
  expect(after(failure("b"))).toEqual([failed("b")]);
});

test("a line counts behind the zeros that remain when another process has emptied the file", () => {
  const { path, after } = followed();
  after(started + line("a"));
  writeFileSync(path, started);
  expect(after("\0".repeat(200) + failure("a"))).toEqual([failed("a")]);
});

test("half a line waits for its rest, and a whole one needs no line break when its writer has ended", () => {
  const { after } = followed();
  const bytes = failure("é");
  expect(after(bytes.slice(0, 50))).toEqual([]);
  expect(after(bytes.slice(50, -1))).toEqual([]);
  expect(after("", true)).toEqual([failed("é")]);
});

test.for([
  ["torn", failure("a").slice(0, 50)],
  ["torn and continued by the next start", failure("a").slice(0, 50) + started],
  ["malformed", line("a", { condition: "no" })],
])("a line that is %s ends the run, because it may have been a failure", ([, text = ""]) => {
  const { after } = followed();
  expect(after(text, true)).toEqual([expect.stringMatching(/^the assertions of n1 cannot be read: \{"antithesis_a/)]);
  expect(after("", true)).toEqual([]);
});

test("a file that is too large ends the run, and is not read", () => {
  const { path, after } = followed();
  truncateSync(path, 2 ** 32);
  expect(after("")).toEqual(["the assertions of n1 cannot be read: their file is too large"]);
});

test("a link in the place of the file is not followed", () => {
  const { path, after } = followed();
  rmSync(path);
  symlinkSync(join(dirname(path), "elsewhere"), path);
  expect(after(failure("a"))).toEqual([]);
});

test("any user may write the file, no other may enter its folder, and nothing remains of it", () => {
  const { path, close } = followed();
  expect([path, dirname(path)].map((one) => statSync(one).mode & 0o777)).toEqual([0o666, 0o700]);
  close();
  expect(existsSync(dirname(path))).toBe(false);
});

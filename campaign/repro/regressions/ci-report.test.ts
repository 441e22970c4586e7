// Hostile text cannot escape any output format of `minos ci`. Also tests which fault is reported.
import { expect, test } from "vitest";
import { junitOf, sarifOf } from "../../results/files.js";
import { annotationsOf, jobSummaryOf } from "../../results/github.js";
import { ciLines, resultsOfCi } from "./ci-report.js";
import { summariseCi, type CiResult } from "./ci-summary.js";
import type { Outcome, Check } from "./check.js";

const hostile = 'a]]>\n::error::<b>"&\u0000\u001b[31m\ufffe\ud800`````\n## x %0A';

function result(why: string, outcome: Outcome = { kind: "ineffective", why }, isOptional = false): CiResult {
  const check: Check = {
    part: "regressions",
    name: "one",
    title: why,
    file: "regressions/one/regression.json",
    needMs: 1,
    isOptional,
    perform: () => Promise.resolve(outcome),
  };
  return { check, outcome, tookMs: 1, replayFile: null, reportFile: null };
}

test("hostile text stays on its line: it begins no command, no heading, no escape", () => {
  const lines = ciLines(summariseCi([result(hostile)]));
  expect(lines).toHaveLength(5);
  for (const line of lines) expect(line).not.toMatch(/\p{Cc}|^::/u);
  const summary = jobSummaryOf("ci", resultsOfCi(summariseCi([result(hostile)]))).split("\n");
  const fences = summary.flatMap((line, at) => (/^`{6,}(?:text)?$/.test(line) ? [at] : []));
  expect(fences).toHaveLength(2);
  expect(summary.slice((fences[1] ?? 0) + 1).filter((line) => line.startsWith("#"))).toEqual([]);
});

test("hostile text is one annotation on one line", () => {
  const annotations = annotationsOf(resultsOfCi(summariseCi([result(hostile)])), (path) => path);
  expect(annotations).toHaveLength(1);
  expect(annotations[0]).not.toMatch(/[\n\r]/);
  expect(annotations[0]).toContain("%0A::error::");
  expect(annotations[0]).toContain("%250A");
});

test("hostile text is text in XML, without characters that XML has no place for", () => {
  const xml = junitOf("ci", resultsOfCi(summariseCi([result(hostile)])));
  expect(xml).not.toMatch(/[^\n\u0020-\u007e\u00a0-\ud7ff\ue000-\ufffd]/);
  expect(xml).not.toContain("<b>");
  expect(xml).toContain("a]]&gt;&#10;::error::&lt;b&gt;&quot;&amp;");
  expect(xml.match(/<error /g)).toHaveLength(1);
});

test.each([
  ["leaves out a title that only repeats the class", "The workload effects showed duplicate effect.", ""],
  ["keeps a title that says more", "A retry makes up a new key.", ": A retry makes up a new key."],
])("the headline of a violation %s", (_, title, shown) => {
  const violation = {
    class: "duplicate effect",
    checker: "effects",
    fingerprint: "duplicate effect/effects",
    message: "",
  };

  const [headline] = ciLines(summariseCi([result(title, { kind: "violated", violation })]));

  expect(headline).toBe(`VIOLATION  duplicate effect in one${shown}`);
});

test("SARIF names files as URIs", () => {
  const sarif = JSON.stringify(sarifOf("ci", resultsOfCi(summariseCi([result(hostile)])), "0", () => "a b/ü.json"));
  expect(sarif).toContain('"uri":"a%20b/%C3%BC.json"');
});

const passed: Outcome = { kind: "passed", why: "" };
const some = (outcome: Outcome, count: number, isOptional = false): readonly CiResult[] =>
  Array.from({ length: count }, () => result("", outcome, isOptional));

test.each([
  ["nothing may be unknown unless it is allowed", { kind: "undecided", why: "" }, 0, 2],
  ["a share below what is allowed passes", { kind: "undecided", why: "" }, 0.1, 0],
  ["a share above it does not", { kind: "starved", why: "" }, 0.09, 2],
  ["some runs of many count as their share", { kind: "undecided", why: "", share: 0.5 }, 0.05, 0],
  ["an ineffective regression is never let pass", { kind: "ineffective", why: "" }, 1, 2],
  ["nor is a run that is unknown for a reason in the system", { kind: "suspect", why: "" }, 1, 2],
  ["nor is a crash", { kind: "crashed", why: "" }, 1, 255],
] as const)("of ten results one is bad: %s", (_, outcome, allowed, code) => {
  const results = [...some(passed, 9), ...some(outcome, 1)];
  expect(summariseCi(results, allowed).exit_code).toBe(code);
  const lines = ciLines(summariseCi(results, allowed));
  expect(lines[0]).toMatch(code === 0 ? /^PASSED/ : /^(?:UNKNOWN|CRASH)/);
  // The share is told only if some check has no verdict.
  const tellsShare = lines.some((line) => /^unknown +\d.* % of the checks have no verdict; --allow-unknown/.test(line));
  expect(tellsShare).toBe(outcome.kind === "undecided" || outcome.kind === "starved");
});

test("a test that has passed says what it has not tested, and leads to a hunt", () => {
  expect(ciLines(summariseCi(some(passed, 1))).slice(-2)).toEqual([
    "not tested any other faults and seeds; a hunt looks for further bugs",
    "next       minos hunt",
  ]);
});

test.each<Outcome>([passed, { kind: "undecided", why: "why" }])(
  "a result that is $kind has the warnings about the set-up",
  (outcome) => {
    const lines = ciLines(summariseCi(some(outcome, 2), 0, ["a host was refused"]));

    expect(lines.filter((line) => line.startsWith("warning"))).toEqual(["warning    a host was refused"]);
  },
);

test("a skipped optional check is reported and does not count as unknown", () => {
  const results = [...some(passed, 1), ...some({ kind: "skipped", why: "1.0 s of the budget are left" }, 1, true)];
  expect(summariseCi(results).exit_code).toBe(0);
  expect(ciLines(summariseCi(results))).toContain("also       one: skipped: 1.0 s of the budget are left");
  expect(summariseCi(some({ kind: "skipped", why: "" }, 1)).exit_code).toBe(2);
  expect(summariseCi([]).exit_code).toBe(2);
});

test("a skipped regression that makes the result unknown is an error in JUnit and SARIF", () => {
  const results = resultsOfCi(summariseCi([...some(passed, 1), ...some({ kind: "skipped", why: "no time" }, 1)]));
  expect(junitOf("ci", results)).toContain('failures="0" errors="1" skipped="1"');
  expect(JSON.stringify(sarifOf("ci", results, "0", String))).toMatch(/"executionSuccessful":false.*"level":"error"/);
});

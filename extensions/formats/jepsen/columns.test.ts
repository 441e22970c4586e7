// history.txt, and jepsen.log in the forms that it has had over the years.
import { describe, expect, test } from "vitest";
import { read, refusal, rows } from "../testing/read.js";

const columns: readonly (readonly string[])[] = [
  ["0", ":invoke", ":write", "4"],
  [":nemesis", ":info", ":start", '{"n1" #{"n2" "n3"}}'],
  ["1", ":invoke", ":cas", "[4 5]"],
  ["0", ":ok", ":write", "4"],
  ["1", ":info", ":cas", "[4 5]", ":timeout"],
  ["6", ":invoke", ":read", "nil"],
  ["6", ":ok", ":read", "5"],
];
const expected = [
  ["put", null, 4, null, "ok"],
  ["cas", null, { expected: 4, new: 5 }, null, "info"],
  ["get", null, null, 5, "ok"],
];
const written = (before: string, by: string) => columns.map((row) => `${before}${row.join(by)}\n`).join("");
const json = (message: string) =>
  `${JSON.stringify({ "@timestamp": "2025-01-01T00:00:00Z", message, logger_name: "jepsen.util", level: "INFO" })}\n`;

describe("one history in every form", () => {
  test.each([
    ["history.txt", "jepsen-txt", written("", "\t")],
    ["history.txt with blanks", "jepsen-txt", written("", "  ")],
    ["history.txt in brackets", "jepsen-txt", columns.map((row) => `[${row.join("\t")}]\n`).join("")],
    ["history.txt with Windows' line ends", "jepsen-txt", written("", "\t").replaceAll("\n", "\r\n")],
    ["2014", "jepsen-log", written("INFO  jepsen.util - ", "\t")],
    ["2014, of the first days", "jepsen-log", written("INFO  jepsen.util - ", " ")],
    ["copied with blanks and indented", "jepsen-log", written("   INFO  jepsen.util - ", "   ")],
    ["2016", "jepsen-log", written("INFO [2016-08-26 13:14:12,057] jepsen worker 0 - jepsen.util ", "\t")],
    ["the console", "jepsen-log", written("INFO\t[jepsen worker 0] jepsen.util: ", "\t")],
    ["jepsen.log", "jepsen-log", written("2024-03-02 10:00:00,101{GMT}\tINFO\t[jepsen worker 3] jepsen.util: ", "\t")],
    ["2026", "jepsen-log", written("2026-04-02 10:00:00,101{GMT}\tINFO\t[jepsen worker 3] jepsen.print: ", "\t")],
    [
      "with relative times",
      "jepsen-log",
      written("2022-07-28 07:53:02,853{GMT}\tINFO\t[w] jepsen.util: [ 13450 ] ", "\t"),
    ],
    [
      "found by grep",
      "jepsen-log",
      written("results/latest/jepsen.log:77:INFO\t[jepsen worker 0] jepsen.util: ", "\t"),
    ],
    ["logged as JSON", "jepsen-log", columns.map((row) => json(row.join("\t"))).join("")],
  ])("%s", (_, format, text) => {
    const document = read(text);
    expect([document.format, document.model, document.initial]).toEqual([format, "cas-register", null]);
    expect(document.reading).toEqual({ keyed: "no", clock: "lines", leftOut: [] });
    expect(rows(document).map((row) => row.slice(0, 5))).toEqual(expected);
    expect(document.operations.map(({ callNs, returnNs }) => [callNs, returnNs])).toEqual([
      [1, 4],
      [3, null],
      [6, 7],
    ]);
    expect(document.operations[1]?.error).toBe(":timeout");
    expect(document.placeOf(document.operations[2]?.callEvent ?? 0)).toEqual({ line: 6, column: 1 });
  });
});

const log = (...lines: readonly string[]) => lines.map((line) => `INFO  jepsen.util - ${line}\n`).join("");

describe("what else stands in a log", () => {
  test("lines of other loggers are left out, and counted", () => {
    const document = read(
      `INFO  jepsen.core - Worker 0 starting\n${log("0\t:invoke\t:read\tnil")}WARN  some.driver - retry\n\n`,
    );
    expect(document.operations).toHaveLength(1);
    expect(document.reading.leftOut).toEqual([{ count: 2, why: "lines that record no operation", line: 1 }]);
  });

  test("a second run in one log is refused: its first reads would see nothing that the first run wrote", () => {
    const run = `INFO  jepsen.core - Worker 0 starting\n${log("0\t:invoke\t:write\t1", "0\t:ok\t:write\t1")}`;
    expect(refusal(run + run)).toBe(
      'line 4, column 1: another run begins here ("Worker 0 starting"): judge each run by itself',
    );
  });

  test("a history that is shown once more after the run is read once", () => {
    const lines = log("0\t:invoke\t:write\t1", "0\t:ok\t:write\t1");
    const again = read(`${lines}INFO  jepsen.core - Case complete: history was\n${lines}`);
    expect(again.operations).toHaveLength(1);
    expect(again.reading.leftOut).toContainEqual({
      count: 2,
      why: "events that the log shows once more at its end",
      line: 4,
    });
    const report = read(
      `${lines}Not linearizable. Linearizable prefix was:\n0\t:invoke\t:write\t1\n0\t:ok\t:write\t1\n`,
    );
    expect(report.operations).toHaveLength(1);
    expect(refusal(`${lines}1\t:invoke\t:read\tnil\n${log("1\t:ok\t:read\t1")}`)).toBe(
      "line 3, column 1: an event that no logger wrote stands among logged ones",
    );
  });
});

describe("a failed cas", () => {
  const failed = (completion: string, ...more: readonly string[]) =>
    log("0\t:invoke\t:cas\t[1 2]", `0\t:fail\t:cas\t${completion}`, ...more);
  const answer = (text: string, failedCas?: "mismatch" | "unknown-reason") => {
    const [operation] = read(text, failedCas === undefined ? {} : { failedCas }).operations;
    return [operation?.outcome, operation?.output, operation?.error];
  };
  const mismatch = ["ok", { status: "mismatch" }];

  test("is a mismatch in a log, unless another reason is recorded", () => {
    expect(answer(failed("[1 2]"))).toEqual([...mismatch, null]);
    expect(answer(failed("[1 2]\t:value-mismatch"))).toEqual([...mismatch, ":value-mismatch"]);
    expect(answer(failed("[1 2]\t:conn-refused"))).toEqual(["fail", null, ":conn-refused"]);
    expect(answer(failed("[1 2]\tjava.io.IOException: reset by peer"))).toEqual([
      "fail",
      null,
      "java.io.IOException: reset by peer",
    ]);
    expect(answer(failed(":timed-out"))).toEqual(["fail", null, ":timed-out"]);
    expect(answer(failed("[1 2]"), "unknown-reason")).toEqual(["fail", null, null]);
  });

  test("says nothing in a log whose writes fail without a reason too", () => {
    const text = failed("[1 2]", "0\t:invoke\t:write\t3", "0\t:fail\t:write\t3");
    expect(answer(text)).toEqual(["fail", null, null]);
    expect(read(text).warnings).toEqual([
      expect.stringMatching(/^Minos did not assume that a failed cas means a mismatch/),
    ]);
    expect(answer(text, "mismatch")).toEqual([...mismatch, null]);
  });

  test("says nothing in history.txt, as in history.edn", () => {
    const text = failed("[1 2]").replaceAll("INFO  jepsen.util - ", "");
    expect(answer(text)).toEqual(["fail", null, null]);
    expect(answer(text, "mismatch")).toEqual([...mismatch, null]);
  });
});

test("a torn last line is dropped and reported", () => {
  const document = read(`${log("0\t:invoke\t:write\t1", "0\t:ok\t:write\t1")}INFO  jepsen.util - 0\t:inv`);
  expect(document.torn?.line).toBe(3);
  expect(document.reading.leftOut).toEqual([{ count: 1, why: "line that was cut short", line: 3 }]);
});

test.each([
  [log("0\t:invoke"), /line 1, column 1: expected process, :type, :function and value/],
  [log("0\t:maybe\t:read\tnil"), /column 23: expected one of :invoke, :ok, :fail, :info, found :maybe/],
  [log("0\t:invoke\t:cas\t[1"), /expected a value, found "\[1"/],
  [log("0\t:invoke\t:cas\t7"), /a cas needs \[from to\]/],
  [log("0\t:invoke\t:read\tnil").replace("jepsen.util", "jepsen.xtil"), /line 1, column 1: expected "jepsen.util - "/],
  [log("0\t:ok\t:read\t7"), /line 1, column 1: there are completions, but no calls/],
])("%j is refused", (text, message) => {
  expect(refusal(text, { format: "jepsen-log" })).toMatch(message);
});

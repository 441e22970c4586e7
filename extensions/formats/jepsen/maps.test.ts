// Maps like those of Jepsen's history.edn, as EDN and as JSON: what is read from them, and what is
// refused.
import { describe, expect, test } from "vitest";
import { read, refusal, rows } from "../testing/read.js";

const register = `{:type :invoke, :f :read, :value nil, :process 1, :time 10, :index 0}
{:index 1, :time 20, :type :invoke, :process 0, :f :write, :value 3}
{:index 2, :time 25, :type :info, :process :nemesis, :f :start, :value nil}
{:index 3, :time 30, :type :ok, :process 1, :f :read, :value 3}
{:index 4, :time 40, :type :ok, :process 0, :f :write, :value 3}
{:index 5, :time 50, :type :invoke, :process 1, :f :cas, :value [3 4]}
{:index 6, :time 60, :type :info, :process 1, :f :cas, :value [3 4], :error :timeout}
`;
const expected = [
  ["get", null, null, 3, "ok", 10, 30],
  ["put", null, 3, null, "ok", 20, 40],
  ["cas", null, { expected: 3, new: 4 }, null, "info", 50, null],
];
/** A call and its completion, with more fields in the latter. */
const operation = (f: string, value: string, type: string, more: string) =>
  `{:type :invoke, :process 0, :f :${f}, :value ${value}}\n{:type :${type}, :process 0, :f :${f}${more}}`;

describe("one history in every form", () => {
  const maps = register.trim().split("\n");
  const json = maps.map((map) =>
    map
      .replaceAll(/:([a-z]+)/g, '"$1"')
      .replaceAll(/"([a-z]+)" (?=["\d[n])/g, '"$1": ')
      .replaceAll("nil", "null")
      .replace("[3 4]", "[3, 4]"),
  );
  test.each([
    ["lines", register],
    ["a vector", `[${maps.join("\n ")}]`],
    ["a list with a comment before it", `; written by hand\n(${maps.join(",")})`],
    ["a vector that was never closed", `[${maps.join("\n ")}\n`],
    ["records", maps.map((map) => `#jepsen.history.Op${map}`).join("\n")],
    ["discarded forms and comments between", maps.map((map) => `#_{:ignored true} ${map} ; note`).join("\n")],
    ["other spacing", maps.join("\n\n").replaceAll(", ", "\n,\t")],
    ["one namespace for all keys", maps.map((map) => `#:op${map}`).join("\n")],
    ["JSON lines", json.join("\n")],
    ["a JSON array", `[${json.join(",\n")}]`],
    ["JSON that keeps the colons of keywords", json.join("\n").replaceAll(/: "([a-z]+)"/g, ': ":$1"')],
  ])("%s", (_, text) => {
    const document = read(text);
    expect(document.reading).toMatchObject({ keyed: "no", clock: "times" });
    expect(rows(document)).toEqual(expected);
  });

  test("what Clojure prints beyond EDN disturbs no history", () => {
    const odd = [
      '#object[demo.faults$pick 0x5a10b2c3 "demo.faults$pick@5a10b2c3"]',
      '#object["[B" 0x7f "[B@7f"]',
      "#<core$pick demo.core$pick@5a10b2c3>",
      "#<ExceptionInfo clojure.lang.ExceptionInfo: a -> b {:x #<Atom@1: 7>}>",
      '#"n\\d+ \\"x"',
      "#:bank{:from 1, :_/to 2}",
      "#'demo.core/start",
      '#error {:cause "x", :via [{:type java.io.IOException}], :trace [[demo.Core$f invoke "core.clj" 12]]}',
      '#inst "2024-03-02T10:00:00.000-00:00"',
      "1/2",
      "##Inf",
    ];
    for (const form of odd)
      expect(rows(read(register.replace(":f :start", `:f :start, :by ${form}`)))).toEqual(expected);
  });
});

describe("when things happened", () => {
  test("without times on every client's event its line is its time, or its place where several share one", () => {
    const document = read(register.replace(":time 20", ":time -1"));
    expect(document.reading.clock).toBe("lines");
    const times = [
      [1, 4],
      [2, 5],
      [6, null],
    ];
    expect(rows(document).map((row) => row.slice(5))).toEqual(times);
    expect(rows(read(register.replace(/:time \d+, /g, "")))).toEqual(rows(document));
    const onOneLine = read(`[${register.replaceAll("\n", " ").replace(":time 20", ":time -1")}]`);
    expect([onOneLine.reading.clock, rows(onOneLine)]).toEqual(["events", rows(document)]);
  });

  test("a time that a race of threads explains is a warning, and Minos uses the order of the lines", () => {
    const late = read(register.replace(":time 30", ":time 15").replace(":time 60", ":time 60000"));
    expect([late.warnings, late.ambiguities[0]]).toEqual([
      ["line 4: :time runs backwards; Minos uses the order of the lines"],
      undefined,
    ]);
    expect(rows(late).map((row) => row.slice(5))).toEqual([
      [10, 21],
      [20, 40],
      [50, null],
    ]);
  });

  test("times that no order of events can have are refused, unless the user trusts the lines", () => {
    const text = register.replace(":time 30", ":time 900000000000");
    expect(refusal(text)).toMatch(/^line 5, column 1: :time runs backwards.*--order lines/);
    expect(read(text, { order: "lines" }).reading.clock).toBe("lines");
  });

  test("events at one time are in the order of their lines", () => {
    const text = register.replaceAll(/:time \d+/g, ":time 7");
    expect(rows(read(text)).map((row) => row.slice(5))).toEqual([
      [7, 9],
      [8, 10],
      [11, null],
    ]);
  });

  test("the nemesis' times never count against a client's", () => {
    for (const time of ["1", "45", "99999999999999", "-1"]) {
      const document = read(register.replace(":time 25", `:time ${time}`));
      expect([rows(document), document.warnings]).toEqual([expected, []]);
    }
  });

  test("nanoseconds since 1970 are counted from the first event", () => {
    const text = register.replaceAll(/:time (\d+)/g, ":time 17612253070571902$1");
    expect(rows(read(text))).toEqual(
      expected.map((row) => row.map((cell, at) => (at > 4 && typeof cell === "number" ? cell - 10 : cell))),
    );
  });

  test("lines that are sorted by process or by operation have a second reading, in the order of their times", () => {
    const pair = (process: number, ...times: readonly number[]) =>
      times
        .map(
          (time, at) => `{:type ${[":invoke", ":ok"][at]}, :process ${process}, :f :write, :value 1, :time ${time}}\n`,
        )
        .join("");
    const text = pair(0, 10, 20) + pair(0, 50, 60) + pair(1, 12, 22) + pair(1, 60, 68);
    const byTimes = read(text, { order: "times" });
    expect(read(text).ambiguities[0]?.other?.()).toMatchObject({ operations: byTimes.operations });
    // Operations that touch overlap.
    expect(rows(byTimes).map((row) => row.slice(5))).toEqual([
      [10, 20],
      [12, 22],
      [50, 61],
      [60, 68],
    ]);
  });

  test("an index that does not ascend is malformed, one that leaves some out a warning", () => {
    expect(refusal(register.replace(":index 4", ":index 3"))).toMatch(/line 5.*:index 3 follows :index 3/);
    expect(read(register.replace(":index 6", ":index 8")).warnings).toEqual([
      "line 7: :index 8 follows :index 5; if lines are missing from the file, the verdict does not cover them",
    ]);
  });
});

describe("the meaning of answers", () => {
  const answer = (text: string, options = {}) => {
    const [first] = read(text, options).operations;
    return [first?.outcome, first?.output];
  };

  test("a read of nil saw an absent value, and a read without :value is dropped", () => {
    expect(answer(operation("read", "nil", "ok", ", :value nil"))).toEqual(["ok", null]);
    const silent = read(operation("read", "nil", "ok", ""));
    expect(silent.operations).toEqual([]);
    expect(silent.reading.leftOut).toEqual([{ count: 1, why: "read that was answered without a :value", line: 1 }]);
  });

  test("a failed cas is a mismatch only with an observed value or the reader's option", () => {
    const failed = (more: string) => operation("cas", "[1 2]", "fail", `, :value [1 2]${more}`);
    expect(answer(failed(""))).toEqual(["fail", null]);
    expect(answer(failed(""), { failedCas: "mismatch" })).toEqual(["ok", { status: "mismatch" }]);
    expect(answer(failed(", :error :timeout"), { failedCas: "mismatch" })).toEqual(["fail", null]);
    expect(answer(failed(", :observed 7"))).toEqual(["ok", { status: "mismatch", observed: 7 }]);
    expect(answer(failed(", :observed nil, :minos/status :not-found"))).toEqual([
      "ok",
      { status: "not-found", observed: null },
    ]);
  });

  test("a call without a return is unknown", () => {
    expect(read("{:type :invoke, :process 0, :f :write, :value 1}").operations[0]?.outcome).toBe("info");
  });

  test("a process that goes on after an indeterminate operation gets a number of its own, and the operation stays open", () => {
    const document = read(`${operation("write", "1", "info", "")}\n${operation("read", "nil", "ok", ", :value 1")}`);
    expect(document.operations.map(({ process, returnNs }) => [process, returnNs])).toEqual([
      [0, null],
      [1000, 4],
    ]);
    expect(document.warnings).toEqual([
      "line 3: process 0 goes on after an indeterminate operation, from here on as process 1000",
    ]);
  });

  test("an :info that ends no call is left out", () => {
    const document = read(`{:type :info, :process 0, :f :setup}\n${operation("write", "1", "ok", ", :value 1")}`);
    expect(document.operations).toHaveLength(1);
    expect(document.reading.leftOut).toEqual([{ count: 1, why: "event of type :info that ends no call", line: 1 }]);
  });
});

test("appends select the model for strings", () => {
  const text = operation("append", '"x"', "ok", ', :value "x"');
  expect(read(text)).toMatchObject({ model: "kv-append", initial: "" });
  expect(read(text.replaceAll("append", "write"))).toMatchObject({ model: "cas-register", initial: null });
});

test("a torn last line is dropped and reported", () => {
  for (const text of [register, `[${register}`]) {
    const document = read(text.slice(0, -10));
    expect(document.torn?.line).toBe(7);
    expect(document.operations).toHaveLength(3);
    expect(document.operations[2]?.returnEvent).toBeNull();
    expect(document.reading.leftOut).toEqual([{ count: 1, why: "line that was cut short", line: 7 }]);
  }
  // A final newline means that the writer was not interrupted, so the file is wrong.
  expect(refusal(`${register.slice(0, -10)}\n`)).toMatch(/line 7/);
});

test.each([
  ["7", /expected a history/],
  ["[7]", /line 1, column 2: expected a map/],
  ["{:type :maybe, :process 0, :f :read}", /:type must be one of/],
  ["{:type :ok, :f :read}", /:process is missing/],
  ['{:type :ok, :process "a", :f :read}', /:process must be an integer or :nemesis/],
  ["{:type :invoke, :process 0, :f 3}", /:f must be a keyword/],
  ["{:type :invoke, :process 0, :f :cas, :value 3}", /a cas needs \[from to\]/],
  ["{:type :ok, :process 0, :f :read, :value 3}", /line 1, column 1: there are completions, but no calls/],
  ["[{:process 0, :type :ok, :value [[:append :x 1]]}]", /line 1, column 2: there are completions, but no calls/],
  ['{"type": "invoke", "process": 0, "f": "read" "value": null}', /line 1, column 46: expected JSON/],
  ["hello", /expected a history: .* found "hello"/],
  ["", /found nothing/],
])("%s is refused", (text, message) => {
  expect(refusal(text)).toMatch(message);
});

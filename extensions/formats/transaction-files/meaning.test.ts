// What a file of transactions means: equal values, long numbers, other fields, and places.
import { expect, test } from "vitest";
import { readHistory } from "../read-history.js";
import type { ReadOptions } from "../../../history/index.js";
import { readTransactions } from "../read-transactions.js";
import { stepsOf, transactionsOf } from "../../transactions/history/operations.js";
import type { TransactionHistory } from "../../transactions/history/transaction-history.js";

function read(text: string, options?: ReadOptions): TransactionHistory {
  const document = readTransactions(Buffer.from(text), options) ?? readHistory(text, options);
  if (document instanceof Error) throw document;
  return "history" in document ? document.history : transactionsOf(document.operations, { placeOf: document.placeOf });
}

const line = (type: string, value: string, more = ""): string =>
  `{:type :${type}, :process 0, :value ${value}${more}}\n`;
const call = line("invoke", "[[:r :x nil] [:w :y 1]]");
const end = (type: string, more: string): string => call + line(type, "[[:r :x nil] [:w :y 1]]", more);

test("equal keys and values are equal however they are written, and all others differ", () => {
  const groups = [
    ["9007199254740995", "9007199254740995N", "+9007199254740995", "0x20000000000003", "9007199254740995.0M"],
    ["9007199254740996", "9007199254740996N", "9.007199254740996e15"],
    ["-18446744073709551615", "-18446744073709551615N"],
    ["1000000000000000000000", "1e21"],
    ["1", "1N", "1.0", "2/2"],
    ["1.00000000000000000001", "1.000000000000000000010M"],
    ["1/3", "2/6"],
    ["#{1 (2)}", "#{[2N] 1}"],
    ["{:a 1, :b [2]}", "{:b (2), :a 1N}"],
    ['#uuid "AB"', '#uuid "ab"'],
    ['"9007199254740995"'],
  ];
  for (const step of [(text: string) => `[:r ${text} 1]`, (text: string) => `[:r 0 ${text}]`]) {
    const { values } = read(
      groups
        .flat()
        .map((text) => line("ok", `[${step(text)}]`))
        .join(""),
    );
    expect([...values]).toEqual(groups.flatMap((group, number) => group.map(() => number)));
  }
});

test("version numbers keep their order and their digits beyond those of a double", () => {
  const versions = [
    "460000000000000002",
    "7",
    "460000000000000000",
    '"460000000000000001"',
    "460000000000000001.5M",
    "460000000000000002N",
    "-460000000000000001",
    "-460000000000000002",
  ];
  const history = read(versions.map((version, at) => line("ok", `[[:w 1 ${at} ${version}]]`)).join(""));
  expect([...(history.version ?? [])]).toEqual([6, 2, 3, 4, 5, 6, 1, 0]);
  expect(stepsOf(history, 0)).toEqual([["w", 1, 0, { edn: "460000000000000002" }]]);
  expect(() => read(line("ok", "[[:w 1 1 460000000000000001] [:r 1 1 460000000000000002]]"))).toThrow("two versions");
});

test.each([
  "0 :invoke :txn [[:r 1] [:w 1 2 9]]\n0 :ok :txn [[:r 1] [:w 1 2]]\n",
  line("invoke", "[[:r 1] [:w 1 2 9]]") + line("ok", "[[:r 1] [:w 1 2]]"),
  line("ok", "[(:r 1) [:w 1 2 9]]"),
  '{"type":"ok","process":0,"value":[["r",1],["w",1,2,9]]}',
])("a read without a value saw nil, and the version of a call counts: case %#", (text) => {
  expect(stepsOf(read(text, { model: "rw-register" }), 0)).toEqual([
    ["r", 1, null],
    ["w", 1, 2, 9],
  ]);
});

test.each([
  [end("ok", ", :error :timeout"), '"error" says :timeout'],
  [end("ok", ", :status :aborted"), '"status" says :aborted'],
  [end("ok", ", :committed? false"), "--field committed?=ignored"],
  [end("ok", ", :tpye :fail"), '"tpye" says :fail'],
  [end("fail", ", :committed true"), '"committed" says true'],
  [end("ok", ", :result [[:r :x 5] [:w :y 1]]"), "--field result=value"],
  [call + line("ok", "[[:r :z nil] [:w :y 1]]"), "other steps than its call"],
  [call + line("ok", "[[:w :x 2] [:w :y 1]]"), "other steps than its call"],
  [call + line("info", "[[:w :y 2]]"), "other steps than its call"],
  [line("invoke", "[[:w 1 1 1]]") + line("ok", "[[:w 1 1 2]]"), "other steps than its call"],
  [line("ok", "[[:r 1 nil]]", ", :time 9") + line("ok", "[[:w 1 1]]", ", :time 5"), "pass --order lines"],
  ["{:type :ok, :session 3, :value [[:r 1 nil]]}", '"session" may be it'],
  [`${line("ok", "[[:w 1 1]]")}{:type :ok, :value [[:r 1 nil]]}`, "has no :process"],
  [`${line("ok", "[[:r 1 7]]")}{:type :ok, :process 1}`, "does not say what it writes"],
  [`${line("ok", "[[:r 1 7]]")}{:type :ok, :process 1, :value [[:w 1`, "does not say what it writes"],
  ["0 :invoke :txn [[:w 1 1]]\n0 :info :txn [[:w 1 2]]\n", "other steps than its call"],
  ["0 :invoke :txn [[:w 1 1]]\n0 :ok :txn [[:w 1 1]] :timeout\n", '"error" says'],
  ["0 :invoke :txn [[:w 1 nil]]\n1 :invoke :txn [[:r 1]]\n1 :ok :txn [[:r 1 7]]\n", "does not say what it writes"],
])("a field that bears on the meaning is refused: case %#", (text, message) => {
  expect(() => read(text)).toThrow(message);
});

test("harmless fields change nothing, and --field says what the others mean", () => {
  for (const more of [':node "n1"', ":error nil", ":status :ok", ":timeout 500", ":request [[:r :x nil] [:w :y 1]]"])
    expect(read(end("ok", `, ${more}`)).count, more).toBe(1);
  expect(read("{:type :ok, :node 1, :latency 3, :value [[:r 1 nil]]}").count).toBe(1);
  expect(read(end("ok", ", :error :slow"), { fields: { error: "ignored" } }).count).toBe(1);
  expect(stepsOf(read("{:type :ok, :txn [[:w 1 2]]}", { fields: { txn: "value" } }), 0)).toEqual([["w", 1, 2]]);
});

test("a time under another name may contradict the lines too", () => {
  const at = (type: string, process: number, ts: number): string =>
    `{:type :${type}, :process ${process}, :value [[:r 1 nil]], :ts ${ts}}\n`;
  expect(read(at("invoke", 0, 1) + at("ok", 0, 9) + at("invoke", 1, 2) + at("ok", 1, 3)).time).toBe("none");
});

test.each([
  [
    `; note\n\n{:type :info,\n :process :nemesis}\n${end("ok", ",\n:a #{}")}#_[\n]\n${end("ok", "\n")}${call}`,
    ["line 6", "line 11", "line 13"],
  ],
  [line("invoke", "[[:r 1]]", ", :index 4") + line("ok", "[[:r 1]]", ", :index 5"), [":index 5"]],
  [end("ok", "").repeat(2).replaceAll("\n", " "), ["line 1, event 2 of the file", "line 1, event 4 of the file"]],
  ["0 :invoke :txn [[:r 1]]\n\n0 :ok :txn [[:r 1]]\n", ["line 3"]],
  ["w(1,0,0,0)\nw(1,1,0,1)\n\nr(1,1,1,2)\nr(1,1,0,1)\n", ["line 2", "line 4"]],
])("a transaction has the place of its completion, or else of its first line: case %#", (text, places) => {
  const { outcome, placeOf } = read(text);
  expect(Array.from(outcome, (_, transaction) => placeOf?.(transaction))).toEqual(places);
});

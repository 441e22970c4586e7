import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { cases } from "../../test/testing/cases.js";
import { createRandom } from "../../common/index.js";
import { asWritten, orMalformed, transactionModels, type ReadOptions } from "../../history/index.js";
import { readHistory } from "./read-history.js";
import {
  eventsOfTransactions,
  operationsOfTransactions,
  stepsOf,
  transactionsOf,
} from "../transactions/history/operations.js";
import { formatEdn } from "./edn/write-edn.js";
import { readTransactions } from "./read-transactions.js";
import type { TransactionHistory } from "../transactions/history/transaction-history.js";
import { ednLine, transactionEvents } from "../../bench/transaction-histories.js";
import type { TransactionDocument } from "../transactions/history/document.js";

function documentOf(from: Parameters<typeof readTransactions>[0], options?: ReadOptions): TransactionDocument {
  const document = readTransactions(from, options);
  if (document === null || document instanceof Error) throw document ?? new Error("not transactions");
  return document;
}
const read = (text: string, options?: ReadOptions): TransactionDocument => documentOf(Buffer.from(text), options);
const whole = (history: TransactionHistory): string => JSON.stringify(operationsOfTransactions(history));

/** `0 ok r,x,1 w,x,2` for each transaction. */
function brief({ history }: TransactionDocument): readonly string[] {
  const stepTexts = (index: number): string[] =>
    stepsOf(history, index).map((step) => asWritten(step).slice(1, -1).replaceAll(/[":]/g, ""));
  return operationsOfTransactions(history).map(({ index, process, outcome }) =>
    [process, outcome, ...stepTexts(index)].join(" "),
  );
}

function folderWith(files: Readonly<Record<string, string | Buffer>>): string {
  const folder = mkdtempSync(join(tmpdir(), "minos-transactions-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content);
  return folder;
}

describe("Jepsen's transactions", () => {
  const line = (type: string, process: number, value = "[[:r :x nil]]", more = ""): string =>
    `{:type :${type}, :process ${process}, :value ${value}${more}}\n`;
  const pair = line("invoke", 0, "[[:w :x 1]]") + line("ok", 0, "[[:w :x 1]]");

  test.each(transactionModels)("every notation of %s gives the columns that readHistory gives", (model) => {
    const events = [...transactionEvents(model, 100, { infoShare: 0.1 })].map((event) => ({
      ...event,
      time: Math.floor(event.time / 1e5),
    }));
    const edn = events.map(ednLine).join("");
    const general = readHistory(edn);
    if (general instanceof Error) throw general;
    expect(general.model).toBe(model);
    const expected = transactionsOf(general.operations);
    for (const text of [
      edn,
      `\uFEFF; ä\n[${edn.replaceAll("\n", "\r\n")}] ; end`,
      `(${edn.replaceAll("{", "#jepsen.history.Op{")})`,
      edn.replaceAll("}", ', :debug {:why "ä\\n" :at #inst "2020"}}'),
      edn.replaceAll("}\n", '}\n{:type :info, :process :nemesis, :f :kill, :value #{"n1"}}\n'),
      edn.replaceAll(/:time (\d+)/g, (_, time: string) => `:time ${1_700_000_000_000_000_000n + BigInt(time)}`),
      JSON.stringify(events),
      JSON.stringify({ history: events }, null, 1),
      events.map((event) => JSON.stringify(event)).join("\n"),
      formatEdn(eventsOfTransactions(expected)),
    ])
      expect(whole(read(text).history), text.slice(0, 200)).toBe(whole(expected));
  });

  test("events survive the ends of the reader's window", () => {
    const edn = [...transactionEvents("list-append", 20)].map(ednLine).join("");
    const folder = folderWith({ long: edn.replaceAll(":f :txn", `:note "${"x".repeat(90_000)}"`) });
    expect(whole(documentOf(join(folder, "long"), { model: "list-append" }).history)).toBe(whole(read(edn).history));
  });

  test("transactions in columns and as operations agree on damaged EDN", () => {
    const pieces = [
      "",
      " ",
      "0",
      "7 ",
      "-",
      ".",
      "N",
      "[",
      "]",
      "{",
      "}",
      '"',
      ":",
      ":a ",
      '"a" ',
      "#",
      "#_",
      ";",
      "nil ",
      "ä",
      "\0",
      "4294967297",
      "123456789012345678",
      ":status :aborted ",
      ":a :fail ",
      ":error nil ",
      ":a [[:w 1 1]] ",
      ":node [[:w 1 1]] ",
      "\n",
    ];
    const random = createRandom(1);
    const texts = Array.from({ length: cases(1000) }, (_, seed) => {
      const edn = [...transactionEvents(random.pick(transactionModels), 3, { seed, infoShare: 0.2 })]
        .map(ednLine)
        .join("");
      const at = random.integer(0, edn.length);
      return edn.slice(0, at) + random.pick(pieces) + edn.slice(at + random.integer(0, 2));
    });
    const stepsIn = (history: TransactionHistory) =>
      operationsOfTransactions(history).map(({ input, output }) => [input, output]);
    let compared = 0;
    for (const text of texts) {
      const columns = readTransactions(Buffer.from(text));
      const document = readHistory(text);
      if (columns === null || columns instanceof Error || document instanceof Error) continue;
      const general = orMalformed(() => transactionsOf(document.operations));
      if (general instanceof Error) continue;
      expect(stepsIn(columns.history), text).toEqual(stepsIn(general));
      compared++;
    }
    expect(compared).toBeGreaterThan(texts.length / 10);
  });

  test("completions without calls or processes all count, but give no real time", () => {
    const document = read(
      "{:type :ok :value [[:append :x 1]]} {:type :info :value [[:append :x 2]]} {:type :ok :value [[:r :x (1)]]}",
    );
    expect(brief(document)).toEqual(["0 ok append,x,1", "1 info append,x,2", "2 ok r,x,[1]"]);
    expect(document).toMatchObject({ history: { time: "none" }, warnings: { length: 2 } });
  });

  test("an indeterminate outcome keeps the writes of its call, and its client goes on", () => {
    const text = line("invoke", 0, "[[:r :x] [:w :x 7]]") + line("info", 0, ":timeout") + pair.slice(0, -5);
    expect(brief(read(text))).toEqual(["0 info w,x,7", "0 info w,x,1"]);
    expect(read(text).leftOut).toEqual([{ count: 1, why: "line that was cut short", line: 4 }]);
  });

  test.each([
    [[1, 2, 2, 3], "nanoseconds", 2],
    [[-9, -5, -5, 3], "nanoseconds", 1e9 - 5],
    [[-1, -1, -1, -1], "order", 3],
    [[1, 2, -1, 3], "order", 3],
    [[-9, -2, -8, -3], "none", 3],
    [[0, 0, 0, 0], "order", 3],
    [[1, 9, 2, 3], "none", 3],
  ])("two transactions with the times %j have the clock %s", (times, time, secondCall) => {
    const { history } = read(
      times.map((ns, at) => line(at % 2 === 0 ? "invoke" : "ok", at >> 1, undefined, `, :time ${ns}`)).join(""),
    );
    expect([history.time, history.callNs[1]]).toEqual([time, secondCall]);
  });

  test.each([-20n, -3_000_000_020n, -(2n ** 62n)])("both readers keep the distances of times from %s on", (origin) => {
    const text = [0n, 10n, 10n, 30n]
      .map((ns, at) => line(at % 2 === 0 ? "invoke" : "ok", at >> 1, undefined, `, :time ${origin + ns}`))
      .join("");
    const general = readHistory(text);
    if (general instanceof Error) throw general;
    const unusual = text.replaceAll("}", "N}");
    for (const { callNs, returnNs } of [
      read(text).history,
      read(unusual).history,
      transactionsOf(general.operations),
    ]) {
      expect(callNs[0]).toBeGreaterThanOrEqual(0);
      expect([...callNs, ...returnNs].map((ns) => ns - (callNs[0] ?? 0))).toEqual([0, 10, 10, 30]);
    }
  });

  test("both readers keep the number of a process that goes on after :info", () => {
    const text = [-3, -3, 997, 997].map((process) => line("invoke", process) + line("info", process)).join("");
    const processes = [-3, -3, 997, 997];
    expect([...read(text).history.process]).toEqual(processes);
    expect(readHistory(text)).toMatchObject({ operations: processes.map((process) => ({ process })) });
  });

  test.each(["nil", "[]"])("an :info with the value %s keeps the writes of its call", (value) => {
    expect(brief(read(line("invoke", 0, "[[:w :x 7]]") + line("info", 0, value)))).toEqual(["0 info w,x,7"]);
  });

  test.each([
    [pair + line("invoke", 1, "nil") + line("info", 1, "nil") + line("invoke", 2), 4],
    [pair + line("invoke", 1, "nil") + line("invoke", 2), 3],
    [line("info", 1, "nil") + line("ok", 0, "[[:w :x 1]]"), 1],
  ])("unknown writes are refused only if a read may have seen them: case %#", (text, event) => {
    const reading = (value: number): string => text + line("ok", 2, `[[:r :x ${value}]]`);
    expect(() => read(reading(7))).toThrow(`returns 7, which no step writes, but event ${event} of`);
    expect(brief(read(reading(1)))).toContain("2 ok r,x,1");
    expect(brief(read(reading(7).replaceAll(":value nil", ":value []")))).toContain("2 ok r,x,7");
  });

  test.each([
    ["[[:w :x nil]]", "7"],
    ["[[:r :y nil] [:append :x nil]]", "[7]"],
  ])("the open value of %s may be what a read returns, unless the call fails or names it later", (open, seen) => {
    const ending = (end: string) => () =>
      read(line("invoke", 1, open) + end + line("invoke", 2) + line("ok", 2, `[[:r :x ${seen}]]`));
    for (const end of [line("info", 1, open), line("info", 1, "nil"), ""])
      expect(ending(end)).toThrow("returns 7, which no step writes");
    for (const end of [line("fail", 1, open), line("info", 1, open.replace(":x nil", ":x 8"))])
      expect(ending(end)).not.toThrow();
  });

  test.each(["[]", "[[:r :x nil]]"])(
    "if a completion adds a write to its call %s, an indeterminate call may lack writes too",
    (call) => {
      const reading = (answer: string, end: string) => () =>
        read(
          [line("invoke", 1, call), end, line("invoke", 0, call), line("ok", 0, answer)].join("") +
            line("invoke", 2) +
            line("ok", 2, "[[:r :x 7]]"),
        );
      const writes = "[[:r :x nil] [:w :y 1]]";
      const reads = "[[:r :x nil] [:r :y nil]]";
      for (const end of [line("info", 1, call), line("info", 1, "nil"), ""]) {
        expect(reading(writes, end)).toThrow("returns 7, which no step writes");
        expect(reading(reads, end)).not.toThrow();
      }
      for (const end of [line("fail", 1, call), line("info", 1, "[[:r :x nil] [:w :y 2]]")])
        expect(reading(writes, end)).not.toThrow();
    },
  );

  test("a note or a failure without steps explains no read", () => {
    const note = line("info", 1, "nil");
    const text = note + line("invoke", 1, "nil") + line("fail", 1, "nil") + note + line("invoke", 2);
    expect(brief(read(text + line("ok", 2, "[[:r :x 7]]")))).toContain("2 ok r,x,7");
  });

  test("#_ discards one form, wherever it stands", () => {
    for (const form of [`#_${line("ok", 5)}`, '#_ #_ 1 "ä"', "#_1 #_ ; why\n2", `#_${"x".repeat(600)}`])
      for (const text of [
        `[${pair}${form}]`,
        `(${pair}) ${form}`,
        pair.replaceAll("\n", `${form} `),
        `${form} [${pair}]`,
      ])
        expect(brief(read(text, { format: "edn" })), text).toEqual(["0 ok w,x,1"]);
    expect(() => read(`[${pair}#_]`)).toThrow("line 3, column 3");
  });

  test("a read of a set is named where a list is needed, and is a value of a register", () => {
    const set = line("ok", 0, "[[:r :x #{1}]]");
    const append = line("ok", 1, "[[:append :x 1]]");
    expect(() => read(append + set)).toThrow("line 2, column 1: this read returns #{1}, but list-append needs");
    expect(() => read(set + append)).toThrow("an earlier read returns #{1}");
    expect(read(set + line("ok", 1, "[[:w :x #{1}]]")).history).toMatchObject({ model: "rw-register", valueCount: 1 });
  });

  test("lines that are grouped by process give no real time, even with an open call", () => {
    const at = (type: string, process: number, ns: number): string => line(type, process, undefined, `, :time ${ns}`);
    expect(read(at("invoke", 0, 5) + at("invoke", 1, 1) + at("ok", 1, 2)).history.time).toBe("none");
  });

  test("an order of transactions that matches no write is refused", () => {
    const transactionOrder = join(folderWith({ order: "{9 1}" }), "order");
    expect(() => read(pair, { transactionOrder })).toThrow("names no :index");
  });

  test("different values stay different", () => {
    const values = [":a", '"a"', "1", '"1"', "-1", "4294967297", "9007199254740992", "9007199254740993", "[1]"];
    const { history } = read(line("ok", 0, `[${values.map((value) => `[:w 0 ${value}] [:r 0 ${value}]`).join(" ")}]`));
    expect(history.valueCount).toBe(values.length);
    expect(new Set(values.map((_, at) => JSON.stringify(history.valueAt(at)))).size).toBe(values.length);
  });

  test.each(["{5 70}", '{"5": 70}'])("versions come from the steps, or from the order %s", (order) => {
    const text = line("ok", 0, "[[:r :x nil 0] [:w :x 1 9]]") + line("ok", 0, "[[:w :x 2]]", ", :index 5");
    expect(brief(read(text, { transactionOrder: join(folderWith({ order }), "order") }))).toEqual([
      "0 ok r,x,null w,x,1,9",
      "0 ok w,x,2,70",
    ]);
  });

  test.each([
    [line("ok", 1), "line 3, column 1: this completion has no call"],
    [line("invoke", 1).repeat(2), "line 4, column 1: process 1 calls while"],
    [line("invoke", 1) + line("ok", 1, "nil"), "line 4, column 1: the call has 1 step,"],
    [line("invoke", 1, "[[:w :x 2]]") + line("ok", 1, "[[:w :x 3]]"), "other steps than its call"],
    [line("invoke", 1, "[[:w :x 2]]") + line("info", 1), "other steps than its call"],
    ['{:type :info :process "c1" :value [[:w :x 2]]}', "must be an integer"],
    [line("invoke", 1, "[[:append :x 2]]"), "line 3, column 1: expected steps of rw-register only"],
    [line("invoke", 1, "[[:delete :x 2]]"), "line 3, column 1: expected steps like"],
    [line("invoke", 1, undefined, ", :key 3"), "has no :key"],
    [line("invoke", 1, "[[:w :x 2x]]"), 'line 3, column 44: "2x" is not a number'],
    [`{:type :invoke ${pair.trim()}`, 'line 3, column 1: "{" is never closed'],
  ])("%j is refused: %s", (text, message) => {
    expect(() => read(pair + text)).toThrow(message);
  });

  test("other histories are left to readHistory", () => {
    for (const text of ["", line("invoke", 0, "[:r 1]"), "Starting Redis"])
      expect(readTransactions(Buffer.from(text))).toBeNull();
  });
});

describe("formats without a clock", () => {
  const big = (...numbers: readonly number[]): Buffer => little(...numbers).swap64();
  const little = (...numbers: readonly number[]): Buffer => Buffer.from(BigInt64Array.from(numbers, BigInt).buffer);

  test("Plume's registers begin with 0, its lines may alternate, and transaction -1 is aborted", () => {
    const document = read("w(1,0,9,0)\nr(1,0,0,5)\nw(1,8,1,6)\r\nw(1,18446744073709551615,0,5)\nw(1,9,0,-1)\n");
    expect(brief(document)).toEqual(["0 ok r,1,0 w,1,18446744073709551615", "1 ok w,1,8", "0 fail w,1,9"]);
    expect(document).toMatchObject({ history: { initial: 0, time: "none", valueCount: 3 }, leftOut: [{ count: 1 }] });
    expect(() => read("w(1,1,0,0)\nr(1,1,0)")).toThrow("line 2, column 8: expected r(key");
  });

  test("in Plume's text, transactions of two sessions may have the same number", () => {
    const text = "w(1,1,0,0)\nw(1,2,1,0)\nr(1,1,0,0)\nr(1,2,1,0)\nw(1,3,1,-1)\nw(1,4,0,-1)\nw(1,5,1,-1)\n";
    expect(brief(read(text))).toEqual(["0 ok w,1,1 r,1,1", "1 ok w,1,2 r,1,2", "1 fail w,1,3 w,1,5", "0 fail w,1,4"]);
  });

  test("in AWDIT's tests, 0 is a value like any other", () => {
    expect(brief(read("w 3 0\n---\nr 3 0\nw 4 5\n===\nr 4 5"))).toEqual([
      "0 ok w,3,0",
      "0 ok r,3,0 w,4,5",
      "1 ok r,4,5",
    ]);
  });

  test("dbcop's failed steps and transactions are aborted, and a cut file is refused", () => {
    const step = (isWrite: number, value: number, isDone: number): Buffer[] => [
      Buffer.of(isWrite),
      little(7, value),
      Buffer.of(isDone),
    ];
    const first = [little(3), ...step(0, 0, 1), ...step(1, 1, 0), ...step(0, 0, 0), Buffer.of(1)];
    const bytes = Buffer.concat([
      little(0, 1, 1, 2, 3, 0, 0, 0, 1, 2),
      ...first,
      little(1),
      ...step(1, 2, 1),
      Buffer.of(0),
    ]);
    expect(brief(documentOf(bytes))).toEqual(["0 ok r,7,0", "0 fail w,7,1", "0 fail w,7,2"]);
    for (let length = 48; length < bytes.length; length++)
      expect(() => documentOf(bytes.subarray(0, length))).toThrow(/^byte \d+: /);
  });

  test("Cobra's logs are the sessions of one history", () => {
    const log = (...records: readonly (readonly [string, ...number[]])[]): Buffer =>
      Buffer.concat(records.flatMap(([letter, ...numbers]) => [Buffer.from(letter), big(...numbers)]));
    const writer = log(
      ["S", 1],
      ["R", 0xbebeebee, 0xbebeebee, -7, 0],
      ["W", 50, -7, 3],
      ["C", 1],
      ["S", 2],
      ["W", 51, -7, 3],
    );
    const folder = folderWith({
      "T2.log": writer,
      "T10.log": log(["S", 3], ["R", 1, 50, -7, 3], ["R", 1, 50, -7, 4], ["C", 3]),
    });
    expect(brief(documentOf(folder))).toEqual(["0 ok r,-7,null w,-7,50", "0 info w,-7,51", "1 ok r,-7,50 r,-7,[50,4]"]);
    expect(() => documentOf(writer)).toThrow("give the folder");
    expect(() => documentOf(folderWith({ "T0.log": log(["S", 1], ["C", 2]) }))).toThrow(
      "T0.log, byte 10: the commit names",
    );
  });
});

test.each([
  [{ function: "get" }, "expected a transaction"],
  [{ output: [] }, "other steps than its call"],
  [{ output: [["w", 1, 3]] }, "other steps than its call"],
  [{ process: NaN }, "process must be"],
  [{ outcome: "aborted" as "fail" }, "outcome must be"],
  [{ callNs: 1 }, "calls before its previous"],
  [{ returnNs: 0 }, "must return"],
])("transactionsOf refuses an operation with %j", (change, message) => {
  const operations = operationsOfTransactions(read("w 1 1\n-\nw 1 2").history);
  expect(() => transactionsOf(operations.map((one) => (one.index === 1 ? { ...one, ...change } : one)))).toThrow(
    message,
  );
});

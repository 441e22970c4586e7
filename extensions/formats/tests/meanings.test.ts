// A field that bears on the meaning is used or refused, and a refusal names the option that helps.
// Each row is a small file, with its verdict or the message of its refusal.
import { describe, expect, test } from "vitest";
import { readHistory } from "../read-history.js";
import type { ReadOptions } from "../../../history/index.js";
import { judgeDocument } from "../../../plan/recorded/judge-document.js";
// Some cases name a model or a workload of this extension.
import "../../objects/extension.js";

type Row = readonly [claim: string, text: string, expected: boolean | RegExp, asked?: ReadOptions];

function expectRow([, text, expected, asked = {}]: Row): void {
  const document = readHistory(text, asked);
  const how = { asked, budget: { timeMs: 10_000 } };
  const verdict = document instanceof Error ? null : judgeDocument(document, how).verdict;
  const said = document instanceof Error ? document.message : verdict?.unknown[0]?.message;
  if (typeof expected === "boolean") expect(verdict?.valid, said).toBe(expected);
  else expect([verdict?.valid ?? "unknown", said]).toEqual(["unknown", expect.stringMatching(expected)]);
}

/** `write 1 -> ok 1, :more fields`, one operation after another. */
const edn = (...steps: readonly string[]): string =>
  steps
    .map((step, process) => {
      const [, f, asked, type, answer] = /^(\S+) (.*) -> (\w+) (.*)$/.exec(step) ?? [];
      const common = `:process ${process}, :f :${f}, :value`;
      return `{:type :invoke, ${common} ${asked}}\n{:type :${type}, ${common} ${answer}}\n`;
    })
    .join("");

const counter = { model: "counter" };
const queue = { model: "queue" };
const wrote = "write 1 -> ok 1";
const read = (value: string) => `read nil -> ok ${value}`;
const otherAnswer = edn(wrote, "write 2 -> ok 1", read("2"));
const totals = edn("add 2 -> ok 2", "add 2 -> ok 5", read("4"));
const big = "9007199254740993";

describe("Jepsen's operations", () => {
  test.for<Row>([
    ...['"no messages in queue"', '"queue jobs is empty"', "{:type :empty}"].map((error): Row => [
      `${error} is an answer`,
      edn("enqueue 1 -> ok 1", `dequeue nil -> fail nil, :error ${error}`),
      false,
      queue,
    ]),
    ["a chosen element counts", edn("add nil -> ok 7", read("#{}")), false, { model: "set" }],
    [
      "a chosen value may be unknown",
      edn("write nil -> ok 7", "write nil -> info nil", read("8")),
      /does not say what it writes/,
    ],
    [
      "another answer is unclear",
      otherAnswer,
      /--write-answer written .*--write-answer result .*--write-answer ignored/,
    ],
    ["it may be what was written", otherAnswer, false, { writeAnswer: "written" }],
    [
      "it may be the old value",
      edn("write 1 -> ok nil", "write 2 -> ok 1", read("2")),
      true,
      { writeAnswer: "result" },
    ],
    ["it may not matter", otherAnswer, true, { writeAnswer: "ignored" }],
    ["a receipt is no value", edn("write 1 -> ok :ok", "write 2 -> ok true", read("2")), true],
    ["a counter's totals are asked about", totals, /--write-answer result/, counter],
    ["and then judged", totals, false, { ...counter, writeAnswer: "result" }],
    [
      "observed totals are judged",
      edn("add 2 -> ok 2, :observed 2", "add 1 -> ok 1, :observed 2", read("3")),
      false,
      counter,
    ],
    [
      "unless they may be old values",
      edn("add 2 -> ok 2, :observed 0", read("2")),
      /--field observed=ignored/,
      counter,
    ],
    ["a write that answers false did not happen", edn(wrote, "write 2 -> ok false", read("1")), true],
    [
      "nor did such an acquire",
      edn("acquire nil -> ok nil", "acquire nil -> ok false", "release nil -> ok nil", "acquire nil -> ok 7"),
      true,
      { model: "mutex" },
    ],
    ["a cas that answers false found another value", edn(wrote, "cas [1 2] -> ok false", read("1")), false],
    ["so did one with a false flag", edn(wrote, "cas [7 2] -> ok [7 2], :swapped? false", read("1")), true],
    [
      "a failed cas shows what it found",
      edn(wrote, "cas [7 2] -> fail [7 2], :error :precondition, :current 5", read("1")),
      false,
    ],
    [
      "ok with an error is a contradiction",
      edn("write 1 -> ok 1, :error :timeout", read("nil")),
      /--field error=ignored/,
    ],
    ["so is ok with a false flag", edn("write 1 -> ok 1, :success? false", read("nil")), /"success\?" says false/],
    ["a value may be in another field", edn(wrote, "read nil -> ok nil, :result 1"), /--field result=value/],
    ["the user can say so", edn(wrote, "read nil -> ok nil, :result 1"), true, { fields: { result: "value" } }],
    ["a key may be in another field", edn("write 1, :k 1 -> ok 1", "read nil, :k 2 -> ok nil"), /--field k=key/],
    ["a key may not be missing", edn("write 1, :key 1 -> ok 1", read("nil")), /has no :key/],
    [
      "an empty queue is an answer",
      edn("enqueue 1 -> ok 1", 'dequeue nil -> fail nil, :error "Queue is empty"'),
      false,
      queue,
    ],
    ["also of a drain", edn("enqueue 1 -> ok 1", "drain nil -> fail :empty"), false, queue],
    ["and no element", edn("enqueue 1 -> ok 1", "dequeue nil -> ok 1", "dequeue nil -> ok :empty"), true, queue],
    [
      "an exhausted pool is no empty queue",
      edn("enqueue 1 -> ok 1", "dequeue nil -> fail :pool-exhausted", "dequeue nil -> ok 1"),
      true,
      queue,
    ],
    ["a drain needs a list", edn("enqueue 1 -> ok 1", "drain nil -> ok 1"), /list of its elements/, queue],
    [
      "a key that is not found has no value",
      edn(wrote, 'read nil -> fail nil, :error [:key-does-not-exist "k"]'),
      false,
    ],
    [
      "a set is nil before its first add",
      edn(read("nil"), "add 1 -> ok 1", "final-read nil -> ok #{1}"),
      true,
      { model: "set" },
    ],
    ["a counter is not nil after it", edn("incr nil -> ok nil", read("1"), read("nil")), false, counter],
    ["a text is nil before its first append", edn(read("nil"), 'append "a" -> ok "a"', read('"a"')), true],
    ["the user can name a function", edn(wrote, "fetch nil -> ok 2"), false, { functions: { fetch: "read" } }],
    ["integers of 64 bits differ", edn(`write ${big} -> ok ${big}`, read("9007199254740992")), false],
    ["and are equal with a suffix", edn(`write ${big} -> ok ${big}N`, read(`${big}N`)), true],
    ["a word for no value is no value", edn(read(":not-found"), wrote, read("1")), true],
    ["unless it was written", edn("write :absent -> ok :absent", read(":absent")), true],
    ["a time-out is no value either", edn(wrote, read(":timeout"), read("1")), /answers :timeout: record it as fail/],
    ["a write that expires is no plain write", edn("write 1, :ttl 5 -> ok 1", read("nil")), /--field ttl=ignored/],
    ["a misspelt type in columns is no note", "0 :invoke :write 1\n0 ok :write 1\n", /line 2.*expected process, :type/],
    ["nor a cut line", "0 :invoke :write 1\n0 :okay :write 1", /found :okay/],
  ])("%s", expectRow);
});

/** A read of nil and a write, each with the times of its call and its completion. */
const timed = (first: "read" | "write", ...times: readonly (number | string)[]): string =>
  edn(...(first === "read" ? [read("nil"), wrote, read("1")] : [wrote, read("nil"), read("1")]))
    .split("\n", 6)
    .map((line, at) => `${line.slice(0, -1)}, :time ${times[at] ?? ""}}\n`)
    .join("");
const dates = [7, 8, 1, 2, 9, 9].map((second) => `#inst "2026-01-01T00:00:0${second}.000Z"`);

describe("times that contradict the lines", () => {
  test.for<Row>([
    ["may hide a violation, in any unit", timed("read", 7, 8, 1, 2, 9, 10), /--order lines .* --order times/],
    ["also as fractions", timed("read", 0.7, 0.8, 0.1, 0.2, 1, 1.5), /--order times/],
    ["also as dates", timed("read", ...dates), /--order times/],
    ["also under another name", timed("read", 7, 8, 1, 2, 9, 10).replaceAll(":time", ":timestamp"), /--order times/],
    ["may accuse a correct system", timed("write", 1, 8, 2, 3, 9, 10), /--order times/],
    ["count if the user says so", timed("read", 7, 8, 1, 2, 9, 10), false, { order: "times" }],
    ["or do not", timed("read", 7, 8, 1, 2, 9, 10), true, { order: "lines" }],
    ["do no harm if both orders give one verdict", timed("read", 1, 8, 2, 3, 9, 10), true],
  ])("%s", expectRow);
});

const porcupine = (...steps: readonly (readonly [input: object, output: unknown])[]): string =>
  JSON.stringify(
    steps.map(([Input, Output], at) => ({ ClientId: 0, Input, Call: 10 * at, Output, Return: 10 * at + 5 })),
  );
const put = (Value: unknown, output: unknown = {}) => [{ Op: "put", Value }, output] as const;
const get = (output: unknown) => [{ Op: "get" }, output] as const;
const numbered = (Op: number, Value: string, answer = "") => [{ Op, Value }, { Value: answer }] as const;
const deleted = porcupine(numbered(1, "a"), numbered(2, ""), numbered(0, "", "a"));
const denied = porcupine(put(1, { Ok: true }), get({ Ok: false, Value: 0 }), get({ Ok: true, Value: 1 }));
const versioned = (Value: string, Version: number) => [{ Op: "put", Value, Version }, { Err: "OK" }] as const;
const etcd = (op: number, arg1: number, output: object) =>
  [
    { op, arg1, arg2: 0 },
    { ok: false, exists: false, value: 0, unknown: false, ...output },
  ] as const;

const failedPut = porcupine(put(1, { Status: "ok" }), put(2, { Status: "failed" }), get(2));

describe("Porcupine's operations", () => {
  test.for<Row>([
    ["a number is not guessed against the data", deleted, /--function 2=delete/],
    ["the user can name it", deleted, false, { functions: { 2: "delete" } }],
    [
      "0 may be the put",
      porcupine(numbered(0, "a"), numbered(1, "", "a")),
      /"Op" 0 is a get, but here it is given a value/,
    ],
    [
      "a value may be in another field",
      porcupine([{ Op: "put", Data: 1 }, {}], get({ Data: 1 })),
      true,
      { fields: { data: "value" } },
    ],
    [
      "so may a key",
      porcupine([{ Op: "put", Value: 1, Cell: 1 }, {}], [{ Op: "get", Cell: 2 }, null]),
      /--field Cell=key/,
    ],
    [
      "a condition is not passed over",
      porcupine([{ Op: "put", Value: 1, TTL: 5 }, {}], get(null)),
      /--field TTL=ignored/,
    ],
    ["a read that is not ok may have failed", denied, /--empty-read absent .* --empty-read failed/],
    ["or have found nothing", denied, false, { emptyRead: "absent" }],
    [
      "a flag that only a cas sets says nothing of others",
      porcupine(etcd(1, 3, {}), etcd(0, 0, { exists: true, value: 3 })),
      true,
    ],
    ["a missing key is an answer", porcupine(put("a", { Err: "OK" }), get({ Value: "", Err: "ErrNoKey" })), false],
    ["a rejected put did not happen", porcupine(put(1, { Status: "rejected" }), get({ Value: 1, Status: 200 })), false],
    ["a put that failed and is read can mean two things", failedPut, /--field Status=success .* --field Status=error/],
    ["it may not have happened", failedPut, false, { fields: { Status: "success" } }],
    ["or have had no answer", failedPut, true, { fields: { Status: "error" } }],
    ["that does not matter if no read shows it", porcupine(put(1), put(2, { Status: "FAILURE" }), get(1)), true],
    ["a time-out says which it is", porcupine(put(1, { Status: "failed", Err: "timeout" }), get(1)), true],
    ["an error may say that it committed", porcupine(put(1, { Err: "Committed" }), get(null)), false],
    ["any other error may have", porcupine(put(1, { Ok: false, Err: "ErrWrongLeader" }), get(1)), true],
    ["an unknown status is asked about", porcupine(put(1, { Status: "fine" }), get(1)), /--field Status=/],
    [
      "versions that follow each other are valid",
      porcupine(versioned("a", 0), versioned("b", 1), get({ Value: "b", Version: 2 })),
      true,
    ],
    [
      "two puts of one version are not",
      porcupine(versioned("a", 0), versioned("b", 0), get({ Value: "b" })),
      /--field Version=ignored/,
    ],
    [
      "a return needs an integer",
      porcupine(put(1), get(null)).replace('"Return":5', '"Return":5.5'),
      /integers as times/,
    ],
    [
      "a repeated key and a receipt are harmless",
      porcupine(
        [
          { Op: "put", Key: 1, Value: 1 },
          { Key: 1, Result: "ok" },
        ],
        [{ Op: "get", Key: 1, Timeout: 50 }, 1],
      ),
      true,
    ],
    [
      "events follow their times",
      '{"Kind":false,"Value":{"Op":0},"Id":0,"Time":5}{"Kind":true,"Value":1,"Id":0,"Time":4}',
      /"Time" runs backwards/,
    ],
    ["a return event needs its call", '{"Kind":true,"Value":1,"Id":0}', /must belong to one call/],
  ])("%s", expectRow);
});

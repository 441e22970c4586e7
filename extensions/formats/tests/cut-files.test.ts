// Cuts valid histories at every byte, in each format. A cut must never make a violation of a correct history, and a
// missing line break at the end must not hide one.
import { gzipSync } from "node:zlib";
import { describe, expect, test } from "vitest";
import type { JsonValue } from "../../../history/index.js";
import type { Asked } from "../../../plan/index.js";
import { isNightly } from "../../../test/testing/cases.js";
import { checkedFile, formats, textOf, type Format } from "../../../test/conformance/formats.js";
import { samples } from "../../../test/conformance/samples.js";
import type { SampleOperation } from "../../../test/conformance/sample.js";

const put = (input: JsonValue): SampleOperation => ({
  role: "write",
  process: 0,
  function: "put",
  input,
  output: null,
});
const get = (output: JsonValue): SampleOperation => ({
  role: "other",
  process: 1,
  function: "get",
  input: null,
  output,
});
const transaction = (step: JsonValue): SampleOperation => ({ ...put([step]), function: "transaction", output: [step] });

const isOfSessions = (format: Format): boolean => format === "plume" || format === "awdit";
const verdictOf = (text: string, asked?: Asked) => checkedFile(Buffer.from(text), asked).verdict;
const lines = (...texts: readonly string[]): string => texts.join("\n");

/** By day, a text is cut only within this many bytes of its end, where its last read is. */
const maxCutBytes = isNightly ? Infinity : 100;

/** The beginnings of a text that are judged to be a violation. */
function accusedBeginnings(text: string, asked?: Asked): readonly string[] {
  const bytes = Buffer.from(text);
  const cutCount = Math.min(bytes.length, maxCutBytes);
  const beginnings = Array.from({ length: cutCount }, (_, index) => bytes.subarray(0, bytes.length - 1 - index));
  return beginnings.filter((part) => checkedFile(part, asked).verdict === "violation").map(String);
}

describe.each(formats)("a file in the format %s", (format) => {
  /** Each value is the beginning of the next one, so a cut value looks like a stale one. */
  function historyWithReads(...values: readonly number[]): string {
    if (!isOfSessions(format)) return textOf(format, "register", [put(1), put(12), ...values.map(get)]);
    const steps = [["w", 7, 1], ["w", 7, 12], ...values.map((value) => ["r", 7, value])];
    return textOf(format, "rw-register", steps.map(transaction)).replace(/=+\n$/, "");
  }
  const asked: Asked = isOfSessions(format) ? { consistency: "strong-session-serializable" } : {};

  test("is no violation if it is valid and cut at any byte", () => {
    const text = historyWithReads(12);
    expect(verdictOf(text, asked)).toBe("valid");
    expect(accusedBeginnings(text, asked)).toEqual([]);
  });

  test("keeps its verdict without its last line break, unless that rests on the last line", () => {
    expect(verdictOf(historyWithReads(1, 12).trimEnd(), asked)).toBe("violation");
    expect(verdictOf(historyWithReads(12, 12).trimEnd(), asked)).toBe("valid");
  });

  test.each(isNightly && !isOfSessions(format) ? Object.entries(samples) : [])(
    "is no violation of the model %s if it is valid and cut at any byte",
    (model, { valid }) => {
      expect(accusedBeginnings(textOf(format, model, valid), { model })).toEqual([]);
    },
  );
});

describe("the last line of a text without a line break", () => {
  const writes = (first: string, second: string) =>
    [first, second].flatMap((value) => [`0 :invoke :write ${value}`, `0 :ok :write ${value}`]);
  const history = (first: string, second: string, read: string) =>
    lines(...writes(first, second), "1 :invoke :read nil", `1 :ok :read ${read}`);

  test.each([
    ["1.5", "1.55"],
    [":a", ":ab"],
    ['"a"', '"aä"'],
    ["#{1}", "#{1 2}"],
  ])("is no stale read of %s if it was cut from %s", (first, second) => {
    expect(accusedBeginnings(history(first, second, second))).toEqual([]);
  });

  test.each(['"a"', "nil", '"a"\r'])("is complete if it ends with %j", (read) => {
    expect(verdictOf(history('"a"', '"b"', read))).toBe("violation");
  });

  test("is in doubt in a gzip file too, and the verdict says how to settle that", () => {
    expect(checkedFile(gzipSync(history("1", "12", "1")))).toMatchObject({
      verdict: "unknown",
      text: expect.stringMatching(/line 6 has no line break.*end the file with a line break/) as string,
    });
  });

  test("is not the only observation of a valid history", () => {
    expect(verdictOf(history("12", "1", "1"))).toBe("unknown");
  });

  test("may have lost the reason why a cas failed", () => {
    const text = lines(...writes("1", "2"), "1 :invoke :cas [2 3]", "1 :fail :cas [2 3]\t:conn-refused");
    expect(accusedBeginnings(text, { failedCas: "mismatch" }).filter((cut) => !cut.includes("\t:"))).toEqual([]);
  });

  test("hides no earlier violation, wherever it is cut", () => {
    const before = `${history("1", "12", "1")}\n`;
    const rest = lines("0 :invoke :write 123", "0 :ok :write 123");
    for (let length = 0; length <= rest.length; length++)
      expect(verdictOf(before + rest.slice(0, length)), rest.slice(0, length)).toBe("violation");
  });
});

describe("a cut may take the write that an earlier line has read", () => {
  const record = (ClientId: number, Input: object, Output: object) =>
    JSON.stringify({ ClientId, Input, Call: 1, Output, Return: 9 });
  const records = [
    record(0, { Op: "put", Value: 1 }, {}),
    record(1, { Op: "get" }, { Value: 12 }),
    record(2, { Op: "put", Value: 12 }, {}),
  ];

  test.each([
    ["Porcupine's records", lines(...records).slice(0, -20)],
    ["a list of Porcupine's records", `[${records.slice(0, 2).join(",")},`],
    ["AWDIT's sessions", lines("r 7 12", "===", "w 7 1")],
    ["Plume's sessions", lines("r(7,12,0,0)", "w(7,1")],
    ["a list of completions", "[{:type :ok, :value [[:w 7 1]]} {:type :ok, :value [[:r 7 12]]}"],
  ])("so %s are no violation", (_, text) => {
    expect(verdictOf(text)).toBe("unknown");
  });
});

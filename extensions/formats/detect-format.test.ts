// The format of a file follows from its events, whatever their strings, stack traces and comments quote.
import { expect, test } from "vitest";
import { detectFormat } from "./detect-format.js";
import { readHistory } from "./read-history.js";
import { readTransactions } from "./read-transactions.js";
import { memorySource } from "../../history/source.js";

/** For each format, a file with one operation, in which `quote` stands as the text of an error or a note. */
const files: Readonly<Record<string, (quote: string) => string>> = {
  edn: (quote) => `; ${quote}\n{:note ${JSON.stringify(quote)} :type :invoke :process 0 :f :read :value nil}\n`,
  json: (note) => `${JSON.stringify({ note, type: "invoke", process: 0, f: "read", value: null })}\n`,
  porcupine: (Note) =>
    JSON.stringify([{ Note: Note.repeat(100), Input: { Op: "get" }, Call: 1, Output: { Value: 1 }, Return: 2 }]),
  "jepsen-txt": (quote) => `; ${quote}\n0\t:invoke\t:read\tnil\n0\t:info\t:read\tnil\t${quote}\n`,
  "jepsen-log": (quote) =>
    `[main] INFO jepsen.util - 0 :invoke :read nil\n[main] INFO jepsen.util - 0 :info :read nil ${quote}\n`,
};

const quotes = [
  "INFO jepsen.util - 3 :ok :read 5",
  "at jepsen.util$timeout :info x",
  '"logger_name"',
  "function",
  "header",
  '{"Call": 1, "Return": 2}',
  "{:type :ok, :value [[:append 1 2]]}",
];

test.each(Object.entries(files))("a file in the format %s may quote any other", (format, fileWith) => {
  for (const quote of quotes) {
    const bytes = Buffer.from(fileWith(quote));
    expect(readTransactions(bytes), quote).toBeNull();
    expect(readHistory(bytes), quote).toMatchObject({ format, operations: { length: 1 } });
  }
});

test.each([
  ["json", '{"debug":{"call":1,"return":2,"logger_name":"x","function":"f"},"type":"ok","process":0,"f":"read"}'],
  ["json", '{"logger_name":"x","type":"invoke","process":0,"f":"read"}'],
  ["jepsen-log", '{"message":"{\\"type\\":\\"ok\\"}","logger_name":"jepsen.core"}'],
  ["jepsen-log", '{:nodes ["n1"]}\nINFO jepsen.util - 0 :invoke :read nil\n'],
  ["porcupine", '{"operations":[{"Input":{"Op":0},"Call":1}]}'],
])("only the fields of the first event count: this is %s, case %#", (format, text) => {
  expect(detectFormat(memorySource(Buffer.from(text)))).toBe(format);
});

test.each([
  "{:type :invoke, :process 0, :f :read, :value nil, :debug {:value [[:r 1 nil]]}}",
  "{:type :info, :process :nemesis, :f :note, :value [[:w 1 2]]}",
])("the steps in %s are no transaction", (text) => {
  expect(readTransactions(Buffer.from(text))).toBeNull();
});

test("a stack trace in a log is no operation", () => {
  const text = "INFO jepsen.util - 0 :invoke :read nil\nWARN at jepsen.util$timeout 0 :ok :read 5\n";
  expect(readHistory(text)).toMatchObject({ line: 2, problem: expect.stringContaining("before a recorded") as string });
});

// The readers of other tools' files take the same bytes as the reader of Minos' own format.
import { gzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { MalformedHistory } from "../../history/index.js";
import { readHistory } from "./read-history.js";
import { readTransactions } from "./read-transactions.js";

const history = (f: string, value: string) =>
  gzipSync(["invoke", "ok"].map((type) => `{:type :${type}, :process 0, :f :${f}, :value ${value}}\n`).join(""));

test("both readers unpack a history", () => {
  expect(readHistory(history("write", "1"))).toMatchObject({ format: "edn", operations: [{ input: 1 }] });
  expect(readTransactions(history("txn", "[[:w 1 1]]"))).toMatchObject({ history: { count: 1 } });
});

test("a packed file that was cut is malformed, and not a shorter history", () => {
  expect(readHistory(history("write", "1").subarray(0, -9))).toMatchObject({
    problem: expect.stringMatching(/damaged or cut short/) as string,
  });
});

test("a character cut off at the very end leaves a torn line", () => {
  const line = '{:type :invoke, :process 0, :f :write, :value "a"}\n';
  const torn = readHistory(
    Buffer.from([...Buffer.from(line), ...Buffer.from('{:type :ok, :process 0, :f :write, :value "'), 0xf0, 0x9f]),
  );
  expect(torn).toMatchObject({ kind: "history", torn: { line: 2 } });
  const outside = readHistory(
    Buffer.from([...Buffer.from(line), ...Buffer.from("{:type :ok, :process 0, :f :write, :value 7}"), 0xf0]),
  );
  expect(outside).toBeInstanceOf(MalformedHistory);
});

test("an empty file says so", () => {
  expect(readHistory("")).toHaveProperty("message", expect.stringMatching(/found nothing/));
});

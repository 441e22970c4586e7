import { gzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { unpacked } from "./packed.js";
import { InputTooLarge } from "./read-file.js";
import { readHistory } from "./read-history.js";
import { readTransactions } from "./read-transactions.js";

const history = (f: string, value: string) =>
  gzipSync(["invoke", "ok"].map((type) => `{:type :${type}, :process 0, :f :${f}, :value ${value}}\n`).join(""));

test("both readers unpack a history", () => {
  expect(readHistory(history("write", "1"))).toMatchObject({ format: "edn", operations: [{ input: 1 }] });
  expect(readTransactions(history("txn", "[[:w 1 1]]"))).toMatchObject({ history: { count: 1 } });
});

test("a small file does not unpack beyond its limit", () => {
  const packed = gzipSync(Buffer.alloc(2001));
  expect(unpacked(packed, 2001)).toHaveLength(2001);
  expect(() => unpacked(packed, 2000)).toThrow(InputTooLarge);
});

test("a packed file that was cut is malformed, and not a shorter history", () => {
  expect(readHistory(history("write", "1").subarray(0, -9))).toMatchObject({
    problem: expect.stringMatching(/damaged or cut short/) as string,
  });
});

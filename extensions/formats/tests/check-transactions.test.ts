import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { folderWith, perform } from "../../../cli/testing/perform.js";
import { unwrapped } from "../../../test/testing/unwrapped.js";

const known = join(import.meta.dirname, "../../../test/histories/transactions");
const docs = join(import.meta.dirname, "../../../docs");
const example = join(docs, "../examples/histories/write-skew.edn");
const answers = ["true", "false", "unknown"];

test("the small histories get their known class, levels and exit codes", async () => {
  const [head = [], ...rows] = readFileSync(join(known, "expected.tsv"), "utf8")
    .trim()
    .split("\n")
    .map((row) => row.split("\t"));
  const levels = head.slice(1, -1);
  expect(rows).not.toEqual([]);
  for (const [name = "", ...expected] of rows) {
    const check = (...args: readonly string[]) => perform(["check", join(known, name), ...args]);
    const { out, code } = await check("--json");
    const found = JSON.parse(out) as { readonly levels?: Record<string, boolean | string>; readonly class: string };
    expect.soft([...levels.map((level) => String(found.levels?.[level])), found.class], name).toEqual(expected);
    expect.soft(answers[code], name).toBe(expected[levels.indexOf("strict-serializable")]);
    for (const [at, level] of levels.entries()) {
      const answer = await check("--consistency", level);
      expect.soft(answers[answer.code], `${name} ${level}`).toBe(expected[at]);
    }
  }
});

test("the page on transactions shows the real answer", async () => {
  const { code, out } = await perform(["check", example]);
  const normalized = (text: string): string => text.trim().replaceAll(/\s+/g, " ");
  expect(code).toBe(1);
  const [shown = "no answer"] = /^✗ VIOLATION[^`]+/m.exec(readFileSync(join(docs, "transactions.md"), "utf8")) ?? [];
  for (const paragraph of shown.split("\n\n")) expect(normalized(out)).toContain(normalized(paragraph));
});

test("a level that holds names the anomaly that it allows", async () => {
  const { code, out } = await perform(["check", example, "--consistency", "snapshot-isolation"]);
  expect(code).toBe(0);
  expect(unwrapped(out)).toContain("breaks other levels: write skew");
});

test("without a clock, strict serializability is unknown, and the answer names a level that holds", async () => {
  const { minos } = folderWith({ "h.txt": "w(1,1,0,0)\nr(1,0,1,1)\nr(1,1,1,2)\n" });
  const { code, out } = await minos("check", "h.txt");
  expect(code).toBe(2);
  expect(unwrapped(out)).toContain("minos check h.txt --consistency strong-session-serializable");
  expect((await minos("check", ".", "--consistency", "strong-session-serializable")).code).toBe(0);
});

test("a history without a read is unknown, unless version numbers order its writes", async () => {
  const { minos } = folderWith({
    plain: "w(1,1,0,0)",
    numbered: "{:type :ok :process 0 :value [[:w 1 1 1]]} {:type :ok :process 0 :value [[:w 1 2 2]]}",
  });
  const out = expect.stringContaining("no committed transaction") as string;
  expect(await minos("check", "plain", "--consistency", "serializable")).toMatchObject({ code: 2, out });
  expect(await minos("check", "numbered", "--consistency", "serializable")).toMatchObject({ code: 0, out });
});

test("a read of what may be the initial value is unknown, with the option that states that value", async () => {
  const { minos } = folderWith({
    h: "{:type :invoke :process 0 :value [[:r 1 nil] [:w 1 5] [:r 1 nil]]} {:type :ok :process 0 :value [[:r 1 0] [:w 1 5] [:r 1 5]]}",
  });
  expect(await minos("check", "h")).toMatchObject({
    code: 2,
    out: expect.stringContaining("minos check h --initial 0") as string,
  });
  expect((await minos("check", "h", "--initial", "null")).code).toBe(1);
  expect((await minos("check", "h", "--initial", "0")).code).toBe(0);
});

test("Jepsen's history.txt may hold transactions", async () => {
  const lines = [
    "0\t:invoke\t:txn\t[[:append 1 1]]",
    "0\t:ok\t:txn\t[[:append 1 1]]",
    "1\t:invoke\t:txn\t[[:r 1 nil]]",
    "1\t:ok\t:txn\t[[:r 1 nil]]",
  ];
  const { minos } = folderWith({ h: `${lines.join("\n")}\n` });
  expect(JSON.parse((await minos("check", "h", "--json")).out)).toMatchObject({ class: "G-single-realtime" });
  expect((await minos("check", "h", "--consistency", "serializable")).code).toBe(0);
});

test("--consistency is not ignored for a history without transactions", async () => {
  const { minos } = folderWith({
    h: "{:type :invoke :process 0 :f :write :value 1} {:type :ok :process 0 :f :write :value 1}",
  });
  expect((await minos("check", "h", "--consistency", "read-atomic")).code).toBe(2);
});

// `minos check --consistency` and the library, on small histories whose verdict under each model is known.
import { expect, test } from "vitest";
import { check, weakerModels } from "../../../checker/index.js";
import { checkTransactions } from "../../transactions/check-transactions.js";
import { readHistory } from "../../formats/read-history.js";
import { judgeDocument } from "../../../plan/index.js";
import { exitCodeOf } from "../../../run/index.js";
import { folderWith } from "../../../cli/testing/perform.js";
import { unwrapped } from "../../../test/testing/unwrapped.js";

const functions: Readonly<Record<string, string>> = { w: ":write", r: ":read", c: ":cas" };

/** `0 w 1` is a write by process 0, `0 r 1` a read, and `0 c [1,2]` a cas. `info` ends it so, and `final` marks it. */
const edn = (...steps: readonly string[]): string =>
  steps
    .flatMap((step) => {
      const [process, name, value, mark] = step.split(" ");
      const common = `:process ${process}, :f ${functions[name ?? ""]}${mark === "final" ? ", :final? true" : ""}`;
      return [
        `{:type :invoke, ${common}, :value ${name === "r" ? "nil" : value}}\n`,
        `{:type ${mark === "info" ? ":info" : ":ok"}, ${common}, :value ${value}}\n`,
      ];
    })
    .join("");

const checked = (text: string, ...args: readonly string[]) => folderWith({ h: text }).minos("check", "h", ...args);

// The exit codes for sequential-per-key, regular, read-your-writes, monotonic-reads, monotonic-writes,
// writes-follow-reads and eventual.
test.each([
  ["a read goes back behind an indeterminate write", ["0 w 1", "1 w 2 info", "2 r 2", "2 r 1"], "0020220"],
  ["a process misses its own write", ["0 w 1", "0 w 2", "0 r 1", "1 r 1", "1 r 2", "2 r 2 final"], "1110020"],
  ["the first of two writes remains", ["0 w 1", "0 w 2", "1 r 1 final"], "1122120"],
  ["a value outlasts the write that followed its read", ["0 w 1", "1 r 1", "1 w 2", "2 r 1 final"], "1122210"],
  ["a reader goes back to an earlier write of one process", ["0 w 1", "0 w 2", "1 r 2", "1 r 1"], "1122220"],
  ["a process reads what it has overwritten", ["0 w 1", "1 r 1", "1 w 2", "1 r 1"], "1120220"],
  ["a repeated value outlasts a later write", ["0 w 1", "0 w 1", "0 w 2", "1 r 1 final"], "1122120"],
  ["a value is written again by another process", ["1 w 1", "0 w 1", "0 w 2", "2 r 1 final"], "0122020"],
  ["a cas is lost", ["0 w 1", "1 c [1,2]", "2 r 1 final"], "1222210"],
  [
    "two indeterminate cas would undo each other",
    ["0 w 1", "1 c [2,3] info", "2 c [3,2] info", "3 r 1 final"],
    "2222220",
  ],
  ["the replicas differ", ["0 w 1", "1 w 2", "0 r 1 final", "1 r 2 final"], "1111111"],
  ["a key that was written once is gone", ["0 w 1", "1 r 1", "2 r nil final"], "1111111"],
  ["a late write lands between the final reads", ["0 w 1", "1 w 2 info", "2 r 1 final", "3 r 2 final"], "2222222"],
])("%s", (_, steps, codes) => {
  const document = readHistory(Buffer.from(edn(...steps)));
  if (document instanceof Error) throw document;
  const verdicts = weakerModels
    .slice(weakerModels.indexOf("sequential-per-key"))
    .map((consistency) => judgeDocument(document, { asked: { consistency }, budget: {} }).verdict);
  expect(verdicts.map(exitCodeOf).join("")).toBe(codes);
});

test("a valid verdict warns if another session guarantee must be broken", async () => {
  const under = async (...steps: string[]) => (await checked(edn(...steps), "--consistency", "monotonic-reads")).out;
  expect(await under("0 w 1", "0 w 2", "0 w 3", "1 r 2", "1 r 1", "1 r 3 final")).toMatch(/valid[^]*reordered/);
  expect(await under("0 w 1", "0 w 2", "1 r 1", "1 r 2 final")).not.toContain("reordered");
});

test("the first line names the model, and a violation names the models that hold", async () => {
  const history = edn("0 w 1", "0 w 2 info", "2 r 2", "3 r 1");
  expect(unwrapped((await checked(history)).out)).toMatch(
    /VIOLATION {2}\[linearizable\] .*\nnote .* hold: ordered-sequential, sequential, causal, sequential-per-key, regular, monotonic-writes\.\n/,
  );
  expect((await checked(history, "--consistency", "regular")).out).toContain("✓ valid      [regular] 4 operations");
  expect((await checked(history, "--consistency", "monotonic-reads")).out).toContain("? unknown    [monotonic-reads] ");
});

test("a regular register may not return a value that an acknowledged write has replaced", async () => {
  const { code, out } = await checked(edn("0 w 1", "1 w 2", "2 r 1"), "--consistency", "regular");
  expect([code, out]).toEqual([1, expect.stringContaining("[regular] stale read")]);
});

test("no write is called lost if the last one has survived", async () => {
  const history = edn("0 w 1", "1 w 2", "1 r 1", "2 r 2 final");
  expect((await checked(history, "--consistency", "read-your-writes")).out).toContain("[read-your-writes] stale read");
});

test("a ClientId of Porcupine whose operations overlap is no session", async () => {
  const record = (Op: number, Value: string, Call: number, Return: number) => ({
    ClientId: 0,
    Input: { Op, Key: "x", Value: Op === 1 ? Value : "" },
    Output: { Value: Op === 1 ? "" : Value },
    Call,
    Return,
  });
  const history = [record(1, "a", 0, 1), record(1, "b", 2, 4), record(0, "a", 3, 9), record(0, "a", 5, 6)];
  expect((await checked(JSON.stringify(history), "--consistency", "read-your-writes")).code).toBe(2);
});

test("a delete that found nothing is no write, but a read that misses the write of its process", async () => {
  const history = [
    { process: 0, function: "put", input: 1, output: null, callNs: 0, returnNs: 1 },
    { process: 0, function: "delete", input: null, output: { status: "not-found" }, callNs: 2, returnNs: 3 },
    { process: 0, function: "get", input: null, output: 1, callNs: 4, returnNs: 5 },
  ];
  expect((await check(history, "kv", { consistency: "monotonic-writes" })).valid).not.toBe(false);
  expect((await check(history, "kv", { consistency: "read-your-writes" })).valid).toBe(false);
});

test("a model of the other kind is refused", async () => {
  expect((await checked(edn("0 w 1", "1 r 1"), "--consistency", "serializable")).code).toBe(2);
  const transactions = ["invoke", "ok"].map(
    (type) => `{:type :${type}, :process 0, :f :txn, :value [[:append 1 1]]}\n`,
  );
  expect((await checked(transactions.join(""), "--consistency", "regular")).out).toContain('level "regular"');
});

test("the library takes the same option", async () => {
  const history = [
    { process: 0, function: "put", input: 1, output: null, callNs: 0, returnNs: 1 },
    { process: 1, function: "get", input: null, output: null, callNs: 2, returnNs: 3 },
    { process: 1, function: "get", input: null, output: 1, callNs: 4, returnNs: 5 },
  ];
  expect(await check(history, "register")).toMatchObject({
    valid: false,
    stillHolds: expect.arrayContaining([
      "ordered-sequential",
      "sequential",
      "causal",
      "sequential-per-key",
    ]) as string[],
  });
  expect(await check(history, "register", { consistency: "sequential" })).toMatchObject({ valid: true });
  expect(await check(history, "register", { consistency: "regular" })).toMatchObject({ valid: false });
  const steps = [["append", "x", 1] as const];
  expect(await checkTransactions([{ process: 0, steps }], { consistency: "causal" })).toMatchObject({
    level: "causal",
  });
});

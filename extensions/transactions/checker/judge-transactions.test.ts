// Small histories, each with its class and the weakest levels that it breaks. All levels that imply
// none of those must hold. `golden.txt` has the explanations.
import { expect, onTestFinished, test, vi } from "vitest";
import { registerHistory } from "../../../bench/transaction-histories.js";
import { transactionsOf } from "../history/operations.js";
import { checkTransactions } from "../check-transactions.js";
import { guaranteeNames, isolationLevels, implies, type IsolationLevel } from "../../../checker/common/isolation.js";
import { written } from "../testing/written-transactions.js";
import { judgeTransactions } from "./judge-transactions.js";
import { Search } from "./registers/search.js";
import type { TransactionResult } from "./result.js";

const all = isolationLevels;
const snapshots = ["snapshot-isolation", "parallel-snapshot-isolation"] as const;
const realTime = ["strong-snapshot-isolation"] as const;

const cases: readonly (readonly [string, string, TransactionResult["class"], readonly IsolationLevel[]])[] = [
  ["an unseen info", "0-1 info: a x 1 | 2-3: r x, a y 1 | 4-5: r y 1", "none", []],
  ["an update among unseen appends", "a x 1 | r x, a x 2 | a x 3 | r x", "none", []],
  ["an element from nowhere", "a x 1 | r x 1 9", "garbage", all],
  ["an element twice", "a x 1 | r x 1 1", "duplicate", all],
  ["lists that diverge", "a x 1 | a x 2 | r x 1 | r x 2", "incompatible orders", all],
  ["an own append unseen", "a x 1, r x", "internal", all],
  ["a future read", "r x 1, a x 1", "internal", all],
  ["a second append without the first", "a x 1, a x 2 | r x 2", "internal", all],
  ["a write cycle", "a x 1, a y 1 | a x 2, a y 2 | r x 1 2, r y 2 1", "G0", ["read-uncommitted"]],
  ["interleaved appends", "a x 1, a x 3 | a x 2 | r x 1 2 3", "G0", ["read-uncommitted"]],
  ["an aborted read", "fail: a x 1 | a x 2 | r x 1 2", "G1a", ["read-committed"]],
  ["an intermediate read", "a x 1, a x 2 | r x 1", "G1b", ["read-committed"]],
  ["circular information", "a x 1, r y 1 | a y 1, r x 1", "G1c", ["read-committed"]],
  ["an unread lost update", "r x, a x 1 | r x, a x 2", "lost update", snapshots],
  ["an update after a missed append", "a x 1 | r x, a x 2 | r x 1 2", "G-single", snapshots],
  ["a non-repeatable read", "a x 1 | r x, r x 1", "internal", ["read-atomic"]],
  ["a list that grows below an own append", "a x 1 | r x, a x 2, r x 1 2", "internal", ["read-atomic"]],
  ["a half seen info", "info: a x 1, a y 1 | r x 1, r y", "G-single", ["monotonic-atomic-view"]],
  ["a read skew within a list", "a x 1, a y 1 | a x 2 | r x 1 2, r y", "G-single", ["monotonic-atomic-view"]],
  ["a transaction that appears between two reads", "a x 1, a y 1 | r y, r x 1", "G-single", ["read-atomic"]],
  [
    "an append that vanishes between two reads",
    "a x 1 | r x 1, r x",
    "internal",
    ["monotonic-atomic-view", "monotonic-reads"],
  ],
  ["a write cycle through an info", "a x 1, r x 2 1 | info: a x 2, a x 3", "G0", ["read-committed"]],
  ["the second append of an info alone", "info: a x 1, a x 2 | r x 2", "internal", ["read-committed"]],
  [
    "an info that a client sees and then misses",
    "info: a x 1 | 0-1: r x 1 | c1 2-3: r x",
    "G-single-process",
    ["causal"],
  ],
  [
    "an own append missed after an info",
    "0-1: a x 1 | c0 2-3 info: a y 1 | c0 4-5: r x",
    "G-single-process",
    ["read-your-writes"],
  ],
  ["an own info that comes late", "0-1: a x 1 | c0 2-3 info: a x 2 | c0 4-5: r x 1 | 6-7: r x 1 2", "none", []],
  [
    "an info before its client's past",
    "0-1: a x 1 | c0 2-3 info: a x 2 | c0 4-5: r y | r x 2 1",
    "G0-process",
    ["causal"],
  ],
  [
    "an effect without its cause",
    "a x 1 | r x 1, a y 1 | r y 1, r x",
    "G-single",
    ["writes-follow-reads", "snapshot-isolation"],
  ],
  ["a long fork", "a x 1 | a y 1 | r x 1, r y | r y 1, r x", "G-nonadjacent", ["snapshot-isolation"]],
  ["a write skew", "r y, a x 1 | r x, a y 1", "G2-item", ["serializable"]],
  ["a write skew with a common key", "r y, a x 1, a z 1 | r x, a y 1, a z 2", "G2-item", snapshots],
  ["a write skew beside an unseen append", "r y, a x 1 | a x 2 | r x, a y 1", "G2-item", ["serializable"]],
  ["an own past unseen, at touching times", "0-1: a x 1 | c0 1-2: r x", "G-single-process", ["read-your-writes"]],
  ["a list that shrinks", "a x 1 | 0-1: r x 1 | c1 2-3: r x", "G-single-process", ["monotonic-reads"]],
  ["a client's appends reversed", "0-1: a x 1 | c0 2-3: a x 2 | 4-5: r x 2 1", "G0-process", ["monotonic-writes"]],
  ["a read of the client's next append", "0-1: r x 1 | c0 2-3: a x 1", "G1c-process", guaranteeNames],
  [
    "a client's later append alone",
    "r y 1, r x | 0-1: a x 1 | c1 2-3: a z 1 | c1 4-5: a y 1",
    "G-single-process",
    ["monotonic-writes"],
  ],
  ["a stale read", "0-1: a x 1 | 2-3: r x", "G-single-realtime", realTime],
  ["an info that disappears", "info: a x 1 | 0-1: r x 1 | 2-3: r x", "G-single-realtime", realTime],
  ["an acknowledged append gone", "0-1: a x 1 | 2-3: a x 2 | 4-5: r x 2", "G0-realtime", realTime],
  ["versions in order", "w x 1 v2 | w x 2 v1 | 0-1: r x 2 v1 | 2-3: r x 1 v2", "none", []],
  ["versions against real time", "0-1: w x 1 v2 | 2-3: w x 2 v1", "G0-realtime", realTime],
  ["an older version", "w x 1 v1 | 0-1: w x 2 v2 | 2-3: r x 1 v1", "G-single-realtime", realTime],
];

test.each(cases)("%s gets the same answers whichever level is asked", async (_, text, name, broken) => {
  const levels = Object.fromEntries(all.map((level) => [level, !broken.some((weakest) => implies(level, weakest))]));
  expect(await checkTransactions(written(text))).toMatchObject({ class: name, levels });

  // A level with session order is only judged if some client has several transactions, so a client adds two empty ones.
  const empty = written("0-1: r unused | c0 2-3: r unused").map((read) => ({ ...read, process: 100, steps: [] }));
  const withSessions = [...written(text), ...empty];
  for (const level of all) {
    const { valid, violations } = await checkTransactions(withSessions, { level, onlyLevel: true });
    expect([level, valid, violations[0]?.counterexample.verified]).toEqual([
      level,
      levels[level],
      valid === true ? undefined : true,
    ]);
  }
});

test("a register that is read as 0 before any write gets a hint", async () => {
  const { violations } = await checkTransactions(written("r x 0 | w x 1"));
  expect(violations[0]?.counterexample.message).toContain("must be read as null");
});

test("each anomaly has its name, its sentence and a reason for each edge", async () => {
  const lines: string[] = [];
  for (const [, text] of cases) {
    for (const {
      counterexample: { name, message, edges, transactions },
    } of (await checkTransactions(written(text))).violations)
      lines.push(
        text,
        `  ${name}: ${message}`,
        ...edges.map(({ from, kind, reason }) => `  ${kind}: ${transactions[from]?.index} ${reason}`),
        "",
      );
  }
  await expect(lines.join("\n")).toMatchFileSnapshot("explain/golden.txt");
});

test("each sentence gives the place of every transaction in its cycle", () => {
  for (const [, text] of cases) {
    const operations = written(text).map((one) => ({
      ...one,
      function: "transaction",
      input: one.steps,
      output: one.steps,
    }));
    const history = { ...transactionsOf(operations as never), placeOf: (at: number) => `line ${at}` };
    for (const { message, counterexample } of judgeTransactions(history).violations)
      for (const { from, to } of counterexample.edges)
        for (const at of [from, to]) expect(message).toContain(`(${counterexample.transactions[at]?.place})`);
  }
});

test("a search that uses up the time leaves no weak level unknown", () => {
  const history = registerHistory("strict-serializable", 300);
  let nowMs = 0;
  const clock = vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  const search = vi.spyOn(Search.prototype, "run").mockImplementation(function (this: Search) {
    for (const budget = this["budget"]; ; nowMs++) budget.poll();
  });
  onTestFinished(() => [clock, search].forEach((spy) => spy.mockRestore()));
  const { levels } = judgeTransactions(history, { budget: { timeMs: 1000 } });
  expect(levels).toMatchObject({ "strict-serializable": "unknown", causal: true, "read-committed": true });
});

test("separate anomalies are listed by class, the worst first, if they break the asked level", async () => {
  const history = written("r y, a x 1 | r x, a y 1 | a p 1, a q 1 | r p 1, r q | r z, a z 1 | r z, a z 2");
  const classesAt = async (level: IsolationLevel) =>
    (await checkTransactions(history, { level })).violations.map((one) => one.class);
  expect(await classesAt("serializable")).toEqual(["lost update", "G-single", "G2-item"]);
  expect(await classesAt("snapshot-isolation")).toEqual(["lost update", "G-single"]);
  expect(await checkTransactions(history, { level: "read-committed" })).toMatchObject({
    valid: true,
    class: "lost update",
  });
});

test("a counterexample keeps only the steps that matter, with their true answers", async () => {
  const { violations } = await checkTransactions(written("a x 1 | a z 1, a x 2, a y 1 | r q, r x 1, r y 1 | r x 1 2"));
  expect(
    violations[0]?.counterexample.transactions.map(
      ({ index, steps, omittedSteps }) => `${index} ${JSON.stringify(steps)} ${omittedSteps}`,
    ),
  ).toEqual(['2 [["r","x",[1]],["r","y",[1]]] 1', '1 [["append","x",2],["append","y",1]] 1']);
});

test.each([
  ["fail: a x 1 | info: a x 2", "no transaction with a read or a write is known to have committed"],
  ["a x 1 | fail: r x 1 | info: r x 1", "no committed transaction has a read"],
  ["0-1: r x | 2-3: a x 1", "no committed transaction reads a key after a committed write to it has begun"],
  [
    "0-1: r x, w x 1 | 2-3: w x 2 | 4-5: r y",
    "no committed transaction reads a key after a committed write to it has begun",
  ],
  ["fail: a x 1 | r x", "no write that changes anything was acknowledged"],
  ["info: a x 1 | r x", "no write that changes anything was acknowledged"],
  ["r x", "no write that changes anything was acknowledged"],
  ["fail: a x 1 | a x 1", "appended 1 to x twice: in transaction 0 of client 0 and in transaction 1 of client 1"],
  ["0-1: w x 1 | 2-3: w x | 4-5: r x", "transaction 1 of client 1 wrote the initial value null to x"],
])("%s is unusable", async (text, message) => {
  const result = await checkTransactions(written(text));
  expect([result.class, new Set(Object.values(result.levels))]).toEqual(["unusable", new Set(["unknown"])]);
  expect(result.unknown[0]?.message).toContain(message);
});

test.each(["0-2: r x | 1-3: a x 1", "0-2: r x, w x 1 | 1-3: w x 2", "info: a x 1 | r x 1"])(
  "%s has an observation",
  async (text) => expect((await checkTransactions(written(text))).valid).toBe(true),
);

import { expect, test } from "vitest";
import { cases } from "../../../../test/testing/cases.js";
import { checkTransactions } from "../../check-transactions.js";
import { isolationLevels, implies, type IsolationLevel } from "../../../../checker/common/isolation.js";
import { registerHistory } from "../../../../bench/transaction-histories.js";
import { written } from "../../testing/written-transactions.js";
import { judgeTransactions } from "../judge-transactions.js";

const snapshots = ["snapshot-isolation", "parallel-snapshot-isolation"] as const;
const manyWrites = Array.from({ length: 40 }, (_, key) => `w k${key} 1`).join(", ");
/** The readers of x see both writers of y, and the readers of y see both writers of x. */
const crossed =
  "w x 1, w a 1 | w x 2, w b 1 | w y 1, w c 1 | w y 2, w d 1 | r x 1, r c 1, r d 1 | r x 2, r c 1, r d 1 | r y 1, r a 1, r b 1 | r y 2, r a 1, r b 1";

/** Each has its anomaly, and the weakest levels that it breaks. */
const histories: readonly (readonly [string, string, string, readonly IsolationLevel[]])[] = [
  ["an info that takes effect late", "0-1 info: w x 1 | 2-3: w x 2 | 4-5: r x 2 | 6-7: r x 1", "", []],
  ["circular information", "w x 1, r y 1 | w y 1, r x 1", "G1c circular information flow", ["read-committed"]],
  ["a half seen info", "info: w x 1, w y 1 | r x 1, r y", "G-single read skew", ["monotonic-atomic-view"]],
  ["a transaction that appears between two reads", "w x 1, w y 1 | r y, r x 1", "G-single read skew", ["read-atomic"]],
  [
    "a value that returns",
    "w x 1 | w x 2 | r x 1, r x 2, r x 1",
    "internal non-repeatable read",
    ["monotonic-atomic-view", "monotonic-reads"],
  ],
  ["a half seen long transaction", `${manyWrites} | r k3 1, r k7`, "G-single read skew", ["monotonic-atomic-view"]],
  [
    "a half seen overwrite",
    "0-1: w x 1, w y 1 | 2-3: w x 2, w y 2 | 4-5: r x 1, r y 2",
    "G-single read skew",
    ["read-atomic"],
  ],
  [
    "two writes that fit in neither order",
    "w x 1, w y 1 | w x 2, w y 2 | r x 1, r y 2",
    "G-single conflicting writes",
    ["read-atomic"],
  ],
  ["two pairs of writes without a forced order", crossed, "G-nonadjacent conflicting writes", ["snapshot-isolation"]],
  ["a long fork", "w x 1 | w y 1 | r x 1, r y | r y 1, r x", "G-nonadjacent long fork", ["snapshot-isolation"]],
  ["a write skew", "w x 1, w y 1 | r y 1, w x 2 | r x 1, w y 2", "G2-item write skew", ["serializable"]],
  ["a write skew with a common key", "r y, w x 1, w z 1 | r x, w y 1, w z 2", "G2-item write skew", snapshots],
  [
    "an overwritten value",
    "0-1: w x 1 | 2-3: w x 2 | 4-5: r x 1",
    "G-single-realtime stale read",
    ["strong-snapshot-isolation"],
  ],
  ["an own write missed", "0-1: w x 1 | c0 2-3: r x", "G-single-process own write missed", ["read-your-writes"]],
  [
    "sessions that disagree",
    "w x 1 | w x 2 | 0-1: r x 1 | 0-1: r x 2 | c2 2-3: r x 2 | c3 2-3: r x 1",
    "G-single-process conflicting writes",
    ["causal"],
  ],
  [
    "version numbers on some writes",
    "w x 1 v1, w y 1 v2 | w x 2 v2, w y 2 v1 | w x 3",
    "G0 write cycle",
    ["read-uncommitted"],
  ],
];

test.each(histories)("the checker finds the anomaly and the broken levels of %s", async (_, text, anomaly, weakest) => {
  const { levels, violations } = await checkTransactions(written(text));
  expect(violations.map((one) => `${one.class} ${one.counterexample.name}`).join()).toBe(anomaly);
  for (const level of isolationLevels)
    expect(levels[level], level).toBe(!weakest.some((broken) => implies(level, broken)));
});

test.each([
  ["read-your-writes", "w x 1 | 0-1: r x 1 | c1 2-3: w x 2 | c1 4-5: r x 1"],
  ["monotonic-reads", "w x 1 | r x 1, w x 2 | 0-1: r x 2 | c2 2-3: r x 1"],
] as const)("%s is unknown if either a read or a write is at fault", async (level, text) => {
  const { valid, levels, unknown } = await checkTransactions(written(text), { level });
  expect([valid, unknown[0]?.code, levels.causal]).toEqual(["unknown", "not-applicable", false]);
});

test.each([
  [
    "w x 1 | w x 2 | 0-1: r x 1 | 0-1: r x 2 | c2 2-3: r x 2 | c3 2-3: r x 1",
    "Two clients disagree on the order of the writes to x: client 2 read 1 and then read 2, but client 3 read 2 and then read 1.",
  ],
  [
    "0-1: w x 1 | 0-1: w x 2 | c0 2-3: r x 2 | c1 2-3: r x 1",
    "client 0 wrote 1 and then read 2, but client 1 wrote 2 and then read 1.",
  ],
  [
    "w x 1 | w x 2 | 0-1: r x 1 | c2 2-3: r x 2 | c2 4-5: r x 1",
    "Client 2 saw an old value of x return: it read 1, then read 2, and then read 1.",
  ],
  ["w x 1, w y 1 | w x 2, w y 2 | r x 1, r y 2", "Every order of the writes makes a cycle. In one order, client "],
])("the sentence for %s says why no order of the writes fits", async (text, message) => {
  expect((await checkTransactions(written(text))).violations[0]?.message).toContain(message);
});

test.each([
  ["strict-serializable", true],
  ["strong-snapshot-isolation", true],
  ["strong-session-serializable", false],
] as const)("a long %s history gets its order with little work for each transaction", (level, hasClock) => {
  const count = cases(20_000);
  const result = judgeTransactions(registerHistory(level, count, hasClock), {
    level,
    onlyLevel: true,
    budget: { configurations: 30 * count },
  });
  expect(result.valid).toBe(true);
  expect(result.order?.length).toBeGreaterThan(count / 2);
});

test("a write skew in a long history is shown with a few transactions", () => {
  const { violations } = judgeTransactions(registerHistory("strong-snapshot-isolation", 2000), {
    level: "serializable",
  });
  expect(violations.map((violation) => violation.class)).toEqual(["G2-item"]);
  expect(violations[0]?.operations.length).toBeLessThan(8);
});

test("a search that exceeds its budget is unknown, and counts the open pairs", () => {
  const { valid, unknown } = judgeTransactions(registerHistory("strict-serializable", 200), {
    budget: { configurations: 50 },
  });
  expect(valid).toBe("unknown");
  expect(unknown[0]?.message).toMatch(/the order of [1-9]\d+ pairs of writes stayed open/);
});

// The verifier of transactions against false claims. The fuzz adds random orders and excerpts.
import { expect, test } from "vitest";
import { TransactionHistoryBuilder } from "../history/builder.js";
import type { TransactionHistory } from "../history/transaction-history.js";
import type { IsolationLevel } from "../../../checker/common/isolation.js";
import { written } from "../testing/written-transactions.js";
import type { KeptSteps } from "./excerpt.js";
import { verifyCounterexample } from "./verify-counterexample.js";
import { verifyOrder } from "./verify-order.js";

function historyOf(text: string): TransactionHistory {
  const builder = new TransactionHistoryBuilder();
  for (const { process, outcome = "ok", callNs = 0, returnNs, steps } of written(text)) {
    builder.complete(builder.call(process, callNs), outcome, returnNs ?? 0);
    for (const step of steps) builder.step(step);
  }
  return builder.finish("nanoseconds");
}

function allBut({ outcome, key, firstStep }: TransactionHistory, dropped = -1): KeptSteps {
  const steps = [...key.keys()];
  return new Map(
    Array.from(outcome, (_, one) => [
      one,
      steps.slice(firstStep[one], firstStep[one + 1]).filter((step) => step !== dropped),
    ]),
  );
}

test.each<[IsolationLevel, string, string, string]>([
  ["serializable", "a x 1 | r x", "1", "does not commit"],
  ["serializable", "a x 1 | r x", "110", "twice"],
  ["serializable", "a x 1 | r x", "102", "does not exist"],
  ["serializable", "fail: a x 1 | r x 1", "01", "failed"],
  ["serializable", "fail: a x 1 | a x 1", "1", "not unique"],
  ["serializable", "info: w x 1 | r x 1", "1", "not committed"],
  ["serializable", "a x 1 | r x", "01", "old value"],
  ["serializable", "a x 1 | a x 2 | r x 2", "012", "do not build"],
  ["serializable", "w x 1, r x", "0", "own write"],
  ["serializable", "w x 1 v2 | w x 2 v1", "01", "version"],
  ["strong-session-serializable", "0-1: a x 1 | c0 1-2: r x", "10", "client"],
  ["strict-serializable", "0-1: a x 1 | 2-3: r x", "10", "after its return"],
  ["snapshot-isolation", "a x 1", "0", "does not commit"],
  ["snapshot-isolation", "a x 1 | a x 2", "0101", "after its snapshot"],
  ["snapshot-isolation", "a x 1 | r x 1", "0101", "not committed"],
  ["strong-session-snapshot-isolation", "0-1: a x 1 | c0 1-2: r x", "0101", "client"],
  ["strong-snapshot-isolation", "0-1: a x 1 | 2-3: r x", "0101", "after its return"],
  ["parallel-snapshot-isolation", "w x 1 | r x, w x 2", "01", "must see"],
  ["causal", "w x 1 | r x 1, w y 1 | r y 1, r x", "012", "must see"],
  // The session's first read misses nothing, and brings the write that its second one misses.
  ["causal", "0-1: w x 1 | c0 2-3: w y 1 | c1 4-5: r y 1 | c1 6-7: r x", "0123", "must see"],
  ["read-atomic", "a x 1, a y 1 | a x 2 | r x 1 2, r y", "012", "must see"],
  ["read-committed", "w x 1, w x 2 | r x 1", "01", "intermediate"],
  ["read-uncommitted", "a x 1 | a x 2 | r x 2 1", "012", "do not build"],
  ["read-uncommitted", "fail: a x 1 | r x 1 1", "1", "do not build"],
  ["read-uncommitted", "r x 1, a x 1", "0", "wrong place"],
  ["read-uncommitted", "w x 1 | r x 2", "01", "not written"],
  ["monotonic-reads", "a x 1", "0", "no certificate"],
])("at %s, %s is refused in the order %s", (level, text, order, reason) => {
  expect(verifyOrder(historyOf(text), level, Int32Array.from(order, Number))).toContain(reason);
});

test("without a clock, real time proves nothing either way", () => {
  const history = { ...historyOf("0-1: a x 1 | 2-3: r x"), time: "none" } as const;
  expect(verifyOrder(history, "strict-serializable", Int32Array.of(1, 0))).toContain("real time");
  expect(verifyCounterexample(history, "strict-serializable", allBut(history))).toBe("refuted");
});

test.each(["a", "w"])("a long fork of 20 transactions (%s) is confirmed, but not with a step less", (action) => {
  const pairs = Array.from({ length: 10 }, (_, key) => `${action} k${key} 1 | r k${key} 1, r k${(key + 1) % 10}`);
  const history = historyOf(pairs.join(" | "));
  expect(verifyCounterexample(history, "snapshot-isolation", allBut(history))).toBe("confirmed");
  expect(verifyCounterexample(history, "snapshot-isolation", allBut(history), 10)).toBe("not checked");
  expect(verifyCounterexample(history, "parallel-snapshot-isolation", allBut(history))).toBe("refuted");
  for (const step of history.key.keys())
    expect(verifyCounterexample(history, "serializable", allBut(history, step))).toBe("refuted");
});

test("a counterexample without any forced order is confirmed by a search", () => {
  const history = historyOf(
    "w x 1, w p 1 | w x 2, w q 1 | w y 1, w s 1 | w y 2, w t 1 | " +
      "r x 1, r s 1, r t 1 | r x 2, r s 1, r t 1 | r y 1, r p 1, r q 1 | r y 2, r p 1, r q 1",
  );
  expect(verifyCounterexample(history, "serializable", allBut(history))).toBe("confirmed");
  for (const step of history.key.keys())
    expect(verifyCounterexample(history, "serializable", allBut(history, step))).toBe("refuted");
});

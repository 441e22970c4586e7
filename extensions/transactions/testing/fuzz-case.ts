// One case of the fuzz of transactions. A wrong answer throws, with the seed and the history.
import assert from "node:assert/strict";
import { createRandom, type Random } from "../../../common/index.js";
import type { TransactionHistory } from "../history/transaction-history.js";
import { isolationLevels, type IsolationLevel } from "../../../checker/common/isolation.js";
import { stepsIn } from "../checker/common/facts.js";
import { judgeTransactions } from "../checker/judge-transactions.js";
import type { TransactionResult } from "../checker/result.js";
import { definitions } from "../verifier/definitions.js";
import { verifyCounterexample } from "../verifier/verify-counterexample.js";
import { verifyOrder } from "../verifier/verify-order.js";
import { databaseLevels, databaseSample, historyOf, smallSample, type Sample, type Transaction } from "./generate.js";
import { explains, finalWrites, satisfies } from "./oracle.js";
import { assertTrueOf } from "./true-counterexample.js";
import type { Counterexample } from "../counterexample.js";

/** A class must not overstate the fault: it says that this level is broken. */
const brokenBy: readonly (readonly [RegExp, IsolationLevel])[] = [
  [/^(G0|garbage|duplicate|incompatible orders)$/, "read-uncommitted"],
  [/^G1.$/, "read-committed"],
  [/^internal$/, "read-atomic"],
  [/^(G0|G1c)-process$/, "causal"],
  [/^(lost update|G-single|G-nonadjacent)$/, "snapshot-isolation"],
  [/^G-.*process$/, "strong-session-snapshot-isolation"],
  [/^G[-01].*realtime$/, "strong-snapshot-isolation"],
  [/^G2-item$/, "serializable"],
  [/^G2-item-process$/, "strong-session-serializable"],
];

/** Compares all levels of a small history with the oracle, and then one level on its own. */
export function smallCase(seed: number, maxTransactions = 5): TransactionResult {
  const random = createRandom(seed);
  const count = Math.max(random.integer(2, maxTransactions), random.integer(2, maxTransactions));
  const sample = smallSample(random, count, seed % 2 === 0);
  const level = random.pick(isolationLevels);
  return describingFailure(`seed ${seed}, ${level}`, sample, (history) => {
    const all = judgeTransactions(history);
    if (all.class === "unusable" && observes(sample)) assertShowsNothing(sample);
    else assert.equal(all.class === "unusable", !observes(sample));
    if (all.class === "unusable") return all;
    // Registers that break causality may not show which session guarantee is at fault.
    const holds = (one: IsolationLevel) =>
      !sample.isList && definitions[one].guarantee !== undefined && all.levels.causal === false
        ? all.levels[one] !== false
        : all.levels[one];
    for (const one of isolationLevels) assert.equal(holds(one), satisfies(sample, one), `wrong at ${one}`);
    const alone = judgeTransactions(history, { level, onlyLevel: random.chance(0.7) });
    assert.equal(alone.valid, all.levels[level], "the level alone gets another answer");
    for (const one of isolationLevels)
      assert.ok(["unknown", all.levels[one]].includes(alone.levels[one]), `two answers at ${one}`);
    for (const { counterexample } of [...all.violations, ...alone.violations, ...alone.allowed]) {
      assert.ok(counterexample.verified, "not verified");
      assertTrueOf(sample, counterexample);
      for (const [pattern, broken] of brokenBy)
        if (pattern.test(counterexample.class))
          assert.equal(
            all.levels[restsOnInfo(counterexample, broken) ? "read-committed" : broken],
            false,
            `${counterexample.class}, but ${broken} holds`,
          );
    }
    tryFailures(random, sample, all);
    tryCounterexamples(random, history, level, holds(level) === true);
    if (definitions[level].guarantee === undefined) tryOrders(random, sample, history, level);
    return all;
  });
}

/** Whether a committed transaction reads, or two of them number their last write of one key. */
function observes({ transactions }: Sample): boolean {
  const committed = transactions.filter(({ outcome }) => outcome === "ok");
  const numbered = committed.flatMap(finalWrites).flatMap(({ key, version }) => (version === undefined ? [] : [key]));
  return (
    committed.some(({ steps }) => steps.some(({ isWrite }) => !isWrite)) || new Set(numbered).size < numbered.length
  );
}

/** Reads that miss all writes leave a history unjudged. That must hide no answer and no violation. */
function assertShowsNothing(sample: Sample): void {
  const steps = sample.transactions.flatMap((one) => (one.outcome === "ok" ? one.steps : []));
  assert.ok(
    steps.every(({ isWrite, values }) => isWrite || values.length === 0),
    "a read shows a value",
  );
  for (const level of isolationLevels) assert.ok(satisfies(sample, level), `a violation of ${level} is not judged`);
}

/** A cycle of writes through an `info` is an aborted read if that transaction failed. */
function restsOnInfo({ class: name, transactions }: Counterexample, broken: IsolationLevel): boolean {
  return name === "G0" && broken === "read-uncommitted" && transactions.some(({ outcome }) => outcome === "info");
}

/** `info` includes the case `fail`, so it breaks no level that `fail` keeps. */
function tryFailures(random: Random, sample: Sample, { levels }: TransactionResult): void {
  if (sample.transactions.every(({ outcome }) => outcome !== "info")) return;
  const transactions = sample.transactions.map((one): Transaction =>
    one.outcome === "info" && random.chance(0.7) ? { ...one, outcome: "fail" } : one,
  );
  const failed = judgeTransactions(historyOf({ ...sample, transactions })).levels;
  for (const one of isolationLevels)
    assert.ok(levels[one] !== false || failed[one] === false, `info breaks ${one}, and fail does not`);
}

/** The verifier judges the whole history as the oracle does, and confirms no part of a valid one. */
function tryCounterexamples(random: Random, history: TransactionHistory, level: IsolationLevel, holds: boolean): void {
  for (const share of holds ? [1, 0.7] : [1]) {
    const kept = new Map(
      Array.from(history.outcome, (_, one) => [one, stepsIn(history, one).filter(() => random.chance(share))]),
    );
    assert.equal(verifyCounterexample(history, level, kept), holds ? "refuted" : "confirmed", "the verifier disagrees");
  }
}

/** The verifier accepts a random order only if the oracle can run it. */
function tryOrders(random: Random, sample: Sample, history: TransactionHistory, level: IsolationLevel): void {
  const hasSnapshots = definitions[level].sees === "snapshot";
  for (const spread of [1.5, 3, 20]) {
    const order = sample.transactions
      .flatMap(({ outcome }, one) => (random.chance({ ok: 0.98, info: 0.6, fail: 0.1 }[outcome]) ? [one] : []))
      .flatMap((one) => (hasSnapshots ? [one, one] : [one]))
      .map((one) => ({ one, at: one + spread * random.unit() }))
      .sort((left, right) => left.at - right.at)
      .map(({ one }) => one);
    const commits = order
      .filter((one, at) => order.lastIndexOf(one) === at)
      .flatMap((one) => sample.transactions[one] ?? []);
    const isAccepted = verifyOrder(history, level, Int32Array.from(order)) === null;
    // The oracle chooses its own snapshots.
    if (isAccepted || !hasSnapshots)
      assert.equal(isAccepted, explains(sample, level, commits), `the verifier misjudges the order ${order.join(" ")}`);
  }
}

/** A database is never accused at its own level. The verifier checks the other answers. */
export function databaseCase(seed: number, count: number): TransactionResult {
  const random = createRandom(seed);
  const level = random.pick(databaseLevels);
  const sample = databaseSample(random, level, count, seed % 2 === 0);
  return describingFailure(`seed ${seed}, ${level}`, sample, (history) => {
    const result = judgeTransactions(history, { level });
    assert.notEqual(result.valid, false, "a correct database is accused");
    for (const { counterexample } of result.allowed) assertTrueOf(sample, counterexample);
    return result;
  });
}

function describingFailure<Result>(
  where: string,
  sample: Sample,
  run: (history: TransactionHistory) => Result,
): Result {
  try {
    return run(historyOf(sample));
  } catch (error) {
    const lines = sample.transactions.map(({ process, callNs, returnNs, outcome, steps }) => {
      const texts = steps.map(({ isWrite, key, values, version }) =>
        [
          isWrite ? (sample.isList ? "a" : "w") : "r",
          `k${key}`,
          ...values,
          ...(version === undefined ? [] : [`v${version}`]),
        ].join(" "),
      );
      return `c${process} ${callNs}..${returnNs} ${outcome}: ${texts.join(", ")}`;
    });
    throw new Error([String(error), where, ...lines].join("\n"), { cause: error });
  }
}

// The workload `log-transactions` and its checker, against a log in virtual time that has one planted bug or none.
import { expect, test } from "vitest";
import { judge } from "../../../checker/index.js";
import { abortedTransactions, processingTransactions, takeovers } from "./strength.js";
import { consumerIsolations, fieldOf, History, type ConsumerIsolation } from "../../../history/index.js";
import { cases } from "../../../test/testing/cases.js";
import { offsetLog } from "./checker.js";
import { nodes, playTransactions, type Scenario } from "./testing/play-transactions.js";
import type { Bug } from "./testing/transactional-log.js";
import { smallPut, smallRun } from "../../../checker/testing/small-run.js";
import { measureOptional, missedRequirements } from "../../../checker/strength/test-strength.js";

function judged(scenario: Scenario, consistency: ConsumerIsolation | undefined = scenario.isolation) {
  const events = playTransactions(scenario);
  const verdict = judge({ mode: "history", events, checker: offsetLog, initial: null, nodes, consistency });
  return { ...verdict, classes: verdict.violations.map((violation) => violation.class) };
}

test.each(consumerIsolations)(
  "a correct log is valid at %s, with time-outs, zombies and stale offsets",
  (isolation) => {
    for (let seed = 0; seed < cases(500, 6); seed++) {
      const lateShare = seed % 2 === 0 ? 0.01 : 0.04;
      expect(judged({ seed, isolation, lateShare }).summary, `seed ${seed}`).toMatch(/^Valid/);
    }
  },
);

test("a correct log is not accused if the final reads are cut short", () => {
  for (let seed = 0; seed < cases(300, 4); seed++)
    expect(judged({ seed, lateShare: 0.04, boundMs: 5 * seed }).violations, `seed ${seed}`).toEqual([]);
});

test.each<[Bug, string]>([
  ["late end marker", "read of a failed write"],
  ["late end marker", "lost write"],
  ["late end marker", "torn transaction"],
  ["offsets outside the transaction", "offset went back"],
  ["offsets outside the transaction", "never processed"],
  ["no fencing", "processed twice"],
  ["aborted records visible", "read of a failed write"],
  ["torn commit", "torn transaction"],
])("the bug '%s' shows as '%s'", (bug, expected) => {
  const shows = (seed: number): boolean => judged({ seed, bug, lateShare: 0.01 }).classes.includes(expected);
  expect([0, 1, 2, 3, 4, 5].some(shows)).toBe(true);
});

test("a violation names both transactions that processed a record", () => {
  const [violation] = judged({ bug: "no fencing" }).violations;
  expect(violation?.message).toMatch(/^transaction t\d+ on n\d .* and transaction t\d+ on n\d .* both consumed "m\d+"/);
});

test("an offset that is never stored is lost after a long wait, even if no consumer reads it", () => {
  const scenario = { bug: "offsets never stored", own: { takeover_share: 0 } } as const;
  expect(judged(scenario).classes).toEqual(["lost offset"]);
  expect(judged({ ...scenario, boundMs: 2_000 }).valid).toBe("unknown");
});

test("a transaction that stays open makes the verdict unknown", () => {
  expect(judged({ bug: "hanging transaction" }).summary).toMatch(/^Unknown.*still open may hide it/);
});

test("a torn transaction is found although its client never answered", () => {
  const hideCommits: Scenario["changeAnswer"] = ({ input, phase }, answer) =>
    phase === "load" && fieldOf(input, "end") === "commit" ? { info: "timeout" } : answer;
  expect(judged({ changeAnswer: hideCommits }).valid).toBe(true);
  expect(judged({ changeAnswer: hideCommits, bug: "torn commit" }).classes).toContain("torn transaction");
});

test("a log is not valid if its last messages are refused", () => {
  const changeAnswer: Scenario["changeAnswer"] = ({ function: name, phase }, answer) =>
    phase === "final-read" && name === "transact" ? { info: "timeout" } : answer;
  expect(judged({ changeAnswer, boundMs: 4_000 }).summary).toMatch(/^Unknown.*committed no last message/);
});

test("at read-uncommitted, aborted records may show, but no record may be processed twice", () => {
  const isolation = "read-uncommitted";
  expect(judged({ isolation, bug: "aborted records visible" }).valid).toBe(true);
  expect(judged({ isolation, bug: "no fencing" }).classes).toEqual(["processed twice"]);
});

test("consumers that ran at read-uncommitted are not judged at read-committed", () => {
  const { summary } = judged({ isolation: "read-uncommitted" }, "read-committed");
  expect(summary).toMatch(/^Unknown.*pass --consistency read-uncommitted/);
});

test("the measures of test strength count commits, aborts and takeovers of the load", () => {
  const measures = [processingTransactions, abortedTransactions, takeovers];
  const usual = playTransactions({});
  expect(measures.map((measure) => measure(usual) > 0)).toEqual([true, true, true]);

  const tame = playTransactions({ own: { abort_share: 0, takeover_share: 0 } });
  expect(measures.map((measure) => measure(tame) > 0)).toEqual([true, false, false]);
});

test.each(["processing_transactions", "aborted_transactions", "takeovers"] as const)(
  "%s is 0 without transactions on logs, so any minimum makes such a run weak",
  (name) => {
    const run = { history: History.of(smallRun([smallPut("k", 1, 0)])), faults: [], nodes };
    const measuredWith = (minimum: number) =>
      measureOptional({ ...run, requirements: { [name]: minimum }, waivedRequirements: {} });

    expect(measuredWith(0).map(({ value }) => value)).toEqual([0]);
    expect(missedRequirements(measuredWith(0))).toEqual([]);
    expect(missedRequirements(measuredWith(0.0001))).toMatchObject([{ code: "weak" }]);
  },
);

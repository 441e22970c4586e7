// The worst finding of any checker is the headline. checker/judge-composition.test.ts tests the
// order within one verdict.
import { expect, test } from "vitest";
import { linearizable } from "../built-in.js";
import { judge } from "../judge.js";
import { smallGet, smallPut, smallRun } from "../testing/small-run.js";
import type { CheckerResult, Violation, ViolationClass } from "./verdict.js";
import { isAsBad } from "./worst-first.js";

const stale = smallRun([smallPut("k", 1, 0), smallPut("k", 2, 2), smallGet("k", 1, 4), smallGet("k", 2, 6)]);
const beside = (events: typeof stale, ...results: readonly CheckerResult[]) =>
  judge({
    mode: "history",
    events,
    checker: linearizable("register"),
    others: results.map((result) => ({ name: "own", check: () => result })),
    initial: null,
  });

function found(...classes: readonly ViolationClass[]): CheckerResult {
  const violations = classes.map((name): Violation => ({
    class: name,
    checker: "own",
    message: `It is a ${name}.`,
    key: null,
    operations: [],
    timeNs: null,
    fingerprint: name,
  }));
  return { checker: "own", valid: violations.length === 0, violations, unknown: [] };
}

test("another checker's finding becomes the headline if it is worse, and not if it is not", () => {
  const diverged = beside(stale, found("unavailable", "replica divergence"));
  expect(diverged.violations.map((violation) => violation.class)).toEqual([
    "replica divergence",
    "stale read",
    "unavailable",
  ]);
  expect(diverged.summary).toBe("Violation (and 2 more): replica divergence. It is a replica divergence.");
  expect(beside(stale, found("unavailable")).summary).toBe(
    beside(stale).summary.replace("Violation:", "Violation (and 1 more):"),
  );
});

test("a checker without findings changes nothing, but its unknown reason replaces a valid summary", () => {
  expect(beside(stale, found())).toMatchObject({ valid: false, summary: beside(stale).summary });
  const reason = { code: "not-applicable", message: "it cannot tell" } as const;
  const uncertain = beside(smallRun([smallPut("k", 1, 0), smallGet("k", 1, 2)]), {
    ...found(),
    valid: "unknown",
    unknown: [reason],
  });
  expect([uncertain.valid, uncertain.summary, uncertain.unknown.at(-1)]).toEqual([
    "unknown",
    "Unknown: not-applicable: it cannot tell.",
    reason,
  ]);
});

test("damaged data ranks worst, and unavailability least bad", () => {
  expect(isAsBad("lost write", "replica divergence")).toBe(true);
  expect(isAsBad("stale read", "lost write")).toBe(false);
  expect(isAsBad("unavailable", "crash")).toBe(false);
  expect(isAsBad("unavailable", "unavailable")).toBe(true);
});

// The worst finding of any checker is the headline. checker/judge-composition.test.ts tests the
// order within one verdict.
import { expect, test } from "vitest";
import { judge } from "../judge.js";
import { smallGet, smallPut, smallRun } from "../testing/small-run.js";
import type { CheckerResult, Violation, ViolationClass } from "./verdict.js";
import { isAsBad, withChecker } from "./worst-first.js";

const stale = judge({
  mode: "history",
  events: smallRun([smallPut("k", 1, 0), smallPut("k", 2, 2), smallGet("k", 1, 4), smallGet("k", 2, 6)]),
  model: "register",
  initial: null,
});

function found(...classes: readonly ViolationClass[]): CheckerResult {
  const violations = classes.map((name): Violation => ({
    class: name,
    checker: "own",
    sentence: `It is a ${name}.`,
    key: null,
    operations: [],
    timeNs: null,
    fingerprint: name,
  }));
  return { checker: "own", valid: violations.length === 0, violations, unknown: [] };
}

test("another checker's finding becomes the headline if it is worse, and not if it is not", () => {
  const diverged = withChecker(stale, found("unavailable", "replica divergence"));
  expect(diverged.violations.map((violation) => violation.class)).toEqual([
    "replica divergence",
    "stale read",
    "unavailable",
  ]);
  expect(diverged.summary).toBe("Violation (and 2 more): replica divergence. It is a replica divergence.");
  expect(withChecker(stale, found("unavailable")).summary).toBe(
    stale.summary.replace("Violation:", "Violation (and 1 more):"),
  );
});

test("a checker without findings changes nothing, but its doubt replaces a valid summary", () => {
  expect(withChecker(stale, found())).toEqual({ ...stale, checkers: [...stale.checkers, found()] });
  const valid = judge({ mode: "history", events: smallRun([smallPut("k", 1, 0)]), model: "register", initial: null });
  const doubt = { code: "not-applicable", sentence: "It cannot tell." } as const;
  const doubted = withChecker(valid, { ...found(), valid: "unknown", unknown: [doubt] });
  expect([doubted.valid, doubted.summary, doubted.unknown.at(-1)]).toEqual(["unknown", doubt.sentence, doubt]);
});

test("damaged data ranks worst, and unavailability least bad", () => {
  expect(isAsBad("lost write", "replica divergence")).toBe(true);
  expect(isAsBad("stale read", "lost write")).toBe(false);
  expect(isAsBad("unavailable", "crash")).toBe(false);
  expect(isAsBad("unavailable", "unavailable")).toBe(true);
});

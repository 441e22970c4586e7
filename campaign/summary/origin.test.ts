// Shows which trial and which family a hunt blames for a violation. The results are made up.
import { expect, test } from "vitest";
import { windowSince } from "../../checker/common/verdict.js";
import type { TrialMark } from "../../history/index.js";
import { countTransitions } from "../../nemesis/index.js";
import type { RunSummary } from "../batch/run-summary.js";
import { blamesOf, describeOrigin, originOf } from "./origin.js";

const pause = { trial: 1, family: "pause" };
const restarts = { trial: 2, family: "restarts" };
const churn = { trial: 3, family: "churn" };

/** A run of these three trials. Its violation points to the `best` one, and shows only after the last. */
function runOf(best: TrialMark, fitting: readonly TrialMark[]): RunSummary {
  const trials = [pause, restarts, churn].map((mark) => ({ ...mark, begin_ns: mark.trial * 10e9, confirmed: true }));
  const violation = { class: "lost write", checker: "c", fingerprint: "f", message: "why", timeNs: 40e9 };
  return {
    exit_code: 1,
    duration_ms: 40_000,
    summary: "why",
    valid: false,
    find: "f",
    violations: [{ ...violation, trial: best, window: { ...windowSince(0), trials: fitting } }],
    reached: { trials, workloads: [{ name: "register", judged: true }], transitions: countTransitions([]) },
  };
}

test("a violation comes from the trial that it points to, and not from the one in which it shows", () => {
  expect(originOf(runOf(restarts, [restarts]))).toEqual({ trial: 2, family: "restarts", workload: "register" });
});

test("the origin names the other trials that fit", () => {
  const origin = originOf(runOf(restarts, [pause, restarts]));

  expect(origin).toMatchObject({ trial: 2, other_trials: [1] });
  expect(describeOrigin(origin)).toBe("trial 2, family restarts, workload register; trial 1 fits too");
});

test("only the family that fits best is blamed, and one that does not fit is not named", () => {
  expect(blamesOf([runOf(restarts, [pause, restarts])])).toMatchObject([
    { family: "pause", isBlamed: false },
    { family: "restarts", isBlamed: true },
  ]);
});

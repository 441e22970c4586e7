// Tests the plans of canary runs. An unfinished run makes the campaign unknown.
import { expect, test } from "vitest";
import type { UnknownReason } from "../../checker/index.js";
import type { CanaryOutcome } from "./canary.js";
import { whyNotApplicable } from "./kinds.js";
import { planCanary } from "./canary-campaign.js";
import { canaryExitCode, canaryResult, summariseCanary } from "./canary-summary.js";
import { exitCodes, type ExitCode } from "../../run/exit-code.js";
import type { RunSummary } from "../../campaign/batch/run-summary.js";
import { resultOf } from "../../campaign/testing/records.js";

const outcome = (caught: boolean): CanaryOutcome => ({
  canary: "late-put",
  meaning: "",
  one_in: 9,
  opportunities: 30,
  falsified: 3,
  caught,
  caught_by: caught ? "linearizability" : null,
  staleness: null,
});

const ended = (exitCode: ExitCode, document: Partial<RunSummary> | null) =>
  summariseCanary([canaryResult("late-put", resultOf(exitCode, document ?? {}))], []);

const reason = (code: UnknownReason["code"]): Partial<RunSummary> => ({
  valid: "unknown",
  canary: outcome(false),
  unknown: [{ code, message: "why" }],
});

test.each([
  ["a run that crashed", exitCodes.crash, null],
  ["a run that crashed after it had reported its canary", exitCodes.crash, { canary: outcome(false) }],
  ["a run that was interrupted", exitCodes.unknown, reason("interrupted")],
  ["a run whose machine let it down", exitCodes.unknown, reason("infrastructure")],
])("%s did not finish, and missed nothing", (_, exitCode, document) => {
  const summary = ended(exitCode, document);
  expect(summary).toMatchObject({ caught: 0, of: 1, missed: [], not_finished: ["late-put"] });
  expect(canaryExitCode(summary)).toBe(exitCodes.unknown);
});

test("a run that was never begun did not finish", () => {
  expect(summariseCanary([canaryResult("late-put", null)], [])).toMatchObject({ not_finished: ["late-put"] });
});

test("a finished run that did not find its canary missed it, even if it is unknown", () => {
  for (const summary of [
    ended(exitCodes.valid, { canary: outcome(false) }),
    ended(exitCodes.unknown, reason("weak")),
  ]) {
    expect(summary).toMatchObject({ missed: ["late-put"], not_finished: [] });
    expect(canaryExitCode(summary)).toBe(exitCodes.unknown);
  }
});

test("a caught canary counts even if its run is interrupted later", () => {
  const document = { ...reason("interrupted"), canary: outcome(true) };
  const summary = ended(exitCodes.violation, document);
  expect(summary).toMatchObject({ caught: 1, missed: [], not_finished: [] });
  expect(canaryExitCode(summary)).toBe(exitCodes.valid);
});

test("a workload without cas has no cas canary, and canaries go round the campaign's plans", () => {
  expect(whyNotApplicable("forked-cas", ["get", "put"])).toBe('the workload has no function "cas"');
  const functions: Readonly<Record<string, readonly string[]>> = {
    a: ["get", "put", "cas", "leads"],
    b: ["get", "put"],
  };
  const planned = planCanary(["a", "b"], (cell) => functions[cell] ?? []);
  expect(planned.runs.map(({ cell }) => cell).join("")).toBe("abaaabaa");
  expect(planned.notApplicable).toEqual([]);
  const without = planCanary(["b"], (cell) => functions[cell] ?? []);
  expect(without.runs).toHaveLength(6);
  expect(without.notApplicable).toEqual([
    { canary: "forked-cas", why: 'the workload has no function "cas"' },
    { canary: "lingering-leader", why: 'the workload has no function "leads"' },
  ]);
});

// A hunt counts a trial only if its required checks have looked, so the record must say which skipped checks those are.
import { expect, test } from "vitest";
import type { Check, CheckContext } from "./check.js";
import { TrialChecks } from "./index.js";

const context = { system: {}, watch: { groups: () => [] } } as unknown as CheckContext;
const never = new AbortController().signal;

test.each([
  ["cannot look", never],
  ["is not even called, because the next fault is due", AbortSignal.abort()],
])("a required check that %s is recorded as required", async (_, signal) => {
  const optional: Check = { name: "digests", task: "compare", afterTrial: async () => ({ skippedBecause: "it lags" }) };
  const checks = new TrialChecks(context, [() => optional, () => ({ ...optional, isRequired: true })]);

  await checks.afterTrial(1, { signal, stopped: never });

  expect(checks.skipped.map(({ isRequired }) => isRequired)).toEqual([undefined, true]);
});

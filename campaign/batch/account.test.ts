// What one run that is not clean means for a series whose other runs are.
import { expect, test } from "vitest";
import { unknownReason, type Cause, type Validity } from "../../checker/index.js";
import { EndedAtBoot, SystemFailed } from "../../cluster/index.js";
import { addUp, countKinds, kindOfRun, type AccountedRun } from "./account.js";
import { summaryOfError } from "./run-summary.js";

const unknownBy = (...causes: readonly Cause[]): AccountedRun => ({
  valid: "unknown",
  unknown: causes.map((cause) => unknownReason(cause, cause)),
});
const atSpeed = (name: string): AccountedRun => ({
  valid: "unknown",
  unknown: [
    { ...unknownReason("needs-normal-speed", name), withheld: { class: name, timeNs: 0, dependsOnTime: true } },
  ],
});
const acceptedBug = { valid: false, violations: [{ class: "crash", known: { isAccepted: true } }] };

test.each<readonly [string, AccountedRun, Validity]>([
  ["clean runs make up for a busy machine", unknownBy("runner-starved"), true],
  ["clean runs make up for a boot that was too slow", summaryOfError(new SystemFailed("not ready")), true],
  ["a death during the boot is never green", summaryOfError(new EndedAtBoot("n1 ended")), "unknown"],
  ["a death that only its log excuses is never green", unknownBy("unexplained-end", "cut-short"), "unknown"],
  ["a crash at speed is never green", atSpeed("crash"), "unknown"],
  ["an exit at speed is never green, although it may be by design", atSpeed("may-exit-by-design"), "unknown"],
  ["clean runs make up for an outage at speed", atSpeed("unavailable"), true],
  ["clean runs make up for a machine that was seen without memory", unknownBy("out-of-memory", "cut-short"), true],
  ["clean runs make up for a proxy that died", unknownBy("test-failed", "cut-short"), true],
  ["an accepted bug does not count", acceptedBug, true],
  ["any other violation is red", { valid: false, violations: [{ class: "crash" }] }, false],
  ["a suspect is never green", unknownBy("overdue"), "unknown"],
  ["a rule that threw is never green", unknownBy("checker-failed"), "unknown"],
  ["a busy machine does not excuse a rule that threw", unknownBy("runner-starved", "checker-failed"), "unknown"],
  ["an accepted bug does not excuse a rule that threw", { ...unknownBy("checker-failed"), ...acceptedBug }, "unknown"],
  ["a malformed answer is never green", unknownBy("client-broke-contract"), "unknown"],
  ["a run that a signal has ended is never green", unknownBy("cut-short"), "unknown"],
  ["a run that hung is never green", { error: { code: "hung", message: "no end" } }, "unknown"],
])("%s", (_, run, valid) => {
  const counts = countKinds([{ valid: true }, run, { valid: true }].map(kindOfRun));

  expect(addUp(counts, { hasEnoughClean: true })).toBe(valid);
});

test("an interrupted series is unknown, although all its runs were clean", () => {
  expect(addUp({ clean: 100 }, { hasEnoughClean: true, isCutShort: true })).toBe("unknown");
});

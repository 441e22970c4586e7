// A crash at one written point finds each of these mistakes of Jar, and the same crashes accuse no right variant.
// How often the presets come to these points unaided is measured in variants.rates.test.ts and ways.rates.test.ts.
import { expect, test } from "vitest";
import type { Verdict } from "../../checker/index.js";
import { describeWithPowerCuts } from "../../cluster/local/testing/require-power-cuts.js";
import { documentOf, lenientPlan } from "../testing/minos.js";
import { runJar } from "./jar.js";

const ofAll = { target: { by: "all" }, at_ms: 500, for_ms: 1, glitch: true, paced: true };
const hang = { ...ofAll, kind: "crash-point", how: "hang" };

const crashes = {
  "a power cut": { ...ofAll, kind: "power-cut" },
  "a power cut before the sync of the log": { ...hang, point: "sync log.#", power_cut: true },
  "a kill before the write of a snapshot": { ...hang, point: "write snapshot.tmp" },
  "a kill before the write of a snapshot in place": { ...hang, point: "write snapshot" },
};

async function verdictOf(variant: string, faults: readonly object[]): Promise<Verdict> {
  const ended = await runJar(variant, ["--seed", "1", ...lenientPlan({ faults, time_limit_ms: 2_000 })]);
  return documentOf(ended) as unknown as Verdict;
}

describeWithPowerCuts("crashes of Jar at written points", () => {
  test.each<readonly [variant: string, crash: keyof typeof crashes, message: RegExp]>([
    ["no-sync", "a power cut", /./],
    ["mmap-no-msync", "a power cut", /./],
    ["answer-before-sync", "a power cut before the sync of the log", /./],
    ["answer-before-write", "a power cut before the sync of the log", /./],
    ["sync-on-timer", "a power cut before the sync of the log", /./],
    ["read-before-sync", "a power cut before the sync of the log", /Possible cause: .* had not synced .* of log\.\d+/],
    ["removes-log-first", "a kill before the write of a snapshot", /Possible cause: fault \d+/],
    ["snapshot-in-place", "a kill before the write of a snapshot in place", /Possible cause: .* snapshot/],
    ["stale-temporary-file", "a kill before the write of a snapshot", /Its log says: .*snapshot\.tmp: file exists/],
  ])("%s is found by %s", async (variant, crash, message) => {
    // The load may write a lost key again before anybody reads it, so the crash comes until a violation ends the run.
    const faults = Array.from({ length: 20 }, () => crashes[crash]);

    const { valid, summary, violations } = await verdictOf(variant, faults);

    expect(valid, summary).toBe(false);
    expect(violations.map((violation) => violation.message).join("\n")).toMatch(message);
  });

  test.each(["plain", "group-commit", "lock-file", "two-writes"])("%s is valid under them", async (variant) => {
    const { valid, summary } = await verdictOf(variant, [
      crashes["a power cut"],
      crashes["a power cut before the sync of the log"],
      crashes["a kill before the write of a snapshot"],
    ]);

    expect(valid, summary).toBe(true);
  });
});

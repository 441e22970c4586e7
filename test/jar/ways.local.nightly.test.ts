// Mistakes of Jar that need one way of failing at one point. The presets find them unaided, and name the file.
import { expect, test } from "vitest";
import type { Verdict } from "../../checker/index.js";
import { describeWithPowerCuts } from "../../cluster/local/testing/require-power-cuts.js";
import { documentOf, lenientPlan } from "../testing/minos.js";
import { runJar } from "./jar.js";

/** A violation ends the run, so the time limit is only a time-out. */
async function violationsOf(variant: string, ...options: readonly string[]): Promise<string> {
  const ended = await runJar(variant, [...options, "--time-limit", "240s", "--seed", "1", ...lenientPlan()]);
  const { valid, summary, violations } = documentOf(ended) as unknown as Verdict;

  expect(valid, summary).toBe(false);
  return violations.map(({ message }) => message).join("\n");
}

describeWithPowerCuts("the ways of failing", () => {
  test.each([
    ["read-before-sync", /Possible cause: .* had not synced .* of log\.\d+/],
    ["removes-log-first", /Possible cause: fault \d+/],
    ["snapshot-in-place", /Possible cause: .* snapshot/],
    ["stale-temporary-file", /Its log says: .*snapshot\.tmp: file exists/],
  ])("deep finds %s", async (variant, message) => {
    expect(await violationsOf(variant, "--nemesis", "deep")).toMatch(message);
  });

  test("damage finds no-checksum", async () => {
    expect(await violationsOf("no-checksum", "--nemesis", "damage", "--nodes", "3")).not.toBe("");
  });
});

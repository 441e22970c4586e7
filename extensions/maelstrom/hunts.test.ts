// Hunts in programs that use files and clocks: no correct one is accused, and each wrong one is found.
import { resolve } from "node:path";
import { expect, test } from "vitest";
import { simulateAndJudge } from "../simulation/run/simulate-and-judge.js";
import { sourceOf } from "../../plan/index.js";
import { isNightly } from "../../test/testing/cases.js";

const timeout = 300_000;

/** The seed of the first violation, or null. */
async function firstViolation(node: string, workload: string, nemesis: string, runs: number): Promise<number | null> {
  const system = await sourceOf({ program: `node ${resolve("test/maelstrom-nodes")}/${node}`, workload }).load();
  for (let seed = 1; seed <= runs; seed += 1) {
    const plan = system.parts?.huntPlan?.(seed, { nemesis });
    if (plan === undefined) throw new Error("a program has no hunt");
    const { verdict } = await simulateAndJudge(plan, system);
    if (verdict.valid === false) return seed;
    expect(verdict.unknown.map(({ cause }) => cause)).not.toContain("not-simulated");
  }
  return null;
}

test.each([
  ["fresh-log.cjs", "lin-kv", "rough"],
  ["saves.cjs flush", "lin-kv", "kill,power-cut"],
  ["saves.cjs promises", "lin-kv", "kill,power-cut"],
  ["saves.cjs stream", "lin-kv", "kill,power-cut"],
  ["clock-ids.cjs microseconds", "unique-ids", "rough,kill"],
  ["clock-ids.cjs performance", "unique-ids", "rough,kill"],
  ["clock-ids.cjs start-and-count", "unique-ids", "rough,kill"],
])("a hunt does not accuse %s in %s under %s", { timeout }, async (node, workload, nemesis) => {
  expect(await firstViolation(node, workload, nemesis, isNightly ? 15 : 1)).toBeNull();
});

test.each([
  ["saves.cjs in-place-sync", "lin-kv", "kill,power-cut"],
  ["clock-ids.cjs milliseconds", "unique-ids", "rough"],
  ...(isNightly
    ? [
        ["saves.cjs in-place-sync", "lin-kv", "rough"],
        ["saves.cjs in-place-sync", "lin-kv", "power-cut"],
        ["saves.cjs in-place-async", "lin-kv", "kill,power-cut"],
        ["saves.cjs no-file-sync", "lin-kv", "kill,power-cut"],
        ["saves.cjs no-folder-sync", "lin-kv", "kill,power-cut"],
      ]
    : []),
])("a hunt finds the mistake of %s in %s under %s", { timeout }, async (node, workload, nemesis) => {
  expect(await firstViolation(node, workload, nemesis, 40)).not.toBeNull();
});

// Shows which commands a run offers after each kind of result.
import { expect, test } from "vitest";
import type { Verdict } from "../checker/index.js";
import { runDirectoryAt, type EndedRun, type Plan } from "../run/index.js";
import { nextCommandsOf } from "./next-commands.js";

const plan = { system: "./system.mjs", on: "local" } as Plan;
const violated = { violations: [{ class: "stale read" }], unknown: [] } as unknown as Verdict;

function offered(changed: Partial<EndedRun>): readonly string[] {
  const ended = { verdict: violated, directory: runDirectoryAt("results/1"), hadFaults: true, isVirtual: false };
  return nextCommandsOf(plan, { ...ended, ...changed }).map(({ label, command }) => `${label}: ${command}`);
}

test("only a real run with a violation and faults points to minos shrink", () => {
  expect(offered({})).toEqual([
    "inspect: minos logs results/1 --around violation",
    "next: minos shrink results/1 --allow-code",
  ]);
  expect(offered({ hadFaults: false })).toEqual(["next: minos logs results/1 --around violation"]);
  expect(offered({ isVirtual: true })).toEqual(["next: minos trace results/1"]);
  expect(offered({ verdict: { ...violated, violations: [] } })).toEqual([]);
});

// Shows that a hunt finds the bugs that need settings, load, clocks or a large group. Each has the
// settings that it needs, and a seed that shows it.
import { expect, test } from "vitest";
import { huntPlan } from "../../../extensions/simulation/hunt/hunt-plan.js";
import { replayOf } from "../../../extensions/simulation/replay/replay-file.js";
import { systemNamed } from "../../../plan/index.js";
import { simulateAndJudge } from "../../../extensions/simulation/run/simulate-and-judge.js";
import { withBug } from "../../../plan/bug-setting.js";
import { expectedOf } from "./testing/expected.js";
import { deterministicOf } from "../../../extensions/simulation/index.js";

const few = "reads=log,snapshot-every=4,sessions=4";

const bugs: readonly (readonly [id: string, settings: string, seed: number])[] = [
  ["M16", "reads=index", 221],
  ["M18", "reads=lease,clock-bound-ms=400,sessions=100", 7],
  ["M34", few, 4],
  ["M38", few, 4],
  ["M60", few, 3],
  ["M61", few, 19],
  ["M62", few, 6],
  ["M63", few, 95],
  ["M64", few, 14],
  ["M65", `${few},piece-entries=1`, 14],
  ["M66", "snapshot-every=25000", 3],
  ["M80", "reads=index,sessions=100", 4],
  ["M81", "reads=lease,clock-bound-ms=400,sessions=100", 7],
  ["M82", few, 4],
  ["M83", few, 6],
  ["M84", few, 6],
  ["M85", "reads=log", 2],
  ["M86", "reads=log", 2],
  ["M87", "reads=log", 4],
  ["M88", few, 4],
  ["M89", "pending=4", 170],
  ["M90", "reads=log", 154],
  ["M91", "reads=log", 30],
  ["M92", "reads=index", 141],
  ["M93", "reads=index", 141],
];

// By day, `minos ci` detects them all by their regressions.
test.each(bugs)("a hunt detects %s with %s, and the run can be repeated", async (mutant, settings, seed) => {
  const system = await systemNamed("store", { settings: withBug("", mutant) });
  const deterministic = await deterministicOf(system);
  const plan = huntPlan(seed, { system, deterministic, settings, timeLimitMs: 10_000, ratePerS: 50 });
  const judged = await simulateAndJudge(plan, system, deterministic);
  const renew = `find another seed: minos hunt --mutant ${mutant} --set ${settings} --seed 1 --time-limit 10s --rate 50`;
  expect(expectedOf(mutant).classes, renew).toContain(judged.verdict.violations[0]?.class);
  expect(replayOf(await simulateAndJudge(plan, system, deterministic))).toEqual(replayOf(judged));
});

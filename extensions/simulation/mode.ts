// The mode of runs in virtual time (`Mode` in campaign/extension.ts). A seed repeats such a run exactly, so a failure is
// kept as a replay file, and one run of that file says whether the bug is still there.
import {
  assertBugOfBuild,
  assertViolation,
  noBuildsToCompare,
  type DraftInput,
  type Meter,
  type RegressionDraft,
  type StoredRepro,
} from "../../campaign/index.js";
import type { ModeWithCommands } from "../../cli/index.js";
import { operationsOf } from "../../history/index.js";
import { isVirtualBackend, sourceOf, systemNamed, withKnownBad } from "../../plan/index.js";
import { runnerOf } from "./hunt/thread-runner.js";
import { caseKind, createCaseRegression, createProgramRegression } from "./regressions/case-regression.js";
import { furtherChecks } from "./regressions/further-checks.js";
import { createScheduleRegression, scheduleKind } from "./regressions/schedule-regression.js";
import { violatedBy } from "./regressions/violated.js";
import { readReplayFile, readReplayRepro, replayFileAt, replayOf } from "./replay/replay-file.js";
import { simulateAndJudge } from "./run/simulate-and-judge.js";
import { deterministicOf } from "./systems.js";

const meter: Meter = {
  isExact: true,
  // Even a simulation has noise: any change of the code shifts its timing, and with that the number of elections and
  // messages.
  band: 0.05,
  async measure({ plan: stored, seed, knownBad }) {
    const plan = withKnownBad({ ...stored, seed }, knownBad);
    const system = await systemNamed(plan.system, plan);
    const judged = await simulateAndJudge({ ...plan, build: system.buildHash }, system, await deterministicOf(system));
    const [violation] = judged.verdict.violations;
    if (violation !== undefined) return violatedBy(violation, judged);
    return { operations: operationsOf(judged.run.events), counts: judged.run.counts };
  },
};

export const simulatedMode: ModeWithCommands = {
  takes: isVirtualBackend,
  runnerOf,
  replayFiles: { contentOf: replayOf, read: readReplayRepro },
  regressionKinds: [scheduleKind, caseKind],
  draftRegression,
  meter,
  furtherChecks,
  loadHunt: async () => (await import("./hunt/command.js")).simulatedHunt,
  loadReplay: async () => (await import("./replay/command.js")).simulatedReplay,
};

/** With a known-bad build, the regression is of the kind `schedule`, and without one of the kind `case`. */
async function draftRegression(repro: StoredRepro, input: DraftInput): Promise<RegressionDraft> {
  const { path, plan } = repro;
  const { knownBad } = input;
  if (sourceOf(plan).isEditedInPlace) {
    const file = replayFileAt(path);
    if (file === null) throw noBuildsToCompare(path);
    assertViolation(repro);
    return createProgramRegression(readReplayFile(file));
  }

  if (knownBad !== null) return createScheduleRegression(path, { ...withKnownBad(plan, null), build: null }, knownBad);
  assertBugOfBuild(repro);
  return createCaseRegression(repro, input);
}

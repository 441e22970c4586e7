// The regression of the kind `case`: a failing simulated run of a system that the user fixes by editing it. It is red until the fix.
//
// After the fix Minos has no build with the bug that could show that the case still detects it. To make up for the missing build,
// the case also runs with other timings, called its variations (`../replay/variations.ts`). How many of them fail is counted while
// the bug is still there: by the hunt for a Maelstrom program, and by `minos ci add` for any other system.
import { join } from "node:path";
import * as v from "valibot";
import { UsageError } from "../../../common/index.js";
import { matches } from "../../../run/index.js";
import { buildOf, loadBuild, sourceOf, withRelativePaths } from "../../../plan/index.js";
import { simulateAndJudge } from "../run/simulate-and-judge.js";
import { withWatchdog } from "../hunt/guard.js";
import { notRepeatable } from "../hunt/hunt.js";
import { readReplayFile, replayOf, withSource, type ReplayFile } from "../replay/replay-file.js";
import { measureVariations, retryCase } from "../replay/variations.js";
import {
  formatFields,
  processorMsSince,
  readRegressionFile,
  reasonOf,
  regressionFields,
  type DraftInput,
  type Outcome,
  type RegressionDraft,
  type RegressionKind,
  type RegressionLocation,
  type Row,
  type StoredRepro,
} from "../../../campaign/index.js";
import { decidedBy, violatedBy } from "./violated.js";

/** The failing run, in `replay.json`. It has no known-bad build. */
const caseSchema = v.object({ ...regressionFields.common, kind: v.literal("case"), classes: regressionFields.strings });

type CaseFile = v.InferOutput<typeof caseSchema>;

export const caseKind: RegressionKind<CaseFile & RegressionLocation & { readonly replay: ReplayFile }> = {
  name: "case",
  read: (location) => ({
    ...readRegressionFile(caseSchema, location),
    replay: readReplayFile(join(location.folder, "replay.json")),
  }),
  requirementsOf: ({ replay }) => requirementsOf(replay),
  perform: ({ replay }) => performCase(replay),
};

function requirementsOf({ variations }: ReplayFile): readonly Row[] {
  const others = variations === undefined ? "" : `, and ${variations.shown} of ${variations.runs} other timings of it`;
  return [
    { label: "fails in", text: `the recorded run${others}; until it is fixed, minos ci is red` },
    { label: "a fix needs", text: "no violation in that run and its other timings, and a valid run without faults" },
  ];
}

/** Runs the case and its variations on the system as it is now. */
async function performCase(replay: ReplayFile): Promise<Outcome> {
  const system = await loadBuild(buildOf(replay.plan), replay.plan.on);
  const plan = { ...replay.plan, build: system.buildHash };
  const retried = await withWatchdog((tryRun) => retryCase({ ...replay, plan }, tryRun));
  if (retried.kind === "passed") return retried;

  // The worker thread has returned only a summary, but the replay file and the report need the whole history. So the
  // failing plan runs again in this thread.
  const simulation = await simulateAndJudge(retried.plan, system);
  if (retried.kind !== "violated") return { ...retried, ...decidedBy(simulation) };

  const [violation] = simulation.verdict.violations;
  if (violation === undefined) throw notRepeatable(retried.plan);
  return violatedBy(violation, simulation);
}

/**
 * Creates the regression from the replay file of a hunt in a Maelstrom program, before or after the fix.
 * Throws UsageError, or SystemFailed if the program cannot run.
 */
export async function createProgramRegression(found: ReplayFile): Promise<RegressionDraft> {
  // Store the program's path relative to the working directory, because an absolute one would work only here.
  const replay = withSource(found, sourceOf(found.plan).relocate(process.cwd()));

  const cpu = process.cpuUsage();
  const outcome = await performCase(replay);
  const fields = { title: replay.summary, classes: [...replay.classes], took_ms: processorMsSince(cpu) };
  const currentState = outcome.kind === "violated" ? "it still fails" : reasonOf(outcome);

  const file: CaseFile = { ...formatFields, kind: "case", ...fields };
  return {
    file,
    run: replay,
    runFile: "replay.json",
    notes: [`it runs ${sourceOf(replay.plan).name}`, currentState],
  };
}

/** Creates the regression of a bug that the current build still has. Throws UsageError if the run does not fail on it. */
export async function createCaseRegression(repro: StoredRepro, input: DraftInput): Promise<RegressionDraft> {
  const { path, signature } = repro;
  const system = await loadBuild(buildOf(repro.plan), repro.plan.on);
  const judged = await simulateAndJudge({ ...repro.plan, build: system.buildHash }, system);
  if (!judged.verdict.violations.some((violation) => matches(signature, violation)))
    throw new UsageError(
      `the current build does not show the violation of ${path}, so Minos cannot confirm that a regression would detect it`,
      "if the bug is fixed already, add the run in a checkout that still has it, or name such a build with --known-bad (docs/ci.md)",
    );

  input.onProgress?.("counting the other timings of this run that fail too");
  const beganMs = performance.now();
  const signal = AbortSignal.any([input.signal, AbortSignal.timeout(input.budgetMs)]);
  const variations = await withWatchdog((tryRun) => measureVariations(judged.plan, tryRun, signal));
  if (input.signal.aborted) throw new UsageError("interrupted: no regression was added", "run the same command again");

  const found = replayOf(judged);
  const title = `The workload ${judged.plan.workload.name} showed ${found.classes.join(", ")} in a simulation.`;
  const fields = { title, classes: [...found.classes], took_ms: Math.ceil(performance.now() - beganMs) };
  const file: CaseFile = { ...formatFields, kind: "case", ...fields };
  const isFragile = variations.shown === 0;
  return {
    file,
    run: { ...found, plan: withRelativePaths(found.plan), variations },
    runFile: "replay.json",
    notes: isFragile ? ["a change of timing alone could hide this bug, so hunt again after the fix"] : [],
  };
}

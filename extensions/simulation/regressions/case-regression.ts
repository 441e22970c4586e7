// The regression of the kind `case`. A case is the shrunk failing run that a hunt has found in a Maelstrom program.
// The user fixes such a program by editing it, so Minos has no build with the bug that could show that the case still
// detects it. To make up for the missing build, the case also runs with other timings, called its variations
// (`../replay/variations.ts`). A case can be added before or after the fix.
import { join } from "node:path";
import * as v from "valibot";
import { buildOf, loadBuild, sourceOf } from "../../../plan/index.js";
import { simulateAndJudge } from "../run/simulate-and-judge.js";
import { withWatchdog } from "../hunt/guard.js";
import { notRepeatable } from "../hunt/hunt.js";
import { readReplayFile, withSource, type ReplayFile } from "../replay/replay-file.js";
import { retryCase } from "../replay/variations.js";
import {
  formatFields,
  processorMsSince,
  readRegressionFile,
  reasonOf,
  regressionFields,
  type Outcome,
  type RegressionDraft,
  type RegressionKind,
  type RegressionLocation,
} from "../../../campaign/index.js";
import { violatedBy } from "./violated.js";

/** The failing run that a hunt has found in a Maelstrom program, in `replay.json`. It has no known-bad build. */
const caseSchema = v.object({ ...regressionFields.common, kind: v.literal("case"), classes: regressionFields.strings });

type CaseFile = v.InferOutput<typeof caseSchema>;

export const caseKind: RegressionKind<CaseFile & RegressionLocation & { readonly replay: ReplayFile }> = {
  name: "case",
  read: (location) => ({
    ...readRegressionFile(caseSchema, location),
    replay: readReplayFile(join(location.folder, "replay.json")),
  }),
  perform: ({ replay }) => performCase(replay),
};

/** Runs the case and its variations on the program as it is now. */
async function performCase(replay: ReplayFile): Promise<Outcome> {
  const system = await loadBuild(buildOf(replay.plan), replay.plan.on);
  const plan = { ...replay.plan, build: system.buildHash };
  const retried = await withWatchdog((tryRun) => retryCase({ ...replay, plan }, tryRun));
  if (retried.kind !== "violated") return retried;

  // The worker thread has returned only a summary, but the replay file and the report need the whole history. So the
  // failing plan runs again in this thread.
  const simulation = await simulateAndJudge(retried.plan, system);
  const [violation] = simulation.verdict.violations;
  if (violation === undefined) throw notRepeatable(retried.plan);
  return violatedBy(violation, simulation);
}

/**
 * Creates the regression from the replay file of a hunt. `notes` tell the user whether the program still fails.
 * Throws UsageError, or SystemFailed if the program cannot run.
 */
export async function createCaseRegression(found: ReplayFile): Promise<RegressionDraft> {
  // Store the program's path relative to the working directory, because an absolute one would work only here.
  const replay = withSource(found, sourceOf(found.plan).relocate(process.cwd()));

  const cpu = process.cpuUsage();
  const outcome = await performCase(replay);
  const fields = { title: replay.summary, classes: [...replay.classes], took_ms: processorMsSince(cpu) };
  const currentState =
    outcome.kind === "violated" ? "it still fails, so minos ci is red until you fix it" : reasonOf(outcome);

  const file: CaseFile = { ...formatFields, kind: "case", ...fields };
  return {
    file,
    run: replay,
    runFile: "replay.json",
    notes: [`it runs ${sourceOf(replay.plan).name}`, currentState],
  };
}

// Runs a regression's plan on a real cluster, in a separate process.
import { flagsOfKnownBad, readPlanFields } from "../../../plan/index.js";
import { exitCodes, quoted } from "../../../run/index.js";
import { batch } from "../../batch/batch.js";
import { isStarved } from "../../batch/parallel.js";
import type { RunSummary } from "../../batch/run-summary.js";
import type { Outcome } from "./trial.js";

/** What runs on real clusters need. */
export interface CiSurroundings {
  /** The `minos` program's file: each run is a process of its own. */
  readonly program: string;
  readonly storeRoot: string;
  readonly signal: AbortSignal;
  /** Says how far a series of real runs has come. */
  readonly onProgress?: (text: string) => void;
}

export interface ClusterRun {
  readonly planFile: string;
  readonly seed: number;
  /** Null: the current build. */
  readonly knownBad: string | null;
}

/** The outcome `held` means that the run was valid. */
export async function runOnCluster(
  { planFile, seed, knownBad }: ClusterRun,
  { program, storeRoot, signal }: CiSurroundings,
): Promise<{ readonly outcome: Outcome; readonly run: Partial<RunSummary> }> {
  // A regression is part of the project, like a test.
  const words = ["--plan", planFile, "--allow-code", ...flagsOfKnownBad(knownBad), "--seed", String(seed)];
  for await (const [, run] of batch([{ words: [...words, "--results", storeRoot] }], { workers: 1, program, signal }))
    return { outcome: outcomeOf(run, `minos run ${words.map(quoted).join(" ")}`, planFile), run };
  return { outcome: { kind: "crashed", why: "interrupted", exitCode: exitCodes.unknown }, run: {} };
}

function outcomeOf(run: RunSummary, again: string, planFile: string): Outcome {
  const { exit_code: exitCode, summary: why, violations: [violation] = [], report } = run;
  if (exitCode === exitCodes.violation && violation !== undefined)
    return {
      kind: "violated",
      violation,
      good: null,
      again,
      plan: readPlanFields(planFile),
      ...(report === undefined ? {} : { report }),
    };
  if (exitCode === exitCodes.valid) return { kind: "held", why: "valid" };
  if (exitCode !== exitCodes.unknown || run.error !== undefined)
    return { kind: "crashed", why, exitCode: exitCode === exitCodes.violation ? exitCodes.crash : exitCode };
  return { kind: isStarved(run) ? "starved" : "undecided", why };
}

// Runs a regression's plan on a real cluster. Each run is a `minos run` in a process of its own.
import { readFileSync } from "node:fs";
import { plural } from "../../../common/index.js";
import { flagsOfKnownBad, parkedFoldersIn, readPlanFields, withContext } from "../../../plan/index.js";
import { exitCodes, quoted } from "../../../run/index.js";
import { kindOfRun, rulesOutGreen } from "../../batch/account.js";
import { batch } from "../../batch/batch.js";
import { isStarved, type Parallel } from "../../batch/parallel.js";
import { suspicionOf, type RunSummary } from "../../batch/run-summary.js";
import { reasonOf, type Outcome } from "./check.js";
import { readOwnHistory } from "../../../history/index.js";
import type { MeasuredRun } from "./measures.js";

/** What runs on real clusters need. */
export interface CiContext {
  /** The `minos` program's file: each run is a process of its own. */
  readonly executable: string;
  readonly resultsFolder: string;
  readonly signal: AbortSignal;
  /** The folder of regressions whose parked bugs the runs recognise. Default: none. */
  readonly parkedIn?: string;
  /** Receives a sentence that says how far a series of real runs has come. */
  readonly onProgress?: (text: string) => void;
  /** Receives each run of the current build when it has ended. */
  readonly onCurrentRun?: (run: RunSummary) => void;
}

/** Lets the runs recognise the bugs that are parked in `root`. The faults of another regression may provoke them, which must not make it red. */
export const withParkedBugsIn = <Context extends CiContext>(root: string, context: Context): Context =>
  parkedFoldersIn(root).length === 0 ? context : { ...context, parkedIn: root };

/** What is known of a run that has ended. The outcome `passed` means that it was valid. */
export type ClusterResult = RunSummary & { readonly outcome: Outcome };

export interface ClusterRun {
  readonly planFile: string;
  /** Default: the seed of the plan. */
  readonly seed?: number;
  /** The known-bad build to run (a version of the system that still has the bug), or null for the current build. */
  readonly knownBad: string | null;
}

/** Makes these runs, several at a time if `workers` allows that, and yields each result when its run ends. */
export async function* runOnClusters(
  runs: Iterable<ClusterRun>,
  { executable, resultsFolder, signal, parkedIn, onCurrentRun }: CiContext,
  workers: number | Parallel,
): AsyncGenerator<ClusterResult> {
  function* requests() {
    for (const { planFile, seed, knownBad } of runs) {
      // A regression is part of the project, like a test, so the code that its plan names is trusted.
      const args = ["--plan", planFile, "--allow-code", ...flagsOfKnownBad(knownBad)];
      if (seed !== undefined) args.push("--seed", String(seed));
      if (parkedIn !== undefined) args.push("--known-bugs", parkedIn);
      yield {
        planFile,
        knownBad,
        again: `minos run ${args.map(quoted).join(" ")}`,
        args: [...args, "--results", resultsFolder],
        mayShareProcess: true,
      };
    }
  }

  for await (const [{ again, planFile, knownBad }, run] of batch(requests(), { workers, executable, signal })) {
    if (knownBad === null) onCurrentRun?.(run);
    yield { ...run, outcome: outcomeOf(run, again, planFile) };
  }
}

/** Makes one run, and waits for its end. */
export async function runOnCluster(run: ClusterRun, context: CiContext): Promise<ClusterResult> {
  for await (const result of runOnClusters([run], context, 1)) return result;

  const interrupted = { exit_code: exitCodes.unknown, duration_ms: 0, summary: "interrupted" };
  return { ...interrupted, outcome: { kind: "crashed", why: "interrupted", exitCode: exitCodes.unknown } };
}

/** A run that a known bug has ended gives no figure. Minos tries such a run at most this many times. */
const maxTriesAtKnownBug = 3;

/** Makes one run, and reads its operations. Returns its outcome instead if it was not valid. */
export async function measureReal(run: ClusterRun, context: CiContext): Promise<MeasuredRun | Outcome> {
  let ended = await runOnCluster(run, context);
  for (let tries = 1; kindOfRun(ended) === "known bug"; tries += 1) {
    if (tries === maxTriesAtKnownBug)
      return { kind: "ineffective", why: `a known bug has ended ${tries} runs in a row: ${ended.summary}` };
    ended = await runOnCluster(run, context);
  }

  const failure = outcomeOfCurrent([ended.outcome]);
  if (failure !== null) return failure;

  const { history } = ended;
  const document = typeof history === "string" ? readOwnHistory(readFileSync(history)) : null;
  if (document === null || document instanceof Error)
    return { kind: "crashed", why: "a run left no history that can be read" };
  return { operations: document.operations, counts: null };
}

/** The worst outcome of several runs of the current build, with how many had it. Null if every run was valid. */
export function outcomeOfCurrent(outcomes: readonly Outcome[]): Outcome | null {
  const total = outcomes.length;
  const violated = outcomes.filter((outcome) => outcome.kind === "violated");
  const [first] = violated;
  if (first !== undefined)
    return { ...first, remarks: [`in ${violated.length} of ${plural(total, "run")} on a real cluster`], runs: total };

  const crashed = outcomes.find(({ kind }) => kind === "crashed");
  if (crashed !== undefined) return crashed;

  const suspect = outcomes.find((outcome) => outcome.kind === "suspect");
  if (suspect !== undefined) return { ...suspect, runs: total };

  const withoutVerdict = outcomes.filter(({ kind }) => kind !== "passed");
  const [example] = withoutVerdict;
  if (example === undefined) return null;
  const kind = withoutVerdict.every((outcome) => outcome.kind === "starved") ? "starved" : "undecided";
  return {
    kind,
    why: `${withoutVerdict.length} of ${plural(total, "run")}: ${reasonOf(example)}`,
    share: withoutVerdict.length / total,
    runs: total,
  };
}

/** The outcome of one run. `again` is the command that repeats it. */
function outcomeOf(run: RunSummary, again: string, planFile: string): Outcome {
  const { exit_code: exitCode, summary: why, violations: [violation] = [], report } = run;
  if (exitCode === exitCodes.violation && violation !== undefined)
    return {
      kind: "violated",
      violation,
      again: withContext(again, readPlanFields(planFile)),
      plan: readPlanFields(planFile),
      ...(report && { report }),
    };
  if (exitCode === exitCodes.valid) return { kind: "passed", why: "valid" };

  // A run that ends with the exit code of a violation, and names none, is a failure of Minos.
  if (exitCode === exitCodes.violation) return { kind: "crashed", why, exitCode: exitCodes.crash };
  if (exitCode !== exitCodes.unknown || run.error !== undefined) return { kind: "crashed", why, exitCode };
  if (suspicionOf(run) !== null || rulesOutGreen(kindOfRun(run))) return { kind: "suspect", why };
  return { kind: isStarved(run) ? "starved" : "undecided", why };
}

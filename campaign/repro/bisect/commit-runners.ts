// Gives a bisection its runners: for each commit, a function that runs the failed plan with many seeds on the system
// as it was at that commit. The included store, and a system that a module describes, run in worker threads. A compose
// file or a client's command needs the commit's files as its working directory, and so runs in a process.
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { removeFolderOfRuns, scratchFolder, type System } from "../../../cluster/index.js";
import { messageOf } from "../../../common/index.js";
import {
  isSimulated,
  sourceOf,
  loadBuild,
  withKnownBad,
  backendNamed,
  deterministicOf,
  nemesisNamed,
  type Build,
} from "../../../plan/index.js";
import { exitCodes, writeJson, noRequirements, scheduleLimits, type Plan } from "../../../run/index.js";
import { batch } from "../../batch/batch.js";
import type { RunSummary } from "../../batch/run-summary.js";
import { huntPlan, loadOf, defaultLoad } from "../../../extensions/simulation/hunt/hunt-plan.js";
import { huntNemesisName, storedSchedule, trialsIn } from "../../../nemesis/index.js";
import { Untestable, type AtCommit, type CommitRunner } from "./bisect.js";
import { withSystemAt, type Checkout, type SystemAtCommitInput } from "./system-at-commit.js";
import { roomForRepeats } from "../../batch/machine-room.js";

/** A simulated run takes hundredths of a second; one that takes this long hangs. */
const simulatedLimitMs = 180_000;
/**
 * A real run counts as hung if it exceeds its time limit by this much, which leaves time for boot, recovery and check.
 */
const realGraceMs = 300_000;

interface RunnersInput extends Omit<SystemAtCommitInput, "commit"> {
  /** How many simulated runs are made at a time. With 1, real runs never overlap either. */
  readonly threads: number;
  /** The `minos` program's file. */
  readonly executable: string;
}

/** Builds the system of a commit, passes its runner to `use`, and removes the build. Rejects if the signal aborts. */
export const commitRunners =
  (input: RunnersInput): AtCommit<RunSummary> =>
  (commit, use) =>
    withSystemAt({ ...input, commit }, async (built) => {
      if ("reason" in built) throw new Untestable(built.reason);
      await use("cwd" in built ? checkoutRunner(built, input) : threadRunner(built, input));
      input.signal.throwIfAborted();
    });

/** Runs seeds in worker threads, which load the commit's build. */
const threadRunner = (built: Build, { threads, signal }: RunnersInput): CommitRunner<RunSummary> =>
  async function* (plan, seeds) {
    // The failed run may have had a deliberate bug (a mutant). Leave it out, because the commit itself is under test.
    const build = { ...built, settings: withKnownBad(plan, null).settings };
    // A function from a seed to its plan, or else the message that says why this commit cannot run the plan.
    const planOf = await loadBuild(build, plan.on)
      .then((system) => planFactoryFor(plan, system))
      .catch(messageOf);
    if (typeof planOf === "string") throw new Untestable(planOf);

    const requests = function* () {
      for (const seed of seeds) yield { seed, plan: planOf(seed), build };
    };
    // Real clusters would slow each other down, so they run one at a time.
    const limits = isSimulated(plan)
      ? { workers: threads, hangMs: simulatedLimitMs }
      : { workers: 1, hangMs: plan.time_limit_ms + realGraceMs };
    for await (const [{ seed }, run] of batch(requests(), { ...limits, signal })) {
      if (run.error?.code === "hung") throw new Untestable(run.summary);
      yield [seed, run];
    }
  };

/**
 * Runs each seed as a process in the commit's checkout. The paths in a compose file or in a client's command start at
 * the working directory, which a thread cannot change. All seeds get the recorded schedule of faults.
 */
const checkoutRunner = (
  { cwd, paths }: Checkout,
  { executable, signal, threads }: RunnersInput,
): CommitRunner<RunSummary> =>
  async function* (plan, seeds) {
    const folder = scratchFolder("bisect");
    const planFile = join(folder, "plan.json");
    const requests = function* () {
      for (const seed of seeds) {
        const results = join(folder, `seed-${seed}`);
        const args = ["--plan", planFile, "--allow-code", "--seed", String(seed ?? plan.seed), "--results", results];
        yield { seed, results, cwd, args };
      }
    };

    try {
      const runsAlone = threads === 1 || sourceOf(plan).needsContext === true;
      const workers = runsAlone ? 1 : await roomForRepeats(trialsIn(plan.nemesis), folder);
      const requirements = workers === 1 ? lenientRequirements : requirementsSideBySide;
      writeJson(planFile, { ...plan, ...paths, requirements, on_violation: "end" });
      for await (const [{ seed, results }, run] of batch(requests(), { workers, executable, signal })) {
        removeFolderOfRuns(results);
        if (run.exit_code === exitCodes.usage) throw new Untestable(run.summary);
        yield [seed, run];
      }
    } finally {
      removeFolderOfRuns(folder);
    }
  };

/**
 * A bisection asks only whether a run fails. So it sets no minimum of test strength, such as a number of operations,
 * and lets a busy machine delay clients and faults by up to ten minutes.
 */
const lenientRequirements: Plan["requirements"] = { ...noRequirements, max_runner_lag_ms: 600_000 };
/** A run that other runs have starved must not count as clean, and tells its batch to run fewer at a time. */
const requirementsSideBySide: Plan["requirements"] = { ...lenientRequirements, max_runner_lag_p99_ms: 500 };

/**
 * Returns a function that gives the plan for a seed on this system, or the recorded plan for `null`. Whatever the
 * recorded seed had decided is drawn anew, and whatever the user had specified is kept. A deliberate bug (a mutant) is
 * removed from all plans. Rejects if the system cannot run the plan.
 */
export async function planFactoryFor(plan: Plan, system: System): Promise<(seed: number | null) => Plan> {
  const problem = system.refuses(plan.nodes, plan.replication);
  if (problem !== null) throw new Error(problem);
  const { requirements_not_asked: _, ...rest } = withKnownBad(plan, null);
  const recordedPlan = { ...rest, system: system.name, build: system.buildHash, requirements: lenientRequirements };
  const deterministic = isSimulated(plan) ? await deterministicOf(system) : null;

  if (deterministic !== null && plan.nemesis.name === huntNemesisName && plan.rate_per_s !== "max") {
    // The plan comes from a hunt, and was probably shrunk until it fails only with its own seed. So other seeds draw
    // whole plans, as the hunt did.
    const timeLimitMs = Math.max(defaultLoad.timeLimitMs, plan.time_limit_ms);
    const base = { system, deterministic, timeLimitMs, ratePerS: plan.rate_per_s, ...loadOf(plan) };
    return (seed) => (seed === null ? recordedPlan : huntPlan(seed, base));
  }

  const limits = await scheduleLimits({ plan, system, on: backendNamed(plan.on, system) });
  const { name, options } = plan.nemesis;
  /** Redraws the schedule if the old seed generated it. Keeps a schedule that the user wrote. */
  const scheduleOf = (seed: number): Plan["nemesis"] => {
    try {
      const nemesis = nemesisNamed(name, system);
      const wasDrawn = isDeepStrictEqual(
        asJson(trialsIn(nemesis.draw(plan.seed, limits))),
        asJson(trialsIn(plan.nemesis)),
      );
      return wasDrawn ? storedSchedule(name, { ...nemesis.draw(seed, limits), options }) : plan.nemesis;
    } catch {
      // No nemesis of this name can draw faults for the system, so the user wrote the schedule.
      return plan.nemesis;
    }
  };
  return (seed) => (seed === null ? recordedPlan : { ...recordedPlan, seed, nemesis: scheduleOf(seed) });
}

/** The value as it is after being stored, so that a fresh draw can be compared with a plan from a file. */
const asJson = (value: unknown): unknown => JSON.parse(JSON.stringify(value));

// Runs seeds on the system of one commit, as one batch.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { scratchFolder, type System } from "../../../cluster/index.js";
import { messageOf } from "../../../common/index.js";
import {
  isSimulated,
  loadBuild,
  withKnownBad,
  backendNamed,
  deterministicOf,
  nemesisNamed,
  type Build,
} from "../../../plan/index.js";
import { exitCodes, writeJson, noRequirements, scheduleLimits, type Plan } from "../../../run/index.js";
import { batch } from "../../batch/batch.js";
import { huntPlan, loadOf, defaultLoad } from "../../hunt/hunt-plan.js";
import { huntNemesisName } from "../../../nemesis/index.js";
import { Untestable, type AtCommit, type CommitRunner } from "./bisect.js";
import { withSystemAt, type Checkout, type SystemAtCommitInput } from "./system-at-commit.js";

/** A simulated run takes hundredths of a second; one that takes this long hangs. */
const simulatedLimitMs = 180_000;
/** Time for the boot, quiet phase and check of a real run. */
const realGraceMs = 300_000;

interface RunnersInput extends Omit<SystemAtCommitInput, "commit"> {
  readonly threads: number;
  /** The `minos` program's file. */
  readonly executable: string;
}

/** Builds the system of a commit, lends out its runner, and removes the build. Rejects if the signal aborts. */
export const commitRunners =
  (input: RunnersInput): AtCommit =>
  (commit, use) =>
    withSystemAt({ ...input, commit }, async (made) => {
      if ("reason" in made) throw new Untestable(made.reason);
      await use("cwd" in made ? inCheckout(made, input) : inThreads(made, input));
      input.signal.throwIfAborted();
    });

const inThreads = (made: Build, { threads, signal }: RunnersInput): CommitRunner =>
  async function* (plan, seeds) {
    const build = { ...made, settings: withKnownBad(plan, null).settings };
    const planOf = await loadBuild(build, plan.on)
      .then((system) => plansLike(plan, system))
      .catch(messageOf);
    if (typeof planOf === "string") throw new Untestable(planOf);
    const requests = function* () {
      for (const seed of seeds) yield { seed, plan: planOf(seed), build };
    };
    // Real clusters would disturb each other.
    const limits = isSimulated(plan)
      ? { workers: threads, hangMs: simulatedLimitMs }
      : { workers: 1, hangMs: plan.time_limit_ms + realGraceMs };
    for await (const [{ seed }, run] of batch(requests(), { ...limits, signal })) {
      if (run.error?.code === "hung") throw new Untestable(run.summary);
      yield [seed, run];
    }
  };

/**
 * The paths of a compose file or a client's command start at the working directory, and threads share ours.
 * So each run is a process in the commit's checkout. Each seed keeps the recorded schedule of faults.
 */
const inCheckout = ({ cwd, paths }: Checkout, { executable, signal }: RunnersInput): CommitRunner =>
  async function* (plan, seeds) {
    const folder = scratchFolder("bisect");
    const planFile = join(folder, "plan.json");
    const results = join(folder, "store");
    const requests = function* () {
      for (const seed of seeds) {
        const args = ["--plan", planFile, "--allow-code", "--seed", String(seed ?? plan.seed), "--results", results];
        yield { seed, cwd, args };
      }
    };
    try {
      writeJson(planFile, { ...plan, ...paths, requirements: lenientRequirements, on_violation: "end" });
      for await (const [{ seed }, run] of batch(requests(), { workers: 1, executable, signal })) {
        rmSync(results, { recursive: true, force: true });
        if (run.exit_code === exitCodes.usage) throw new Untestable(run.summary);
        yield [seed, run];
      }
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  };

/** Runs on busy machines count despite their lag. */
const lenientRequirements: Plan["requirements"] = { ...noRequirements, max_runner_lag_ms: 600_000 };

/**
 * Gives the plan of a seed on this system, or for null the recorded plan itself, without a mutant.
 * It redraws what the seed decided, and keeps what the user specified. Rejects if the system cannot run the plan.
 */
export async function plansLike(plan: Plan, system: System): Promise<(seed: number | null) => Plan> {
  const problem = system.refuses(plan.nodes, plan.replication);
  if (problem !== null) throw new Error(problem);
  const { requirements_not_asked: _, ...rest } = withKnownBad(plan, null);
  const same = { ...rest, system: system.name, build: system.buildHash, requirements: lenientRequirements };
  const deterministic = isSimulated(plan) ? await deterministicOf(system) : null;
  if (deterministic !== null && plan.nemesis.name === huntNemesisName && plan.rate_per_s !== "max") {
    // A replay file was shrunk, so other seeds use full hunt plans again.
    const timeLimitMs = Math.max(defaultLoad.timeLimitMs, plan.time_limit_ms);
    const base = { system, deterministic, timeLimitMs, ratePerS: plan.rate_per_s, ...loadOf(plan) };
    return (seed) => (seed === null ? same : huntPlan(seed, base));
  }
  const limits = await scheduleLimits({ plan, system, on: backendNamed(plan.on, system) });
  const { faults, name } = plan.nemesis;
  /** Redraws the schedule if the old seed generated it. Keeps a schedule that the user wrote. */
  const faultsOf = (seed: number): typeof faults => {
    try {
      const nemesis = nemesisNamed(name, system);
      return isDeepStrictEqual(plain(nemesis.draw(plan.seed, limits).faults), plain(faults))
        ? nemesis.draw(seed, limits).faults
        : faults;
    } catch {
      // The name draws nothing here, so the schedule was written.
      return faults;
    }
  };
  return (seed) => (seed === null ? same : { ...same, seed, nemesis: { ...plan.nemesis, faults: faultsOf(seed) } });
}

const plain = (value: unknown): unknown => JSON.parse(JSON.stringify(value));

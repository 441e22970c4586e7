// Runs seeds on the system of one commit, as one batch.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { scratchFolder } from "../../../cluster/index.js";
import { messageOf } from "../../../history/index.js";
import { isSimulated, loadBuild, withKnownBad, type Build } from "../../../plan/index.js";
import { exitCodes, writeJson } from "../../../run/index.js";
import { batch } from "../../batch/batch.js";
import { Untestable, type AtCommit, type CommitRunner } from "./bisect.js";
import { lenientFloors, plansLike } from "./other-seeds.js";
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
    const [planFile, results] = [join(folder, "plan.json"), join(folder, "store")];
    const requests = function* () {
      for (const seed of seeds) {
        const args = ["--plan", planFile, "--allow-code", "--seed", String(seed ?? plan.seed), "--results", results];
        yield { seed, cwd, args };
      }
    };
    try {
      writeJson(planFile, { ...plan, ...paths, floors: lenientFloors, on_violation: "end" });
      for await (const [{ seed }, run] of batch(requests(), { workers: 1, executable, signal })) {
        rmSync(results, { recursive: true, force: true });
        if (run.exit_code === exitCodes.usage) throw new Untestable(run.summary);
        yield [seed, run];
      }
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  };

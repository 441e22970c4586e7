// Runs seeds on the system of one commit, as one batch.
import { messageOf } from "../../../history/index.js";
import { isSimulated, withKnownBad } from "../../../plan/index.js";
import type { Plan } from "../../../run/index.js";
import { batch } from "../../batch/batch.js";
import { loadBuild, type Build } from "../../batch/build.js";
import type { Look, LookAtCommit } from "./bisect.js";
import { plansLike } from "./other-seeds.js";
import { runSeedsIn } from "./runs-in-checkout.js";
import { withSystemAt, type SystemAtCommitInput } from "./system-at-commit.js";

/** A simulated run takes hundredths of a second; one that takes this long hangs. */
const simulatedLimitMs = 180_000;
/** Time for the boot, quiet phase and check of a real run. */
const realGraceMs = 300_000;

interface LookInput extends Omit<SystemAtCommitInput, "commit"> {
  /** The plan of the recorded run. */
  readonly plan: Plan;
  readonly threads: number;
  /** The `minos` program's file. */
  readonly program: string;
}

/** Builds the system of a commit, runs seeds on it, and removes the build. Rejects if the signal aborts. */
export const lookAtCommits =
  (input: LookInput): LookAtCommit =>
  (commit, look) =>
    withSystemAt({ ...input, commit }, async (made) => {
      if ("reason" in made) return made.reason;
      return "cwd" in made ? runSeedsIn(made, input, look) : runSeeds(made, input, look);
    });

async function runSeeds(made: Build, { plan, threads, signal }: LookInput, look: Look): Promise<string | null> {
  const build = { ...made, settings: withKnownBad(plan, null).settings };
  const planOf = await loadBuild(build, plan.on)
    .then((system) => plansLike(plan, system))
    .catch(messageOf);
  if (typeof planOf === "string") return planOf;
  const orders = function* () {
    for (const seed of look.seeds) yield { seed, plan: planOf(seed), build };
  };
  // Real clusters would disturb each other.
  const limits = isSimulated(plan)
    ? { workers: threads, hangMs: simulatedLimitMs }
    : { workers: 1, hangMs: plan.time_limit_ms + realGraceMs };
  for await (const [{ seed }, run] of batch(orders(), { ...limits, signal })) {
    if (run.error?.code === "hung") return run.summary;
    if (look.isDecidedBy({ ...run, seed })) break;
  }
  signal.throwIfAborted();
  return null;
}

// Runs a plan with a compose file or a client's command on one commit. Their paths start at the
// working directory, and threads share ours. So each run is a process in the commit's checkout.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { scratchFolder } from "../../../cluster/index.js";
import { exitCodes, writeJson, type Plan } from "../../../run/index.js";
import { batch } from "../../batch/batch.js";
import type { Look } from "./bisect.js";
import { lenientFloors } from "./other-seeds.js";

export interface Checkout {
  /** The working directory of the runs. */
  readonly cwd: string;
  /** The paths of the plan that differ in this checkout. */
  readonly paths: Partial<Pick<Plan, "system" | "compose">>;
}

/** Each seed keeps the recorded schedule of faults. Resolves with the reason if the commit cannot run the plan. */
export async function runSeedsIn(
  { cwd, paths }: Checkout,
  { plan, program, signal }: { readonly plan: Plan; readonly program: string; readonly signal: AbortSignal },
  look: Look,
): Promise<string | null> {
  const folder = scratchFolder("bisect");
  const [planFile, store] = [join(folder, "plan.json"), join(folder, "store")];
  const orders = function* () {
    for (const seed of look.seeds) {
      const words = ["--plan", planFile, "--allow-code", "--seed", String(seed ?? plan.seed), "--results", store];
      yield { seed, cwd, words };
    }
  };
  try {
    writeJson(planFile, { ...plan, ...paths, floors: lenientFloors, on_violation: "end" });
    for await (const [{ seed }, run] of batch(orders(), { workers: 1, program, signal })) {
      rmSync(store, { recursive: true, force: true });
      if (run.exit_code === exitCodes.usage) return run.summary;
      if (look.isDecidedBy({ ...run, seed })) break;
    }
    signal.throwIfAborted();
    return null;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

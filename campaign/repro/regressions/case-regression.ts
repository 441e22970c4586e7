// A regression that is a case of a program's hunt. It needs no known-bad build, so a user can add it
// before or after the fix.
import { buildOf, loadBuild, simulateAndJudge, sourceOf } from "../../../plan/index.js";
import { withGuard } from "../../batch/guard.js";
import { notRepeatable } from "../../hunt/hunt.js";
import { withSource, type ReplayFile } from "../replay-file.js";
import { retryCase } from "../variations.js";
import { header, processorMsSince, type MadeRegression } from "./regressions.js";
import { reasonOf, type Outcome } from "./check.js";

export async function performCase(replay: ReplayFile): Promise<Outcome> {
  const system = await loadBuild(buildOf(replay.plan), replay.plan.on);
  const plan = { ...replay.plan, build: system.buildHash };
  const retried = await withGuard((tryRun) => retryCase({ ...replay, plan }, tryRun));
  if (retried.kind !== "violated") return retried;
  const good = await simulateAndJudge(retried.plan, system);
  const [violation] = good.verdict.violations;
  if (violation === undefined) throw notRepeatable(retried.plan);
  return { kind: "violated", violation, good };
}

/** Throws UsageError, or SystemFailed if the program cannot run. `notes` say what it does with the case now. */
export async function makeCase(given: ReplayFile): Promise<MadeRegression & { notes: string[] }> {
  // An absolute path would work on one machine only.
  const replay = withSource(given, sourceOf(given.plan).relocate(process.cwd()));
  const cpu = process.cpuUsage();
  const outcome = await performCase(replay);
  const about = { title: replay.summary, classes: [...replay.classes], took_ms: processorMsSince(cpu) };
  const now = outcome.kind === "violated" ? "it still fails, so minos ci is red until you fix it" : reasonOf(outcome);
  return {
    file: { ...header, kind: "case", ...about },
    run: replay,
    notes: [`it runs ${sourceOf(replay.plan).name}`, now],
  };
}

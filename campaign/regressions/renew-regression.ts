// Renews a regression that no longer detects its bug, by hunting the known-bad build again.
import { UsageError } from "../../run/exit-code.js";
import type { Plan } from "../../run/plan.js";
import { classesOf, type RunSummary } from "../batch/run-summary.js";
import { loadOf, usualLoad } from "../hunt/hunt-plan.js";
import { shrink } from "../hunt/shrink.js";
import { withKnownBad, type BuildChoice } from "../../plan/planted-bugs.js";
import { deterministicOf, systemNamed } from "../../plan/systems.js";
import { knownBadIn, writeRegression, type RegressionFile, type ScheduleRegression } from "./regressions.js";
import { makeSchedule, performSchedule } from "./schedule-regression.js";
import { mostSeeds, simulatedSeeds } from "./seed-trials.js";
import { seconds } from "./trial.js";

interface RenewOptions {
  readonly huntMs: number;
  readonly shrinkMs: number;
  readonly signal: AbortSignal;
  readonly onProgress: (doing: string) => void;
}

/** Why the regression needs renewal, or null. A violation needs a fix of the system instead. */
export async function whyRenew(regression: ScheduleRegression): Promise<string | null> {
  const outcome = await performSchedule(regression);
  return outcome.kind === "ineffective" ? outcome.why : null;
}

/** Renews a regression. Throws UsageError if the bug is not found, or the current build fails. */
export async function renewRegression(regression: ScheduleRegression, options: RenewOptions): Promise<RegressionFile> {
  const { name, folder, replay, known_bad: stored, title } = regression;
  const { huntMs, shrinkMs, signal, onProgress } = options;
  const knownBad = knownBadIn(regression);
  const bad = withKnownBad<BuildChoice>({ system: replay.plan.system }, knownBad);
  const system = await systemNamed(bad.system, bad);
  const deterministic = await deterministicOf(system);
  const base = { system, deterministic, ...usualLoad, ...loadOf(replay.plan), settings: bad.settings };
  let found: { readonly plan: Plan; readonly run: RunSummary } | undefined;
  for await (const ended of simulatedSeeds(base, { first: replay.plan.seed + 1, count: mostSeeds }, huntMs, signal)) {
    onProgress(`${name}: ${ended.runs} runs`);
    if (ended.run.valid !== false) continue;
    found = ended;
    break;
  }
  if (found === undefined)
    throw new UsageError(`${name}: ${stored} is not convicted in ${seconds(huntMs)}`, "give it more --search-time");
  const { plan } = found;
  const shrunk = await shrink({
    plan,
    system,
    deterministic,
    classes: classesOf(found.run),
    limitMs: shrinkMs,
    onProgress: ({ tried }) => onProgress(`${name}: seed ${plan.seed} shows it; made smaller in ${tried} tries`),
  });
  const small = { ...(shrunk?.hunted.plan ?? plan), system: replay.plan.system };
  const made = await makeSchedule(`seed ${plan.seed}`, small, { knownBad, stored });
  const file = { ...made.file, title };
  writeRegression(folder, { ...made, file });
  return file;
}

// Renews a regression that no longer detects its bug, by hunting the known-bad build again.
import { UsageError } from "../../../run/index.js";
import { loadOf, defaultLoad } from "../../hunt/hunt-plan.js";
import { huntIn } from "../../hunt/hunt.js";
import { shrinkSimulation } from "../shrink/shrink-simulation.js";
import { deterministicOf, systemNamed, withKnownBad, type BuildChoice } from "../../../plan/index.js";
import { knownBadIn, writeRegression, type RegressionFile, type ScheduleRegression } from "./regressions.js";
import { makeSchedule, performSchedule } from "./schedule-regression.js";
import { findViolation, maxSeeds, shrinkMs } from "./seed-checks.js";
import { seconds } from "./check.js";

interface RenewOptions {
  readonly huntMs: number;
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
  const { huntMs, signal, onProgress } = options;
  const knownBad = knownBadIn(regression);
  const bad = withKnownBad<BuildChoice>({ system: replay.plan.system }, knownBad);
  const system = await systemNamed(bad.system, bad);
  const deterministic = await deterministicOf(system);
  const base = { system, deterministic, ...defaultLoad, ...loadOf(replay.plan), settings: bad.settings };
  const seeds = { first: replay.plan.seed + 1, count: maxSeeds };
  let runs = 0;
  const found = await findViolation(huntIn(base), seeds, huntMs, signal, () => onProgress(`${name}: ${++runs} runs`));
  if (found === null)
    throw new UsageError(`${name}: ${stored} is not detected in ${seconds(huntMs)}`, "give it more --search-time");
  const { plan } = found;
  const shrunk = await shrinkSimulation({
    ...found,
    limitMs: shrinkMs,
    onProgress: ({ tried }) => onProgress(`${name}: seed ${plan.seed} shows it; made smaller in ${tried} tries`),
  });
  const small = { ...(shrunk?.hunted.plan ?? plan), system: replay.plan.system };
  const made = await makeSchedule(`seed ${plan.seed}`, small, knownBad);
  const file = { ...made.file, known_bad: stored, title };
  writeRegression(folder, { ...made, file });
  return file;
}

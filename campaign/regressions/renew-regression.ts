// Renews a regression that no longer detects its bug, by hunting the known-bad build again.
import { availableParallelism } from "node:os";
import { UsageError } from "../../run/exit-code.js";
import { hunt } from "../hunt/hunt.js";
import { huntPlan, loadOf, usualLoad } from "../hunt/hunt-plan.js";
import { shrink } from "../hunt/shrink.js";
import { withKnownBad, type BuildChoice } from "../../plan/planted-bugs.js";
import { deterministicOf, systemNamed } from "../../plan/systems.js";
import { knownBadIn, writeRegression, type RegressionFile, type ScheduleRegression } from "./regressions.js";
import { makeSchedule, performSchedule } from "./schedule-regression.js";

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
  const load = { ...usualLoad, ...loadOf(replay.plan), settings: bad.settings };
  const report = await hunt({
    system: bad.system,
    ...load,
    firstSeed: replay.plan.seed + 1,
    seeds: null,
    limitMs: huntMs,
    threads: availableParallelism(),
    keepGoing: false,
    signal,
    onResult: (_, { runs }) => onProgress(`${name}: ${runs} runs`),
  });
  const [found] = report.violated;
  if (found === undefined)
    throw new UsageError(
      `${name}: ${stored} is not convicted in ${report.runs} simulated runs`,
      "give it more --search-time",
    );
  const deterministic = await deterministicOf(system);
  const plan = huntPlan(found.seed, { system, deterministic, ...load });
  const { classes } = found;
  const shrunk = await shrink({
    plan,
    system,
    deterministic,
    classes,
    limitMs: shrinkMs,
    onProgress: ({ tried }) => onProgress(`${name}: seed ${found.seed} shows it; made smaller in ${tried} tries`),
  });
  const small = { ...(shrunk?.hunted.plan ?? plan), system: replay.plan.system };
  const made = await makeSchedule(`seed ${found.seed}`, small, { knownBad, stored });
  const file = { ...made.file, title };
  writeRegression(folder, { ...made, file });
  return file;
}

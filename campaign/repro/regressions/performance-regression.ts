// The regression of the kind `performance`: operations must not get more costly, in messages, disk writes or time.
//
// Each check measures two builds: the current one, and a known-bad one that is slow. The result of measuring a build is
// its figure, such as its messages per operation. The current figure is compared with the baseline, which is the figure
// at the time when the regression was created. An increase within the noise band passes, one of twice the band is a
// violation, and one in between is inconclusive. The known-bad build must still count as slower than the baseline.
// Otherwise the regression could no longer detect such a slowdown.
//
// Times on real clusters depend on the machine. So there the figure is the ratio of the two builds, which run in
// turns, so that other load on the machine affects both.
import { basename, join } from "node:path";
import { UsageError } from "../../../common/index.js";
import { readJson, type Plan } from "../../../run/index.js";
import type { CiContext } from "./cluster-runs.js";
import { figureOf, measures, type MeasuredRun, type MeasureName } from "./measures.js";
import {
  formatFields,
  knownBadBuildOf,
  performanceSchema,
  processorMsSince,
  readRegressionFile,
  type RegressionKind,
  type PerformanceRegression,
} from "./regressions.js";
import { reasonOf, type Outcome } from "./check.js";
import { modeOf } from "../../modes.js";

export const performanceKind: RegressionKind<PerformanceRegression> = {
  name: "performance",
  read: (location) => readRegressionFile(performanceSchema, location),
  requirementsOf: ({ known_bad: knownBad, band }) => [
    { label: "known bad", text: `${knownBad}: slower; more than ${band * 100} % counts as a regression` },
  ],
  perform: performPerformance,
};

/** How a figure compares with the baseline: `inside` the noise band, `slower` by twice the band, or `between` those. */
export type Change = "inside" | "between" | "slower";

/** `band` is the relative increase that counts as noise, such as 0.05. */
export function changeOf(figure: number, baseline: number, band: number): Change {
  const increase = figure / baseline - 1;
  if (increase <= band) return "inside";
  return increase >= 2 * band ? "slower" : "between";
}

/** The figures of the current and of the known-bad build, in the baseline's unit. */
interface Figures {
  readonly now: number;
  readonly bad: number;
}

/** What to run in order to compare the current build with the known-bad one. */
interface Comparison {
  readonly measure: MeasureName;
  readonly seeds: readonly number[];
  readonly plan: Plan;
  readonly planFile: string;
  readonly knownBad: string;
}

/** Measures both builds. Returns an outcome instead if a run gives no figure. */
async function figuresOf(comparison: Comparison, context: CiContext): Promise<Figures | Outcome> {
  const { plan, planFile, measure, seeds, knownBad } = comparison;
  const { meter } = modeOf(plan);
  const currentRuns: MeasuredRun[] = [];
  const knownBadRuns: MeasuredRun[] = [];
  // Alternate the builds, so that other load affects both.
  for (const seed of seeds) {
    // Null stands for the current build.
    for (const build of [null, knownBad]) {
      const run = await meter.measure({ plan, planFile, seed, knownBad: build }, context);
      // Only an `Outcome` has a `kind`. It means that the run gave no figure.
      if ("kind" in run) return build === null ? run : outcomeOfKnownBad(run, build);
      const runsOfBuild = build === null ? currentRuns : knownBadRuns;
      runsOfBuild.push(run);
    }
  }

  const costNow = figureOf(measure, currentRuns);
  const costBad = figureOf(measure, knownBadRuns);
  if (costNow === null || costBad === null)
    return { kind: "undecided", why: "no operation was answered that could be measured" };
  // Real times depend on the machine, so both figures are divided by that of the known-bad build.
  return meter.isExact ? { now: costNow, bad: costBad } : { now: costNow / costBad, bad: 1 };
}

/** A failure of the known-bad build says nothing about the current one. It only keeps the regression from working. */
function outcomeOfKnownBad(outcome: Outcome, knownBad: string): Outcome {
  const kind = outcome.kind === "starved" ? "starved" : "ineffective";
  return { kind, why: `the known-bad build ${knownBad}: ${reasonOf(outcome)}` };
}

/** Measures both builds, and compares them with the regression's baseline. */
export async function performPerformance(regression: PerformanceRegression, context: CiContext): Promise<Outcome> {
  const { folder, measure, seeds, baseline, band } = regression;
  const planFile = join(folder, "plan.json");
  const plan = readJson(planFile) as Plan;
  const compared = { measure, seeds, plan, planFile, knownBad: knownBadBuildOf(regression) };
  const figures = await figuresOf(compared, context);
  if ("kind" in figures) return figures;

  const { now, bad } = figures;
  const currentText = formatFigure(now, plan, measure);
  const baselineText = formatFigure(baseline, plan, measure);
  const comparison = `${currentText}, and was ${baselineText}: ${percent(now / baseline - 1)}`;

  const change = changeOf(now, baseline, band);
  if (change === "slower")
    return {
      kind: "violated",
      violation: { class: "slower", fingerprint: `slower/${measure}`, message: `It is ${comparison}.` },
      remarks: [`the band is ${percent(band)}, and ${percent(2 * band)} or more is slower`],
      runs: seeds.length,
    };
  if (change === "between")
    return {
      kind: "undecided",
      why: `${comparison}; between ${percent(band)} and ${percent(2 * band)} the result is inconclusive`,
    };
  if (changeOf(bad, baseline, band) !== "slower")
    return {
      kind: "ineffective",
      why: `its known-bad build ${regression.known_bad} is not slower any more: ${formatFigure(bad, plan, measure)}`,
    };
  return { kind: "passed", why: comparison, runs: seeds.length };
}

/** Formats a relative change with its sign, as in `+12.5 %`. */
function percent(share: number): string {
  const plus = share > 0 ? "+" : "";
  return `${plus}${(share * 100).toFixed(1)} %`;
}

const formatFigure = (figure: number, plan: Plan, measure: MeasureName): string =>
  modeOf(plan).meter.isExact
    ? `${figure.toFixed(2)} ${measures[measure].unit}`
    : `${figure.toFixed(2)} times what the slow build takes`;

/** A figure is the mean over this many seeds, which evens out some of the noise. */
const seedCount = 5;

/**
 * Creates a performance regression from the run at the path `from`. Throws UsageError if it would not detect its bug.
 */
export async function createPerformanceRegression(
  from: string,
  comparison: Omit<Comparison, "seeds">,
  context: CiContext,
): Promise<Omit<PerformanceRegression, "name" | "folder">> {
  const { plan, knownBad, measure } = comparison;
  const { band, isExact } = modeOf(plan).meter;
  const seeds = Array.from({ length: seedCount }, (_, offset) => plan.seed + offset);

  const cpu = process.cpuUsage();
  const beganMs = performance.now();
  const figures = await figuresOf({ ...comparison, seeds }, context);
  const tookMs = isExact ? processorMsSince(cpu) : Math.ceil(performance.now() - beganMs);
  if ("kind" in figures) throw new UsageError(`the performance of ${from} could not be measured: ${reasonOf(figures)}`);

  const { now, bad } = figures;
  const currentText = formatFigure(now, plan, measure);
  const knownBadText = formatFigure(bad, plan, measure);
  if (changeOf(bad, now, band) !== "slower")
    throw new UsageError(
      `the known-bad build ${knownBad} is not clearly slower: it measures ${knownBadText}, and the current build ${currentText}`,
      `the difference must be at least ${percent(2 * band)}, or the regression could not tell it from noise`,
    );
  return {
    ...formatFields,
    kind: "performance",
    title: `An operation takes ${currentText}, and with ${basename(knownBad)} ${knownBadText}.`,
    took_ms: tookMs,
    measure,
    baseline: Number(now.toPrecision(5)),
    band,
    seeds,
    known_bad: knownBad,
  };
}

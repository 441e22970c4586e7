// A regression that is a short campaign on a real cluster. All runs of the current build must be
// valid. Real runs depend on chance, so the known-bad build must fail only once.
import { join } from "node:path";
import { UsageError } from "../../../run/index.js";
import { classesOf } from "../../batch/run-summary.js";
import { runOnCluster, type CiSurroundings, type ClusterRun } from "./cluster-runs.js";
import { knownBadIn, type CampaignRegression, type RegressionFile } from "./regressions.js";
import { reasonOf, type Outcome } from "./trial.js";

export async function performCampaignRegression(
  regression: CampaignRegression,
  surroundings: CiSurroundings,
): Promise<Outcome> {
  const { folder, seeds, known_bad: name, classes } = regression;
  const planFile = join(folder, "plan.json");
  const now: Outcome[] = [];
  for (const seed of seeds) now.push((await runOnCluster({ planFile, seed, knownBad: null }, surroundings)).outcome);
  const current = outcomeOfCurrent(now);
  if (current !== null) return current;
  const bad: Outcome[] = [];
  for (const seed of seeds) {
    const ended = await runOnCluster({ planFile, seed, knownBad: knownBadIn(regression) }, surroundings);
    bad.push(ended.outcome);
    if (classesOf(ended.run).some((one) => classes.includes(one)))
      return { kind: "held", why: `${name} is still convicted, in run ${bad.length}`, runs: now.length };
  }
  const starved = bad.find(({ kind }) => kind === "starved");
  if (starved !== undefined)
    return { kind: "starved", why: `its known-bad build ${name} had no time to show anything: ${reasonOf(starved)}` };
  const shown = bad.map((outcome) => (outcome.kind === "violated" ? outcome.violation.class : reasonOf(outcome)));
  return {
    kind: "ineffective",
    why: `its known-bad build ${name} is not convicted of ${classes.join(" or ")} in ${bad.length} runs: ${shown.join(", ")}`,
  };
}

/** Combines the outcomes of the current build; null if every run was valid. */
export function outcomeOfCurrent(ended: readonly Outcome[]): Outcome | null {
  const all = ended.length;
  const violated = ended.filter((outcome) => outcome.kind === "violated");
  const [first] = violated;
  if (first !== undefined)
    return { ...first, remarks: [`in ${violated.length} of ${all} runs on a real cluster`], runs: all };
  const crashed = ended.find(({ kind }) => kind === "crashed");
  if (crashed !== undefined) return crashed;
  const open = ended.filter(({ kind }) => kind !== "held");
  const [one] = open;
  if (one === undefined) return null;
  const kind = open.every((outcome) => outcome.kind === "starved") ? "starved" : "undecided";
  return { kind, why: `${open.length} of ${all} runs: ${reasonOf(one)}`, share: open.length / all, runs: all };
}

/** A known-bad build must fail in two of three runs, or the regression would be flaky. */
const tries = 3;
const leastConvicted = 2;

/** Creates a campaign regression. Throws UsageError if it would not detect its bug. */
export async function makeCampaign(
  from: string,
  { seed: first, ...run }: ClusterRun & { readonly knownBad: string },
  surroundings: CiSurroundings,
): Promise<RegressionFile> {
  const { knownBad } = run;
  const seeds = Array.from({ length: tries }, (_, place) => first + place);
  const beganMs = performance.now();
  const classes = new Set<string>();
  let convicted = 0;
  let title = "";
  for (const seed of seeds) {
    const now = await runOnCluster({ ...run, seed, knownBad: null }, surroundings);
    if (now.outcome.kind !== "held") throw new UsageError(...whyCurrentFails(from, now.outcome));
    const { outcome, run: ended } = await runOnCluster({ ...run, seed }, surroundings);
    if (outcome.kind !== "violated") continue;
    convicted += 1;
    title ||= outcome.violation.sentence;
    for (const one of classesOf(ended)) classes.add(one);
  }
  const tookMs = Math.ceil(performance.now() - beganMs);
  if (convicted < leastConvicted)
    throw new UsageError(
      `${knownBad} is convicted in ${convicted} of ${tries} runs like ${from}: too rarely to be relied on`,
      "find the bug in simulation, where it comes every time: minos hunt, then minos ci add",
    );
  return {
    format: "minos-regression",
    version: 1,
    kind: "campaign",
    title,
    took_ms: tookMs,
    known_bad: knownBad,
    classes: [...classes],
    seeds,
  };
}

function whyCurrentFails(from: string, outcome: Outcome): [string, string] {
  return [
    `the system does not pass ${from}: ${reasonOf(outcome)}`,
    outcome.kind === "violated"
      ? `fix it first: a regression shows that a bug has not come back; the report: ${outcome.report ?? "none"}`
      : "a run that leaves the system without a verdict shows nothing",
  ];
}

// The regressions of finds that a run has confirmed by its own experiments (checker/common/experiment.ts).
//
// Such a regression repeats its experiment on fresh subjects. Those are independent of each other, so all regressions of one
// system share a run, with its boot and its wait, and each gets its own verdict from it.
import { join } from "node:path";
import * as v from "valibot";
import { describeMeasured } from "../../../checker/index.js";
import { formatDuration } from "../../../common/index.js";
import type { JsonValue } from "../../../history/index.js";
import { bugFields, type Plan } from "../../../run/index.js";
import type { ExperimentKind } from "../../extension.js";
import type { Row } from "../../results/results.js";
import { readRepro } from "../repro.js";
import type { Outcome } from "./check.js";
import type { CiContext } from "./cluster-runs.js";
import { repeatExperiments } from "./repeat-experiments.js";
import {
  commandOfRegression,
  knownBadBuildOf,
  readRegressionFile,
  regressionFields,
  type RegressionKind,
  type RegressionLocation,
  type SharedRun,
} from "./regressions.js";

const { common, withKnownBad, integerFrom } = regressionFields;

const schema = v.object({
  ...common,
  known_bad: v.exactOptional(withKnownBad.known_bad),
  kind: v.string(),
  ...bugFields,
  parked: v.exactOptional(v.boolean()),
  /** The experiment in words. Minos reads only `design`. */
  steps: v.array(v.string()),
  design: v.custom<JsonValue>((value) => value !== undefined),
  measured: v.object({ failures: integerFrom(1), trials: integerFrom(1) }),
});

export type ExperimentFile = v.InferOutput<typeof schema>;
export type ExperimentRegression = ExperimentFile & RegressionLocation;

export const readExperimentRegression = (location: RegressionLocation): ExperimentRegression =>
  readRegressionFile(schema, location);

export function regressionKindOf(kind: ExperimentKind): RegressionKind<ExperimentRegression> {
  return {
    name: kind.name,
    read: readExperimentRegression,
    requirementsOf: (regression) => requirementsOf(regression, kind),
    perform: (regression, context) => sharedRunOf(kind, [regression]).outcomeOf(regression, context),
    ...(kind.repeatsAlone !== true && {
      sharing: { keyOf: ({ folder }) => setUpOf(readRepro(folder).plan), runOf: (all) => sharedRunOf(kind, all) },
    }),
  };
}

function requirementsOf(regression: ExperimentRegression, { repeatsAlone }: ExperimentKind): readonly Row[] {
  const { steps, site, classes, parked, took_ms: tookMs } = regression;
  const meanwhile =
    parked === true
      ? "it is parked, so minos ci and hunts accept this failure, and minos ci is red once it has gone"
      : "until it is fixed, minos ci is red";
  const run = repeatsAlone === true ? `a run of about ${formatDuration(tookMs)}` : "one run with all such regressions";

  return [
    ...steps.map((text, index) => ({ label: `step ${index + 1}`, text })),
    { label: "fails in", text: `${describeMeasured(regression)}; ${meanwhile}` },
    ...(parked === true ? [{ label: "excuses", text: `each ${classes.join(" or ")} ${site ?? ""}` }] : []),
    { label: "a fix needs", text: `these steps to take effect without the failure, in ${run}` },
  ];
}

/** A text that is equal for the plans which start the same cluster and the same clients. */
function setUpOf(plan: Plan): string {
  const { seed: _seed, nemesis: _faults, time_limit_ms: _length, build: _build, ...rest } = plan;
  const { requirements: _requirements, requirements_not_asked: _waived, ...setUp } = rest;
  return JSON.stringify(Object.entries(setUp).toSorted(([first], [second]) => first.localeCompare(second)));
}

function sharedRunOf(
  kind: ExperimentKind,
  regressions: readonly ExperimentRegression[],
): SharedRun<ExperimentRegression> {
  let outcomes: Promise<readonly Outcome[]> | undefined;

  return {
    get hasBegun() {
      return outcomes !== undefined;
    },
    async outcomeOf(regression, context) {
      const { plan } = readRepro(regression.folder);
      outcomes ??= repeatExperiments({ kind, plan, experiments: regressions, knownBad: null }, context);
      const outcome = (await outcomes)[regressions.indexOf(regression)] ?? { kind: "skipped", why: "interrupted" };

      if (outcome.kind === "violated") return asViolated(regression, outcome);
      if (outcome.kind !== "passed") return outcome;
      if (regression.parked === true) return asFixed(regression, outcome);
      return withKnownBadBuild(regression, outcome, { kind, plan }, context);
    },
  };
}

function asViolated(
  { folder, parked }: ExperimentRegression,
  outcome: Extract<Outcome, { kind: "violated" }>,
): Outcome {
  if (parked === true && outcome.isOtherBug !== true)
    return { kind: "parked", why: "it still fails as expected", ...reportOf(outcome) };
  return { ...outcome, again: commandOfRegression(folder, { withOthers: outcome.isOtherBug === true }) };
}

const reportOf = ({ report }: Outcome) => (report === undefined ? {} : { report });

function asFixed({ folder }: ExperimentRegression, passed: Extract<Outcome, { kind: "passed" }>): Outcome {
  const advice = `remove "parked" from ${join(folder, "regression.json")}, so that this regression keeps it fixed`;
  return { kind: "fixed", why: `the parked bug has not shown: ${passed.why}; ${advice}`, ...reportOf(passed) };
}

/** A regression that has passed must still fail on its known-bad build, if it has one. */
async function withKnownBadBuild(
  regression: ExperimentRegression,
  passed: Extract<Outcome, { kind: "passed" }>,
  { kind, plan }: { readonly kind: ExperimentKind; readonly plan: Plan },
  context: CiContext,
): Promise<Outcome> {
  const { folder, known_bad: name } = regression;
  if (name === undefined) return passed;

  const knownBad = knownBadBuildOf({ folder, known_bad: name });
  const [outcome] = await repeatExperiments({ kind, plan, experiments: [regression], knownBad }, context);
  if (outcome?.kind === "violated" && outcome.isOtherBug !== true)
    return { ...passed, why: `${passed.why}; ${name} still fails` };

  if (outcome === undefined || outcome.kind === "passed" || outcome.kind === "violated")
    return { kind: "ineffective", why: `its known-bad build ${name} has no ${regression.classes.join(" or ")}` };
  return { ...outcome, why: `with its known-bad build ${name}: ${outcome.why}` };
}

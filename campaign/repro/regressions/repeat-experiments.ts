// Repeats experiments in one run, and gives each its own outcome. `minos ci` and `minos replay` both do that.
//
// An experiment passes only if it was carried out and nothing has failed, in a run that has a verdict. A violation that belongs to no
// experiment must not get lost, but it must not hide a fix either. So it fails the others only if no experiment has made the command red.
import type { Experiment } from "../../../checker/index.js";
import { plural } from "../../../common/index.js";
import type { Plan } from "../../../run/index.js";
import type { SeenViolation } from "../../batch/run-summary.js";
import type { ExperimentKind, ExperimentOutcome } from "../../extension.js";
import { withPlanFile } from "../trials/repeater.js";
import type { Outcome } from "./check.js";
import { runOnCluster, type CiContext, type ClusterResult } from "./cluster-runs.js";

export interface RepeatedExperiment extends Pick<Experiment, "design"> {
  /** The classes of the violations that are its bug. */
  readonly classes: readonly string[];
  /** Whether its failure is expected, and so makes no command red. */
  readonly parked?: boolean;
}

export interface ExperimentsToRepeat {
  readonly kind: ExperimentKind;
  /** The plan of any run on their system. */
  readonly plan: Plan;
  readonly experiments: readonly RepeatedExperiment[];
  readonly knownBad: string | null;
}

/** An experiment that has come to no verdict, as on a busy machine, gets so many runs at most. */
const maxRuns = 2;

const lacksVerdict = ({ kind }: Outcome): boolean =>
  kind === "undecided" || kind === "starved" || kind === "ineffective";

/** The outcomes of the experiments, in their order. */
export async function repeatExperiments(input: ExperimentsToRepeat, context: CiContext): Promise<readonly Outcome[]> {
  const { kind, plan, experiments, knownBad } = input;
  const outcomes = new Map<RepeatedExperiment, Outcome>();
  let open = experiments;

  for (let runs = 0; runs < maxRuns && open.length > 0 && !context.signal.aborted; runs += 1) {
    context.onProgress?.(`repeating ${plural(open.length, "experiment")} in one cluster`);
    const designs = open.map(({ design }) => design);
    const run = await withPlanFile(kind.planToRepeat(plan, designs), (planFile) =>
      runOnCluster({ planFile, knownBad }, context),
    );

    const ofRun = outcomesIn(run, kind, open);
    for (const [experiment, outcome] of ofRun) outcomes.set(experiment, outcome);
    open = [...ofRun].flatMap(([experiment, outcome]) => (lacksVerdict(outcome) ? experiment : []));
  }
  return experiments.map((experiment) => outcomes.get(experiment) ?? { kind: "skipped", why: "interrupted" });
}

export function outcomesIn(
  run: ClusterResult,
  kind: ExperimentKind,
  experiments: readonly RepeatedExperiment[],
): ReadonlyMap<RepeatedExperiment, Outcome> {
  const results = experiments.map((experiment) => ({ experiment, result: kind.outcomeOf(experiment.design, run) }));
  const failures = results.flatMap(({ experiment, result }) =>
    result.kind === "failed"
      ? { violation: result.violation, isExpected: experiment.parked === true && isOwn(experiment, result.violation) }
      : [],
  );

  const isAccountedFor = (violation: SeenViolation): boolean =>
    violation.known?.isAccepted === true ||
    failures.some(
      (failure) => failure.violation === violation || kind.explains?.(failure.violation, violation) === true,
    );
  const isRed = failures.some(({ isExpected }) => !isExpected);
  const stray = isRed ? undefined : run.violations?.find((violation) => !isAccountedFor(violation));

  return new Map(results.map(({ experiment, result }) => [experiment, outcomeOf(experiment, result, run, stray)]));
}

const isOwn = ({ classes }: RepeatedExperiment, violation: SeenViolation): boolean => classes.includes(violation.class);

function outcomeOf(
  experiment: RepeatedExperiment,
  result: ExperimentOutcome,
  run: ClusterResult,
  stray: SeenViolation | undefined,
): Outcome {
  const ofReport = run.report === undefined ? {} : { report: run.report };
  const ofRun = { ...ofReport, runs: 1 };
  if (stray !== undefined) return { kind: "violated", violation: stray, isOtherBug: true, ...ofRun };
  if (result.kind === "failed") {
    const { violation } = result;
    return { kind: "violated", violation, ...(!isOwn(experiment, violation) && { isOtherBug: true }), ...ofRun };
  }

  const { outcome } = run;
  const hasVerdict = outcome.kind === "passed" || outcome.kind === "violated";
  // A run whose experiments have all missed is unknown for that very reason, which only the experiment can name.
  if (!hasVerdict && !(result.kind === "missed" && outcome.kind === "undecided")) return { ...outcome, ...ofReport };
  return result.kind === "passed"
    ? { kind: "passed", why: result.why, ...ofRun }
    : { kind: "ineffective", why: result.why, ...ofReport };
}

// Confirms the wrong answer of an object as a small program, with two further runs:
//
//   the failed run   the calls of the wrong object, and the faults between them (suspects.ts)
//   a first run      replays and shrinks them, on hundreds of fresh objects in one cluster (shrink.ts)
//   a second run     repeats only the small program, in a fresh cluster. Its plan is that of the regression
//
// The second run shows that the program needs nothing that the other replays have left in their cluster.
import * as v from "valibot";
import type { ConfirmingRuns, ExperimentKind, Find, PlanFields, RunSummary } from "../../../campaign/index.js";
import { alwaysFails } from "../../../checker/index.js";
import type { JsonValue } from "../../../cluster/index.js";
import { orElse, plural } from "../../../common/index.js";
import type { HistoryEvent } from "../../../history/index.js";
import { plannedMsOf, type Trial } from "../../../nemesis/index.js";
import { parseContent } from "../../../plan/index.js";
import { noRequirements, readStoredHistory, runDirectoryAt, type Plan } from "../../../run/index.js";
import { programShrunk } from "../events.js";
import { checkerName } from "../violations.js";
import { maxSmallLength, only } from "./candidates.js";
import { faultsIn, isFault, kindName, programSchema, repeats, shrinking, stepsSchema } from "./steps.js";
import type { SmallProgram, Task } from "./steps.js";
import { suspectsOf, type Suspects } from "./suspects.js";
import { siteOf } from "./words.js";

/** The workload runs only to show when the system serves again. */
const maxRatePerS = 50;
/** The shortest load that a plan can have. */
const minTimeLimitMs = 1_000;

/** The plan of a run on the same system that does nothing but this task. */
function planOf(recorded: Plan, task: Task, trials: readonly unknown[], timeLimitMs: number): PlanFields {
  const {
    upgrade_to: _version,
    model_writes: _writes,
    on_violation: _end,
    requirements_not_asked: _waived,
    ...plan
  } = recorded;
  const { rate_per_s: ratePerS } = plan;

  return {
    ...plan,
    name: "shrink" in task ? "shrink-calls" : "program",
    rate_per_s: ratePerS === "max" ? maxRatePerS : Math.min(ratePerS, maxRatePerS),
    // Without a trial, nothing would end the load early, and the replays can go on after it.
    time_limit_ms: trials.length === 0 ? minTimeLimitMs : timeLimitMs,
    nemesis: { name: trials.length === 0 ? "none" : "listed", type: "trials", options: {}, trials },
    requirements: noRequirements,
    experiments: { [kindName]: task },
  };
}

/** The first trial of a run usually waits until the workload has written its keys, which no program needs. */
const withoutWarmUp = (trial: Trial): Trial => ({ ...trial, gap_ms: 0 });

function planToShrink(plan: Plan, { suspects, trials }: Suspects): PlanFields {
  const loop = { composition: "loop", times: shrinking.passes, faults: trials };
  return planOf(
    plan,
    { shrink: suspects },
    trials.length === 0 ? [] : [...trials.map(withoutWarmUp), loop],
    shrinking.timeLimitMs,
  );
}

function planToRepeat(plan: Plan, programs: readonly SmallProgram[]): PlanFields {
  const trialsOfPass = ({ steps, trials }: SmallProgram): readonly Trial[] =>
    faultsIn(steps).flatMap((name) => trials.filter(({ family }) => family === name));
  const trials = programs.flatMap((program) =>
    Array.from({ length: repeats.passes }, () => trialsOfPass(program)).flat(),
  );

  const timeLimitMs = trials.reduce((sum, trial) => sum + plannedMsOf(trial) + plan.recovery_bound_ms, 0);
  const required = trials.map((trial, index) => ({ ...(index === 0 ? withoutWarmUp(trial) : trial), required: true }));
  return planOf(plan, { repeat: programs }, required, Math.ceil(timeLimitMs));
}

const programOf = (design: JsonValue): SmallProgram => parseContent(programSchema, design, "the program of the model");

/** Empty if the history is gone or damaged. Its faults can still be shrunk then. */
const eventsOf = (folder: string): readonly HistoryEvent[] =>
  orElse([], () => readStoredHistory(runDirectoryAt(folder)).events ?? []);

const violationOf = (program: SmallProgram, run: RunSummary | null) =>
  run?.violations?.find(({ experiment, window }) => experiment?.kind === kindName && window?.site === siteOf(program));

/** The small programs that a run has left, each with the index of its suspect. */
function programsIn(run: RunSummary | null, { suspects, trials }: Suspects): ReadonlyMap<number, SmallProgram> {
  const shrunk =
    typeof run?.directory === "string" && run.valid === false ? programShrunk.in(eventsOf(run.directory)) : [];

  return new Map(
    shrunk.flatMap(({ detail: { suspect, steps: stored } }) => {
      const steps = v.parse(stepsSchema, stored);
      const model = suspects[suspect]?.model;
      return model === undefined || steps.length > maxSmallLength ? [] : [[suspect, { model, steps, trials }]];
    }),
  );
}

/** Shrinking never drops the last fault, and moves one to the front if its place does not matter. So it may be needless there. */
function variantsOf(program: SmallProgram): readonly SmallProgram[] {
  const { steps, trials } = program;
  const shorter = steps.slice(0, 1).some(isFault) ? [only(steps, (_, index) => index > 0)] : [];

  return [...shorter, steps].map((kept) => ({
    ...program,
    steps: kept,
    trials: trials.filter(({ family }) => faultsIn(kept).includes(family)),
  }));
}

async function confirm(find: Find, run: (plan: PlanFields) => Promise<RunSummary | null>): Promise<ConfirmingRuns> {
  const suspects = suspectsOf(find, eventsOf(find.folder));
  if (suspects === null) return { ofFind: null, others: [] };

  const runsBySite = new Map<string, RunSummary | null>();
  async function runThatConfirms(shrunk: SmallProgram): Promise<RunSummary | null> {
    for (const program of variantsOf(shrunk)) {
      const repeated = await run(planToRepeat(find.plan, [program]));
      const experiment = violationOf(program, repeated)?.experiment;
      if (experiment !== undefined && alwaysFails(experiment)) return repeated;
    }
    return null;
  }

  let ofFind: RunSummary | null = null;
  for (const [suspect, program] of programsIn(await run(planToShrink(find.plan, suspects)), suspects)) {
    const confirming = runsBySite.get(siteOf(program)) ?? (await runThatConfirms(program));
    runsBySite.set(siteOf(program), confirming);
    if (suspect === 0) ofFind = confirming;
  }
  return { ofFind, others: [...runsBySite.values()].flatMap((other) => (other === ofFind ? [] : (other ?? []))) };
}

export const experiments: ExperimentKind = {
  name: kindName,
  repeatsAlone: true,
  usualRunMs: 15_000,
  planToRepeat: (plan, designs) => planToRepeat(plan, designs.map(programOf)),

  outcomeOf(design, run) {
    const violation = violationOf(programOf(design), run);
    if (violation !== undefined) return { kind: "failed", violation };

    // The checker of such a run calls it valid only if each step of each replay has happened and was judged.
    if (run.valid !== true) return { kind: "missed", why: run.summary.replace(/\.$/, "") };
    return {
      kind: "passed",
      why: `${plural(repeats.passes * repeats.objects, "fresh object")} answered its program rightly`,
    };
  },

  confirmer: {
    task: "replay the calls of the wrong object on fresh ones",
    suits: (violation) => violation.checker === checkerName && violation.class === "wrong answer",
    confirm,
  },
};

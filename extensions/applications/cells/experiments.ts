// Tells hunts, regressions and replays how to repeat a cell, and which failures under a steady load a cell explains.
import type {
  Confirmer,
  ExperimentKind,
  ExperimentOutcome,
  PlanFields,
  RunSummary,
  SeenViolation,
} from "../../../campaign/index.js";
import { alwaysFails, confirmedAmong, failuresOf } from "../../../checker/index.js";
import { plural } from "../../../common/index.js";
import type { JsonValue } from "../../../history/index.js";
import { warmUpMs } from "../../../nemesis/index.js";
import { parseContent } from "../../../plan/index.js";
import { noRequirements, placesOfExperiment, showsAtOneOf, suspectedStepsOf, type Plan } from "../../../run/index.js";
import { modelName } from "../effects/explain.js";
import { keyOfCell, type Cell } from "./cell.js";
import type { ListedResult } from "./events.js";
import { canTakeCells, trialOfCells, type CellsFields } from "./families.js";
import { cellSchema } from "./fault.js";
import { experimentKind } from "./violations.js";

/** Listed cells end as soon as they are judged. They need this long only if a fix has changed the way, so that all steps of a service stand in. */
const maxRepeatMs = 600_000;
/** The cells around a few steps get this long, with their waits and repeats. A failure that none of them shows is shrunk afterwards. */
const maxTryMs = 100_000;

const cellOf = (design: JsonValue): Cell => parseContent(cellSchema, design, "the design of a cell") as Cell;

/** The plan of a run on the same application that does nothing but these cells. */
function planOf(recorded: Plan, fields: CellsFields): PlanFields {
  const { on_violation: _end, requirements_not_asked: _waived, speed: _speed, ...plan } = recorded;
  // A few ids cannot meet the minimums of a load, and each cell needs its own landed hit anyway.
  const limits = Object.entries(plan.requirements).filter(([name]) => name.startsWith("max_"));

  return {
    ...plan,
    name: "cells",
    time_limit_ms: fields.for_ms + warmUpMs,
    nemesis: { name: "matrix", type: "trials", options: { after_first_write: true }, trials: [trialOfCells(fields)] },
    requirements: { ...noRequirements, ...Object.fromEntries(limits) },
  };
}

function outcomeOf(design: JsonValue, run: RunSummary): ExperimentOutcome {
  const cell = cellOf(design);
  const listed = (run.reached?.experiments ?? []) as readonly ListedResult[];
  const result = listed.find((candidate) => keyOfCell(candidate.cell) === keyOfCell(cell));
  if (result === undefined || result.outcome === "not-tested")
    return {
      kind: "missed",
      why: `no hit has landed at the step of its cell or, if that is gone, at some of the steps of ${cell.hits[0]?.step.caller}`,
    };

  const hitIds = plural(result.landed, "id");
  if (result.outcome === "passed") {
    const how =
      result.is_widened === true
        ? "its step is gone, so Minos broke all steps of that service"
        : "its hits have landed";
    return { kind: "passed", why: `${how}, and none of ${hitIds} has failed` };
  }

  const violation = violationOf(result, run.violations ?? []);
  if (violation !== undefined) return { kind: "failed", violation };

  const [suspected] = failuresOf({ unknown: run.unknown ?? [] });
  return {
    kind: "missed",
    why: suspected?.message.replace(/\.$/, "") ?? `${result.failures} of ${hitIds} have failed`,
  };
}

/** A run lists one violation for all cells with one cause, so that of a cell is the one whose window has its step. */
function violationOf({ cell, symptom }: ListedResult, violations: readonly SeenViolation[]): SeenViolation | undefined {
  const alike = violations.filter((violation) => violation.class === symptom?.class);
  const kind = cell.hits.at(-1)?.step.kind ?? "";
  const atStep = alike.filter(({ window }) => window?.requests?.includes(kind) === true);
  const isOnRoute = ({ window }: SeenViolation): boolean => window?.step === symptom?.route;
  return atStep.find(isOnRoute) ?? atStep[0] ?? alike[0];
}

const explains = (confirmed: SeenViolation, violation: SeenViolation): boolean =>
  confirmed.class === violation.class && showsAtOneOf(placesOfExperiment(confirmed), violation);

const confirmer: Confirmer = {
  task: "break the steps at which the id has gone wrong, each for an id of its own",
  suits: (violation) => violation.checker === modelName && suspectedStepsOf(violation).length > 0,
  canTry: ({ limits }) => canTakeCells(limits),

  async confirm({ plan, violation }, run) {
    const around = violation === undefined ? [] : suspectedStepsOf(violation);
    const tried = await run(planOf(plan, { for_ms: maxTryMs, around }));
    const [found] = confirmedAmong(failuresOf(tried ?? {}));
    // Shrinking can make a regression of a failure that comes only now and then, which a cell cannot.
    if (tried === null || violation === undefined || found === undefined || !alwaysFails(found.experiment))
      return { ofFind: null, others: [] };
    return explains(found, violation) ? { ofFind: tried, others: [] } : { ofFind: null, others: [tried] };
  },
};

export const experiments: ExperimentKind = {
  name: experimentKind,
  planToRepeat: (plan, designs) => {
    const cells = new Map(designs.map(cellOf).map((cell) => [keyOfCell(cell), cell]));
    return planOf(plan, { for_ms: maxRepeatMs, cells: [...cells.values()] });
  },
  outcomeOf,
  explains,
  confirmer,
};

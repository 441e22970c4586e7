// The families that give a whole run to the cells.
import {
  single,
  survivesRestart,
  warmUpMs,
  type Family,
  type ScheduleLimits,
  type Sequence,
  type Trial,
  type TrialContext,
} from "../../../nemesis/index.js";
import type { Cell } from "./cell.js";

export interface CellsFields {
  readonly for_ms: number;
  readonly depth?: number;
  readonly around?: readonly string[];
  readonly cells?: readonly Cell[];
}

const sequenceOf = (fields: CellsFields): Sequence => single({ kind: "cells", target: { by: "all" }, ...fields });

/** The trial of a plan that repeats some cells. */
export const trialOfCells = (fields: CellsFields): Trial => ({
  family: "matrix",
  required: true,
  sequences: [sequenceOf(fields)],
});

export const canTakeCells = ({ callingLinks = [], workload, system }: ScheduleLimits): boolean =>
  callingLinks.length > 0 && workload?.awaitsEffects === true && survivesRestart(system, "kill");

const cellsUpTo =
  (depth: number) =>
  ({ limits, limits: { timeLimitMs } }: TrialContext): readonly Sequence[] =>
    canTakeCells(limits) ? [sequenceOf({ for_ms: Math.max(timeLimitMs - warmUpMs, timeLimitMs / 2), depth })] : [];

const traits = { weight: 1, fillsRun: true, endsRun: true, needsSteadyLoad: true, choosesTiers: true } as const;

/** The families that break the same steps as the matrix in the same ways, but for many ids at once. */
const standsFor = [
  "service-connections",
  "killed-callers",
  "outside-failures",
  "outside-outages",
  "refused-ids",
  "disturbed-webhooks",
];

export const familiesOfCells: readonly Family[] = [
  { name: "matrix", ...traits, precedesSearch: true, standsFor, draw: cellsUpTo(2) },
  { name: "first-depth", ...traits, draw: cellsUpTo(1) },
];

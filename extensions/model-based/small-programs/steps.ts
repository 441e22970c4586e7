// A *small program* is a few calls on one fresh object, with restarts or other faults between them, of which the last gets a wrong
// answer. This file has its form in plans and regressions, and what a plan can ask of a run.
import * as v from "valibot";
import type { JsonValue } from "../../../cluster/index.js";
import type { Trial } from "../../../nemesis/index.js";
import { parseContent } from "../../../plan/index.js";
import { differenceKinds, type DifferenceKind } from "../difference.js";
import type { Draw } from "../events.js";
import type { ObjectRequest } from "../model.js";

/** The name of the kind of experiment, and so of the kind of regression. */
export const kindName = "program";

export interface DrawnRequest extends ObjectRequest {
  /** Present if the input is drawn again for each object. Otherwise it is sent as it stands. */
  readonly draw?: Draw;
}

export interface Call extends DrawnRequest {
  readonly node: string;
  /** The read that a second client repeats while this write is under way. */
  readonly overlapping_read?: DrawnRequest;
  /** Set if the call is sent while the fault before it is still on. */
  readonly during_fault?: true;
}

export interface FaultStep {
  /** The family of the plan's trial that injects the fault. */
  readonly fault: string;
}

export type Step = Call | FaultStep;

export const isFault = (step: Step): step is FaultStep => "fault" in step;
export const isCall = (step: Step): step is Call => !isFault(step);
export const nameOf = (step: Step): string => (isFault(step) ? step.fault : step.function);
export const faultsIn = (steps: readonly Step[]): readonly string[] => steps.filter(isFault).map(nameOf);
export const hasOverlap = (step: Step): boolean => isCall(step) && step.overlapping_read !== undefined;

/** The plain restarts of all nodes: the family of the trial for each kind of fault. */
export const restartFamilies = {
  kill: "restart-by-kill",
  terminate: "orderly-restart",
  "power-cut": "restart-by-power-cut",
} as const;
export const isRestart = (family: string): boolean => Object.values<string>(restartFamilies).includes(family);

/** The design of an experiment (checker/common/experiment.ts). */
export interface SmallProgram {
  readonly model: string;
  readonly steps: readonly Step[];
  /** One trial for each fault that the steps name. */
  readonly trials: readonly Trial[];
}

/** A fault of a recorded run, among the calls of an object. */
export interface PlacedFault extends FaultStep {
  /** How many of the calls came before it, and how many more while it was on. */
  readonly calls_before: number;
  readonly calls_during: number;
}

/** An object that has given a wrong answer in a recorded run. */
export interface Suspect {
  readonly model: string;
  /** The last one got the wrong answer. */
  readonly calls: readonly Call[];
  /** The indexes of the calls that got no answer, and so may have had no effect. */
  readonly unanswered: readonly number[];
  readonly differences: readonly DifferenceKind[];
  /** The lists of faults that may explain the answer, with the plainest first. */
  readonly explanations: readonly (readonly PlacedFault[])[];
}

export type Task = { readonly shrink: readonly Suspect[] } | { readonly repeat: readonly SmallProgram[] };

const count = v.pipe(v.number(), v.safeInteger(), v.minValue(0));

const requestEntries = {
  function: v.string(),
  input: v.custom<JsonValue>((input) => input !== undefined),
  draw: v.exactOptional(
    v.strictObject({ random: v.pipe(v.array(count), v.length(4)), unique: count, audit_index: v.exactOptional(count) }),
  ),
};

const callSchema = v.strictObject({
  ...requestEntries,
  node: v.string(),
  overlapping_read: v.exactOptional(v.strictObject(requestEntries)),
  during_fault: v.exactOptional(v.literal(true)),
});

export const stepsSchema: v.GenericSchema<readonly Step[]> = v.pipe(
  v.custom<readonly Step[]>(Array.isArray, "expected a list"),
  v.array(
    v.lazy((step) => (v.is(v.object({ fault: v.string() }), step) ? v.object({ fault: v.string() }) : callSchema)),
  ),
  v.check((steps) => steps.slice(-1).some(isCall), "the last step must be a call"),
);

export const programSchema: v.GenericSchema<SmallProgram> = v.pipe(
  v.strictObject({
    model: v.string(),
    steps: stepsSchema,
    // The reader of the plan checks the rest of each trial.
    trials: v.array(v.custom<Trial>((trial) => v.is(v.object({ family: v.string() }), trial))),
  }),
  v.check(
    ({ steps, trials }) => faultsIn(steps).every((name) => trials.some(({ family }) => family === name)),
    "each fault of the steps needs a trial of that family",
  ),
);

const suspectSchema: v.GenericSchema<Suspect> = v.strictObject({
  model: v.string(),
  calls: v.pipe(v.array(callSchema), v.nonEmpty()),
  unanswered: v.array(count),
  differences: v.array(v.picklist(differenceKinds)),
  explanations: v.array(v.array(v.strictObject({ fault: v.string(), calls_before: count, calls_during: count }))),
});

/** Throws UsageError. */
export function parseTask(value: JsonValue): Task {
  const place = `"experiments.${kindName}" of the plan`;
  return v.is(v.object({ shrink: v.array(v.unknown()) }), value)
    ? parseContent(v.strictObject({ shrink: v.array(suspectSchema) }), value, place)
    : parseContent(v.strictObject({ repeat: v.pipe(v.array(programSchema), v.nonEmpty()) }), value, place);
}

/** Shrinking ends as soon as it is done, and at the latest after this time, or after so many faults of one family. */
export const shrinking = { timeLimitMs: 120_000, passes: 200 };

/** A small program is repeated in so many passes, each of which has its faults anew, and so many fresh objects. */
export const repeats = { passes: 3, objects: 2 };

/**
 * A read meets the middle of a write only by luck. So a replay with an overlap plays on this many fresh objects, and fails if any
 * of them does. Shrinking takes fewer, and so keeps only a program that a repeat can hardly miss.
 */
export const objectsPerRace = { whileShrinking: 16, inRepeat: 64 };

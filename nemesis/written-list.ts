// Turns the flat list of faults that a user writes into trials (`trial.ts`). This happens once, when the list is read.
//
// Faults become one trial if they overlap, have the same number in `trial`, or follow each other closely within a
// `series`. Any other fault is a trial by itself:
//
//   list     |-- partition --|        |- kill -|   |- kill -|        |-- pause --|
//                |- kill -|           `-- one series -------´
//   trials   1                        2                              3
//
// So a list gets the same checks as the trials of a preset, however it is spelt. An overlapping schedule keeps its
// faults in this flat form, because it never lets the system recover between them.
import * as v from "valibot";
import { itemAt } from "../history/index.js";
import { flag, name, number, optional, whole } from "./faults/fields.js";
import type { Fault } from "./faults/index.js";
import { lengthMsOf, sequenceFields, stepFields, type Parsed, type Sequence, type Step, type Trial } from "./trial.js";

/**
 * The fields that say when a fault of a list happens. Their order is that of replay files, whose hashes depend on it.
 */
export const listedFields = {
  at_ms: v.pipe(number(0), v.description("The start, in milliseconds since the load began.")),
  for_ms: stepFields.for_ms,
  glitch: optional(flag, "Allows a fault shorter than three operation timeouts."),
  paced: optional(
    flag,
    "It begins when the system has served after the fault before it in the list, but not before `at_ms`. All faults of a list are paced, or none.",
  ),
  quiet_before_ms: sequenceFields.quiet_before_ms,
  idle_ms: sequenceFields.idle_ms,
  droppable: optional(flag, "If all faults of a paced trial have this, the time limit may leave that trial out."),
  trial: optional(whole(1), "Consecutive faults with the same number form one [trial](#trials)."),
  family: optional(name, "The name by which the record and the verdict call the fault's trial."),
  background: optional(
    flag,
    "This fault begins with its trial, `for_ms` before the trial's other faults, and lasts until they have ended.",
  ),
  before_first: stepFields.before_first,
  series: stepFields.series,
  start_ms: optional(
    number(0),
    "Makes the paced faults of one series an exact sequence: each begins this long after the first, and `for_ms` counts from then.",
  ),
  when: stepFields.when,
  wait_ms: stepFields.wait_ms,
  until: stepFields.until,
  write_count: stepFields.write_count,
  linger_ms: stepFields.linger_ms,
  election_ms: sequenceFields.election_ms,
  stops_load: stepFields.stops_load,
};

/** A fault of a flat list, with the fields that say when it happens. */
export type ListedFault<F extends Fault = Fault> = F & Parsed<typeof listedFields>;

/** Whether a fault in the flat form is a step of an exact sequence. */
export const isExactStep = (fault: ListedFault): boolean => fault.start_ms !== undefined;

/** Whether a fault is on together with others, and so cannot wait for traffic or have its targets to itself. */
export const overlapsOthers = (fault: ListedFault): boolean => isExactStep(fault) || fault.background === true;

/** The planned end of a fault with a fixed time, in ms since the load began. */
export const endOf = (fault: ListedFault): number => fault.at_ms + lengthMsOf(fault);

/** The fault without the fields that belong to its sequence or its trial. */
export function stepOf(fault: ListedFault): Step {
  const entries = Object.entries(fault).filter(([field]) => field in stepFields || !(field in listedFields));
  return Object.fromEntries(entries) as Step;
}

/** Makes trials of a list that `problemsOfList` accepts. Faults with fixed times are sorted by their starts. */
export function trialsOfList(list: readonly ListedFault[]): readonly Trial[] {
  if (list.some(({ paced }) => paced === true)) return splitIntoTrials(list).map(pacedTrialOf);

  const sorted = list.toSorted((one, other) => one.at_ms - other.at_ms);
  return splitIntoTrials(sorted).map(fixedTrialOf);
}

/** A gap of this length has room for the checks, so it ends a trial even within a series. */
const maxGapInTrialMs = 2_000;

/** Splits a list, which is in the order of its starts, into the faults of each trial. */
export function splitIntoTrials(list: readonly ListedFault[]): readonly (readonly ListedFault[])[] {
  const lastIndexOfSeries = new Map(list.map(({ series }, index) => [series, index]));
  const trials: ListedFault[][] = [];
  /** Up to this index, the faults lie within a series of the current trial. */
  let tiedUntil = -1;
  /** The planned end of the faults so far. */
  let endMs = 0;

  for (const [index, fault] of list.entries()) {
    const overlaps = fault.paced !== true && fault.at_ms < endMs;
    const followsClosely = fault.paced === true ? isExactStep(fault) : fault.at_ms - endMs < maxGapInTrialMs;
    const continues =
      fault.trial === undefined ? index <= tiedUntil && followsClosely : fault.trial === list[index - 1]?.trial;
    if (!overlaps && !continues) trials.push([]);
    trials.at(-1)?.push(fault);

    if (fault.series !== undefined) tiedUntil = Math.max(tiedUntil, lastIndexOfSeries.get(fault.series) ?? index);
    endMs = Math.max(endMs, endOf(fault));
  }
  return trials;
}

/** The family of a trial whose faults name none. */
const defaultFamily = "listed";

function fixedTrialOf(faults: readonly ListedFault[]): Trial {
  const { family = defaultFamily, at_ms: atMs } = itemAt(faults, 0);
  return { family, at_ms: atMs, required: true, sequences: [sequenceOfList(faults)] };
}

/** The sequence in which faults with fixed times keep their distances. They must be in the order of their starts. */
export function sequenceOfList(faults: readonly ListedFault[]): Sequence {
  const { at_ms: atMs } = itemAt(faults, 0);
  const steps = faults.map((fault) => ({
    ...stepOf(fault),
    ...(fault.at_ms > atMs && { start_ms: fault.at_ms - atMs }),
  }));
  return { steps };
}

function pacedTrialOf(faults: readonly ListedFault[]): Trial {
  const { family = defaultFamily } = itemAt(faults, 0);
  const background = faults.filter((fault) => fault.background === true).map(stepOf);

  const sequences: ListedFault[][] = [];
  for (const fault of faults.filter((candidate) => candidate.background !== true)) {
    const previous = sequences.at(-1)?.at(-1);
    const continues =
      previous !== undefined && [previous, fault].every(isExactStep) && previous.series === fault.series;
    if (!continues) sequences.push([]);
    sequences.at(-1)?.push(fault);
  }

  return {
    family,
    ...(faults.some(({ droppable }) => droppable !== true) && { required: true }),
    ...(background.length > 0 && { background }),
    sequences: sequences.map(pacedSequenceOf),
  };
}

/** The first fault has the fields of the whole sequence. */
function pacedSequenceOf(faults: readonly ListedFault[]): Sequence {
  const first = itemAt(faults, 0);
  const { at_ms, quiet_before_ms, idle_ms } = first;
  const election_ms = faults.find((fault) => fault.election_ms !== undefined)?.election_ms;
  return {
    ...(isExactStep(first) && { exact: true }),
    ...(at_ms > 0 && { not_before_ms: at_ms }),
    ...(quiet_before_ms !== undefined && { quiet_before_ms }),
    ...(idle_ms !== undefined && { idle_ms }),
    ...(election_ms !== undefined && { election_ms }),
    steps: faults.map(stepOf),
  };
}

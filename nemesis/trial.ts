// The structure of a run's faults. Every run is a list of trials, whether a preset drew them or a user wrote them.
//
// A trial is a few faults, the recovery from them, and the checks of the result. It consists of sequences, and the
// system has to serve again after each of them. A sequence is one fault, or several that overlap or follow each other
// closely. Each of its faults, with its times, is a step. The trial's *background* is on during all its sequences.
//
//   background   |---------------------- a slow disk ----------------------|
//   sequence 1      |--- cut the leader's links ---|
//                        |--- pause the leader ---|   the system serves
//   sequence 2                                                  |- kill -|   the system serves, and is checked
//
// `draw/` draws trials, `written-list.ts` makes them from a flat list of faults, and `executors/trials.ts` carries them
// out. The fields are declared as schemas, from which their types, their parser and their JSON Schema follow.
import * as v from "valibot";
import { transitionKinds } from "../history/index.js";
import { flag, name, number, oneOf, optional, whole, type Frozen } from "./faults/fields.js";
import { builtInKinds, type Fault } from "./faults/index.js";

/** The type of an object with these fields. */
export type Parsed<E extends v.ObjectEntries> = Frozen<v.InferOutput<v.StrictObjectSchema<E, undefined>>>;

/** The fields that a step has besides those of its fault. */
export const stepFields = {
  for_ms: v.pipe(number(1), v.description("How long the fault lasts.")),
  before_first: optional(
    v.pipe(v.array(name), v.nonEmpty("expected at least one function")),
    "The load calls none of these functions until this fault has taken effect, so the fault [comes before their first success](#before-the-first-success). Only the first sequence of a run can have this field.",
  ),
  series: optional(
    name,
    "Faults with the same name here share their roles, and take the targets of the first unless they name their own.",
  ),
  start_ms: optional(number(0), "The step begins this long after the start of its sequence."),
  when: optional(
    oneOf(["new-leader", ...transitionKinds]),
    "The step also waits for a new leader, or until a [transition](#faults-inside-a-transition) of this kind begins.",
  ),
  wait_ms: optional(number(0), "The step begins this long after the event of `when`, or when the transition is over."),
  until: optional(
    oneOf(["new-leader", "first-write", "writes", "last-step", "machine-missed"]),
    "The step ends early: as soon as its group has a new leader, as soon as a write is acknowledged under a new leader, after `write_count` writes, when the other steps have ended, or when Kubernetes has [missed the isolated machine](kubernetes.md#faults).",
  ),
  write_count: optional(
    whole(1),
    "With `until: writes`, the step ends when its group has acknowledged this many. Default: 1.",
  ),
  linger_ms: optional(number(0), "The step goes on for this long after the event of `until`."),
  stops_load: optional(
    flag,
    "The load stops when this fault has taken effect, and stays off until the application has [finished its work](applications.md#the-last-job).",
  ),
};

/** A fault with its times within a sequence. */
export type Step = Fault & Parsed<typeof stepFields>;

/** The shortest useful length of a step in an exact sequence. A shorter one would end before it can be confirmed. */
export const minStepMs = 200;

/** The fields that a sequence has besides its steps. */
export const sequenceFields = {
  exact: optional(
    flag,
    "Each step keeps to its time, and its `for_ms` counts from its start. Otherwise a step waits for its target, and lasts for `for_ms` once it is confirmed. Only an exact sequence takes `when`, `until` and `election_ms`.",
  ),
  not_before_ms: optional(number(0), "The sequence begins no earlier than this after the start of the load."),
  quiet_before_ms: optional(number(0, 600_000), "The system serves for this long before the sequence begins."),
  idle_ms: optional(
    number(1, 60_000),
    "The load rests for this long before the sequence begins. Only the readers at each node go on.",
  ),
  election_ms: optional(
    number(1),
    "The times of the steps suit an election of this length, and scale with those that are seen.",
  ),
};

/** Faults that the system has to recover from together. The steps are in the order of their starts. */
export type Sequence = Parsed<typeof sequenceFields> & { readonly steps: readonly Step[] };

const trialLoads = ["steady", "bursts", "heavy"] as const;
/** When the clients of a trial send their operations (run/execute/load/bursts.ts). */
export type TrialLoad = (typeof trialLoads)[number];

/** The fields that a trial has besides its faults. */
export const trialFields = {
  family: v.pipe(name, v.description("The name by which the record and the verdict call the trial.")),
  at_ms: optional(
    number(0),
    "The trial begins this long after the start of the load, even if that cuts the checks of the previous trial short. Without this, it begins when those checks are done.",
  ),
  gap_ms: optional(number(0), "The trial begins no earlier than this after the faults of the previous one have ended."),
  load: optional(
    oneOf(trialLoads),
    "When the clients send their operations: at the rate of the plan (`steady`, the default), only in [bursts](#the-load-of-a-trial) around each step (`bursts`), or at that rate and in bursts all the time (`heavy`).",
  ),
  required: optional(flag, "The trial takes place in full even if the time limit has passed."),
  may_miss: optional(
    flag,
    "Nobody has asked for these particular faults, so the run can be valid although some of them show no effect.",
  ),
};

/** A few faults, after which the system must recover and is checked. */
export type Trial = Parsed<typeof trialFields> & {
  /** Each of these begins with the trial, `for_ms` before its sequences, and lasts until those have ended. */
  readonly background?: readonly Step[];
  readonly sequences: readonly Sequence[];
};

/** The faults of a trial, without its name and its place in time. */
export type FaultsOfTrial = Pick<Trial, "background" | "sequences">;

/** All steps of a trial, in the order in which the history numbers them. */
export const stepsOf = ({ background = [], sequences }: FaultsOfTrial): readonly Step[] => [
  ...background,
  ...sequences.flatMap(({ steps }) => steps),
];

/**
 * The planned length of a step. Some faults, such as a power cut, first prepare for a while, and that time is added.
 */
export const lengthMsOf = (step: Step): number =>
  (builtInKinds().get(step.kind)?.beginsAfterMs?.(step) ?? 0) + step.for_ms;

/** The planned time from the start of a sequence to the end of its last step. */
export const spanMsOf = ({ steps }: Sequence): number =>
  Math.max(0, ...steps.map((step) => (step.start_ms ?? 0) + lengthMsOf(step)));

/** The planned length of a trial's sequences, without the recoveries, whose lengths nobody knows in advance. */
export const plannedMsOf = ({ sequences }: FaultsOfTrial): number =>
  sequences.reduce((sum, sequence) => sum + (sequence.quiet_before_ms ?? 0) + spanMsOf(sequence), 0);

/** Whether a trial begins as soon as the one before it has been checked. */
export const beginsAtOnce = (trial: Trial): boolean => trial.at_ms === undefined && trial.gap_ms === undefined;

/** Whether a trial must come before the first success of some function, and so cannot wait for a warm-up. */
export const comesBeforeFirstSuccess = (trial: FaultsOfTrial): boolean =>
  stepsOf(trial).some((step) => step.before_first !== undefined);

/**
 * A trial that disturbs several groups at once has a family for each. Its `family` joins their names with this sign.
 */
export const familySeparator = "+";

/** The names of the families that a trial belongs to. */
export const familiesOf = ({ family }: Pick<Trial, "family">): readonly string[] => family.split(familySeparator);

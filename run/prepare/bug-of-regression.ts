// What a regression stores about its bug. ../judge/parked-bugs.ts compares that with the violations of a run.
import * as v from "valibot";

const text = v.pipe(v.string(), v.nonEmpty());
const strings = v.pipe(v.array(text), v.minLength(1));

export const conditionsSchema = v.object({ within: v.array(v.string()), before: v.array(v.string()) });

/** The fields of `regression.json` that describe its bug. */
export const bugFields = {
  classes: strings,
  /** The fingerprints of failed assertions. The known-bad build must fail one of these, and not just any assertion. */
  fingerprints: v.exactOptional(strings),
  /** Whether the bug comes with a split brain. If this is absent, a split brain makes no difference. */
  split_brain: v.exactOptional(v.boolean()),
  /** The kind of the log line with which the bug crashes a node, and its place in the code if it has one (`nameOfCrash`). */
  crash: v.exactOptional(text),
  /** The model of the objects that show the bug. */
  model: v.exactOptional(text),
  /** The request or the call at which the bug lies. A violation with another site, or with none, is another bug. */
  site: v.exactOptional(text),
  /** The requests and calls around a site that experiments have found. Under other faults, the bug may show at any of them. */
  places: v.exactOptional(strings),
  /** What the faults had done before each failure (../judge/cause.ts). A violation without all of that is another bug. */
  cause: v.exactOptional(conditionsSchema),
  /** What each failing trial has done, such as the kinds of its faults. */
  effects: v.exactOptional(v.array(v.string())),
  /** The fingerprints and sites of the further violations that came with the bug, such as an outage after its crash. */
  side_effects: v.exactOptional(strings),
  /** The system's documentation allows the bug's violation. */
  documented: v.exactOptional(v.literal(true)),
};

export type BugOfRegression = v.InferOutput<v.ObjectSchema<typeof bugFields, undefined>>;

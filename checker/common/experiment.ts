// Lets a run bring violations that it has confirmed by itself.
//
// Most violations come under many faults, and only further runs can tell which of those they need (campaign/repro/). But
// where the subjects of a workload are independent of each other, a run can do one thing to one fresh subject, and see what
// becomes of it. Such an *experiment* needs no cluster of its own, so one run can make hundreds, and repeat those that fail.
import { plural } from "../../common/index.js";
import type { JsonValue } from "../../history/index.js";

/** The experiment that provokes a violation. The run has repeated it on fresh subjects, so its violation is a confirmed find. */
export interface Experiment {
  /** The name of the `ExperimentKind` that can repeat it (campaign/extension.ts). */
  readonly kind: string;
  /** All that a later run needs to repeat it. Only its kind reads this. */
  readonly design: JsonValue;
  /** One sentence that says what fails, without any id or time of the run. */
  readonly title: string;
  /** What Minos does, as one sentence for each step. */
  readonly steps: readonly string[];
  /** How many subjects it was carried out on, and how many of them failed. Only one that always fails makes a regression. */
  readonly measured: { readonly failures: number; readonly trials: number };
}

/** The violations that a run has confirmed by itself. `--find` counts them from 1. */
export const confirmedAmong = <Seen extends { readonly experiment?: Experiment }>(violations: readonly Seen[] = []) =>
  violations.filter((seen): seen is Seen & { readonly experiment: Experiment } => seen.experiment !== undefined);

/** A regression that fails only now and then could pass although its bug is there. */
export const alwaysFails = ({ measured }: Pick<Experiment, "measured">): boolean =>
  measured.failures > 0 && measured.failures === measured.trials;

/** As in "5 of 5 trials". */
export const describeMeasured = ({ measured }: Pick<Experiment, "measured">): string =>
  `${measured.failures} of ${plural(measured.trials, "trial")}`;

// The members of an extension that the judge of a run reads.
import type { RemedyOf } from "./not-tested/advice.js";
import type { FaultEntry } from "./not-tested/entries.js";
import type { WitnessInput } from "./not-tested/run-facts.js";
import { installedExtensions } from "../../common/index.js";
import type { History } from "../../history/index.js";
import type { Bite } from "./bites.js";
import type { Reached } from "./reached.js";

export interface JudgeExtension {
  /** The kinds of bugs that a run may fail to test, by the ids under which a verdict lists them. */
  readonly notTested?: Readonly<Record<string, NotTestedEntry>>;
  /** Says what a run has reached, as far as only the extension's events show it. Hunts and regressions go by that. */
  readonly reached?: (history: History) => ReachedByExtension;
}

/**
 * A run to which the entry applies lists it as not tested, until a fault is its witness. Only a kind of fault that names
 * the entry's id in its `tests` can be one.
 */
export interface NotTestedEntry extends FaultEntry {
  /** For an entry that no fault can test, the parts of the system for which it holds. */
  readonly scope?: (input: WitnessInput) => readonly string[];
  /** Says how to test the entry. Without it, the entry gets no advice. */
  readonly remedy?: RemedyOf;
  /** The id of the entry whose advice is the next in value (not-tested/advice.ts). Default: this advice comes last. */
  readonly comesBefore?: string;
}

export interface ReachedByExtension {
  /** How the faults have made the system react (bites.ts). */
  readonly bites?: readonly Bite[];
  /** What the checks have looked at (looks.ts). */
  readonly looks?: readonly string[];
  /** The functions that the extension has called beside the workload, and whose answers it has judged. */
  readonly functions?: readonly string[];
  /** What a hunt adds up over its runs. */
  readonly totals?: Pick<Reached, "requests" | "longest_outage_ms" | "modelled_operations" | "experiments"> | undefined;
}

export const reachedByExtensions = (history: History): readonly ReachedByExtension[] =>
  installedExtensions<JudgeExtension>().flatMap(({ reached }) => reached?.(history) ?? []);

// Says what a run has reached, in the terms in which a hunt adds its runs up (docs/hunt.md#what-a-hunt-has-reached).
//
// A hunt claims that a workload has met a family of faults. That claim needs two facts from the same run: a fault of the
// family's trial was seen to take effect, and the workload's checker came to a verdict with enough strength.
import type { Verdict } from "../../checker/index.js";
import { trialsOf, type HistoryEvent, type TimeNs } from "../../history/index.js";
import { countTransitions, type TransitionCounts } from "../../nemesis/index.js";

/** The trials, the workloads and the transitions of one run. */
export interface Reached {
  /** The trials that have begun, in their order. A trial is `confirmed` if one of its faults was seen to take effect. */
  readonly trials: readonly {
    readonly trial: number;
    readonly family: string;
    readonly begin_ns: TimeNs;
    readonly confirmed: boolean;
  }[];
  /** Each workload of the run. It is `judged` if it is valid or has a violation. */
  readonly workloads: readonly { readonly name: string; readonly judged: boolean }[];
  /** How many elections, catch-ups, starts and shutdowns Minos has seen, and how many of them a fault interrupted. */
  readonly transitions: TransitionCounts;
}

/** `events` need not include the operations. `workloadName` is that of the plan. */
export function reachedBy(verdict: Verdict, events: readonly HistoryEvent[], workloadName: string): Reached {
  const trials = trialsOf(events).map(({ trial, family, beginNs, confirmedKinds }) => ({
    trial,
    family,
    begin_ns: beginNs,
    confirmed: confirmedKinds.length > 0,
  }));

  const ofWorkloads = verdict.workloads ?? [{ name: workloadName, valid: verdict.valid }];
  const workloads = ofWorkloads.map(({ name, valid }) => ({ name, judged: valid !== "unknown" }));
  return { trials, workloads, transitions: countTransitions(events) };
}

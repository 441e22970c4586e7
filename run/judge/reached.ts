// Says what a run has reached, in the terms in which a hunt adds its runs up (docs/hunt.md#what-a-hunt-has-reached).
//
// A hunt claims that a workload has met a family of faults. That claim needs two facts from the same run: a fault of the
// family's trial was seen to take effect, and the workload's checker came to a verdict with enough strength.
import type { Verdict } from "../../checker/index.js";
import { runnerEvents, trialAt, trialsOf, type History, type TimeNs } from "../../history/index.js";
import { countTransitions, type TransitionCounts } from "../../nemesis/index.js";
import { bitesIn } from "./bites.js";

/** The trials, the workloads and the transitions of one run. */
export interface Reached {
  /** The trials that have begun, in their order. A trial is `confirmed` if one of its faults was seen to take effect. */
  readonly trials: readonly {
    readonly trial: number;
    readonly family: string;
    readonly begin_ns: TimeNs;
    readonly confirmed: boolean;
    /** What the trial has done: the kinds of its confirmed faults, its transitions and its bites (bites.ts). */
    readonly effects?: readonly string[];
    /** Set if an overloaded machine has cost the trial much of its load. It then does not show that a bug is gone. */
    readonly shed_load?: true;
  }[];
  /** Each workload of the run. It is `judged` if it is valid or has a violation. */
  readonly workloads: readonly { readonly name: string; readonly judged: boolean }[];
  /** How many elections, catch-ups, starts and shutdowns Minos has seen, and how many of them a fault interrupted. */
  readonly transitions: TransitionCounts;
}

/** The transitions that count as effects of a trial. Others are so short that whether Minos sees them is chance. */
const effectTransitions: ReadonlySet<string> = new Set(["election", "snapshot-transfer"]);

/** `workloadName` is that of the plan. */
export function reachedBy(verdict: Verdict, history: History, workloadName: string): Reached {
  const events = history.others;
  const begun = trialsOf(events);
  const transitions = runnerEvents(events, "transition").filter(({ detail }) => effectTransitions.has(detail.kind));
  const consequences = [
    ...transitions.map(({ detail }) => ({ name: detail.kind, timeNs: detail.ended_ns })),
    ...bitesIn(history),
  ];
  const consequencesIn = (trial: number): readonly string[] =>
    consequences.flatMap(({ name, timeNs }) => (trialAt(begun, timeNs)?.trial === trial ? [name] : []));

  const shedTrials = runnerEvents(events, "shed-load").map(({ detail }) => detail.trial);
  const trials = begun.map(({ trial, family, beginNs, confirmedKinds }) => ({
    trial,
    family,
    begin_ns: beginNs,
    confirmed: confirmedKinds.length > 0,
    effects: [...new Set([...confirmedKinds, ...consequencesIn(trial)])],
    ...(shedTrials.includes(trial) && { shed_load: true as const }),
  }));

  const ofWorkloads = verdict.workloads ?? [{ name: workloadName, valid: verdict.valid }];
  const workloads = ofWorkloads.map(({ name, valid }) => ({ name, judged: valid !== "unknown" }));
  return { trials, workloads, transitions: countTransitions(events) };
}

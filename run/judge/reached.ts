// Says what a run has reached, in the terms in which a hunt adds its runs up (docs/hunt.md#if-a-hunt-finds-nothing).
//
// A hunt claims that a workload has met a family of faults. That claim needs two facts from the same run: a fault of the
// family's trial was seen to take effect, and the workload's checker came to a verdict with enough strength.
import { faultSpans, recordedExcuses, type Verdict } from "../../checker/index.js";
import {
  runnerEvents,
  trialAt,
  trialsOf,
  type Excuse,
  type History,
  type RequestBreakage,
  type SeenRequestKind,
  type TimeNs,
} from "../../history/index.js";
import { countTransitions, type TransitionCounts } from "../../nemesis/index.js";
import { bitesIn } from "./bites.js";
import { looksAfterTrial, looksOfRun, type LookInput } from "./looks.js";
import { redacted } from "../../history/index.js";
import { type ReachedByExtension, reachedByExtensions } from "./extension.js";

/** The trials, the workloads and the transitions of one run. */
export interface Reached {
  /**
   * The trials that have begun, in their order. A trial is `confirmed` if one of its faults was seen to take effect, and
   * no check that it needs was left out.
   */
  readonly trials: readonly {
    readonly trial: number;
    readonly family: string;
    readonly begin_ns: TimeNs;
    readonly confirmed: boolean;
    /** How many operations were called from its beginning to that of the next trial. A stored record may lack this. */
    readonly operations?: number;
    /** What the trial has done: the kinds of its confirmed faults, its transitions and its bites (bites.ts). */
    readonly effects?: readonly string[];
    /** The checks that have looked after the trial (looks.ts). */
    readonly looks?: readonly string[];
    /** Set if an overloaded machine has cost the trial much of its load. It then does not show that a bug is gone. */
    readonly shed_load?: true;
    /** Why the trial has needed an excuse (history/excuse.ts), if it has. It then does not show that a bug is gone. */
    readonly excuse?: string;
  }[];
  /** What the checks of the whole run have looked at (looks.ts). */
  readonly looks?: readonly string[];
  /** Each workload of the run. It is `judged` if it is valid or has a violation. */
  readonly workloads: readonly { readonly name: string; readonly judged: boolean }[];
  /** The kinds of the faults that came due. A record of an older version lacks this. */
  readonly fault_kinds?: readonly TriedKind[];
  /** How many elections, catch-ups, starts and shutdowns Minos has seen, and how many of them a fault interrupted. */
  readonly transitions: TransitionCounts;
  /** How long the longest outage of the outside service lasted. Absent if nobody has called that service. */
  readonly longest_outage_ms?: number;
  /** The kinds of requests between services. Absent if no service has called another. */
  readonly requests?: readonly ReachedRequest[];
  /** The operations of which a model of objects has judged answers, each as `MODEL.FUNCTION`. Absent if there are none. */
  readonly modelled_operations?: readonly string[];
  /** What has come of each experiment that the plan lists. Only the extension that has made them reads this. */
  readonly experiments?: readonly object[];
}

export interface TriedKind {
  readonly kind: string;
  /** How many faults of this kind came due, and how many of them were seen to take effect. */
  readonly faults: number;
  readonly confirmed: number;
  /** Why the first of the others was not. */
  readonly why?: string | undefined;
}

/** A kind of request, with the ways in which it was broken, and those in which it could have been. */
export interface ReachedRequest extends Omit<SeenRequestKind, "moment"> {
  readonly hit: readonly RequestBreakage[];
  readonly not_hit: readonly RequestBreakage[];
  /** How often it was broken as a part of a retry. */
  readonly retry_hits: number;
}

/** The transitions that count as effects of a trial. Others are so short that whether Minos sees them is chance. */
const effectTransitions: ReadonlySet<string> = new Set(["election", "snapshot-transfer"]);

/** `workloadName` is that of the plan. */
export function reachedBy(judged: LookInput & { readonly verdict: Verdict }, workloadName: string): Reached {
  const { verdict } = judged;
  const { history, skippedChecks = [] } = judged.record;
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
  const uncheckedTrials = skippedChecks.filter((check) => check.isRequired === true).map(({ trial }) => trial);
  const excuses = recordedExcuses(events);
  const excuseOf = (index: number) =>
    excuseWithin(excuses, begun[index]?.beginNs ?? 0, begun[index + 1]?.beginNs ?? Infinity);
  const trials = begun.map(({ trial, family, beginNs, confirmedKinds }, index) => ({
    trial,
    family,
    begin_ns: beginNs,
    confirmed: confirmedKinds.length > 0 && !uncheckedTrials.includes(trial),
    operations: history.calledBy(begun[index + 1]?.beginNs ?? history.endNs) - history.calledBy(beginNs),
    effects: [...new Set([...confirmedKinds, ...consequencesIn(trial)])],
    looks: looksAfterTrial(judged, trial),
    ...(shedTrials.includes(trial) && { shed_load: true as const }),
    ...excuseOf(index),
  }));

  const ofWorkloads = verdict.workloads ?? [{ name: workloadName, valid: verdict.valid }];
  const workloads = ofWorkloads.map(({ name, valid }) => ({ name, judged: valid !== "unknown" }));
  const totals = reachedByExtensions(history).reduce<ReachedByExtension["totals"]>(
    (all, reached) => ({ ...all, ...reached.totals }),
    {},
  );
  return {
    trials,
    looks: looksOfRun(judged),
    workloads,
    fault_kinds: faultKindsIn(history),
    transitions: countTransitions(events),
    ...totals,
  };
}

/** Names the first excuse that holds at some moment between the beginning of one trial and that of the next. */
function excuseWithin(excuses: readonly Excuse[], beginNs: TimeNs, nextNs: TimeNs): { readonly excuse?: string } {
  const needed = excuses.find(({ from_ns: fromNs = 0, to_ns: toNs = Infinity }) => fromNs < nextNs && toNs >= beginNs);
  return needed === undefined ? {} : { excuse: redacted(needed.why) };
}

function faultKindsIn({ others }: History): readonly TriedKind[] {
  const stages = others.filter((event) => event.type === "fault");
  const due = faultSpans(stages.filter(({ evidence }) => evidence.no_effect?.cause !== "load-ended"));

  return [...Map.groupBy(due, ({ kind }) => kind)].map(([kind, faults]) => {
    const missed = faults.filter(({ confirmedOn }) => confirmedOn === null);
    const why = missed[0]?.trouble?.why;
    return { kind, faults: faults.length, confirmed: faults.length - missed.length, why: why && redacted(why) };
  });
}

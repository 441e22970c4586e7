// Judges the promise `exclusive` of the workload `effects`: only one job of a key runs at a time.
//
// Minos does not see where a job begins and ends. But a job certainly runs while it waits for an answer of the outside
// service, so two open calls for one key prove an overlap:
//
//   worker-1, id 41 of k0     |------ open ------|
//   worker-2, id 45 of k0               |-- open --|
//
// No lock can prevent that if its holder is paused, or is cut off from the lock's server, just as it makes its call. So
// an overlap is only a warning if such a fault came after one of the ids was submitted. A slow outside service is no
// excuse, because a worker can renew its lease or give its call up. Neither is the death of another worker.
import { plural } from "../../../common/index.js";
import { nodeEvents, runnerEvents, type FaultEvent, type HistoryEvent, type TimeNs } from "../../../history/index.js";
import {
  faultSpans,
  maxShown,
  numberIn,
  seconds,
  unknownReason,
  violationAt,
  type UnknownReason,
  type Violation,
} from "../../../checker/index.js";
import type { Submission, Submissions } from "../effects/submissions.js";
import { callClosed } from "./events.js";

interface Span {
  readonly fromNs: TimeNs;
  readonly toNs: TimeNs;
}

/** The time in which a job has certainly waited for one call. */
interface OpenCall extends Span {
  readonly caller: string;
  readonly submission: Submission;
}

interface Overlap {
  readonly earlier: OpenCall;
  readonly later: OpenCall;
}

/** Minos may learn this much too late that a caller has given up, or has died. */
const noticeNs = 500e6;
/** A shorter standstill of the machine ends no sensible lease. */
const minStandstillMs = 250;
/** A valid run needs this many calls during which another job of their key was waiting. */
const minContendedCalls = 10;

const meet = (one: Span, other: Span): boolean => one.fromNs < other.toNs && other.fromNs < one.toNs;
const submittedNsOf = ({ submission }: OpenCall): TimeNs => submission.submits[0].callNs;

/** In the order of their arrival. A call that names several ids is left out, because it may be no job of each key. */
function openCallsIn(events: readonly HistoryEvent[], submissions: Submissions): readonly OpenCall[] {
  const exits = nodeEvents(events, "exited");

  const calls = callClosed.in(events).flatMap(({ time, detail }) => {
    const { caller, ids } = detail;
    const [submission, ...others] = ids.flatMap((id) => submissions.find(String(id), null) ?? []);
    const fromNs = time - Math.round(detail.open_ms * 1e6);
    if (submission === undefined || others.length > 0 || submission.submits[0].callNs > fromNs) return [];

    // A call that has ended before its id was accepted may be a step of the API, which takes no lock.
    if (time < (submission.accepted?.returnNs ?? Infinity)) return [];

    // The connection of a dead container may stay open.
    const exitNs = exits.find((exit) => exit.node === caller && exit.time > fromNs - noticeNs)?.time ?? Infinity;
    const toNs = Math.min(detail.is_abandoned ? time - noticeNs : time, exitNs - noticeNs);
    return toNs > fromNs ? { caller, submission, fromNs, toNs } : [];
  });
  return calls.toSorted((one, other) => one.fromNs - other.fromNs);
}

/** One job may make several calls at once, so two calls of one caller for one id are no overlap. */
function* overlapsAmong(calls: readonly OpenCall[]): Generator<Overlap> {
  let open: readonly OpenCall[] = [];
  for (const later of calls) {
    open = open.filter(({ toNs }) => toNs > later.fromNs);
    const earlier = open.findLast(
      ({ caller, submission }) => caller !== later.caller || submission !== later.submission,
    );
    if (earlier !== undefined) yield { earlier, later };
    open = [...open, later];
  }
}

/** The faults that can take a lock from a living worker. `workers` are the nodes that have made calls. */
function excusingFaults(events: readonly HistoryEvent[], workers: ReadonlySet<string>): readonly Span[] {
  return faultSpans(events).flatMap(({ fault, kind, targets, requested, confirmedOff, trouble }) => {
    const endsOnlyWorkers =
      ["kill", "kill-caller", "terminate"].includes(kind) && targets.every((node) => workers.has(node));
    // One hold of a thread is shorter than `minStandstillMs`. `longHoldsIn` finds those that come in a row.
    if (requested === null || ["outside-service", "hold-threads"].includes(kind) || endsOnlyWorkers) return [];

    // A fault that was skipped or not confirmed has no recorded end, and must not excuse the rest of the run.
    const lastEvent = events.filter((event) => event.type === "fault").findLast((event) => event.fault === fault);
    const endNs = trouble === null ? confirmedOff : lastEvent?.time;
    return { fromNs: requested, toNs: (endNs ?? Infinity) + noticeNs };
  });
}

/** The times in which one hold of a worker's threads has followed the other, for so long that this was a pause. */
function longHoldsIn(events: readonly HistoryEvent[], workers: ReadonlySet<string>): readonly Span[] {
  const series = events
    .filter((event) => event.type === "fault")
    .flatMap((event) => [...workers].flatMap((worker) => seriesOfHolds(event, worker)));
  return series.filter(({ fromNs, toNs }) => toNs - fromNs >= minStandstillMs * 1e6);
}

/** Joins the holds in the evidence of a fault if the gap between them is shorter than a hold. */
function seriesOfHolds({ time, spec, evidence }: FaultEvent, node: string): readonly Span[] {
  const holdNs = (numberIn(spec, "hold_ms") ?? 0) * 1e6;
  const series: { fromNs: TimeNs; toNs: TimeNs }[] = [];

  for (const hold of evidence.nodes?.[node]?.holds ?? []) {
    const fromNs = time - hold.ms_ago * 1e6;
    const last = series.at(-1);
    if (last !== undefined && fromNs - last.toNs < holdNs) last.toNs = Math.max(last.toNs, fromNs) + holdNs;
    else series.push({ fromNs, toNs: fromNs + holdNs });
  }
  return series;
}

function standstillsIn(events: readonly HistoryEvent[]): readonly Span[] {
  const lags = runnerEvents(events, "lag").filter(
    ({ detail }) => detail.worst !== true && detail.lag_ms >= minStandstillMs,
  );
  const waits = runnerEvents(events, "node-starved").filter(({ detail }) => detail.waited_ms >= minStandstillMs);
  return [
    ...lags.map(({ time, detail }) => ({ fromNs: time - detail.lag_ms * 1e6, toNs: time })),
    ...waits.map(({ time, detail }) => ({ fromNs: time - (detail.waited_ms + detail.ran_ms) * 1e6, toNs: time })),
  ];
}

/** The calls of one key at whose start another id had been accepted, and had yet to make its first call. */
function contendedAmong(calls: readonly OpenCall[]): readonly OpenCall[] {
  const firstCalls = new Map(calls.toReversed().map((call) => [call.submission, call]));
  const contended: OpenCall[] = [];

  let waitingSinceNs = Infinity;
  for (const call of calls.toReversed()) {
    if (waitingSinceNs < call.fromNs) contended.push(call);
    if (firstCalls.get(call.submission) === call)
      waitingSinceNs = Math.min(waitingSinceNs, call.submission.accepted?.returnNs ?? Infinity);
  }
  return contended;
}

function explain({ earlier, later }: Overlap): Violation {
  const hint =
    "Hold a lock for the key while the job runs. If that lock has a lease, renew it, or close the call's connection before the lease ends.";
  const message = `${later.caller} called the outside service for the id ${later.submission.id} at ${seconds(later.fromNs)}. ${earlier.caller} was still waiting for its call for ${earlier.submission.id}, which has the same key, from ${seconds(earlier.fromNs)} to ${seconds(earlier.toNs)}. ${hint}`;

  const submits = [earlier, later].map(({ submission }) => submission.submits[0]);
  const window = { fromNs: submittedNsOf(earlier), likelyNs: earlier.fromNs, toNs: later.fromNs };
  return {
    ...violationAt("overlapping jobs", ["effects", "service"], submits, message),
    timeNs: later.fromNs,
    window,
    hints: [hint],
  };
}

const untested = (why: string, advice: string): UnknownReason => ({
  ...unknownReason("no-observation", `the promise exclusive was not tested, because ${why}`),
  advice: `${advice} (docs/applications.md#exclusive-and-scheduled-jobs)`,
});

function whyUntested(calls: readonly OpenCall[], workerCount: number, contendedCount: number): UnknownReason[] {
  if (calls.length === 0)
    return [
      untested(
        "no call to the outside service named exactly one accepted id",
        "let each job call that service with its id",
      ),
    ];
  if (workerCount === 1 && overlapsAmong(calls).next().done === true)
    return [untested("one worker ran all jobs, one after the other", "start a second worker, and use several keys")];
  if (contendedCount >= minContendedCalls) return [];

  const why = `only ${plural(contendedCount, "job")} ran while another job of the same key was waiting`;
  return [untested(why, "raise --rate, or lower --keys")];
}

export function judgeOverlaps(submissions: Submissions, events: readonly HistoryEvent[]) {
  const calls = openCallsIn(events, submissions);
  const callsByKey = [...Map.groupBy(calls, ({ submission }) => submission.key).values()];
  const workers = new Set(calls.map(({ caller }) => caller));
  const faults = [...excusingFaults(events, workers), ...longHoldsIn(events, workers)];
  const standstills = standstillsIn(events);

  // Either job may have taken its lock at any time since its submit.
  const follows = (spans: readonly Span[], { earlier, later }: Overlap): boolean => {
    const life = { fromNs: Math.min(submittedNsOf(earlier), submittedNsOf(later)), toNs: later.fromNs };
    return spans.some((span) => meet(span, life));
  };
  const overlaps = callsByKey.flatMap((ofKey) => [...overlapsAmong(ofKey)]);
  const unexcused = overlaps.filter((overlap) => !follows(faults, overlap));
  const certain = unexcused.filter((overlap) => !follows(standstills, overlap));

  // A call tests nothing if an overlap with it would have been excused.
  const contended = callsByKey
    .flatMap(contendedAmong)
    .filter((call) => !follows(faults, { earlier: call, later: call }));
  const unknown = unexcused.length === 0 ? whyUntested(calls, workers.size, contended.length) : [];
  if (certain.length === 0 && unexcused.length > 0)
    unknown.push(
      unknownReason(
        "nodes-starved",
        "jobs of one key overlapped, but a lease may have run out while the machine stood still",
      ),
    );

  const excusedCount = overlaps.length - unexcused.length;
  const warning = `jobs of one key overlapped ${plural(excusedCount, "time")} after faults that can take a lock from a living worker; only a fencing token prevents harm from that (docs/applications.md#exclusive-and-scheduled-jobs)`;
  const earliest = certain.toSorted((one, other) => one.later.fromNs - other.later.fromNs).slice(0, maxShown);
  return { violations: earliest.map(explain), unknown, warnings: excusedCount === 0 ? [] : [warning] };
}

/** An exit or a standstill that excuses an overlap is recorded within this time. */
const excusesArriveNs = 5e9;

/** The violations in a growing history that no later event will excuse. */
export function overlapsSoFar(submissions: Submissions, events: readonly HistoryEvent[]): readonly Violation[] {
  const nowNs = callClosed.in(events).at(-1)?.time ?? 0;
  // The holds of threads are recorded only at the end of their fault.
  const openHolds = faultSpans(events).find(
    ({ kind, confirmedOff, trouble }) => kind === "hold-threads" && confirmedOff === null && trouble === null,
  );

  const settledNs = Math.min(nowNs - excusesArriveNs, openHolds?.requested ?? Infinity);
  return judgeOverlaps(submissions, events).violations.filter(({ timeNs }) => (timeNs ?? 0) < settledNs);
}

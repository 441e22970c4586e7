// Tells a verdict what the fault `hold-threads` has done: which holds fit a violation, and where no thread was held.
//
// A trial has many holds, and nothing outside the program shows which of them mattered. So the functions are suspects.
// A repeat holds them most often, and also the other functions of the same seed (campaign/repro/trials/suspects.ts).
import type { NotTested, Verdict, Violation } from "../../checker/index.js";
import type { Capability } from "../../cluster/index.js";
import type { FaultEvent, History, HistoryEvent, TimeNs } from "../../history/index.js";
import { withHint } from "./client-causes.js";

/** A violation's window has at most this many functions. */
const maxSuspects = 4;
/** The message names at most this many of them. */
const maxNamed = 2;
/** The message leaves out a hold that began further from the violation's operations than the longest hold lasts. */
const nearNs = 200e6;

interface Hold {
  readonly node: string;
  readonly name: string;
  readonly timeNs: TimeNs;
  readonly trial: number | undefined;
}

interface Suspect extends Hold {
  readonly distanceNs: number;
}

const eventsOfHolds = (events: readonly HistoryEvent[]): readonly FaultEvent[] =>
  events.filter((event) => event.type === "fault").filter(({ kind }) => kind === "hold-threads");

function holdsIn(events: readonly HistoryEvent[]): readonly Hold[] {
  return eventsOfHolds(events).flatMap(({ time, spec: { trial }, evidence }) =>
    Object.entries(evidence.nodes ?? {}).flatMap(([node, { holds = [] }]) =>
      holds.map((hold) => ({ node, name: hold.function, timeNs: time - hold.ms_ago * 1e6, trial })),
    ),
  );
}

/**
 * The holds that are nearest in time to the violation's operations, each function once. A held thread either serves one
 * of those operations, or lets one slip in. Among equally near holds, the latest comes first.
 */
function suspectsOf(violation: Violation, holds: readonly Hold[], history: History): readonly Suspect[] {
  const { window, trial, operations, writes = [] } = violation;
  if (window === undefined) return [];

  const answered = [...operations, ...writes].filter((index) => history.outcome(index) !== "info");
  const distanceNsOf = ({ timeNs }: Hold): number =>
    answered.reduce((nearestNs, index) => {
      const distanceNs = Math.max(0, history.callNs(index) - timeNs, timeNs - history.completedNs(index));
      return Math.min(nearestNs, distanceNs);
    }, window.toNs - timeNs);

  // Without operations, a window may reach back to the start of the run, so only its best trial counts then.
  const trials = operations.length === 0 ? [trial] : (window.trials ?? [trial]);
  const ranked = holds
    .filter((hold) => hold.timeNs <= window.toNs && trials.some((mark) => mark?.trial === hold.trial))
    .map((hold) => ({ ...hold, distanceNs: distanceNsOf(hold) }))
    .toSorted((first, second) => first.distanceNs - second.distanceNs || second.timeNs - first.timeNs);

  const names = [...new Set(ranked.map(({ name }) => name))].slice(0, maxSuspects);
  return names.flatMap((name) => ranked.find((hold) => hold.name === name) ?? []);
}

/** A name of Go without its type arguments, which the tracer may have cut off, and without the path of its package. */
function shortNameOf(name: string): string {
  const isCutOff = name.split("[").length > name.split("]").length;
  const withoutTypes = isCutOff ? name.replace(/\[.*/, "…") : name.replace(/\[.*\]/, "");
  // A path may end with a version, as `go.etcd.io/raft/v3` does.
  return withoutTypes.replace(/\/v\d+\./, ".").replace(/.*\//, "");
}

/** Names in each violation the functions at which threads were held around its time. */
export function withHeldThreads(verdict: Verdict, history: History): Verdict {
  const holds = holdsIn(history.others);

  const violations = verdict.violations.map((violation) => {
    const suspects = suspectsOf(violation, holds, history);
    if (violation.window === undefined || suspects.length === 0) return violation;

    const window = { ...violation.window, functions: suspects.map(({ name }) => name) };
    const named = suspects.filter(({ distanceNs }) => distanceNs <= nearNs).slice(0, maxNamed);
    if (named.length === 0) return { ...violation, window };

    const message = violation.message.endsWith(".") ? violation.message : `${violation.message}.`;
    const places = named.map(({ name, node }) => `${shortNameOf(name)} on ${node}`);
    const hint = `Around then, Minos held a thread in ${places.join(" and in ")}.`;
    return withHint({ ...violation, message, window }, hint);
  });
  return { ...verdict, violations };
}

/**
 * The entry for a run on real nodes that has held no thread, or that could not do so on some node. Holds cover only some
 * functions, so they are never a witness that there is no race: the entry `timing-bugs` stays in any case.
 */
export function notTestedUnlessHeld(events: readonly HistoryEvent[], capability: Capability): readonly NotTested[] {
  const heldNodes = new Set(holdsIn(events).map(({ node }) => node));
  const reasons = new Set(capability.able ? [] : [capability.reason]);
  for (const { evidence } of eventsOfHolds(events)) {
    if (evidence.no_effect?.cause === "no-functions") reasons.add(evidence.no_effect.message);
    for (const [node, { holds, why_no_holds: why }] of Object.entries(evidence.nodes ?? {}))
      if (why !== undefined && (holds !== undefined || !heldNodes.has(node))) reasons.add(why);
  }
  if (heldNodes.size > 0 && reasons.size === 0) return [];

  const scope = heldNodes.size > 0 ? " on all nodes" : "";
  const why =
    reasons.size === 0
      ? "That takes a thread that the fault `hold-threads` has held."
      : `Minos cannot hold the threads, because ${[...reasons].join("; ")}.`;
  const message = `Narrow races between threads were not tested${scope}. ${why}`;
  // Only the run itself could find such an obstacle, so the terminal tells the user of it.
  const advice = capability.able && reasons.size > 0 ? `not possible, because ${[...reasons][0]}` : undefined;
  return [{ id: "thread-races", topic: "races between threads", message, advice }];
}

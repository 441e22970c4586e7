// Finds the times in which a correct leader may not know that it has lost its lease.
//
// A leader counts its lease on its own clock, and steps down by its own code. So no library can prevent an overlap if
// that code does not run, or if that clock is wrong. Nothing else is an excuse. In particular, a leader that cannot
// reach its server must step down in time.
//
// An excuse needs a measurement. A slow answer is none: the leader may have stood still in a garbage collection, but it
// may just as well have waited for a mutex of its own. So a slow answer neither excuses a leader nor lets Minos accuse it.
//
// A candidate may be a process of the client, or a service on a node that the client only asks. A pause of the node
// stops only the second sort. A candidate is of the first sort if it answers meanwhile, or shares its node with another.
import { runnerEvents, type History, type TimeNs } from "../../../history/index.js";
import { faultSpans, type FaultSpan } from "../../../checker/index.js";
import { leaseNsOf, type Tenure } from "./tenures.js";
import { candidatePaused } from "./events.js";

export interface Excuse {
  /** What has happened to the leader, as in "it was paused". */
  readonly reason: string;
  /** Set if the candidate kept running, as it does under a wrong clock. Otherwise it stood still. */
  readonly keptRunning?: true;
  /** Set if nothing but a slow answer suggests that the candidate stood still. */
  readonly isGuess?: true;
  readonly fromNs: TimeNs;
  readonly untilNs: TimeNs;
}

/** A candidate that stands still for less than this share of a lease has no excuse. Libraries leave a wider margin. */
const shortestStandstillInLeases = 0.1;
/**
 * An excuse holds for this many leases after its end. A library that wakes up may count a whole lease anew, and may
 * wait for a request after that. By then it must have noticed.
 */
const leasesToNotice = 2;

/** Whether an excuse covers this moment, for a leader with this tenure. */
export const covers = ({ fromNs, untilNs }: Excuse, timeNs: TimeNs, { first }: Tenure): boolean =>
  fromNs <= timeNs && timeNs <= untilNs + leasesToNotice * leaseNsOf(first);

/** Whether another thread began at the same node. A node that is itself a candidate is asked by only one. */
function sharesNode(thread: number, history: History): boolean {
  const firstNodes = new Map<number, string | null>();
  for (let index = 0; index < history.length; index++)
    if (!firstNodes.has(history.thread(index))) firstNodes.set(history.thread(index), history.node(index));

  return [...firstNodes].some(([other, node]) => other !== thread && node === firstNodes.get(thread));
}

/** All that may excuse the candidate of this tenure, at any time of the history. */
export function excusesOf({ thread, first }: Tenure, history: History): readonly Excuse[] {
  const shortestNs = shortestStandstillInLeases * leaseNsOf(first);
  const calls = [...history.where((index) => history.thread(index) === thread)];
  const mayRunOnNode = !sharesNode(thread, history);
  const excuses: Excuse[] = [];

  for (const { time, detail } of candidatePaused.in(history.others)) {
    const pausedNs = detail.paused_ms * 1e6;
    if (detail.thread === thread && pausedNs >= shortestNs)
      excuses.push({ reason: "it was paused", fromNs: time - pausedNs, untilNs: time });
  }

  for (const { index, callNs, returnEvent } of calls) {
    // A question that the client has given up on counts like one that was answered late.
    const untilNs = returnEvent === null ? callNs : history.completedNs(index);
    if (untilNs - callNs >= shortestNs)
      excuses.push({ reason: "it was slow to answer", isGuess: true, fromNs: callNs, untilNs });
  }

  const answersDuring = ({ confirmedOn, healRequested }: FaultSpan): boolean =>
    calls.some(
      ({ outcome, callNs, returnNs }) =>
        outcome === "ok" && callNs > (confirmedOn ?? Infinity) && (returnNs ?? Infinity) < (healRequested ?? Infinity),
    );
  for (const fault of faultSpans(history.others)) {
    const fromNs = fault.requested ?? fault.confirmedOn;
    if (fromNs === null || !fault.targets.some((node) => node === first.node)) continue;

    const span = { fromNs, untilNs: fault.confirmedOff ?? Infinity };
    const isPause = fault.kind === "pause" || fault.kind === "pause-program";
    if (isPause && mayRunOnNode && fault.confirmedOn !== null && !answersDuring(fault))
      excuses.push({ reason: "it was paused", ...span });
    if (fault.kind.startsWith("clock-")) excuses.push({ reason: "its clock was wrong", keptRunning: true, ...span });
  }

  // Minos shares its machine with the candidates. While it stands still itself, it asks none, and so sees no slow answer.
  for (const { time, detail } of runnerEvents(history.others, "lag")) {
    const lagNs = detail.lag_ms * 1e6;
    if (detail.worst !== true && lagNs >= shortestNs)
      excuses.push({ reason: "the machine was starved", fromNs: time - lagNs, untilNs: time });
  }
  for (const { time, detail } of runnerEvents(history.others, "node-starved")) {
    const sampledNs = (detail.waited_ms + detail.ran_ms) * 1e6;
    if (mayRunOnNode && detail.node === first.node && detail.waited_ms * 1e6 >= shortestNs)
      excuses.push({ reason: "it was starved", fromNs: time - sampledNs, untilNs: time });
  }
  return excuses;
}

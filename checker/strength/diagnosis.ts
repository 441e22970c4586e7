// Finds out why a run did too little. A missed requirement is a symptom; the errors of the operations name its cause.
import {
  brokenContractIn,
  filter,
  runnerEvents,
  type CountedReason,
  type History,
  type TimeNs,
} from "../../history/index.js";
import { nodesNotBack } from "../checkers/not-back.js";
import { adviceOf, causeOf, causesFirst, unknownReason, type Cause } from "../common/causes.js";
import { commonestError } from "../common/errors.js";
import { startOfPhase } from "../common/events.js";
import type { PackedRun } from "../common/packed-run.js";
import type { UnknownReason } from "../common/verdict.js";
import { runnerLag } from "./runner-lag.js";

/** What a lack of answers can bring about. */
const symptoms: ReadonlySet<Cause> = new Set([
  "not-settled",
  "no-write",
  "faults-tested-nothing",
  "function-fails",
  "node-serves-little",
  "unknown-outcomes",
  "final-reads-missing",
  "keys-untouched",
  "no-observation",
  "no-contention",
  "reads-show-little",
  "too-short",
]);

/** What else follows if nodes hardly run. */
const ofSlowNodes: ReadonlySet<Cause> = new Set([
  "links-unused",
  "no-leader-known",
  "fault-not-ended",
  "fault-unconfirmed",
  "fault-not-begun",
  "leader-kept",
  "faults-met-no-load",
]);

const lacksOfAnswers: ReadonlySet<Cause> = new Set([
  "node-not-back",
  "client-broke-contract",
  "runner-starved",
  "nodes-starved",
  "runner-busy",
  "operations-time-out",
  "operations-fail",
]);

/** Leaves out the reasons that only follow from the first one. */
export function withoutSymptoms(reasons: readonly UnknownReason[]): readonly UnknownReason[] {
  const [first] = reasons.map(causeOf);
  if (first === undefined || !lacksOfAnswers.has(first)) return reasons;
  const follows = (cause: Cause): boolean =>
    symptoms.has(cause) ||
    cause === "clients-busy" ||
    (first === "node-not-back" && cause === "client-broke-contract") ||
    ((first === "client-broke-contract" || first === "node-not-back") && cause.startsWith("operations-"));
  return reasons.filter((reason) => !follows(causeOf(reason)));
}

/**
 * Names the nodes that starved while a bound ran out at `timeNs`, or null. Without a bound, the wait
 * for the final reads counts, or else the whole run.
 */
export function starvedBefore(timeNs: number | null, run: PackedRun): string | null {
  const { recoveryBoundMs: boundMs, history } = run;
  if (boundMs !== undefined && timeNs !== null) return starvedNodes(run, timeNs - boundMs * 1e6, timeNs);
  const waitNs = startOfPhase(history.others, "final-read") ?? Infinity;
  const inWait = timeNs !== null && timeNs > waitNs ? starvedNodes(run, waitNs, timeNs) : null;
  return inWait ?? starvedNodes(run, 0, history.endNs);
}

export const hasAnswer = (history: History): boolean =>
  history.where((index) => history.outcome(index) === "ok").next().done !== true;

/** Clients word their time-outs freely. The last two are part of the error codes of Minos. */
const timeOut = /time[ds]?[ _-]?out|deadline|no answer|no reply/i;

/**
 * The reasons of a run with the causes behind them, the deepest first. Only that one gets advice,
 * because the others may vanish with it.
 */
export function diagnosed(reasons: readonly UnknownReason[], run: PackedRun): readonly UnknownReason[] {
  return causesFirst([...reasons, ...causesBehind(reasons, run)]).map((reason, at) => ({
    ...reason,
    cause: causeOf(reason),
    ...(at === 0 ? { advice: adviceOf(reason) } : {}),
  }));
}

/** It adds none to a run that has no unknown reason. */
function causesBehind(reasons: readonly UnknownReason[], run: PackedRun): readonly UnknownReason[] {
  const has = (some: (cause: Cause) => boolean): boolean => reasons.some((reason) => some(causeOf(reason)));
  const { history } = run;
  const found: UnknownReason[] = [];
  if (has((cause) => symptoms.has(cause) || ofSlowNodes.has(cause)) && !has((cause) => cause === "nodes-starved")) {
    const quietNs = startOfPhase(history.others, "quiet") ?? 0;
    const endNs = history.endNs;
    const starved = starvedNodes(run, 0, endNs) ?? starvedNodes(run, quietNs, endNs);
    if (starved !== null) found.push(unknownReason("nodes-starved", starved));
  }
  if (!has((cause) => symptoms.has(cause))) return found;
  // A cause only explains. It must not turn a small run, which `minos ci` accepts, into a weak one.
  const lack = reasons.some(({ code }) => code === "weak") ? "weak" : "vacuous";
  const isStarved = [...reasons, ...found].some(({ code }) => code === "starved");
  const notBack = isStarved || brokenClient(history) !== null ? null : nodesNotBack(run);
  if (notBack !== null)
    return [unknownReason("node-not-back", notBack, has((cause) => cause === "not-settled") ? "not-settled" : lack)];
  // A final read repeats until its node answers, so the tries at one stuck node can outnumber all other operations.
  const isOfLoad = (index: number): boolean => history.phase(index) !== "final-read";
  const isUnanswered = (index: number): boolean => isOfLoad(index) && history.outcome(index) !== "ok";
  const unanswered = history.count(isUnanswered);
  const error = commonestError(history.where(isUnanswered));
  if (error !== null && unanswered > history.count(isOfLoad) / 2) {
    const message = `${unanswered} of ${history.count(isOfLoad)} operations of the load did not succeed; ${error.description}`;
    const cause = timeOut.test(error.reason) ? "operations-time-out" : "operations-fail";
    found.push(unknownReason(cause, message, hasAnswer(history) ? lack : "nothing-to-judge"));
  }
  // Whatever a client throws or leaves open after its call is indeterminate.
  const open = has((cause) => cause === "unknown-outcomes")
    ? commonestError(history.where((index) => history.outcome(index) === "info"))
    : null;
  const isExplained = found.some(({ code }) => code === "starved") || has((cause) => lacksOfAnswers.has(cause));
  if (open !== null && brokenContractIn(open.reason) !== null && !isExplained) found.push(blamingClient(open, history));
  const dropped = droppedIn(history);
  if (dropped > history.length) {
    const limit = runnerAsLimit(history);
    const message = `${dropped} of ${dropped + history.length} operations were never sent, because all clients were busy`;
    found.push(
      limit === null ? unknownReason("clients-busy", message, lack) : unknownReason("runner-busy", limit, lack),
    );
  }
  return found;
}

export function droppedIn({ others }: History): number {
  const [dropped] = runnerEvents(others, "dropped-arrivals");
  return dropped?.detail.count ?? 0;
}

/** From this share of the load, the runner had no time to spare. */
const busyShare = 0.9;

/** Says that Minos, and not the system, kept the load below its rate. Null if that is not so. */
export function runnerAsLimit(history: History): string | null {
  const dropped = droppedIn(history);
  const { busy } = runnerLag(history.others);
  if (busy === null || busy < busyShare || dropped === 0) return null;
  const sent = `it sent ${history.length} of ${dropped + history.length} operations`;
  return `Minos itself was the limit: it was busy for ${Math.round(100 * busy)} % of the load, and ${sent}`;
}

/**
 * Why the client is to blame for missing answers, or null. A client that has worked may throw or hang
 * because of the system, and such an operation has an honest outcome. Garbage has no such explanation.
 */
export function brokenClient(history: History): UnknownReason | null {
  const unanswered = history.where((index) => history.outcome(index) !== "ok");
  const error = commonestError(
    hasAnswer(history)
      ? filter(unanswered, (one) => one.error !== null && brokenContractIn(one.error) === "answered")
      : history,
  );
  return error === null || brokenContractIn(error.reason) === null ? null : blamingClient(error, history);
}

const blamingClient = ({ reason, count }: CountedReason, history: History): UnknownReason =>
  unknownReason("client-broke-contract", `${reason} (${count} of ${history.length} operations)`);

/** Names the nodes that starved for at least half of an interval, or null. A fault's own doing does not count. */
function starvedNodes(
  { history, faults }: Pick<PackedRun, "history" | "faults">,
  fromNs: TimeNs,
  toNs: TimeNs,
): string | null {
  const waits = new Map<string, { readonly sumNs: number; readonly untilNs: TimeNs }>();
  for (const event of runnerEvents(history.others, "node-starved")) {
    const { node, waited_ms: waitedMs } = event.detail;
    const { sumNs, untilNs } = waits.get(node) ?? { sumNs: 0, untilNs: fromNs };
    // The kernel counts a wait at its end, and a quota on each processor. No moment may count twice.
    const beganNs = Math.max(untilNs, event.time - waitedMs * 1e6);
    const endedNs = Math.min(toNs, event.time);
    const isOfFault = faults.some(
      ({ targets, requested, confirmedOff }) =>
        targets.includes(node) && (requested ?? Infinity) < endedNs && (confirmedOff ?? Infinity) > beganNs,
    );
    if (endedNs > beganNs && !isOfFault) waits.set(node, { sumNs: sumNs + endedNs - beganNs, untilNs: endedNs });
  }
  const starved = [...waits].filter(([, { sumNs }]) => 2 * sumNs >= toNs - fromNs);
  if (starved.length === 0) return null;
  const min = Math.min(...starved.map(([, { sumNs }]) => sumNs)) / (toNs - fromNs);
  const names = starved.map(([node]) => node).toSorted();
  const seconds = ((toNs - fromNs) / 1e9).toFixed(1);
  return `${names.join(", ")} starved, and waited for a processor for at least ${Math.floor(100 * min)} % of ${seconds} s`;
}

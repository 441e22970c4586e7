// Finds out why a run did too little. A missed floor is a symptom; the errors of the operations name its cause.
import { brokenContractIn, type CountedReason, type Operation } from "../../history/index.js";
import { adviceOf, causeOf, causesFirst, doubt, type Cause } from "../common/causes.js";
import { commonestError } from "../common/errors.js";
import { startOfPhase } from "../common/events.js";
import type { Recorded } from "../common/judge-input.js";
import { numberIn } from "../common/values.js";
import type { UnknownReason } from "../common/verdict.js";
import { starvedNodes } from "./starved-nodes.js";

/** What a lack of answers can bring about. */
const symptoms: ReadonlySet<Cause> = new Set([
  "not-settled",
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
  "client-broke-contract",
  "runner-starved",
  "nodes-starved",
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
    (first === "client-broke-contract" && cause.startsWith("operations-"));
  return reasons.filter((reason) => !follows(causeOf(reason)));
}

const endOf = (events: Recorded["events"]): number => {
  const last = events.at(-1);
  return last === undefined || last.type === "header" ? 0 : last.time;
};

/**
 * Names the nodes that starved while a bound ran out at `timeNs`, or null. Without a bound, the wait
 * for the final reads counts, or else the whole run.
 */
export function starvedBefore(timeNs: number | null, run: Recorded): string | null {
  const { recoveryBoundMs: boundMs, events } = run;
  if (boundMs !== undefined && timeNs !== null) return starvedNodes(run, timeNs - boundMs * 1e6, timeNs);
  const waitNs = startOfPhase(events, "final-read") ?? Infinity;
  const inWait = timeNs !== null && timeNs > waitNs ? starvedNodes(run, waitNs, timeNs) : null;
  return inWait ?? starvedNodes(run, 0, endOf(events));
}

const timeOut = /time[ds]?[ _-]?out|deadline|no answer|no reply/i;

/**
 * The reasons of a run with the causes behind them, the deepest first. Only that one gets advice,
 * because the others may vanish with it.
 */
export function diagnosed(reasons: readonly UnknownReason[], run: Recorded): readonly UnknownReason[] {
  return causesFirst([...reasons, ...causesBehind(reasons, run)]).map((reason, at) => ({
    ...reason,
    cause: causeOf(reason),
    ...(at === 0 ? { advice: adviceOf(reason) } : {}),
  }));
}

/** It adds none to a run that has no reason for doubt. */
function causesBehind(reasons: readonly UnknownReason[], run: Recorded): readonly UnknownReason[] {
  const has = (some: (cause: Cause) => boolean): boolean => reasons.some((reason) => some(causeOf(reason)));
  const { operations, events } = run;
  const found: UnknownReason[] = [];
  if (has((cause) => symptoms.has(cause) || ofSlowNodes.has(cause)) && !has((cause) => cause === "nodes-starved")) {
    const [quietNs, endNs] = [startOfPhase(events, "quiet") ?? 0, endOf(events)];
    const starved = starvedNodes(run, 0, endNs) ?? starvedNodes(run, quietNs, endNs);
    if (starved !== null) found.push(doubt("nodes-starved", starved));
  }
  if (!has((cause) => symptoms.has(cause))) return found;
  // A cause only explains. It must not turn a small run, which `minos ci` accepts, into a weak one.
  const lack = reasons.some(({ code }) => code === "weak") ? "weak" : "vacuous";
  const unanswered = operations.filter(({ outcome }) => outcome !== "ok").length;
  const error = commonestError(operations);
  if (error !== null && unanswered > operations.length / 2) {
    const sentence = `${unanswered} of ${operations.length} operations did not succeed; ${error.words}`;
    const cause = timeOut.test(error.reason) ? "operations-time-out" : "operations-fail";
    found.push(doubt(cause, sentence, unanswered === operations.length ? "nothing-to-judge" : lack));
  }
  // Whatever a client throws or leaves open after its call is of unknown outcome.
  const open = has((cause) => cause === "unknown-outcomes")
    ? commonestError(operations.filter(({ outcome }) => outcome === "info"))
    : null;
  const isExplained = found.some(({ code }) => code === "starved") || has((cause) => lacksOfAnswers.has(cause));
  if (open !== null && brokenContractIn(open.reason) !== null && !isExplained)
    found.push(blamingClient(open, operations));
  const note = events.find((event) => event.type === "runner" && event.what === "dropped-arrivals");
  const dropped = note?.type === "runner" ? (numberIn(note.detail, "count") ?? 0) : 0;
  if (dropped > operations.length) {
    const sentence = `${dropped} of ${dropped + operations.length} operations were never sent, because all clients were busy`;
    found.push(doubt("clients-busy", sentence, lack));
  }
  return found;
}

/**
 * Why the client is to blame for missing answers, or null. A client that has worked may throw or hang
 * because of the system, and such an operation has an honest outcome. Garbage has no such excuse.
 */
export function brokenClient(operations: readonly Operation[]): UnknownReason | null {
  const hasWorked = operations.some(({ outcome }) => outcome === "ok");
  const error = commonestError(
    hasWorked
      ? operations.filter((one) => one.error !== null && brokenContractIn(one.error) === "answered")
      : operations,
  );
  return error === null || brokenContractIn(error.reason) === null ? null : blamingClient(error, operations);
}

const blamingClient = ({ reason, count }: CountedReason, operations: readonly Operation[]): UnknownReason =>
  doubt("client-broke-contract", `${reason} (${count} of ${operations.length} operations)`);

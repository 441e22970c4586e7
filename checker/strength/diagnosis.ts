// Finds the cause behind an unknown verdict.
//
// "Too few completed operations" is only a symptom, and advice for it, such as a longer run, would mislead if the real
// problem is that every request times out. So this file looks in the history for what lies behind the symptoms: nodes
// that starved, a node that did not come back, a broken client, a common error, or a rate that the clients could not
// keep. The causes that it finds are added to the verdict, and listed first.
//
// The first reason also says whose problem the run is: the machine's, the set-up's or the system's. A starved machine
// explains a system that looks stuck. But a symptom, such as "most operations ended with an error", must not hide a
// stuck system behind the set-up. `withDecisiveFirst` has that rule.
import {
  brokenContractIn,
  filter,
  nodeEvents,
  runnerEvents,
  some,
  type CountedReason,
  type History,
  type Operation,
  type TimeNs,
} from "../../history/index.js";
import { nodesBehindOutage } from "../checkers/not-back.js";
import { keysWritten } from "../common/access.js";
import { adviceOf, causeOf, causesFirst, isDeath, ownerOf, ranksAbove, unknownReason } from "../common/causes.js";
import type { Cause } from "../common/causes.js";
import { commonestError } from "../common/errors.js";
import { startOfPhase } from "../common/events.js";
import type { FaultSpan } from "../common/faults.js";
import type { PackedRun } from "../common/packed-run.js";
import type { UnknownReason } from "../common/verdict.js";
import type { Outages } from "./outages.js";
import { runnerLag } from "./runner-lag.js";
import { whatStoppedWorking } from "./stopped-working.js";

/** The causes (see common/causes.ts) that may be mere symptoms: they also appear if too few operations succeed. */
const symptoms: ReadonlySet<Cause> = new Set([
  "not-settled",
  "no-write",
  "faults-tested-nothing",
  "function-fails",
  "node-serves-little",
  "indeterminate-operations",
  "final-reads-missing",
  "keys-untouched",
  "no-observation",
  "load-shows-little",
  "too-short",
]);

/** The further causes that may merely follow from starving nodes. */
const symptomsOfSlowNodes: ReadonlySet<Cause> = new Set([
  "links-unused",
  "no-leader-known",
  "fault-not-ended",
  "fault-unconfirmed",
  "leader-kept",
  "faults-met-no-load",
]);

/** The causes that explain a lack of answers. */
const causesOfFewAnswers: ReadonlySet<Cause> = new Set([
  "recovery-not-promised",
  "node-not-back",
  "stopped-working",
  "client-broke-contract",
  "runner-starved",
  "nodes-starved",
  "runner-busy",
  "no-quorum",
  "operations-time-out",
  "operations-fail",
]);

/** Leaves out the reasons that only follow from the first one. The reasons must be sorted by `causesFirst`. */
export function withoutSymptoms(reasons: readonly UnknownReason[]): readonly UnknownReason[] {
  const [root] = reasons.map(causeOf);
  if (root === undefined || !causesOfFewAnswers.has(root)) return reasons;
  return reasons.filter((reason) => !followsFrom(root, causeOf(reason)));
}

/** Whether `cause` may be a mere consequence of `root`, which is one of `causesOfFewAnswers`. */
function followsFrom(root: Cause, cause: Cause): boolean {
  if (symptoms.has(cause) || cause === "clients-busy") return true;

  const isAboutErrors = cause === "operations-time-out" || cause === "operations-fail";
  if (root === "recovery-not-promised") return isAboutErrors || cause === "fault-not-ended";
  if (root === "node-not-back" || root === "stopped-working") return isAboutErrors || cause === "client-broke-contract";
  return root === "client-broke-contract" && isAboutErrors;
}

/**
 * Describes the nodes that starved before a violation at `timeNs`. Null if none did. The interval that counts ends at
 * `timeNs`, and is as long as the recovery bound (the time that the system may take to recover). In a run without such
 * a bound, the time since the final reads began is tried first, and then the whole run.
 */
export function starvedBefore(timeNs: number | null, run: PackedRun): string | null {
  const { recoveryBoundMs: boundMs, history } = run;
  if (boundMs !== undefined && timeNs !== null) return starvedNodes(run, timeNs - boundMs * 1e6, timeNs);

  const finalReadsNs = startOfPhase(history.others, "final-read") ?? Infinity;
  const duringFinalReads = timeNs !== null && timeNs > finalReadsNs ? starvedNodes(run, finalReadsNs, timeNs) : null;
  return duringFinalReads ?? starvedNodes(run, 0, history.endNs);
}

/** Whether any operation succeeded. */
export const hasAnswer = (history: History): boolean =>
  history.where((index) => history.outcome(index) === "ok").next().done !== true;

/**
 * Matches an error that means a time-out, which clients word freely. "no answer" and "no reply" are Minos' own words
 * (history/broken-contract.ts).
 */
const timeoutPattern = /time[ds]?[ _-]?out|deadline|no answer|no reply/i;

/**
 * Adds the causes behind the reasons of a run, and sorts all reasons so that the decisive one comes first. Only the
 * first reason gets advice, because the later ones may vanish once the first is removed.
 */
export function diagnose(
  reasons: readonly UnknownReason[],
  run: PackedRun,
  outages: Outages,
): readonly UnknownReason[] {
  const sorted = causesFirst([...reasons, ...causesBehind(reasons, run, outages)]);
  return withDecisiveFirst(sorted, run).map((reason, rank) => ({
    ...reason,
    cause: causeOf(reason),
    ...(rank === 0 ? { advice: adviceOf(reason) } : {}),
  }));
}

/**
 * Moves the reason that decides whose problem the run is to the front. That is the deepest cause, unless some reason
 * points to the system. Such a reason then leads, but not if the system never worked, or something else explains it.
 * The death of a node always leads, because `judgeEnd` (cluster/crashes.ts) has already looked for all that can excuse it.
 */
function withDecisiveFirst(reasons: readonly UnknownReason[], run: PackedRun): readonly UnknownReason[] {
  const death = reasons.find(isDeath);
  if (death !== undefined) return [death, ...reasons.filter((reason) => reason !== death)];

  // An upgrade ends when the node names its new version, so a wrong version is enough to keep that fault from ending.
  const hasOldVersion = reasons.some((reason) => causeOf(reason) === "old-version");
  // An outage that lacks only a stated bound says more than the waits that it has made fail, and can be repeated.
  const suspicion =
    reasons.find(({ suspected }) => suspected?.checker === "availability") ??
    reasons.find((reason) => ownerOf(reason) === "system" && !(hasOldVersion && causeOf(reason) === "fault-not-ended"));
  if (suspicion === undefined) return reasons;

  const isClientToBlame = run.interruptedBy === "client" || brokenClient(run.history) !== null;
  const hasWorked = hasEverWorked(run);
  const explainsSuspicion = (reason: UnknownReason): boolean => {
    // A lag of Minos itself does not explain why a system that had its processor did nothing for a whole bound.
    if (suspicion.suspected !== undefined && causeOf(reason) === "runner-starved") return false;
    if (ownerOf(reason) !== "setup") return ownerOf(reason) === "machine";
    if (causeOf(reason) === "client-broke-contract" && isClientToBlame) return true;
    // Some mistakes of a set-up keep a correct node from coming back. The table of causes lists those above that one.
    return !hasWorked || ranksAbove(reason, "node-not-back");
  };

  const decisive = reasons.find(explainsSuspicion) ?? suspicion;
  return [decisive, ...reasons.filter((reason) => reason !== decisive)];
}

/** Whether a write has succeeded, or in a workload without writes, any operation. */
function hasEverWorked({ history, setup }: PackedRun): boolean {
  const isWrite = (operation: Operation): boolean => keysWritten(operation, setup?.declared?.reads).length > 0;
  if (!some(history, isWrite)) return hasAnswer(history);
  return some(history, (operation) => operation.outcome === "ok" && isWrite(operation));
}

type Code = UnknownReason["code"];

/**
 * Finds the deeper causes of these reasons. It finds none unless some reason is a symptom, so a diagnosis never makes a
 * valid run unknown.
 */
function causesBehind(reasons: readonly UnknownReason[], run: PackedRun, outages: Outages): readonly UnknownReason[] {
  const { history } = run;
  const causes = new Set(reasons.map(causeOf));
  const hasAnyOf = (wanted: ReadonlySet<Cause>): boolean => [...causes].some((cause) => wanted.has(cause));

  const hasSuspicion = reasons.some((reason) => ownerOf(reason) === "system");
  const mayBeSlow = hasSuspicion || hasAnyOf(symptoms) || hasAnyOf(symptomsOfSlowNodes);
  const mayHaveStarved = mayBeSlow && !causes.has("nodes-starved");
  const starvation = mayHaveStarved ? diagnoseStarvation(run) : null;
  if (!hasAnyOf(symptoms)) return starvation === null ? [] : [starvation];

  // This is the code of the reasons that are added below. `minos ci` accepts a small run whose reasons are all
  // "vacuous", and a diagnosis must not turn such a run into one that it rejects. So an added reason is "weak" only if
  // some reason is "weak" already.
  const code = reasons.some((reason) => reason.code === "weak") ? "weak" : "vacuous";

  const isStarved = starvation !== null || reasons.some((reason) => reason.code === "starved");
  if (!isStarved && (causes.has("node-not-back") || causes.has("recovery-not-promised"))) return [];

  const maySuspectSystem = !isStarved && brokenClient(history) === null;
  const outageNs = runnerEvents(history.others, "not-settled")[0]?.time ?? null;
  const nodes = maySuspectSystem && hasWaitedForNodes(history) ? nodesBehindOutage(run, outageNs) : null;
  if (nodes !== null)
    return [unknownReason(nodes.isAnyNotBack ? "node-not-back" : "stopped-working", nodes.description)];

  const stoppedWorking = maySuspectSystem && !hasSuspicion ? whatStoppedWorking(run) : null;
  if (stoppedWorking !== null) return [unknownReason("stopped-working", stoppedWorking)];

  const isExplained = starvation !== null || hasAnyOf(causesOfFewAnswers);
  return [
    starvation,
    diagnoseLongOutages(outages, code) ?? diagnoseErrors(history, outages, code),
    causes.has("indeterminate-operations") && !isExplained ? diagnoseIndeterminate(history) : null,
    diagnoseDroppedOperations(history, code),
  ].filter((reason) => reason !== null);
}

/**
 * Whether the run has waited for its nodes to come back: in its final reads, or until the recovery bound had passed.
 * A scripted run, such as a shrunk one, may end before a correct node could serve again.
 */
function hasWaitedForNodes(history: History): boolean {
  const hasFinalReads = history.count((index) => history.phase(index) === "final-read") > 0;
  return hasFinalReads || runnerEvents(history.others, "not-settled").length > 0;
}

/** Looks for nodes that starved through the whole run, through its quiet phase, or in each wait for the system. */
function diagnoseStarvation(run: PackedRun): UnknownReason | null {
  const { others, endNs } = run.history;
  const quietSinceNs = startOfPhase(others, "quiet") ?? 0;
  const description = starvedNodes(run, 0, endNs) ?? starvedNodes(run, quietSinceNs, endNs) ?? starvedInWaits(run);
  return description === null ? null : unknownReason("nodes-starved", description);
}

/**
 * Describes the nodes that starved while the run waited in vain for the system, if some did so in each such wait. A
 * machine may be busy for only a part of a long run, for example while the nodes of another run boot.
 */
function starvedInWaits(run: PackedRun): string | null {
  const whileSettling = runnerEvents(run.history.others, "not-settled").map(({ time, detail }) =>
    starvedNodes(run, time - detail.waited_ms * 1e6, time),
  );
  const afterFaults = run.faults.flatMap(({ healRequested, systemMissedAt }) =>
    healRequested === null || systemMissedAt === undefined ? [] : [starvedNodes(run, healRequested, systemMissedAt)],
  );

  const descriptions = [...whileSettling, ...afterFaults];
  return descriptions.includes(null) ? null : (descriptions[0] ?? null);
}

/** Says that outages took nearly the whole run, if they did. */
function diagnoseLongOutages({ excessiveShare }: Outages, code: Code): UnknownReason | null {
  if (excessiveShare === undefined) return null;
  const percent = Math.floor(100 * excessiveShare);
  const message = `for ${percent} % of the load, the faults left no quorum or the system was still recovering from that`;
  return unknownReason("no-quorum", message, code);
}

/** Names the commonest error, if most operations of the load did not succeed although they had a quorum. */
function diagnoseErrors(history: History, { excused }: Outages, code: Code): UnknownReason | null {
  // The final reads are left out. Each repeats until its node answers, so the tries at one stuck node can outnumber all
  // other operations.
  const isOfLoad = (index: number): boolean => history.phase(index) !== "final-read" && !excused.has(index);
  const isUnanswered = (index: number): boolean => isOfLoad(index) && history.outcome(index) !== "ok";
  const total = history.count(isOfLoad);
  const unanswered = history.count(isUnanswered);
  const error = commonestError(history.where(isUnanswered));
  if (error === null || unanswered <= total / 2) return null;

  const message = `${unanswered} of ${total} operations of the load did not succeed; ${error.description}`;
  const cause = timeoutPattern.test(error.reason) ? "operations-time-out" : "operations-fail";
  return unknownReason(cause, message, hasAnswer(history) ? code : "nothing-to-judge");
}

/**
 * Blames the client if the commonest error of the indeterminate operations says that it broke its contract, for example
 * by throwing or hanging. Null otherwise.
 */
function diagnoseIndeterminate(history: History): UnknownReason | null {
  const error = commonestError(history.where((index) => history.outcome(index) === "info"));
  return error !== null && brokenContractIn(error.reason) !== null ? blamingClient(error, history) : null;
}

/** Says whether Minos or the clients were too slow, if more operations were dropped than sent. */
function diagnoseDroppedOperations(history: History, code: Code): UnknownReason | null {
  const dropped = droppedOperationsIn(history);
  if (dropped <= history.length) return null;

  const runnerWasLimit = runnerAsLimit(history);
  if (runnerWasLimit !== null) return unknownReason("runner-busy", runnerWasLimit, code);
  const message = `${dropped} of ${dropped + history.length} operations were never sent, because all clients were busy`;
  return unknownReason("clients-busy", message, code);
}

/** The number of operations that were due and never sent, because no client was free. */
export function droppedOperationsIn({ others }: History): number {
  const [dropped] = runnerEvents(others, "dropped-arrivals");
  return dropped?.detail.count ?? 0;
}

/** The runner counts as being at its limit if it was busy for at least this share of the time of the load. */
const saturatedShare = 0.9;

/** Says that Minos, and not the system, kept the load below its rate. Null if that is not so. */
export function runnerAsLimit(history: History): string | null {
  const dropped = droppedOperationsIn(history);
  const { busy } = runnerLag(history.others);
  if (busy === null || busy < saturatedShare || dropped === 0) return null;
  const sent = `it sent ${history.length} of ${dropped + history.length} operations`;
  return `Minos itself was the limit: it was busy for ${Math.round(100 * busy)} % of the load, and ${sent}`;
}

/**
 * Says why the client is to blame for missing answers. Null if it is not.
 *
 * A client's contract is to answer each operation with an outcome, in time. If no operation succeeded, any breach of it
 * counts. But a client that has worked may throw or hang because the system does, and recording that operation as
 * indeterminate is then correct. So such a client is blamed only for answers that are no outcome at all.
 */
export function brokenClient(history: History): UnknownReason | null {
  const unanswered = history.where((index) => history.outcome(index) !== "ok");
  const suspects = hasAnswer(history)
    ? filter(unanswered, ({ error }) => error !== null && brokenContractIn(error) === "answered")
    : history;
  const error = commonestError(suspects);
  return error === null || brokenContractIn(error.reason) === null ? null : blamingClient(error, history);
}

const blamingClient = ({ reason, count }: CountedReason, history: History): UnknownReason =>
  unknownReason("client-broke-contract", `${reason} (${count} of ${history.length} operations)`);

/**
 * Describes the nodes that waited for a processor for at least the share `starvedShare` of an interval. Null if none did.
 * A wait during a fault of that node does not count, because the fault may have caused it.
 */
export function starvedNodes(
  { history, faults }: Pick<PackedRun, "history" | "faults">,
  fromNs: TimeNs,
  toNs: TimeNs,
  starvedShare = 0.5,
): string | null {
  // A fault is not seen to end if its node never gets ready again. But for that node, it is over with the restart.
  const starts = nodeEvents(history.others, "started");
  const endOf = ({ healRequested, confirmedOff }: FaultSpan, node: string): TimeNs =>
    confirmedOff ??
    starts.find((start) => start.node === node && start.time >= (healRequested ?? Infinity))?.time ??
    Infinity;

  // By node: the sum of its waits, and the end of the last one.
  const waits = new Map<string, { readonly sumNs: number; readonly untilNs: TimeNs }>();
  for (const event of runnerEvents(history.others, "node-starved")) {
    const { node, waited_ms: waitedMs } = event.detail;
    const { sumNs, untilNs } = waits.get(node) ?? { sumNs: 0, untilNs: fromNs };
    // The kernel reports a wait when it ends, and the waits on several processors overlap. So each wait is cut to begin
    // after the previous one, and no moment counts twice.
    const beganNs = Math.max(untilNs, event.time - waitedMs * 1e6);
    const endedNs = Math.min(toNs, event.time);
    const isDuringFault = faults.some(
      (fault) =>
        fault.targets.includes(node) && (fault.requested ?? Infinity) < endedNs && endOf(fault, node) > beganNs,
    );
    if (endedNs > beganNs && !isDuringFault) waits.set(node, { sumNs: sumNs + endedNs - beganNs, untilNs: endedNs });
  }

  const starved = [...waits].filter(([, { sumNs }]) => sumNs >= starvedShare * (toNs - fromNs));
  if (starved.length === 0) return null;

  const minShare = Math.min(...starved.map(([, { sumNs }]) => sumNs)) / (toNs - fromNs);
  const names = starved.map(([node]) => node).toSorted();
  const seconds = ((toNs - fromNs) / 1e9).toFixed(1);
  return `${names.join(", ")} starved, and waited for a processor for at least ${Math.floor(100 * minShare)} % of ${seconds} s`;
}

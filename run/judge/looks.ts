// Lists what the checks of a run have looked at.
//
// A valid run says nothing about a bug that its checks could not have seen. If the nodes no longer give a digest, for
// example, replicas that differ pass unnoticed. A *look* names one thing that the checks had before them. A regression
// keeps the looks that all its failing trials had, and counts only trials that have them again
// (campaign/repro/trials/measurement.ts).
//
// No check is known here by its name. The looks follow from what every run keeps anyway, so a new check has them too.
// A valid run lists all its looks, and a failed run only those on which its violation may rest.
// Regressions store the names of looks, so they must not be reworded.
import { assertionsIn, failuresOf, faultSpans, reachedAssertions } from "../../checker/index.js";
import type { CheckerResult, Verdict, Violation } from "../../checker/index.js";
import type { StatusSample } from "../../cluster/index.js";
import { redacted, runnerEvents, type History, type HistoryEvent } from "../../history/index.js";
import type { RunRecord } from "../run-record.js";
import { entriesOfStatuses, unseenExitsId } from "./not-tested/entries.js";
import { reachedByExtensions } from "./extension.js";

export interface LookInput {
  readonly verdict: Pick<Verdict, "violations" | "unknown" | "checkers" | "notTested" | "tested">;
  readonly record: Pick<RunRecord, "history" | "samples" | "decisions" | "completedChecks"> &
    Partial<Pick<RunRecord, "skippedChecks">>;
  /** The name of the checker that the system brings, if it has one. That of `all` joins its parts with commas. */
  readonly systemChecker: string | undefined;
}

const checkPrefix = "check ";
const assertionPrefix = "assertion ";

/** Whether the look says that a certain check has done its work. A failed run has such looks only for its violations. */
export const isLookOfCheck = (look: string): boolean =>
  look.startsWith(checkPrefix) || look.startsWith(assertionPrefix);

/** The name of the look at the answers to one operation of a model of objects, which is given as `MODEL.FUNCTION`. */
export const lookAtOperation = (operation: string): string => `${checkPrefix}of the operation ${operation}`;

const answerPrefix = "answer to ";

/** Whether the look says that a function of the workload was answered. */
export const isLookAtAnswer = (look: string): boolean => look.startsWith(answerPrefix);

const routePrefix = "call to ";

/** The name of the look at the calls that an application has made to this route of the outside service. */
export const lookAtRoute = (route: string): string => `${routePrefix}${route}`;

/** The routes that these looks name. */
export const routesAmong = (looks: readonly string[]): readonly string[] =>
  looks.filter((look) => look.startsWith(routePrefix)).map((look) => look.slice(routePrefix.length));

/** The looks that hold for every trial of the run. */
export function looksOfRun(input: LookInput): readonly string[] {
  const { verdict, record } = input;
  const failures = failuresOf(verdict);
  // Where operations contradict each other, it does not matter what Minos could see inside the nodes.
  const restsOnOperations = failures.length > 0 && failures.every(({ operations }) => operations.length > 0);

  const looks = [
    ...looksOfCheckers(input, failures),
    ...looksOfAssertions(record.history.others, failures),
    ...looksOfDigests(record.history.others, failures),
    ...answeredFunctions(record.history).map((name) => `${answerPrefix}${name}`),
    ...reachedByExtensions(record.history).flatMap((reached) => reached.looks ?? []),
    ...witnessedKinds(input).map((kind) => `witness of ${kind}`),
    ...coveredEntries(verdict, restsOnOperations).map((id) => `no gap in ${id}`),
    ...(restsOnOperations ? [] : fieldsOfAllStatuses(record.samples).map((field) => `status with ${field}`)),
    ...(record.decisions.some(({ decisions }) => decisions.length > 0) ? ["decided log"] : []),
  ];
  return [...new Set(looks)];
}

/** The checks between trials that have looked after this trial or after a later one, when its damage could still show. */
export function looksAfterTrial({ verdict, record }: LookInput, trial: number): readonly string[] {
  const hasFailed = failuresOf(verdict).length > 0;
  const checks = record.completedChecks.filter((check) => check.trial >= trial && (check.hasObjected || !hasFailed));
  return [...new Set(checks.map(({ name }) => `${checkPrefix}${name} between trials`))];
}

/**
 * A checker has looked if it has counted something. One without figures shows that only by its presence, which Minos
 * can require only of the system's checkers: some of its own appear in a verdict only when they have found something.
 */
function looksOfCheckers({ verdict, systemChecker }: LookInput, failures: readonly Violation[]): readonly string[] {
  const ofSystem = systemChecker?.split(", ") ?? [];
  const matters = ({ checker }: CheckerResult): boolean =>
    failures.length === 0 || failures.some((failure) => failure.checker === checker);

  return verdict.checkers
    .filter(matters)
    .flatMap(({ checker, figures = [] }) => [
      ...(ofSystem.includes(checker) ? [`${checkPrefix}${checker}`] : []),
      ...(figures.some(({ value }) => value > 0) ? [`${checkPrefix}${checker} with figures`] : []),
    ]);
}

/** A failed assertion is a look only if it can also hold, unlike one that marks a line as unreachable. */
function looksOfAssertions(events: readonly HistoryEvent[], failures: readonly Violation[]): readonly string[] {
  const canHold = new Set(assertionsIn(events, "reached", "unmet").map(({ id }) => id));
  const failed = assertionsIn(events, "failed").map(({ id }) => id);
  const ids = failures.length === 0 ? reachedAssertions(events) : failed.filter((id) => canHold.has(id));

  const usesSdk = assertionsIn(events, "reached", "unmet", "declared").length > 0;
  const matters = failures.length === 0 || failed.length > 0;
  return [...(usesSdk && matters ? ["assertions"] : []), ...ids.map((id) => `${assertionPrefix}${id}`)];
}

/** Replicas also agree if the wrong one gives no digest, or if the digests no longer have the field that was wrong. */
function looksOfDigests(events: readonly HistoryEvent[], failures: readonly Violation[]): readonly string[] {
  const hasFailed = failures.length > 0;
  if (hasFailed && !failures.some((failure) => failure.class === "replica divergence")) return [];

  return runnerEvents(events, "replicas-compared").flatMap(({ detail }) => {
    const fields = (hasFailed ? detail.differing_fields : detail.fields) ?? [];
    return [
      ...detail.nodes.map((node) => `${checkPrefix}digest of ${node}`),
      ...fields.map((field) => `${checkPrefix}digest with ${redacted(field)}`),
    ];
  });
}

function answeredFunctions(history: History): readonly string[] {
  const names = new Set<string>();
  for (let index = 0; index < history.length; index++) {
    if (history.outcome(index) === "ok") names.add(history.function(index));
  }
  return [...names].toSorted();
}

/**
 * The kinds of faults that have a witness (not-tested/witness.ts). Which entry it is for does not count, because a fix
 * may change that: once a node syncs its writes, a power cut can tear none.
 */
function witnessedKinds({ verdict: { tested = [] }, record }: LookInput): readonly string[] {
  const witnesses = new Set(tested.map(({ fault }) => fault));
  return faultSpans(record.history.others).flatMap(({ fault, kind }) => (witnesses.has(fault) ? [kind] : []));
}

/** Each trial has its own elections and transfers of snapshots as effects (reached.ts). */
const idsOfTransitions: readonly string[] = [entriesOfStatuses.noElection.id, entriesOfStatuses.noTransfer.id];

/**
 * The entries of the list of what was not tested that say which code has run, or whom the clients have reached. Any
 * violation may depend on that, even one that the operations alone prove.
 */
const idsAboutLoad: readonly string[] = [
  entriesOfStatuses.noSnapshot.id,
  entriesOfStatuses.otherCopy.id,
  entriesOfStatuses.noMovedSession.id,
];

/** The entries that need no fault to be tested, and that the verdict does not list as not tested. */
function coveredEntries({ notTested = [] }: LookInput["verdict"], restsOnOperations: boolean): readonly string[] {
  const allIds = [...Object.values(entriesOfStatuses).map(({ id }) => id), unseenExitsId];
  const ids = restsOnOperations ? idsAboutLoad : allIds.filter((id) => !idsOfTransitions.includes(id));
  return ids.filter((id) => !notTested.some((entry) => entry.id === id));
}

/** The optional fields of a group's status that each node has reported at least once. */
function fieldsOfAllStatuses(samples: readonly StatusSample[]): readonly string[] {
  const fieldsByNode = new Map<string, Set<string>>();
  for (const { node, status } of samples) {
    for (const { group: _group, members: _members, ...optional } of status?.groups ?? []) {
      const fields = fieldsByNode.get(node) ?? new Set<string>();
      for (const [field, value] of Object.entries(optional)) if (value !== undefined) fields.add(field);
      fieldsByNode.set(node, fields);
    }
  }

  const [first = [], ...others] = fieldsByNode.values();
  return [...first].filter((field) => others.every((fields) => fields.has(field))).toSorted();
}

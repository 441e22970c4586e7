// Learns the *usual way* of an application's ids: the requests and calls that nearly all healthy ids make until their effect.
//
//   id 1         INSERT   LPUSH   BRPOP   SELECT                  POST /mails
//   id 2         INSERT   LPUSH   BRPOP   SELECT   refused call   POST /mails
//   usual way    INSERT   LPUSH   BRPOP   SELECT                  POST /mails
//
// sites.ts compares each lost id with that way.
import type { TimeNs } from "../../../history/index.js";
import type { Submission, TimedCall } from "../effects/submissions.js";
import type { TracedRequest } from "../requests/events.js";
import { isWrite } from "../requests/protocols/sql.js";
import { emptyAnswer, momentOf, type RequestIndex } from "./requests.js";
import { serviceLifeline } from "./way.js";

/** A request or a call that has named an id. */
export interface Visit {
  readonly kind: string;
  readonly caller: string;
  readonly server: string;
  readonly timeNs: TimeNs;
  /** Whether the server has sent it to the caller unasked. */
  readonly isPushed?: boolean;
  /**
   * Whether the caller has gone on with another connection after this request. Minos sees an answer as it leaves the server, so a connection that
   * has ended at that moment may not have delivered it.
   */
  readonly endsConnection?: boolean;
  /** Whether the server has found or changed something for a request, even if its answer was then lost. */
  readonly isCarriedOut?: boolean;
  /** What the caller has got. A message that needs no answer is `unanswered`, as is a request to a server that has died. */
  readonly outcome: "done" | "empty" | "unanswered" | "failed";
}

/** A visit that nearly all healthy ids make on the way to their effects. */
export interface UsualStep extends Pick<Visit, "kind" | "server" | "outcome"> {
  readonly callers: ReadonlySet<string>;
  /** Whether the connection normally stays open after this step. Only then is its end a sign of trouble. */
  readonly keepsConnection: boolean;
  /** Whether Minos recognises so few ids in this step that an id may well have made it unseen. */
  readonly isOftenUnseen: boolean;
}

/** A step is usual if this share of those ids has made it. */
const minShareOfUsualStep = 0.7;
/** A kind of request in which Minos recognises fewer ids than this may mostly serve other purposes, such as other jobs of the same queue. */
const minRecognisedShare = 0.4;

const readOfStore = /^(?:select .*\bfrom [\w."`]+(?: |$)|[hm]?get|exists|find\b)/i;

export const isRead = (kind: string): boolean => readOfStore.test(kind) && !isWrite(kind);
export const isStep = (visit: Visit, { kind, outcome }: UsualStep): boolean =>
  visit.kind === kind && visit.outcome === outcome;

export const isUsual = (visit: Visit, usual: readonly UsualStep[]): boolean =>
  usual.some((step) => isStep(visit, step));
/** The place of a visit's kind among the usual steps, whatever its outcome. It is -1 if no usual step is of that kind. */
export const placeOfKind = (visit: Visit, usual: readonly UsualStep[]): number =>
  usual.findIndex(({ kind }) => kind === visit.kind);
export const isCall = ({ server }: Pick<Visit, "server">): boolean => server === serviceLifeline;

/** The errors with which PostgreSQL and MySQL refuse a second row with the same key. Such an insert has changed nothing, as a lock in vain has. */
const duplicateKey = /^error (?:23505|1062)\b/;

function outcomeAtServer({ answer }: TracedRequest): Visit["outcome"] {
  if (answer === undefined) return "unanswered";
  if (emptyAnswer.test(answer.summary) || duplicateKey.test(answer.summary)) return "empty";
  return answer.summary.startsWith("error") ? "failed" : "done";
}

function outcomeOf(request: TracedRequest): Visit["outcome"] {
  const { broken } = request;
  const hasGotAnswer = broken === undefined || broken === "closed-after-answer" || broken === "caller-killed";
  return hasGotAnswer ? outcomeAtServer(request) : "failed";
}

function visitOfCall({ method, route, caller, timeNs, result }: TimedCall): Visit {
  const outcome = result === "carried-out" || result === "repeat" ? "done" : "failed";
  return { kind: route ?? method, caller, server: serviceLifeline, timeNs, outcome };
}

/** The visits of an id, in their order. */
export function visitsOf(
  { id, submits }: Submission,
  calls: readonly TimedCall[],
  index: RequestIndex,
): readonly Visit[] {
  const certain = index.certainRequestsOf(Number(id));
  const ofRequests = [...certain].map((request): Visit => {
    const { kind, caller, server, pushed: isPushed = false } = request;
    const timeNs = momentOf(request, submits[0].callNs);
    const endsConnection = index.endsConnection(request);
    const isCarriedOut = outcomeAtServer(request) === "done";
    return { kind, caller, server, timeNs, isPushed, endsConnection, isCarriedOut, outcome: outcomeOf(request) };
  });

  return [...ofRequests, ...calls.map(visitOfCall)].toSorted((first, second) => first.timeNs - second.timeNs);
}

/**
 * The kinds of messages that a server pushes to several nodes for most of these ways, as PostgreSQL does with `NOTIFY`. Such a
 * message only wakes its receivers, and does not say which of them has worked on the id.
 */
export function broadcastKindsOf(ways: readonly (readonly Visit[])[]): ReadonlySet<string> {
  const ofEachWay = ways.flatMap((way) => {
    const pushedByKind = Map.groupBy(
      way.filter(({ isPushed }) => isPushed),
      ({ kind }) => kind,
    );
    const hasSeveralReceivers = (alike: readonly Visit[]): boolean =>
      new Set(alike.map(({ caller }) => caller)).size > 1;
    return [...pushedByKind].flatMap(([kind, alike]) => (hasSeveralReceivers(alike) ? kind : []));
  });

  const frequent = [...Map.groupBy(ofEachWay, (kind) => kind)].filter(([, alike]) => alike.length > ways.length / 2);
  return new Set(frequent.map(([kind]) => kind));
}

/** If the calls are the only effects, what follows the last one cannot lose an id. */
export function untilLastCall(visits: readonly Visit[]): readonly Visit[] {
  const lastIndex = visits.findLastIndex(isCall);
  return lastIndex === -1 ? visits : visits.slice(0, lastIndex + 1);
}

const keyOf = ({ kind, outcome }: Pick<Visit, "kind" | "outcome">): string => `${outcome} ${kind}`;

/**
 * For each step, the share of its requests in which Minos has recognised an id, unless it is below `minRecognisedShare`. A request with only a key
 * goes unrecognised until Minos has learned what that key stands for (../requests/keys.ts), which can take long behind a backlog.
 */
function recognisedSharesOf(requests: readonly TracedRequest[]): ReadonlyMap<string, number> {
  const byStep = Map.groupBy(requests, (request) => keyOf({ kind: request.kind, outcome: outcomeOf(request) }));
  const shares = new Map<string, number>();

  for (const [key, alike] of byStep) {
    const share = alike.filter(({ ids }) => ids.length > 0).length / alike.length;
    if (share >= minRecognisedShare) shares.set(key, share);
  }
  return shares;
}

/**
 * The steps that nearly all of these ways have, in their usual order. If Minos has recognised the ids in only half of a step's
 * `requests`, it expects to see that step in only half as many ways.
 */
export function usualStepsOf(
  ways: readonly (readonly Visit[])[],
  requests: readonly TracedRequest[],
): readonly UsualStep[] {
  const recognisedShares = recognisedSharesOf(requests);
  const firstVisits = ways.flatMap((way) =>
    [...Map.groupBy(way, keyOf).values()].flatMap(([visit], position) =>
      visit === undefined ? [] : { ...visit, position },
    ),
  );

  const steps = [...Map.groupBy(firstVisits, keyOf)].flatMap(([key, alike]) => {
    const [first] = alike;
    const expectedCount = ways.length * (recognisedShares.get(key) ?? 1);
    if (first === undefined || alike.length < minShareOfUsualStep * expectedCount) return [];

    const meanPosition = alike.reduce((sum, { position }) => sum + position, 0) / alike.length;
    const withOpenConnection = alike.filter(({ endsConnection }) => endsConnection !== true);
    const keepsConnection = withOpenConnection.length >= minShareOfUsualStep * alike.length;
    const isOftenUnseen = alike.length < minShareOfUsualStep * ways.length;
    const callers = new Set(alike.map(({ caller }) => caller));
    return { ...first, callers, keepsConnection, isOftenUnseen, meanPosition };
  });
  return steps.toSorted((first, second) => first.meanPosition - second.meanPosition);
}

// Finds the requests between services that belong to one id. Many of them do not name it:
//
//   BEGIN                                   in the same transaction
//   UPDATE jobs SET taken … RETURNING …     names the id
//   COMMIT                                  in the same transaction
//   UPDATE jobs SET done WHERE id = ?       follows on the connection, or at once on another one of the node
//   UPDATE jobs SET taken … RETURNING …     names another id or finds no work, so the node has turned away
//
// Only the first three are certain. The others are inferred, and the diagram shows them as such.
import type { Effects } from "../effects/submissions.js";
import { countWhile } from "../../../common/index.js";
import type { Operation } from "../../../history/index.js";
import type { Span } from "../../../reports/viewer/src/faults.js";
import type { TracedRequest } from "../requests/events.js";

/** A request that took longer than this has waited for something, as BRPOP waits for a job. */
const minWaitNs = 2e7;
/** What a node does within this time of a step counts as done just then. */
const justThenNs = 3e8;
/** At most this many requests are inferred from one step. */
const maxFollowers = 8;
/** So many requests of a kind are enough to tell whether it serves the client's listings. */
const sampleSize = 20;

/** Matches the requests with which pools and drivers test a connection or set it up. */
const housekeeping =
  /^(?:select \?$|(?:empty statement|preparation of|login|ping|hello|auth|client|deallocate|discard all)\b)/i;

/** Matches the summary of an answer that has found or changed nothing. Redis says the latter with the number 0. */
export const emptyAnswer = /^(?:0 rows|0|nothing)$/;

export const endOf = ({ time, answer }: TracedRequest): number => answer?.time ?? time;

/** A request that has waited belongs at the time of its answer. So does one that was sent before the id existed. */
export function momentOf(request: TracedRequest, submittedNs: number): number {
  const wasDelayed = request.broken === "request-withheld" || request.broken === "answer-withheld";
  const hasWaited = request.time < submittedNs || (!wasDelayed && endOf(request) - request.time > minWaitNs);
  return hasWaited ? endOf(request) : request.time;
}

/** A moment at which a node has certainly worked on the id. */
interface Activity {
  readonly timeNs: number;
  readonly node: string;
}

export interface RequestsOfId {
  readonly certain: ReadonlySet<TracedRequest>;
  readonly inferred: ReadonlySet<TracedRequest>;
}

/** The first few of the sorted requests that were sent at `fromNs` or later. */
function sentSince(requests: readonly TracedRequest[], fromNs: number): readonly TracedRequest[] {
  const first = countWhile(requests.length, (index) => (requests[index]?.time ?? 0) < fromNs);
  return requests.slice(first, first + maxFollowers);
}

/** Whether the requests of a kind only read the effects for the client. They name ids, but move none along. */
function servesListings(ofKind: readonly TracedRequest[], { sequences }: Effects): boolean {
  const isInListing = (request: TracedRequest): boolean =>
    sequences.some(({ listing, occurrences }) => {
      if (listing === null || request.time < listing.callNs || endOf(request) > (listing.returnNs ?? 0)) return false;
      const listedIds = new Set(occurrences.map(({ id }) => Number(id)));
      return request.ids.every((id) => listedIds.has(id));
    });

  const sample = ofKind.filter(({ ids }) => ids.length > 1).slice(-sampleSize);
  return sample.filter(isInListing).length > sample.length / 2;
}

export class RequestIndex {
  readonly #namingById = new Map<number, TracedRequest[]>();
  readonly #broken: readonly TracedRequest[];
  readonly #byTransaction: ReadonlyMap<number | undefined, readonly TracedRequest[]>;
  readonly #byConnection: ReadonlyMap<number, readonly TracedRequest[]>;
  readonly #byCaller: ReadonlyMap<string, readonly TracedRequest[]>;
  /** The kinds that have named some id. If a request of such a kind names none, it has looked for work in vain. */
  readonly #namingKinds: ReadonlySet<string>;
  /** When each connection has carried its last request. A ping of a pool counts too, because it shows that the connection still worked. */
  readonly #lastUsesNs = new Map<number, number>();

  constructor(
    requests: readonly TracedRequest[],
    private readonly effects: Effects,
  ) {
    const telling = requests.filter(
      ({ kind, ids, broken }) => ids.length > 0 || broken !== undefined || !housekeeping.test(kind),
    );
    const sorted = telling.sort((first, second) => first.time - second.time);
    const naming = sorted.filter(({ ids }) => ids.length > 0);
    const namingByKind = Map.groupBy(naming, ({ kind }) => kind);

    for (const request of [...namingByKind.values()].filter((ofKind) => !servesListings(ofKind, effects)).flat()) {
      for (const id of request.ids) this.#namingById.getOrInsert(id, []).push(request);
    }

    for (const { connection, time } of requests)
      this.#lastUsesNs.set(connection, Math.max(time, this.#lastUsesNs.get(connection) ?? 0));

    this.#namingKinds = new Set(namingByKind.keys());
    this.#broken = sorted.filter(({ broken }) => broken !== undefined);
    this.#byTransaction = Map.groupBy(sorted, ({ transaction }) => transaction);
    this.#byConnection = Map.groupBy(sorted, ({ connection }) => connection);
    this.#byCaller = Map.groupBy(sorted, ({ caller }) => caller);
  }

  /** The requests that name an id, and the others of their transactions. */
  certainRequestsOf(id: number): ReadonlySet<TracedRequest> {
    const naming = this.#namingById.get(id) ?? [];
    // A transaction may handle a batch. Its requests for the other ids matter only if one of them was broken.
    const isShared = ({ ids, broken }: TracedRequest) => ids.length === 0 || ids.includes(id) || broken !== undefined;
    return new Set(naming.flatMap((request) => this.#transactionOf(request)).filter(isShared));
  }

  /** Whether Minos has read an id in any request of this node. */
  hasSeenIdsFrom(node: string): boolean {
    return this.#byCaller.get(node)?.some(({ ids }) => ids.length > 0) === true;
  }

  /** Whether the caller has gone on with another connection after this request. One that only falls silent may still be open. */
  endsConnection({ caller, server, connection, time }: TracedRequest): boolean {
    if (this.#lastUsesNs.get(connection) !== time) return false;

    const latest = this.#byCaller.get(caller)?.findLast((request) => request.server === server);
    return latest !== undefined && latest.time > time;
  }

  requestsOf(id: number, submits: readonly Operation[]): RequestsOfId {
    const certain = this.certainRequestsOf(id);

    const calls = this.effects.calls.filter(({ ids }) => ids.includes(id));
    const activities: readonly Activity[] = [
      ...[...certain].map((request) => ({ node: request.caller, timeNs: endOf(request) })),
      ...calls.map(({ caller, timeNs }) => ({ node: caller, timeNs })),
      ...submits.flatMap(({ node, callNs }) => (node === null ? [] : { node, timeNs: callNs })),
    ];
    const nearby = [
      ...[...certain].flatMap(({ connection, time }) =>
        this.#untilTurn(sentSince(this.#byConnection.get(connection) ?? [], time + 1)),
      ),
      ...activities.flatMap((activity) => this.#justAfter(activity, id)),
    ];

    // A node that only takes submits is done with the id once it has answered.
    const isAfterAnswer = ({ caller, time }: TracedRequest): boolean => {
      const answeredNs = submits.findLast(({ node }) => node === caller)?.returnNs ?? Infinity;
      return time > answeredNs && !activities.some(({ node, timeNs }) => node === caller && timeNs > answeredNs);
    };
    // A pool's test of a connection belongs to no id, so its failure is worth showing only for want of a better one.
    const hasBreak = [...certain].some(({ broken }) => broken !== undefined);
    const isNoise = (request: TracedRequest) => isAfterAnswer(request) || (hasBreak && housekeeping.test(request.kind));
    return { certain, inferred: new Set(nearby.filter((request) => !certain.has(request) && !isNoise(request))) };
  }

  /** The broken requests of a time that may have carried any id, such as those of an encrypted link. */
  brokenWithoutIds({ fromNs, toNs }: Span): readonly TracedRequest[] {
    return this.#broken.filter(
      (request) => endOf(request) >= fromNs && request.time <= toNs && !this.#isOtherWork(request),
    );
  }

  #transactionOf(request: TracedRequest): readonly TracedRequest[] {
    return request.transaction === undefined ? [request] : (this.#byTransaction.get(request.transaction) ?? []);
  }

  /** Whether a request, or its transaction, names an id or looks for one. */
  #isOtherWork(request: TracedRequest): boolean {
    return this.#transactionOf(request).some(({ kind }) => this.#namingKinds.has(kind));
  }

  #untilTurn(requests: readonly TracedRequest[]): readonly TracedRequest[] {
    const turn = requests.findIndex((request) => this.#isOtherWork(request));
    return turn === -1 ? requests : requests.slice(0, turn);
  }

  /** What a node has sent next on any connection, since a pool or a reconnect may have given it another one. */
  #justAfter({ node, timeNs }: Activity, id: number): readonly TracedRequest[] {
    const nextCall = this.effects.calls.find(
      (call) => call.timeNs > timeNs && call.caller === node && !call.ids.includes(id),
    );
    const span = { fromNs: timeNs, toNs: Math.min(timeNs + justThenNs, nextCall?.timeNs ?? Infinity) };

    const next = this.#untilTurn(sentSince(this.#byCaller.get(node) ?? [], timeNs + 1));
    const broken = this.brokenWithoutIds(span).filter(({ caller }) => caller === node);
    return [...next.filter(({ time }) => time <= span.toNs), ...broken.slice(0, 1)];
  }
}

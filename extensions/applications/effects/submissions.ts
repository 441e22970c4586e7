// Gathers what a history says about each submitted id and its effects. `checker.ts` judges that, and a run uses it to
// decide whether it must wait for more effects.
//
// The effects come from two sources, of which a run may have both. The outside service gives one sequence for the whole run: the calls that it
// has carried out. A client that lists the effects gives one sequence with each answer. Such a listing may be stale, so
// each is judged by itself, and only the last ones must be complete.
import {
  filter,
  type DeclaredEvent,
  type HistoryEvent,
  type JsonValue,
  type Operation,
  type TimeNs,
} from "../../../history/index.js";
import { arrayOrEmpty, canonical, warmUpOf, type WarmUp } from "../../../checker/index.js";
import { hitLanded, isOfCellsFault } from "../cells/events.js";
import { occurrencesOf } from "./occurrences.js";
import { deliveryOf, effectsFrom, judgesCalls, judgesListings, promisesOnly, routesOf } from "./promise.js";
import { excusedIds } from "./refused-for-good.js";
import { owedRoutes, type OwedRoute } from "./routes.js";
import { requestBroken, type BrokenRequest } from "../requests/events.js";
import { webhooksIn, type Webhooks } from "../webhooks/evidence.js";
import { effectsPromised, serviceCalled, type EffectsPromise, type ServiceCall } from "./events.js";

/** All submits of one id. */
export interface Submission {
  /** The id as text, so that a client may list 7 as "7". */
  readonly id: string;
  /** The canonical text of its key. */
  readonly key: string;
  /** In the order of their calls. There is at least one. */
  readonly submits: [Operation, ...Operation[]];
  /** The submit that was acknowledged first, or null if none was. */
  accepted: Operation | null;
}

/**
 * The first submit that may have stored an id. A refused submit stores nothing, so it gives the id no place in the order
 * and explains no effect. If all submits were refused, this returns the first of them.
 */
export const firstPossibleSubmit = ({ submits }: Submission): Operation =>
  submits.find(({ outcome }) => outcome !== "fail") ?? submits[0];

/** A call to the outside service, with its time. */
export type TimedCall = ServiceCall & { readonly timeNs: TimeNs };

/** One effect of an id. It has a `call` if it arrived at the outside service. */
export interface Occurrence {
  readonly id: string;
  readonly call?: TimedCall;
  /** Set if the call may hold the id only as a random number, such as a checksum. It then proves no violation. */
  readonly mayBeChance?: boolean;
  /** The place of the id, if the call seems to be about the ids in another one. It then proves no violation either. */
  readonly asideIn?: string;
}

/** Effects in the order in which they happened. */
export interface EffectSequence {
  readonly occurrences: readonly Occurrence[];
  /** The operation that has listed them, or null if they are the calls to the outside service. */
  readonly listing: Operation | null;
}

/** The submissions of a history. A run never uses an id on two keys, but the file of another tool may. */
export class Submissions {
  readonly all: Submission[] = [];
  readonly #byId = new Map<string, Submission[]>();

  add(submit: Operation): void {
    const id = textOf(submit.input);
    const key = canonical(submit.key);
    const withId = this.#byId.getOrInsert(id, []);

    const known = withId.find((candidate) => candidate.key === key);
    const submission: Submission = known ?? { id, key, submits: [submit], accepted: null };
    if (known === undefined) {
      withId.push(submission);
      this.all.push(submission);
    } else known.submits.push(submit);

    const acceptedNs = submission.accepted?.returnNs ?? Infinity;
    if (submit.outcome === "ok" && (submit.returnNs ?? Infinity) < acceptedNs) submission.accepted = submit;
  }

  /** The submission that an effect belongs to. A client may ignore keys, so a listing may have the ids of any key. */
  find(id: string, listing: Operation | null): Submission | undefined {
    const withId = this.#byId.get(id) ?? [];
    if (withId.length <= 1 || listing === null) return withId[0];
    return withId.find(({ key }) => key === canonical(listing.key)) ?? withId[0];
  }
}

export interface Effects {
  readonly promise: EffectsPromise;
  readonly submissions: Submissions;
  readonly sequences: readonly EffectSequence[];
  /** All calls to the outside service, also those without an effect. */
  readonly calls: readonly TimedCall[];
  readonly webhooks: Webhooks;
  /** The requests between services that faults have broken. */
  readonly brokenRequests: readonly DeclaredEvent<BrokenRequest>[];
  /** The listings that got no answer. */
  readonly failedListings: readonly Operation[];
  /** When the first fault was requested, or Infinity if there was none. */
  readonly firstFaultNs: TimeNs;
  readonly warmUp: WarmUp;
}

/** A history that states no promise is judged by the strongest one that needs no order. */
const defaultPromise: EffectsPromise = { delivery: "exactly-once", ordered: false, source: "client" };

const isDisturbance = (event: HistoryEvent): event is Exclude<HistoryEvent, { type: "header" }> =>
  (event.type === "fault" && !isOfCellsFault(event)) || hitLanded.is(event);

const textOf = (id: JsonValue): string => (typeof id === "string" ? id : canonical(id));

/** `others` are the events that are neither calls nor completions. */
export function effectsIn(operations: Iterable<Operation>, others: readonly HistoryEvent[]): Effects {
  const promise = effectsPromised.in(others)[0]?.detail ?? defaultPromise;
  const calls = serviceCalled.in(others).map(({ time, detail }) => ({ ...detail, timeNs: time }));
  const submissions = new Submissions();
  const listings: EffectSequence[] = [];
  const failedListings: Operation[] = [];

  for (const operation of operations) {
    if (operation.function === "settled") continue;
    if (operation.function === "submit") submissions.add(operation);
    else if (operation.outcome === "ok") listings.push(sequenceOfListing(operation));
    else failedListings.push(operation);
  }

  const firstFaultNs = others.find(isDisturbance)?.time ?? Infinity;
  const sequences = [
    ...(judgesListings(promise) ? listings : []),
    ...(judgesCalls(promise) ? [sequenceOfCalls(calls, submissions, firstFaultNs)] : []),
  ];
  return {
    promise,
    submissions,
    sequences,
    calls,
    webhooks: webhooksIn(others),
    brokenRequests: requestBroken.in(others),
    failedListings,
    firstFaultNs,
    warmUp: warmUpOf(others, firstFaultNs),
  };
}

/** The effects as they were at an earlier time, such as the end of a wait. */
export function effectsAt(operations: Iterable<Operation>, others: readonly HistoryEvent[], timeNs: TimeNs): Effects {
  return effectsIn(
    filter(operations, ({ callNs }) => callNs <= timeNs),
    others.filter((event) => event.type === "header" || event.time <= timeNs),
  );
}

const sequenceOfListing = (listing: Operation): EffectSequence => ({
  occurrences: arrayOrEmpty(listing.output).map((id) => ({ id: textOf(id) })),
  listing,
});

function sequenceOfCalls(calls: readonly TimedCall[], submissions: Submissions, firstFaultNs: TimeNs): EffectSequence {
  const carriedOut = calls.filter(({ result }) => result === "carried-out");
  const submittedNsOf = (id: number): TimeNs => submissions.find(String(id), null)?.submits[0].callNs ?? Infinity;
  const earliestStoredNsOf = (id: string): TimeNs => {
    const submission = submissions.find(id, null);
    return submission === undefined ? Infinity : firstPossibleSubmit(submission).callNs;
  };

  // The ids of one call have their effects at once. Where they stand in a format that Minos does not know means nothing.
  const effectsOfCall = occurrencesOf(carriedOut, submittedNsOf, firstFaultNs);
  const occurrences = carriedOut.flatMap((call) =>
    effectsOfCall(call).toSorted((one, other) => earliestStoredNsOf(one.id) - earliestStoredNsOf(other.id)),
  );
  return { occurrences, listing: null };
}

/** An accepted id that has no effect so far. */
export interface MissingEffect {
  readonly submission: Submission;
  readonly accepted: Operation;
  /** Where the effect is missing. */
  readonly source: "service" | "client";
  /** A last listing that began after the id was accepted, and lacks it. Null if there is no such listing. */
  readonly listing: Operation | null;
  /** Set if the id has had effects on other routes, and lacks one on this. */
  readonly route?: OwedRoute;
}

type Lack = Omit<MissingEffect, "submission" | "accepted">;
type FindLack = (submission: Submission, accepted: Operation) => Lack | undefined;

const idsOf = ({ occurrences }: EffectSequence): ReadonlySet<string> => new Set(occurrences.map(({ id }) => id));

function lackOfCalls(effects: Effects, isOwed: (route: string) => boolean): FindLack {
  const doneIds = new Set(effects.sequences.flatMap((sequence) => [...idsOf(sequence)]));
  const owedRouteOf = owedRoutes(effects, isOwed);
  const routes = routesOf(effects);
  const owesSomeCall = routes.length === 0 || routes.some(isOwed);

  return (submission) => {
    if (!doneIds.has(submission.id)) return owesSomeCall ? { source: "service", listing: null } : undefined;
    const route = owedRouteOf(submission);
    return route && { source: "service", listing: null, route };
  };
}

/** An id must be in the last listing of its key through each node, among the listings for which `isLate` holds. */
function lackOfListings({ sequences }: Effects, isLate: (listing: Operation) => boolean): FindLack {
  const lastByKey = new Map<string, Map<string | null, EffectSequence>>();
  for (const sequence of sequences) {
    const { listing } = sequence;
    if (listing !== null && isLate(listing))
      lastByKey.getOrInsertComputed(canonical(listing.key), () => new Map()).set(listing.node, sequence);
  }

  const idsBySequence = new Map<EffectSequence, ReadonlySet<string>>();
  return ({ id, key }, accepted) => {
    const last = [...(lastByKey.get(key)?.values() ?? [])];
    const lacking = last.filter(
      (sequence) => !idsBySequence.getOrInsertComputed(sequence, () => idsOf(sequence)).has(id),
    );
    if (last.length > 0 && lacking.length === 0) return undefined;

    const later = lacking.find(({ listing }) => listing !== null && listing.callNs > (accepted.returnNs ?? Infinity));
    return { source: "client", listing: later?.listing ?? null };
  };
}

/**
 * The accepted ids that still owe an effect, each with the first that it lacks. A kind of effect that may be dropped is left out, unless
 * all kinds may. The missing ids then show whether the application works at all. `isLate` chooses the listings that count.
 */
export function missingEffects(effects: Effects, isLate: (listing: Operation) => boolean): readonly MissingEffect[] {
  const { promise } = effects;
  const mayDropAll = promisesOnly(effects, "at-most-once");
  const isOwed = (route?: string): boolean => mayDropAll || deliveryOf(promise, route) !== "at-most-once";
  const finders = [
    ...(judgesCalls(promise) ? [lackOfCalls(effectsFrom(effects, "service"), isOwed)] : []),
    ...(judgesListings(promise) && isOwed() ? [lackOfListings(effects, isLate)] : []),
  ];
  const isExcused = excusedIds(effects);

  return effects.submissions.all.flatMap((submission) => {
    const { accepted } = submission;
    if (accepted === null || isExcused(submission)) return [];

    const lacks = finders.flatMap((find) => find(submission, accepted) ?? []);
    // A route that the id has never tried is more likely to come after the listed effect than before it.
    const lack = lacks.find(({ route }) => route === undefined || route.because === "attempted") ?? lacks[0];
    return lack === undefined ? [] : { submission, accepted, ...lack };
  });
}

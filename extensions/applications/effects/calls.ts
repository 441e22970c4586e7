// What the calls to the outside service say about the test itself: why no effect was seen, which calls Minos could not
// read, what the application does that a real provider might not forgive, and how long an outage it has had to survive.
import { formatDuration, plural } from "../../../common/index.js";
import { type HistoryEvent } from "../../../history/index.js";
import { faultSpans, unknownReason, type UnknownReason } from "../../../checker/index.js";
import type { RouteRule } from "../outside-service/routes.js";
import { adviceOnAnswers } from "./first-id.js";
import { deliveryOf, effectsFrom, judgesCalls } from "./promise.js";
import { hasSucceeded, routeOf } from "./routes.js";
import type { Effects, Occurrence, TimedCall } from "./submissions.js";
import {
  earlierWorkDone,
  isIdempotentMethod,
  isOutage,
  mayBeWork,
  serviceCalled,
  type ServiceTrouble,
} from "./events.js";

/** A reason why the effects could not be seen well enough. */
export const unseenReason = (message: string, advice: string): UnknownReason => ({
  ...unknownReason("no-observation", message),
  advice: `${advice} (docs/applications.md#the-outside-service)`,
});

/** Whether a call has failed for a reason that was no fault of the plan. */
const isTurnedAway = ({ result }: TimedCall): boolean => result === "misaddressed" || result === "rejected";

/** Says why Minos or the mock has turned some of these calls away, or returns null if neither has. */
export function whyTurnedAway(calls: readonly TimedCall[]): UnknownReason | null {
  const first = calls.find(isTurnedAway);
  if (first === undefined) return null;

  const count = plural(calls.filter(({ result }) => result === first.result).length, "call");
  const example = `${first.method} ${first.path} by ${first.caller}`;
  if (first.result === "misaddressed")
    return unseenReason(
      `Minos refused ${count}, such as ${example}, because they lacked the random path of MINOS_SERVICE_URL`,
      "let the application append its paths to the whole address; if its library takes only a host and a port, list those in x-minos.outside",
    );
  return unseenReason(
    `${first.service ?? "a stated answer"} rejected ${count}, such as ${example} with the status ${first.status ?? "of an error"}`,
    "let the mock accept these calls; it may lack a stub, a topic or a queue, or it may have ended",
  );
}

const unreadCallsOf = ({ promise, calls }: Effects): Effects["calls"] =>
  judgesCalls(promise) ? calls.filter((call) => call.unread_body === true) : [];

/** Says which calls may hide effects, or returns null if Minos has read them all. */
export function whyUnread(effects: Effects): UnknownReason | null {
  const unread = unreadCallsOf(effects);
  const opaque = unread.find(({ method }) => method === "TCP");
  if (opaque !== undefined)
    return unseenReason(
      `the connection of ${opaque.caller} to ${opaque.path} is encrypted, or is neither HTTP/1 nor SMTP`,
      "let the application call the mock without TLS, or give the client the function effects",
    );

  if (unread.length === 0) return null;
  return unseenReason(
    `the outside service could not read the body of ${plural(unread.length, "call")}`,
    "send at most 16 MiB, and compress it only with gzip, deflate or br",
  );
}

/** Says why no effect was seen, which is more often a mistake in the set-up than a loss of everything. Null if some were. */
export function whyNoEffect(effects: Effects): UnknownReason | null {
  const { promise, calls, sequences } = effects;
  if (promise.source === "both")
    return whyNoEffect(effectsFrom(effects, "service")) ?? whyNoEffect(effectsFrom(effects, "client"));

  const seenRoutes = new Set(sequences.flatMap(({ occurrences }) => occurrences.map(({ call }) => routeOf(call))));
  const stated = [...(promise.routes ?? []), ...(promise.route_promises ?? []).map(({ route }) => route)];
  const unusedRoute = judgesCalls(promise) ? stated.find((route) => !seenRoutes.has(route)) : undefined;
  if (seenRoutes.size > 0 && unusedRoute === undefined) return null;

  const obstacle = whyTurnedAway(calls) ?? whyUnread(effects);
  if (obstacle !== null) return obstacle;
  if (promise.source === "client")
    return {
      ...unknownReason("no-observation", "the client's function effects has listed no id"),
      advice: "let it list the ids of its key that have had an effect (docs/applications.md)",
    };
  if (calls.length === 0)
    return unseenReason(
      "the application made no call to the outside service",
      "name its mock or its provider's URL in x-minos.outside, or let it call the address in MINOS_SERVICE_URL from a network that is not internal; if it refuses private addresses, let it accept that one; or give the client the function effects",
    );
  if (seenRoutes.size > 0)
    return unseenReason(
      `no id had an effect on the stated route ${unusedRoute}, but only on ${[...seenRoutes].slice(0, 5).join(", ")}`,
      "correct the workload's option routes",
    );
  return unseenReason(
    `none of the ${plural(calls.length, "call")} to the outside service was a POST, PUT, PATCH or DELETE that named a submitted id`,
    "put the id into the path, the query or the body, with no letter or digit next to it",
  );
}

/** Says that a route has only ever been turned away, so that no id went all the way. Returns null if there is none. */
export function whyRouteFails({ promise, calls }: Effects): UnknownReason | null {
  if (promise.source === "client" || promise.routes !== undefined) return null;

  const working = new Set(calls.filter(hasSucceeded).map(routeOf));
  return whyTurnedAway(calls.filter((call) => call.ids.length > 0 && !working.has(routeOf(call))));
}

/** The option with which a user states a rule for the route of a call. */
function optionFor(call: TimedCall | undefined, rule: RouteRule): string {
  // A pattern knows no mocks, and a route's name ends with its mock.
  const pattern = routeOf(call).replace(` at ${call?.service}`, "");
  return `the workload's option routes: ${JSON.stringify({ [pattern]: rule })}`;
}

/** Says that some calls have changed something for no id, so that nothing has judged them. Returns null if none has. */
export function whyUnjudged({ promise, calls, submissions }: Effects): UnknownReason | null {
  const firstSubmitNs = submissions.all[0]?.submits[0].callNs ?? Infinity;
  const mayBeEffect = (call: TimedCall): boolean =>
    call.result === "carried-out" && call.timeNs > firstSubmitNs && mayBeWork(call);
  const unjudged = calls.filter(
    (call) => mayBeEffect(call) && call.ids.every((id) => submissions.find(String(id), null) === undefined),
  );

  const [first] = unjudged;
  if (first === undefined || promise.source === "client") return null;

  const routes = [...new Set(unjudged.map(routeOf))].slice(0, 5).join(", ");
  // If later calls of that route have their ids, `effect: false` would end the test of those.
  const lastOfRoute = calls.findLast((call) => mayBeEffect(call) && routeOf(call) === routeOf(first));
  const advice = unjudged.some((call) => call === lastOfRoute)
    ? `put the id into these calls; if your promise does not cover them, say so in ${optionFor(first, { effect: false })}`
    : "if these calls are for work from before the run, such as unsent orders in a mounted folder, take that work out of the data with which the application starts; otherwise put the id into them";
  return unseenReason(
    `the outside service carried out ${plural(unjudged.length, "call")} that Minos could not trace to a submitted id, and so could not judge: ${routes}`,
    advice,
  );
}

/** Says that the application has done work of its own before the run. */
export const warningsOfEarlierWork = (others: readonly HistoryEvent[]): readonly string[] =>
  earlierWorkDone
    .in(others)
    .map(
      ({ detail }) =>
        `the application called ${detail.routes.join(", ")} before Minos had submitted anything; those calls are no effects of the run, and were not judged`,
    );

/** Says that a call may only refer to this id, so that Minos cannot count its effects. */
export const asideReason = ({ id, call, asideIn = "" }: Occurrence): UnknownReason =>
  unseenReason(
    `a call of ${routeOf(call)} seems to be about another id, and also names ${id} in "${asideIn}", so Minos cannot tell whether it is an effect of both`,
    `if it only refers to that id, give the call's own id a field of its own, and let Minos ignore this one in ${optionFor(call, { ignore_ids_in: [asideIn] })}`,
  );

/** Says that a violation may rest on a random number. */
export const chanceReason = ({ id }: Occurrence): UnknownReason =>
  unseenReason(
    `the calls that name ${id} would break the promise, but the application's calls also hold many other numbers of ten digits, and one of those may equal that id by chance`,
    "leave such numbers, for example checksums, out of the calls",
  );

/** Says that two calls may be for different work, although they name what the provider has made for one id. */
export const sharedIdReason = ({ id, call }: Occurrence): UnknownReason =>
  unseenReason(
    `two different calls of ${routeOf(call)} name only what the provider has answered for ${id}, so Minos cannot tell whether both are effects of that id`,
    `put the id into these calls; if your promise does not cover them, say so in ${optionFor(call, { effect: false })}`,
  );

/** Says that the verdict rests on idempotency keys of which nobody has stated that the real provider honours them. */
function warningsOfKeys({ promise, calls }: Effects): readonly string[] {
  if (promise.source === "client") return [];

  const unrepeatable = calls.filter(({ route }) => deliveryOf(promise, route) !== "at-least-once");
  const absorbed = unrepeatable.filter(
    (call) => (call.result === "repeat" && !isIdempotentMethod(call.method)) || call.repeated_ids !== undefined,
  );
  return [...new Set(absorbed.flatMap((call) => call.assumed_key_in ?? []))].map(
    (source) =>
      `repeated calls were no duplicates only because Minos honoured the idempotency key in ${source}; name it in the workload's option idempotency_keys if your real provider honours it too, and otherwise set that option to false`,
  );
}

/** Says that one idempotency key came with two bodies, if that has happened. */
function warningsOfBodies({ calls }: Effects): readonly string[] {
  const changed = calls.filter((call) => call.other_body === "tolerated");
  return changed
    .slice(0, 1)
    .map(
      (call) =>
        `one idempotency key came with two bodies on ${routeOf(call)}; some providers, such as Stripe, refuse such a retry; if yours does, state same_body in the workload's option routes`,
    );
}

/** Retries that are too slow or too few to make the first ids restless (first-id.ts) still show in the whole run. */
function warningsOfRepeats({ calls }: Effects): readonly string[] {
  const answered = calls.filter((call) => hasSucceeded(call) && call.trouble === undefined && call.ids.length > 0);
  const distinctCount = new Set(answered.map((call) => `${routeOf(call)} ${call.ids.join()}`)).size;
  const repeatCount = answered.length - distinctCount;
  if (repeatCount < Math.max(10, distinctCount)) return [];
  return [
    `most calls to the outside service repeated one that had been answered with a success; unless the application replays its work by design, ${adviceOnAnswers}`,
  ];
}

/** A hunt shows the warnings that many of its runs share, so these have no counts and no ids. */
export const warningsOfCalls = (effects: Effects): readonly string[] => [
  ...warningsOfBodies(effects),
  ...warningsOfRepeats(effects),
  ...warningsOfKeys(effects),
];

/** The longest time from a refused call to the end of its fault. That is how long the retries of one id had to last. */
export function longestOutageMs(
  others: readonly HistoryEvent[],
  counts: (trouble: ServiceTrouble | undefined) => boolean = isOutage,
): number {
  const refusalsNs = others.flatMap((event) =>
    serviceCalled.is(event) && counts(event.detail.trouble) ? [event.time] : [],
  );
  const faults = faultSpans(others).filter(({ kind }) => kind === "outside-service");

  const lengthsNs = faults.map(({ requested, healRequested }) => {
    const firstNs = refusalsNs.find((timeNs) => timeNs >= (requested ?? Infinity)) ?? Infinity;
    return (healRequested ?? 0) - firstNs;
  });
  return Math.floor(Math.max(0, ...lengthsNs) / 1e8) * 100;
}

/** A sentence on the longest outage, for the verdict. */
export const describeOutage = (outageMs: number): string =>
  outageMs === 0
    ? "The outside service had no outage."
    : `The longest outage of the outside service lasted ${formatDuration(outageMs)}.`;

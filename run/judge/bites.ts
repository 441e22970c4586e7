// Says whether the faults have *bitten*: whether they have met the work that they aim at, and made the system react.
//
// A call that Minos holds for 3 s makes a caller with a time-out of 1 s try again. If somebody raises that time-out to
// 5 s, the same fault is still confirmed, and tests nothing any more. The bug of the retry is still there. So a
// regression requires of each trial what its faults did while they showed the bug (campaign/repro/trials/measurement.ts).
// A fault that aims at a call or at a request may also hit another one than before, so its bite names what it has hit.
import { faultSpans } from "../../checker/index.js";
import { isRefusal, redacted, runnerEvents, type History, type TimeNs } from "../../history/index.js";

/** Regressions store these names, so they must not be reworded. */
export const biteNames = ["abandoned call", "call taken over", "abandoned request", "retry awaited"] as const;

const requestPrefix = "broken request ";

/** The name of the bite of a fault that has struck at this crash point. */
export const biteAtPoint = (point: string): string => `fault at ${point}`;

/** The name of the bite of a fault that has broken this kind of request between two services. */
export const biteAtRequest = ({ link, kind }: { readonly link: string; readonly kind: string }): string =>
  `${requestPrefix}${link} ${kind}`;

export const isBiteAtRequest = (name: string): boolean => name.startsWith(requestPrefix);

/** The name of the bite of a fault that has disturbed a call to this route of the outside service. */
export const biteAtRoute = (route: string): string => `disturbed call ${route}`;

export interface Bite {
  readonly name: string;
  readonly timeNs: TimeNs;
}

/** A second worker has made a call for an id while Minos held the call of the first one. */
function takeoversIn({ others }: History): readonly Bite[] {
  const calls = runnerEvents(others, "service-call");
  const holds = faultSpans(others).filter(({ kind }) => kind === "outside-service");

  return holds.flatMap(({ requested, confirmedOff }) => {
    const during = calls.filter(({ time }) => time >= (requested ?? Infinity) && time <= (confirmedOff ?? Infinity));
    const held = during.filter(({ detail }) => detail.trouble === "hold");
    const heldIds = new Set(held.flatMap(({ detail }) => detail.ids));
    const takeover = during.find(
      ({ detail }) => detail.caller !== held[0]?.detail.caller && detail.ids.some((id) => heldIds.has(id)),
    );
    return takeover === undefined ? [] : { name: "call taken over", timeNs: takeover.time };
  });
}

/** A client has stopped waiting on a connection that Minos had made silent. */
function abandonedRequestsIn(history: History): readonly Bite[] {
  return runnerEvents(history.others, "broken-connection").flatMap(
    ({ detail: { how, operation, new_connections } }) => {
      const isSilence = how === "request-withheld" || how === "answer-withheld";
      const hasGivenUp = new_connections > 0 || history.outcome(operation) !== "ok";
      return isSilence && hasGivenUp ? { name: "abandoned request", timeNs: history.callNs(operation) } : [];
    },
  );
}

/** A call has lost its answer, and Minos has seen its retry or knows that none will come. */
function awaitedRetriesIn({ others }: History): readonly Bite[] {
  const mayRetryLater = runnerEvents(others, "effects-awaited").some(
    ({ detail }) => detail.is_retry_unseen === true && detail.is_bound_assumed === true,
  );
  const unanswered = runnerEvents(others, "service-call").filter(
    ({ detail }) => detail.trouble !== undefined && !isRefusal(detail.trouble),
  );
  return mayRetryLater ? [] : unanswered.map(({ time }) => ({ name: "retry awaited", timeNs: time }));
}

/** The calls to the outside service that ask for an effect. Lookups are left out, because a fix often changes them. */
function callsWithEffectsIn({ others }: History) {
  return runnerEvents(others, "service-call").flatMap(({ time, detail: { route, result, trouble } }) => {
    if (route === undefined || result === "lookup" || result === "misaddressed") return [];
    return { route: redacted(route), timeNs: time, isDisturbed: trouble !== undefined };
  });
}

export const routesCalledIn = (history: History): readonly string[] => [
  ...new Set(callsWithEffectsIn(history).map(({ route }) => route)),
];

/** The crash points, the requests and the routes that the faults have hit. */
function hitsIn(history: History): readonly Bite[] {
  const { others } = history;
  const atPoints = others.flatMap((event) => {
    if (event.type !== "fault" || event.stage !== "confirmed-on") return [];
    const points = Object.values(event.evidence.nodes ?? {}).flatMap(({ crash_point: point }) => point ?? []);
    return points.map((point) => ({ name: biteAtPoint(point), timeNs: event.time }));
  });
  const atRequests = runnerEvents(others, "broken-request").map(({ time, detail: { link, kind } }) => ({
    name: biteAtRequest({ link, kind: redacted(kind) }),
    timeNs: time,
  }));
  const atRoutes = callsWithEffectsIn(history)
    .filter(({ isDisturbed }) => isDisturbed)
    .map(({ route, timeNs }) => ({ name: biteAtRoute(route), timeNs }));
  return [...atPoints, ...atRequests, ...atRoutes];
}

export function bitesIn(history: History): readonly Bite[] {
  const abandonedCalls = runnerEvents(history.others, "abandoned-call").map(({ time }): Bite => ({
    name: "abandoned call",
    timeNs: time,
  }));
  return [
    ...abandonedCalls,
    ...takeoversIn(history),
    ...abandonedRequestsIn(history),
    ...awaitedRetriesIn(history),
    ...hitsIn(history),
  ];
}

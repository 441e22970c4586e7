// Says what the run of an application has reached: which calls and requests its faults have hit, and how it has reacted.
// run/judge/bites.ts explains why a regression needs that.
import { faultSpans } from "../../checker/index.js";
import { itemAt, redacted, requestBreakages } from "../../history/index.js";
import type { History, SeenRequestKind } from "../../history/index.js";
import {
  biteAtRequest,
  biteAtRoute,
  lookAtRoute,
  type Bite,
  type ReachedByExtension,
  type ReachedRequest,
} from "../../run/index.js";
import { matrixIn } from "./cells/events.js";
import { longestOutageMs } from "./effects/calls.js";
import { callAbandoned, effectsAwaited, isRefusal, serviceCalled } from "./effects/events.js";
import { momentOfBreakage, requestBroken, requestKindSeen } from "./requests/events.js";

export function reachedByApplication(history: History): ReachedByExtension {
  const { others } = history;
  const requests = requestsIn(history);
  const listed = matrixIn(others)?.listed;
  const routes = new Set(callsWithEffectsIn(history).map(({ route }) => route));

  return {
    bites: [...abandonedCallsIn(history), ...takeoversIn(history), ...awaitedRetriesIn(history), ...hitsIn(history)],
    looks: [...routes].map(lookAtRoute),
    totals: {
      ...(requests.length > 0 && { requests }),
      ...(listed !== undefined && { experiments: listed }),
      ...(serviceCalled.in(others).length > 0 && { longest_outage_ms: longestOutageMs(others) }),
    },
  };
}

const abandonedCallsIn = ({ others }: History): readonly Bite[] =>
  callAbandoned.in(others).map(({ time }) => ({ name: "abandoned call", timeNs: time }));

/** A second worker has made a call for an id while Minos held the call of the first one. */
function takeoversIn({ others }: History): readonly Bite[] {
  const calls = serviceCalled.in(others);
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

/** A call has lost its answer, and Minos has seen its retry or knows that none will come. */
function awaitedRetriesIn({ others }: History): readonly Bite[] {
  const mayRetryLater = effectsAwaited
    .in(others)
    .some(({ detail }) => detail.is_retry_unseen === true && detail.is_bound_assumed === true);
  const unanswered = serviceCalled
    .in(others)
    .filter(({ detail }) => detail.trouble !== undefined && !isRefusal(detail.trouble));
  return mayRetryLater ? [] : unanswered.map(({ time }) => ({ name: "retry awaited", timeNs: time }));
}

/** The calls to the outside service that ask for an effect. Lookups are left out, because a fix often changes them. */
function callsWithEffectsIn({ others }: History) {
  return serviceCalled.in(others).flatMap(({ time, detail: { route, result, trouble } }) => {
    if (route === undefined || result === "lookup" || result === "misaddressed") return [];
    return { route: redacted(route), timeNs: time, isDisturbed: trouble !== undefined };
  });
}

/** The requests and the routes that the faults have hit. */
function hitsIn(history: History): readonly Bite[] {
  const { others } = history;
  const atRequests = requestBroken.in(others).map(({ time, detail: { link, kind } }) => ({
    name: biteAtRequest({ link, kind: redacted(kind) }),
    timeNs: time,
  }));
  const atRoutes = callsWithEffectsIn(history)
    .filter(({ isDisturbed }) => isDisturbed)
    .map(({ route, timeNs }) => ({ name: biteAtRoute(route), timeNs }));
  return [...atRequests, ...atRoutes];
}

function requestsIn({ others }: History): readonly ReachedRequest[] {
  const keyOf = ({ detail }: { readonly detail: Pick<SeenRequestKind, "link" | "kind"> }): string =>
    `${detail.link} ${detail.kind}`;
  const breaksByKind = Map.groupBy(requestBroken.in(others), keyOf);

  return [...Map.groupBy(requestKindSeen.in(others), keyOf)].map(([key, sightings]) => {
    const { link, kind, unreadable } = itemAt(sightings, 0).detail;
    const breaks = (breaksByKind.get(key) ?? []).map(({ detail }) => detail);
    const possible = requestBreakages.filter((how) =>
      how === "error-answer"
        ? sightings.some(({ detail }) => detail.refusable === true)
        : sightings.some(({ detail }) => detail.moment === momentOfBreakage[how]),
    );
    const hit = possible.filter((how) => breaks.some((broken) => broken.how === how));

    return {
      link,
      kind: redacted(kind),
      ...(unreadable && { unreadable }),
      hit,
      not_hit: possible.filter((how) => !hit.includes(how)),
      retry_hits: breaks.filter(({ retry }) => retry).length,
    };
  });
}

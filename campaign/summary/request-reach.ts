// Adds up which kinds of requests the services of an application have sent during a hunt, and which of them were hit.
import { itemAt } from "../../history/index.js";
import type { Reached, ReachedRequest } from "../../run/index.js";

/** Joins the kinds of several runs. A hit counts only if its run came to a verdict. */
export function requestsOf(runs: readonly Reached[]): readonly ReachedRequest[] {
  const all = runs.flatMap(({ requests = [], workloads }) =>
    workloads.some(({ judged }) => judged) ? requests : requests.map(withoutHits),
  );

  return [...Map.groupBy(all, ({ link, kind }) => `${link} ${kind}`).values()].map((alike) => {
    const hit = new Set(alike.flatMap((request) => request.hit));
    const missed = new Set(alike.flatMap((request) => request.not_hit).filter((how) => !hit.has(how)));
    const retryHits = alike.reduce((sum, request) => sum + request.retry_hits, 0);
    return { ...itemAt(alike, 0), hit: [...hit], not_hit: [...missed], retry_hits: retryHits };
  });
}

const withoutHits = (request: ReachedRequest): ReachedRequest => ({
  ...request,
  hit: [],
  not_hit: [...request.hit, ...request.not_hit],
  retry_hits: 0,
});

/** The kinds that Minos can name, and that it has not hit in every way. */
export const unfinishedAmong = (requests: readonly ReachedRequest[]): readonly ReachedRequest[] =>
  requests.filter(({ unreadable, not_hit: missed }) => unreadable === undefined && missed.length > 0);

// Says on which route an id still lacks an effect, although it has had one on another.
//
// A payment that was authorised and never charged is lost too. But an application may choose among routes, or fall back
// to another provider, so not every id needs every route. An id owes a route for one of three reasons:
//
//   stated      The user has listed the route with `effect: true`. Only such routes are owed then.
//               A route with a promise of its own is stated too, and leaves the other routes as they are.
//   attempted   A fault has refused its call on the route, and no call on another route has taken that one's place.
//   usual       Each id of the warm-up took the route. That is only a habit, so its absence is only suspicious.
import type { Effects, Submission, TimedCall } from "./submissions.js";
import type { EffectsPromise, ServiceCall } from "./events.js";

export interface OwedRoute {
  readonly name: string;
  readonly because: "stated" | "attempted" | "usual";
}

/** The calls of a history without routes all count as one. */
export const routeOf = (call: ServiceCall | undefined): string => call?.route ?? "the outside service";

export const hasSucceeded = ({ result }: ServiceCall): boolean => result === "carried-out" || result === "repeat";

/** Fewer ids than this show no habit. */
const minHealthyIds = 5;

const carriedOutRoutesOf = (calls: readonly TimedCall[]): readonly string[] =>
  calls.filter(({ result }) => result === "carried-out").map(routeOf);

/** The routes that the user requires of each id. */
export function statedRoutesOf({ routes = [], route_promises: promises = [] }: EffectsPromise): readonly string[] {
  return [...routes, ...promises.flatMap(({ route, delivery }) => (delivery === "at-most-once" ? [] : route))];
}

/** Returns the function that names the first route which an id owes. Only the routes for which `isOwed` holds count. */
export function owedRoutes(
  effects: Effects,
  isOwed: (route: string) => boolean,
): (submission: Submission) => OwedRoute | undefined {
  const { promise, submissions, warmUp } = effects;
  const callsById = new Map<string, TimedCall[]>();
  for (const call of effects.calls) for (const id of call.ids) callsById.getOrInsert(String(id), []).push(call);

  // The later half of the ids of the warm-up may still have been under way when the next fault came.
  const early = submissions.all.filter(({ submits: [{ callNs }] }) => callNs >= warmUp.fromNs && callNs < warmUp.toNs);
  const healthy = early
    .slice(0, Math.ceil(early.length / 2))
    .map(({ id }) => carriedOutRoutesOf(callsById.get(id) ?? []))
    .filter((routes) => routes.length > 0);
  const usual = (healthy[0] ?? []).filter((route) => healthy.every((routes) => routes.includes(route)));
  const healthyRoutes = new Set(healthy.flat());
  const statedRoutes = statedRoutesOf(promise);

  return ({ id }) => {
    const calls = callsById.get(id) ?? [];
    const done = carriedOutRoutesOf(calls);
    const firstLacking = (names: readonly string[], because: OwedRoute["because"]): OwedRoute | undefined => {
      const name = names.find((route) => !done.includes(route) && isOwed(route));
      return name === undefined ? undefined : { name, because };
    };
    const stated = firstLacking(statedRoutes, "stated");
    if (stated !== undefined || promise.routes !== undefined) return stated;

    // A route that healthy ids take beside a usual one is another step, and so is one that was done before the failure.
    const firstTryNsOf = (failed: TimedCall): number =>
      (calls.find((call) => routeOf(call) === routeOf(failed)) ?? failed).timeNs;
    const replaces = (other: TimedCall, failed: TimedCall): boolean =>
      hasSucceeded(other) &&
      (usual.includes(routeOf(failed))
        ? !healthyRoutes.has(routeOf(other)) && other.timeNs > firstTryNsOf(failed)
        : other.timeNs > failed.timeNs);
    const failedCalls = calls.filter((call) => call.result === "refused" && !done.includes(routeOf(call)));
    const attempted = failedCalls.filter((failed) => !calls.some((other) => replaces(other, failed))).map(routeOf);

    const isOnUsualWay = healthy.length >= minHealthyIds && done.every((route) => healthyRoutes.has(route));
    return firstLacking(attempted, "attempted") ?? firstLacking(isOnUsualWay ? usual : [], "usual");
  };
}

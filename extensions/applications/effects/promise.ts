// Says which promise covers which effects. One test may have several kinds of effects, each with a promise of its own:
//
//   POST /charges         the promise of the workload
//   MAIL *                the promise that the option `routes` states for it
//   the client's listing  the promise of the workload
import { routeOf } from "./routes.js";
import type { Effects } from "./submissions.js";
import type { Delivery, EffectsPromise } from "./events.js";

export const judgesCalls = ({ source }: EffectsPromise): boolean => source !== "client";
export const judgesListings = ({ source }: EffectsPromise): boolean => source !== "service";

/** The promise of a route, or without one that of the listings. */
export const deliveryOf = ({ delivery, route_promises: stated }: EffectsPromise, route?: string): Delivery =>
  stated?.find((own) => own.route === route)?.delivery ?? delivery;

/** The routes that have a promise of their own, or on which some id has had an effect. */
export function routesOf({ promise, calls }: Effects): readonly string[] {
  const used = calls.filter(({ result, ids }) => result === "carried-out" && ids.length > 0).map(routeOf);
  return [...new Set([...(promise.route_promises ?? []).map(({ route }) => route), ...used])];
}

/** Whether each kind of effect has this promise. */
export function promisesOnly(effects: Effects, delivery: Delivery): boolean {
  const { promise } = effects;
  if (promise.route_promises === undefined) return promise.delivery === delivery;

  const kinds = [...routesOf(effects), ...(judgesListings(promise) ? [undefined] : [])];
  return kinds.every((route) => deliveryOf(promise, route) === delivery);
}

/** The effects of one source, as if the run had no other. */
export function effectsFrom(effects: Effects, source: "service" | "client"): Effects {
  if (effects.promise.source !== "both") return effects;

  const sequences = effects.sequences.filter(({ listing }) => (listing === null) === (source === "service"));
  return { ...effects, sequences, promise: { ...effects.promise, source } };
}

const inWords = (delivery: Delivery): string => delivery.replaceAll("-", " ");

/** Continues "The promise was". */
export function describePromise({ delivery, ordered, exclusive, route_promises: stated = [] }: EffectsPromise): string {
  const ofRoutes = stated.map((own) => `${inWords(own.delivery)} on ${own.route}`).join(", ");
  const exceptions = ofRoutes === "" ? "" : ` (${ofRoutes})`;
  return `${inWords(delivery)}${exceptions}${ordered ? " and in order" : ""}${exclusive === true ? ", with one job of a key at a time" : ""}`;
}

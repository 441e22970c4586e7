// Computes the order in which services start, from their `depends_on`. Compose could wait only for the engine's own
// health checks, which derive.ts turns off for nodes. So Minos starts the services in waves: each wave has all
// services whose conditions are met by then.
import { filterNameOf } from "./derive.js";
import { namespaceOwnerOf, type Model } from "./model.js";

/** A condition in a `depends_on` that takes waiting: the service `name` must be healthy, or have exited with code 0. */
export interface Awaited {
  readonly name: string;
  readonly condition: "service_healthy" | "service_completed_successfully";
}

function awaitedBy({ services }: Model, dependent: string): readonly Awaited[] {
  const awaited: Awaited[] = [];
  for (const [name, { condition }] of Object.entries(services[dependent]?.depends_on ?? {})) {
    if (condition === "service_healthy" || condition === "service_completed_successfully")
      awaited.push({ name, condition });
  }
  return awaited;
}

/** Returns a text that identifies a condition, for use in sets and maps. */
export const keyOf = ({ name, condition }: Awaited): string => `${name} ${condition}`;

/** Returns all conditions that any service waits for, without duplicates. */
export function allAwaited(model: Model): readonly Awaited[] {
  const all = Object.keys(model.services).flatMap((name) => awaitedBy(model, name));
  return [...new Map(all.map((awaited) => [keyOf(awaited), awaited])).values()];
}

/** Returns the services that can start now. `met` holds the `keyOf` of each condition that is met. */
export function nextWave(model: Model, started: ReadonlySet<string>, met: ReadonlySet<string>): readonly string[] {
  // A service can start if its conditions are met, and each service that it depends on has started or can start too.
  const cache = new Map<string, boolean>();
  const isUnblocked = (name: string): boolean => {
    const areConditionsMet = awaitedBy(model, name).every((awaited) => met.has(keyOf(awaited)));
    return areConditionsMet && Object.keys(model.services[name]?.depends_on ?? {}).every(canStart);
  };
  const canStart = (name: string): boolean => {
    const result = cache.get(name) ?? (started.has(name) || isUnblocked(name));
    cache.set(name, result);
    return result;
  };

  const unstarted = Object.keys(model.services).filter((name) => !started.has(name));
  const startable = unstarted.filter(canStart);

  // Compose starts one container after another. So the filters of blocked services get a wave of their own, and start
  // while the services that block them are booting.
  const laterFilters = unstarted.filter((name) => !canStart(name)).map(filterNameOf);
  const neededNow = startable.map((name) => namespaceOwnerOf(model.services[name] ?? {}));
  const urgent = startable.filter((name) => !laterFilters.includes(name) || neededNow.includes(name));
  return urgent.length > 0 ? urgent : startable;
}

// The order in which services start. Minos keeps it in place of Compose, which could wait only for
// the engine's own health checks.
import type { Model } from "./model.js";

/** A service that another one waits for, and what for. */
export interface Awaited {
  readonly name: string;
  readonly condition: "service_healthy" | "service_completed_successfully";
}

const awaitedBy = ({ services }: Model, name: string): readonly Awaited[] =>
  Object.entries(services[name]?.depends_on ?? {}).flatMap(([other, { condition }]) =>
    condition === "service_healthy" || condition === "service_completed_successfully" ? { name: other, condition } : [],
  );

export const keyOf = ({ name, condition }: Awaited): string => `${name} ${condition}`;

/** All that any service waits for, each once. */
export function allAwaited(model: Model): readonly Awaited[] {
  const all = Object.keys(model.services).flatMap((name) => awaitedBy(model, name));
  return [...new Map(all.map((one) => [keyOf(one), one])).values()];
}

/** The services that can start now. `met` has the keys of what need not be awaited any more. */
export function nextWave(model: Model, started: ReadonlySet<string>, met: ReadonlySet<string>): readonly string[] {
  const known = new Map<string, boolean>();
  const canStart = (name: string): boolean => {
    const can =
      known.get(name) ??
      (started.has(name) ||
        (awaitedBy(model, name).every((one) => met.has(keyOf(one))) &&
          Object.keys(model.services[name]?.depends_on ?? {}).every(canStart)));
    known.set(name, can);
    return can;
  };
  return Object.keys(model.services).filter((name) => !started.has(name) && canStart(name));
}

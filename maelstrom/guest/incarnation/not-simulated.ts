// A program may import anything. Its incarnation ends as "not simulated" only when it calls what is missing.
import { running } from "./turn.js";

/** A command cannot run in virtual time. The message is a clause, such as "it is no JavaScript". */
export class NotSimulated extends Error {
  override readonly name = "NotSimulated";
}

/** Ends the running incarnation. A program cannot undo this with `catch`. */
export const refuse = (reason: string): never => running().loop.abort({ type: "not-simulated", reason });

/** Stands for a function or a class. */
export const refusing = (name: string) =>
  function (): never {
    return refuse(`it uses ${name}`);
  };

/** A copy of `real` with the members of `own`. Each other function refuses, unless its name matches `harmless`. */
export function partly(name: string, real: object, own: object = {}, harmless?: RegExp): Record<string, unknown> {
  const copy = (object: object, path: string, depth: number): Record<string, unknown> => {
    const members = Object.keys(object).map((key) => {
      const value: unknown = Reflect.get(object, key);
      if (harmless?.test(key) === true) return [key, value];
      if (typeof value === "function") return [key, refusing(`${path}.${key}`)];
      const isNested = depth > 0 && typeof value === "object" && value !== null && !Array.isArray(value);
      return [key, isNested ? copy(value, `${path}.${key}`, depth - 1) : value];
    });
    return Object.fromEntries(members);
  };
  return { ...copy(real, name, 1), ...own };
}

/** Stands for an object whose every member is missing. */
export const refusingObject = (name: string): object =>
  new Proxy({}, { get: (_, key) => (typeof key === "string" ? refusing(`${name}.${key}`) : undefined) });

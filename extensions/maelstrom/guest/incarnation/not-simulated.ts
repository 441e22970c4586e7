// Only a part of Node.js is simulated. A program that needs more, such as a socket, cannot be judged in virtual time.
// Its "incarnation", the current life of its process, then ends as "not simulated". That makes the verdict unknown, and
// never accuses the program.
//
// Libraries often import modules that they do not use. So a program may import anything, and gets stand-ins for the
// missing functions. Only a call of one ends the incarnation.
import { running } from "./turn.js";

/** Thrown for a command that cannot run in virtual time. The message is a clause, such as "it is no JavaScript". */
export class NotSimulated extends Error {
  override readonly name = "NotSimulated";
}

/** Ends the running incarnation as "not simulated". A program cannot undo this with `catch`. */
export const refuse = (reason: string): never => running().loop.abort({ type: "not-simulated", reason });

/** Creates a stand-in for a function or a class, which refuses when it is called. */
export const refusing = (name: string) =>
  function (): never {
    return refuse(`it uses ${name}`);
  };

/**
 * Creates a partly simulated module: a copy of `real` with the members of `simulated`. Each other function refuses,
 * unless its name matches `harmless`. That also holds for the functions of a nested object, such as `dns.promises`.
 */
export function partlySimulated(
  name: string,
  real: object,
  simulated: object = {},
  harmless?: RegExp,
): Record<string, unknown> {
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
  return { ...copy(real, name, 1), ...simulated };
}

/** Creates a stand-in for an object, each member of which is a function that refuses. */
export const refusingObject = (name: string): object =>
  new Proxy({}, { get: (_, key) => (typeof key === "string" ? refusing(`${name}.${key}`) : undefined) });

// Validates faults from plan files and from a workload's own schedule.
import * as v from "valibot";
import type { JsonValue } from "../history/index.js";
import { expandComposition, isComposition } from "./compositions.js";
import { timed } from "./faults/definition.js";
import { name, read, target } from "./faults/fields.js";
import { builtInKinds, definitionOf, type Fault, type FaultKinds } from "./faults/index.js";

export const maxFaults = 10_000;

const named = v.looseObject({ kind: name }, "expected an object with a kind");

const notYetLoaded = v.looseObject({ kind: name, ...timed, target });

/**
 * Reads a list of faults and compositions from JSON, and returns single faults. Throws an Error
 * that names the first fault and field that is wrong. `kinds` is null until the system is loaded,
 * which may bring more: an unknown kind then passes if it has times and a target.
 */
export function parseFaults(value: JsonValue, kinds: FaultKinds | null): readonly Fault[] {
  function parseFault(entry: JsonValue, where: string): Fault {
    const { kind } = read(named, entry, where);
    if (kinds === null && !builtInKinds.has(kind) && v.is(notYetLoaded, entry)) return entry;
    return read(definitionOf({ kind }, kinds ?? builtInKinds, `${where}.kind: `).schema, entry, where);
  }
  if (!Array.isArray(value)) throw new Error("faults: expected a list");
  const faults: Fault[] = [];
  for (const [index, entry] of (value as readonly JsonValue[]).entries()) {
    const where = `faults[${index}]`;
    const single = isComposition(entry) ? expandComposition(entry, where, String(index)) : [entry];
    if (faults.length + single.length > maxFaults) throw new Error(`faults: more than ${maxFaults}`);
    faults.push(...single.map((fault) => parseFault(fault, where)));
  }
  return faults;
}

// Validates the faults of a plan file, or of a schedule that a workload brings. It also expands the *compositions*
// among them, which are shorthand for several faults, such as a crash loop (`compositions.ts`).
import * as v from "valibot";
import type { JsonValue } from "../history/index.js";
import { expandComposition, isComposition } from "./compositions.js";
import { timed } from "./faults/definition.js";
import { name, read, target } from "./faults/fields.js";
import { builtInKinds, definitionOf, type Fault, type FaultKinds } from "./faults/index.js";

/** The most faults that one plan may hold. */
export const maxFaults = 10_000;

const withKind = v.looseObject({ kind: name }, "expected an object with a kind");

/** The schema for a fault of an unknown kind. The system may define that kind, but has not been loaded yet. */
const ofUnknownKind = v.looseObject({ kind: name, ...timed, target });

/**
 * Reads a list of faults and compositions from JSON, and returns single faults. Throws an Error
 * that names the first fault and field that is wrong. `kinds` is null until the system is loaded. The system may define
 * further kinds, so until then a fault of an unknown kind passes if it has times and a target.
 */
export function parseFaults(value: JsonValue, kinds: FaultKinds | null): readonly Fault[] {
  if (!Array.isArray(value)) throw new Error("faults: expected a list");

  const faults: Fault[] = [];
  for (const [index, entry] of (value as readonly JsonValue[]).entries()) {
    const where = `faults[${index}]`;
    const expanded = isComposition(entry) ? expandComposition(entry, where, String(index)) : [entry];
    if (faults.length + expanded.length > maxFaults)
      throw new Error(`faults: the list has more than ${maxFaults} faults, which is the limit`);
    faults.push(...expanded.map((fault) => parseFault(fault, kinds, where)));
  }
  return faults;
}

/** Validates one fault by the schema of its kind. `where` locates it in errors. */
function parseFault(entry: JsonValue, kinds: FaultKinds | null, where: string): Fault {
  const { kind } = read(withKind, entry, where);
  const mayBeLoadedLater = kinds === null && !builtInKinds.has(kind);
  if (mayBeLoadedLater && v.is(ofUnknownKind, entry)) return entry;

  const { schema } = definitionOf({ kind }, kinds ?? builtInKinds, `${where}.kind: `);
  return read(schema, entry, where);
}

// Validates faults from plan files and from a workload's own schedule.
import * as v from "valibot";
import { createRandom, type JsonValue } from "../history/index.js";
import type { ScheduleLimits } from "./check-schedule.js";
import { expandComposition, isComposition, isDrawn } from "./compositions.js";
import type { Surroundings } from "./composition.js";
import { timed } from "./faults/definition.js";
import { name, read, target } from "./faults/fields.js";
import { builtInKinds, definitionOf, type Fault, type FaultKinds } from "./faults/index.js";

export const maxFaults = 10_000;

const named = v.looseObject({ kind: name }, "expected an object with a kind");

const notYetLoaded = v.looseObject({ kind: name, ...timed, target });

/** The inputs of random compositions. */
export interface Drawing {
  readonly seed: number;
  readonly limits: ScheduleLimits;
}

/** Maximum nesting depth of compositions. */
const mostNested = 5;

function parseEntries(
  value: JsonValue,
  kinds: FaultKinds | null,
  drawingOf: (index: number) => Surroundings["drawing"],
): readonly Fault[] {
  function parseFault(entry: JsonValue, where: string): Fault {
    const { kind } = read(named, entry, where);
    if (kinds === null && !builtInKinds.has(kind) && v.is(notYetLoaded, entry)) return entry;
    return read(definitionOf({ kind }, kinds ?? builtInKinds, `${where}.kind: `).schema, entry, where);
  }
  function parseEntry(entry: JsonValue, where: string, label: string, drawing: Surroundings["drawing"], depth = 0) {
    if (!isComposition(entry)) return [parseFault(entry, where)];
    if (depth > mostNested) throw new Error(`${where}: more than ${mostNested} nested compositions`);
    const inside: Surroundings["inside"] = (inner, innerWhere, innerLabel) =>
      parseEntry(inner, innerWhere, `${label}.${innerLabel}`, drawing, depth + 1);
    return expandComposition(entry, where, label, { drawing, inside }).map((fault) => parseFault(fault, where));
  }
  if (!Array.isArray(value)) throw new Error("faults: expected a list");
  const faults: Fault[] = [];
  for (const [index, entry] of value.entries()) {
    const single = parseEntry(entry as JsonValue, `faults[${index}]`, String(index), drawingOf(index));
    if (faults.length + single.length > maxFaults) throw new Error(`faults: more than ${maxFaults}`);
    faults.push(...single);
  }
  return faults;
}

/**
 * Reads a list of faults and compositions from JSON, and returns single faults. What the list
 * leaves to chance (`any` and `mix`) is drawn from the seed of `drawing` alone. Throws an Error
 * that names the first fault and field that is wrong. `kinds` is null until the system is loaded,
 * which may bring more: an unknown kind then passes if it has times and a target.
 */
export function parseFaults(value: JsonValue, kinds: FaultKinds | null, drawing?: Drawing): readonly Fault[] {
  const random = drawing === undefined ? null : createRandom(drawing.seed, "compositions");
  const drawn = Array.isArray(value) ? value.findIndex(isDrawn) : -1;
  if (random === null && drawn >= 0) throw new Error(`faults[${drawn}]: is drawn from a seed, and there is none`);
  return parseEntries(value, kinds, (index) =>
    random === null || drawing === undefined
      ? null
      : { random: random.fork(`faults ${index}`), limits: drawing.limits },
  );
}

/** Validates like `parseFaults`, before the seed and the system are known. Returns the list unchanged. */
export function checkFaults(value: JsonValue, kinds: FaultKinds | null = null): readonly JsonValue[] {
  parseEntries(value, kinds, () => null);
  return value as readonly JsonValue[];
}

// Validates faults from plan files and from a workload's own schedule.
import * as v from "valibot";
import { createRandom, type JsonValue } from "../history/index.js";
import type { ScheduleLimits } from "./check-schedule.js";
import { expandComposition, isComposition, isDrawn } from "./compositions.js";
import type { Surroundings } from "./composition.js";
import { oneOf, read } from "./faults/fields.js";
import { faultKinds, type Fault, type FaultKind } from "./faults/index.js";

const maxFaults = 10_000;

function parseFault(value: JsonValue, where: string): Fault {
  const { kind } = read(
    v.looseObject({ kind: oneOf(Object.keys(faultKinds) as FaultKind[]) }, "expected an object"),
    value,
    where,
  );
  return read(faultKinds[kind].schema, value, where);
}

/** The inputs of random compositions. */
export interface Drawing {
  readonly seed: number;
  readonly limits: ScheduleLimits;
}

/** Maximum nesting depth of compositions. */
const mostNested = 5;

function parseEntry(entry: JsonValue, where: string, label: string, drawing: Surroundings["drawing"], depth = 0) {
  if (!isComposition(entry)) return [parseFault(entry, where)];
  if (depth > mostNested) throw new Error(`${where}: more than ${mostNested} nested compositions`);
  const inside: Surroundings["inside"] = (value, innerWhere, innerLabel) =>
    parseEntry(value, innerWhere, `${label}.${innerLabel}`, drawing, depth + 1);
  const single = expandComposition(entry, where, label, { drawing, inside });
  return single.map((fault): Fault => parseFault(fault, where));
}

function parseEntries(value: JsonValue, drawing: (index: number) => Surroundings["drawing"]): readonly Fault[] {
  if (!Array.isArray(value)) throw new Error("faults: expected a list");
  const faults: Fault[] = [];
  for (const [index, entry] of value.entries()) {
    const single = parseEntry(entry as JsonValue, `faults[${index}]`, String(index), drawing(index));
    if (faults.length + single.length > maxFaults) throw new Error(`faults: more than ${maxFaults}`);
    faults.push(...single);
  }
  return faults;
}

/**
 * Reads a list of faults and compositions from JSON, and returns single faults. What the list
 * leaves to chance (`any` and `mix`) is drawn from the seed of `drawing` alone. Throws an Error
 * that names the first fault and field that is wrong.
 */
export function parseFaults(value: JsonValue, drawing?: Drawing): readonly Fault[] {
  const random = drawing === undefined ? null : createRandom(drawing.seed, "compositions");
  const drawn = Array.isArray(value) ? value.findIndex(isDrawn) : -1;
  if (random === null && drawn >= 0) throw new Error(`faults[${drawn}]: is drawn from a seed, and there is none`);
  return parseEntries(value, (index) =>
    random === null || drawing === undefined
      ? null
      : { random: random.fork(`faults ${index}`), limits: drawing.limits },
  );
}

/** Validates like `parseFaults` but needs no seed. Returns the list unchanged. */
export function checkFaults(value: JsonValue): readonly JsonValue[] {
  parseEntries(value, () => null);
  return value as readonly JsonValue[];
}

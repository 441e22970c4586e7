// Validates the faults of a plan file, or of a schedule that a workload brings. A list has either trials (`trial.ts`),
// or faults in the flat form (`written-list.ts`). Compositions among them, such as a crash loop, are expanded
// (`compositions.ts`).
import * as v from "valibot";
import type { JsonValue } from "../history/index.js";
import { expandComposition, isComposition, isTrial } from "./compositions.js";
import { name, object, read, target } from "./faults/fields.js";
import { builtInKinds, definitionOf, type Fault, type FaultKinds } from "./faults/index.js";
import { sequenceFields, stepFields, stepsOf, trialFields, type Parsed, type Trial } from "./trial.js";
import { listedFields, trialsOfList, type ListedFault } from "./written-list.js";

/** The most faults that one plan may hold. */
export const maxFaults = 10_000;
const tooManyFaults = `faults: the list has more than ${maxFaults} faults, which is the limit`;

/** An entry of a list after the expansion. `where` locates the written entry in errors. */
interface Entry {
  readonly value: JsonValue;
  readonly where: string;
}

function entriesOf(list: JsonValue): readonly Entry[] {
  if (!Array.isArray(list)) throw new Error("faults: expected a list");

  const entries: Entry[] = [];
  for (const [index, entry] of (list as readonly JsonValue[]).entries()) {
    const where = `${isTrial(entry) ? "trials" : "faults"}[${index}]`;
    const expanded = isComposition(entry) ? expandComposition(entry, where, String(index)) : [entry];
    if (entries.length + expanded.length > maxFaults) throw new Error(tooManyFaults);
    entries.push(...expanded.map((value) => ({ value, where })));
  }
  return entries;
}

const parseListedFault = faultParser(listedFields);
const parseStep = faultParser(stepFields);
const parseBackground = faultParser({ for_ms: stepFields.for_ms, series: stepFields.series });

/**
 * Reads a flat list of faults and compositions from JSON, and returns single faults. Throws an Error that names the
 * first fault and field that is wrong. `kinds` is null until the system is loaded. The system may define further kinds,
 * so until then a fault of an unknown kind passes if it has times and a target.
 */
export const parseFaults = (list: JsonValue, kinds: FaultKinds | null): readonly ListedFault[] =>
  entriesOf(list).map(({ value, where }) => parseListedFault(value, kinds, where));

/** Whether a list has faults in the flat form, and not trials. Throws an Error if it is no list. */
export const isFlatList = (list: JsonValue): boolean => !entriesOf(list).some(({ value }) => isTrial(value));

/** Like `parseFaults`, for a list of either form. A flat list is turned into trials. */
export function parseTrials(list: JsonValue, kinds: FaultKinds | null): readonly Trial[] {
  if (isFlatList(list)) return trialsOfList(parseFaults(list, kinds));

  let faultCount = 0;
  return entriesOf(list).map((entry) => {
    const trial = parseTrial(entry, kinds);
    faultCount += stepsOf(trial).length;
    if (faultCount > maxFaults) throw new Error(tooManyFaults);
    return trial;
  });
}

const withKind = v.looseObject({ kind: name }, "expected an object with a kind");
const steps = v.pipe(v.array(withKind, "expected a list of faults"), v.minLength(1, "expected at least one fault"));

/** The schema of a trial. The fields of its steps depend on their kinds, and are checked afterwards. */
export const trialSchema = object({
  ...trialFields,
  background: v.exactOptional(steps),
  sequences: v.array(object({ ...sequenceFields, steps }), "expected a list of sequences"),
});

function parseTrial({ value, where }: Entry, kinds: FaultKinds | null): Trial {
  if (!isTrial(value)) throw new Error(`${where}: expected a trial with sequences, because the list has other trials`);
  const { background, sequences, ...fields } = read(trialSchema, value, where);

  const parsedBackground = background?.map((step, index) =>
    parseBackground(step, kinds, `${where}.background[${index}]`),
  );
  const parsedSequences = sequences.map((sequence, position) => ({
    ...sequence,
    steps: sequence.steps.map((step, index) =>
      parseStep(step, kinds, `${where}.sequences[${position}].steps[${index}]`),
    ),
  }));
  return { ...fields, ...(parsedBackground && { background: parsedBackground }), sequences: parsedSequences };
}

/** The schema of a kind has its fields as `entries`. That of a partition has several such schemas as `options`. */
type SchemaOfKind =
  | v.StrictObjectSchema<v.ObjectEntries, undefined>
  | v.VariantSchema<string, v.VariantOptions<string>, string>;

/** Adds the fields that say when a fault happens to the schema of its kind. */
export function withTimes(schemaOfKind: v.GenericSchema, times: v.ObjectEntries): v.GenericSchema {
  const schema = schemaOfKind as SchemaOfKind;
  // The kind stays the first field, and its entry in `schema.entries` replaces this one.
  if (schema.type !== "variant") return object({ kind: name, ...times, ...schema.entries });

  const options = schema.options.map((option) => withTimes(option, times));
  return v.variant(schema.key, options as [], schema.message);
}

/**
 * Returns a function that validates one fault with these `times`. Its parameter `where` locates the fault in errors.
 */
function faultParser<Times extends v.ObjectEntries>(times: Times) {
  // The system may define a kind that is unknown so far.
  const ofUnknownKind = v.looseObject({ kind: name, ...times, target });
  const schemas = new WeakMap<object, v.GenericSchema>();

  return (value: unknown, kinds: FaultKinds | null, where: string): Fault & Parsed<Times> => {
    const { kind } = read(withKind, value, where);
    const mayBeLoadedLater = kinds === null && !builtInKinds().has(kind);
    if (mayBeLoadedLater && v.safeParse(ofUnknownKind, value).success) return value as Fault & Parsed<Times>;

    const definition = definitionOf({ kind }, kinds ?? builtInKinds(), `${where}.kind: `);
    const schema = schemas.get(definition) ?? withTimes(definition.schema, times);
    schemas.set(definition, schema);
    // The compiler cannot infer the output of a schema with generic entries.
    return read(schema, value, where) as Fault & Parsed<Times>;
  };
}

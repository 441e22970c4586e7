// The schema of `x-minos`, the section of a compose file in which the user tells Minos about the system.
// docs/compose.md describes each field, and roles.ts interprets them.
import * as v from "valibot";
import { flagField, namesField, parseExtension, sharedFields } from "../roles/index.js";
import type { Model } from "./model.js";

const expectedShare = "expected a share from 0 to 0.9, such as 0.1";
const expectedSpeed = "expected a whole number from 1 to 10";
const expectedWholeNumbers = "expected a list of whole numbers, such as [10, 100]";
const wholeNumber = v.pipe(
  v.number(expectedWholeNumbers),
  v.integer(expectedWholeNumbers),
  v.minValue(0, expectedWholeNumbers),
  v.maxValue(1e12 - 1, expectedWholeNumbers),
);

const entries = {
  ...sharedFields,
  client: v.optional(v.string("expected the name of a service")),
  outside: namesField,
  clock_offset: v.optional(v.string('expected "any", or a duration such as "250ms"')),
  clock_drift: v.optional(
    v.pipe(v.number(expectedShare), v.minValue(0, expectedShare), v.maxValue(0.9, expectedShare)),
  ),
  max_speed: v.optional(
    v.pipe(
      v.number(expectedSpeed),
      v.integer(expectedSpeed),
      v.minValue(1, expectedSpeed),
      v.maxValue(10, expectedSpeed),
    ),
  ),
  claims_durability: flagField,
  tolerates_damage: flagField,
  data_files: namesField,
  thresholds: v.optional(
    v.record(
      v.string(),
      v.tupleWithRest([wholeNumber], wholeNumber, expectedWholeNumbers),
      "expected { NAME: [1, 9] }",
    ),
  ),
};
const schema = v.strictObject(entries, `expected only the fields ${Object.keys(entries).join(", ")}`);

export type Extension = v.InferOutput<typeof schema>;

/** The hint of an error in `x-minos`. */
export const extensionHint = "see docs/compose.md";

/** Reads `x-minos`, which may be absent. Throws a UsageError that names the wrong field. */
export function extensionOf(model: Model, file: string): Extension {
  return parseExtension(schema, model["x-minos"], file, extensionHint);
}

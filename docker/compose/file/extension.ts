// The schema of `x-minos`, the section of a compose file in which the user tells Minos about the system.
// docs/compose.md describes each field, and roles.ts interprets them.
import * as v from "valibot";
import { UsageError } from "../../../common/index.js";
import type { Model } from "./model.js";

const names = v.optional(v.array(v.string("expected a name"), "expected a list of names, such as [a, b]"));
const duration = v.optional(v.string('expected a duration, such as "2s"'));
const flag = v.optional(v.boolean("expected true or false"));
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
  nodes: names,
  serve: names,
  exclude: names,
  client: v.optional(v.string("expected the name of a service")),
  outside: names,
  may_exit: names,
  crash_patterns: v.optional(
    v.array(v.string("expected a text"), 'expected a list of regular expressions, such as ["^FATAL "]'),
  ),
  allow: names,
  election_timeout: duration,
  boot_timeout: duration,
  recovery_bound: duration,
  lease: duration,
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
  consistency: v.optional(v.string("expected a model, such as regular")),
  convergence: v.optional(v.picklist(["on", "off"], 'expected "on" or "off"')),
  claims_durability: flag,
  tolerates_damage: flag,
  needs_survivor: flag,
  data_files: names,
  // `names.wrapped` is Valibot's way to get the schema of the list itself, which is not optional.
  tiers: v.optional(v.record(v.string(), names.wrapped, "expected the services of each tier, such as { db: [a, b] }")),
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
  const parsed = v.safeParse(schema, model["x-minos"] ?? {});
  if (parsed.success) return parsed.output;

  const [issue] = parsed.issues;
  const path = v.getDotPath(issue);
  const field = path === null ? "x-minos" : `x-minos.${path}`;
  throw new UsageError(`${file}: ${field}: ${issue.message}`, extensionHint);
}

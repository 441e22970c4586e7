// Defines compositions. The parser and the JSON Schema are derived from their fields.
import * as v from "valibot";
import type { JsonValue, Random } from "../history/index.js";
import type { ScheduleLimits } from "./check-schedule.js";
import { number, object, whole, type Frozen } from "./faults/fields.js";
import type { Fault } from "./faults/index.js";

/** The context in which a composition is expanded. */
export interface Surroundings {
  /** A series name that is unique in the schedule. */
  readonly series: string;
  /** Null without a seed: the input is only validated, and the result is meaningless. */
  readonly drawing: { readonly random: Random; readonly limits: ScheduleLimits } | null;
  /** Expands a nested item into single faults. `label` distinguishes it from its siblings. */
  readonly inside: (value: JsonValue, where: string, label: string) => readonly Fault[];
}

/** A fault or composition from a plan file, not yet validated. */
export type Item = { readonly [name: string]: JsonValue };

export interface Composition<F = unknown> {
  readonly composition: string;
  readonly schema: v.GenericSchema<unknown, F>;
  readonly description: string;
  /** As a plan file holds it. */
  readonly example: Item;
  /** Single faults, not yet checked. `where`: the place of the composition, for errors. */
  expand(fields: F, where: string, around: Surroundings): readonly JsonValue[];
}

export const start = v.pipe(number(0), v.description("Start, milliseconds after load began."));
export const length = number(1);
/** No composition makes more faults than this. */
export const times = whole(1, 1_000);

const wanted = "expected a fault or a composition";
const weight = v.exactOptional(
  v.pipe(
    v.number("expected a number above 0"),
    v.gtValue(0, ({ input }) => `expected a number above 0, got ${input}`),
    v.finite("expected a number above 0"),
    v.description("Probability relative to the other items. Default: 1."),
  ),
);
/** A nested item. It is validated later, when its times are known. */
export const inner = v.union(
  [v.looseObject({ kind: v.string() }), v.looseObject({ composition: v.string() })],
  `${wanted} without at_ms and for_ms`,
);
const choice = v.union(
  [v.looseObject({ kind: v.string(), weight }), v.looseObject({ composition: v.string(), weight })],
  wanted,
);
const mostChoices = 100;
const listed = `expected a list of 1 to ${mostChoices} faults or compositions`;
export const choices = v.pipe(v.array(choice, listed), v.minLength(1, listed), v.maxLength(mostChoices, listed));

type Read<K extends string, E extends v.ObjectEntries> = Frozen<
  v.InferOutput<v.StrictObjectSchema<E & { composition: v.LiteralSchema<K, undefined> }, undefined>>
>;

export function defineComposition<const K extends string, E extends v.ObjectEntries>(
  composition: K,
  fields: E,
  definition: Omit<Composition<Read<K, E>>, "composition" | "schema">,
): Composition<Read<K, E>> {
  const schema = object({ composition: v.literal(composition), ...fields });
  // The compiler cannot infer the output of a schema with generic entries.
  return { composition, schema, ...definition } as unknown as Composition<Read<K, E>>;
}

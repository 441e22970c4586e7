// Defines compositions. The parser and the JSON Schema are derived from their fields.
import * as v from "valibot";
import type { JsonValue } from "../history/index.js";
import { number, object, whole, type Frozen } from "./faults/fields.js";

/** A fault or composition from a plan file, not yet validated. */
export type Item = { readonly [name: string]: JsonValue };

export interface Composition<F = unknown> {
  readonly composition: string;
  readonly schema: v.GenericSchema<unknown, F>;
  readonly description: string;
  /** As a plan file holds it. */
  readonly example: Item;
  /** Single faults, not yet checked. `where` locates the composition in errors. `series` is a name that is unique in the schedule. */
  expand(fields: F, where: string, series: string): readonly JsonValue[];
}

export const start = v.pipe(number(0), v.description("Start, milliseconds after load began."));
export const length = number(1);
/** No composition makes more faults than this. */
export const times = whole(1, 1_000);

/** A nested fault. It is validated later, when its times are known. */
export const inner = v.looseObject({ kind: v.string() }, "expected a fault without at_ms and for_ms");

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

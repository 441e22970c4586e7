// The building blocks for the fields of faults, such as `whole(1, 20)` or `optional(flag, "…")`.
//
// Each is a Valibot schema, and so gives a field its TypeScript type, its parser and its JSON Schema at once. The error
// messages are written for someone who has made a mistake in a plan file.
import * as v from "valibot";

type Message = (issue: v.BaseIssue<unknown>) => string;
const expected =
  (description: string): Message =>
  ({ input }) =>
    `expected ${description}, got ${JSON.stringify(input)}`;

/** A number from `min` to `max`. */
export function number(min: number, max?: number): v.GenericSchema<number> {
  const message = expected(`a number of at least ${min}`);
  return v.pipe(v.number(message), v.minValue(min, message), upperLimit(max, message));
}

/** A whole number from `min` to `max`. */
export function whole(min: number, max?: number): v.GenericSchema<number> {
  const message = expected(`a whole number of at least ${min}`);
  return v.pipe(v.number(message), v.integer(message), v.minValue(min, message), upperLimit(max, message));
}

/** The check that a number is at most `max`. Without a `max`, the number must only be finite. */
const upperLimit = (max: number | undefined, message: Message) =>
  max === undefined
    ? v.finite<number, Message>(message)
    : v.maxValue<number, number, Message>(max, expected(`at most ${max}`));

/** A whole number from `min` to `max`, or from `-max` to `-min`. */
export function signedInteger(min: number, max: number): v.GenericSchema<number> {
  const between = (low: number, high: number) => v.pipe(v.number(), v.integer(), v.minValue(low), v.maxValue(high));
  return v.union(
    [between(-max, -min), between(min, max)],
    expected(`a whole number from ${min} to ${max}, or the negative of one`),
  );
}

export const oneOf = <const T extends string>(choices: readonly T[]) =>
  v.picklist(choices, expected(`one of ${choices.join(", ")}`));

export const name = v.pipe(v.string("expected a name"), v.nonEmpty("expected a name"));

export const flag = v.boolean("expected true or false");

/** A field that may be left out, with its text for the JSON Schema. */
export const optional = <S extends v.GenericSchema>(schema: S, description: string) =>
  v.exactOptional(v.pipe(schema, v.description(description)));

/** A non-empty list of strings. `itemsName` is what the error message calls them, and `item` checks each. */
export function names(
  itemsName = "names",
  item: v.GenericSchema<string> = v.string(`expected a list of ${itemsName}`),
) {
  const message = `expected a list of ${itemsName}`;
  return v.pipe(v.array(item, message), v.minLength(1, message));
}

/** A list of at most `max` items. */
export function listOf<S extends v.GenericSchema>(item: S, max: number) {
  const message = `expected a list of at most ${max}`;
  return v.pipe(v.array(item, message), v.maxLength(max, message));
}

/**
 * An object with exactly these fields. If a field is missing, the error is the one that the field's schema gives for
 * `undefined`, which says what is expected there.
 */
export function object<E extends v.ObjectEntries>(entries: E): v.StrictObjectSchema<E, Message> {
  return v.strictObject(entries, ({ expected: wanted, path }) => {
    // Valibot expects "Object" for a value of another type, and "never" for a field that the schema does not have.
    if (wanted === "Object") return "expected an object";

    const key = String(path?.at(-1)?.key);
    const entry = entries[key];
    if (wanted === "never" || entry === undefined)
      return `unknown field ${key}; use ${Object.keys(entries).join(", ")}`;

    return v.safeParse(entry, undefined).issues?.[0].message ?? `expected ${wanted}`;
  });
}

/** The targets within a group of replicas, each with a description of the nodes that it means. */
export const groupTargets = {
  leader: "the leader, if more than half of the members agree on it",
  follower: "one member that is not the leader",
  followers: "all members but the leader",
  "ring-neighbours": "two members that are next to each other, if the group's members stand in a ring",
  minority: "as many members as the group can lose",
  majority: "a smallest majority",
  spare: "a node that began outside of the group, and may join it",
} as const;
export const groupTargetNames = Object.keys(groupTargets) as (keyof typeof groupTargets)[];

/** The number of a group, or "random". */
export const group = v.union([whole(0), v.literal("random")], expected('a whole number of at least 0, or "random"'));

/** The field that says which nodes a fault hits. It is resolved to nodes only when the fault starts. */
export const target = v.variant(
  "by",
  [
    object({ by: v.literal("name"), nodes: names() }),
    object({ by: v.literal("random"), count: whole(1) }),
    object({ by: v.picklist(groupTargetNames), group }),
    object({ by: v.literal("all") }),
  ],
  ({ expected: wanted, input }) =>
    wanted === "Object"
      ? "expected an object"
      : `expected one of name, random, ${groupTargetNames.join(", ")}, all, got ${JSON.stringify(input)}`,
);

/** `T`, read-only at every depth. */
export type Frozen<T> = T extends object ? { readonly [K in keyof T]: Frozen<T[K]> } : T;
export type Target = Frozen<v.InferOutput<typeof target>>;

/**
 * Parses a value. Throws an Error that begins with `where` and the path of the wrong field, as in "faults[2].for_ms".
 */
export function read<S extends v.GenericSchema>(schema: S, value: unknown, where: string): v.InferOutput<S> {
  const result = v.safeParse(schema, value);
  if (result.success) return result.output;

  const [{ message, path = [], expected: wanted }] = result.issues;
  const keys = path.map(({ key }) => (typeof key === "number" ? `[${key}]` : `.${String(key)}`));
  // An unknown field is reported at the object that has it.
  const isUnknownField = wanted === "never";
  const location = (isUnknownField ? keys.slice(0, -1) : keys).join("");
  throw new Error(`${where}${location}: ${message}`);
}

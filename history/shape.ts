// Small checks that tell whether parsed JSON has the shape of a type. They stand in for a schema library, because
// `minos check` must start fast and needs no npm package.
//
//   const point = object<{ x: number; label?: string }>({ x: isNumber, label: optional(isString) });
//   point({ x: "1" });   // { path: ["x"], expected: "a number", found: "1" }
//
// `object` takes the type that it checks. So if a field of that type is added or renamed, the compiler demands the same
// change in the shape.

/** The first place at which a value differs from its shape. */
export interface Mismatch {
  /** The names and indices that lead from the whole value to this place. */
  readonly path: readonly string[];
  /** What belongs there, such as "an integer". */
  readonly expected: string;
  readonly found: unknown;
}

/** Returns null if the value has the shape. */
export type Shape = (value: unknown) => Mismatch | null;

/** A shape for each field of `Type`, also for the optional ones. */
export type ShapesOf<Type> = { readonly [Field in keyof Type]-?: Shape };

/** The shape of all values that pass `test`. `expected` describes them in an error. */
export function satisfying(expected: string, test: (value: unknown) => boolean): Shape {
  return (value) => (test(value) ? null : { path: [], expected, found: value });
}

export const isNumber = satisfying("a number", (value) => typeof value === "number");
export const isInteger = satisfying("an integer", Number.isSafeInteger);
export const isString = satisfying("a string", (value) => typeof value === "string");
export const isBoolean = satisfying("true or false", (value) => typeof value === "boolean");
export const isTrue = satisfying("true", (value) => value === true);
export const isPresent = satisfying("a value (null where there is none)", (value) => value !== undefined);

const isList = satisfying("a list", Array.isArray);
const isObject = satisfying(
  "an object",
  (value) => typeof value === "object" && value !== null && !Array.isArray(value),
);

export function oneOf(names: readonly string[]): Shape {
  const quoted = names.map((name) => `"${name}"`);
  return satisfying(`one of ${quoted.join(", ")}`, (value) => names.some((name) => name === value));
}

export function optional(shape: Shape): Shape {
  return (value) => (value === undefined ? null : shape(value));
}

export function orNull(shape: Shape): Shape {
  return (value) => {
    const mismatch = value === null ? null : shape(value);
    return mismatch && { ...mismatch, expected: `${mismatch.expected} or null` };
  };
}

/** An object with these fields. It may have others too. */
export function object<Type>(fields: ShapesOf<Type>): Shape {
  const shapes: readonly (readonly [string, Shape])[] = Object.entries(fields);

  return (value) => {
    const notAnObject = isObject(value);
    if (notAnObject !== null) return notAnObject;

    for (const [name, shape] of shapes) {
      const mismatch = shape((value as Readonly<Record<string, unknown>>)[name]);
      if (mismatch !== null) return below(name, mismatch);
    }
    return null;
  };
}

/** A list in which each item has this shape. */
export function listOf(item: Shape): Shape {
  return (value) => isList(value) ?? firstMismatchIn(value as object, item);
}

/** An object with any names, in which each value has this shape. */
export function recordOf(item: Shape): Shape {
  return (value) => isObject(value) ?? firstMismatchIn(value as object, item);
}

function firstMismatchIn(items: object, shape: Shape): Mismatch | null {
  for (const [name, item] of Object.entries(items)) {
    const mismatch = shape(item);
    if (mismatch !== null) return below(name, mismatch);
  }
  return null;
}

/** Makes the mismatch of a field into one of the value that holds the field, by putting `name` before its path. */
const below = (name: string, mismatch: Mismatch): Mismatch => ({ ...mismatch, path: [name, ...mismatch.path] });

/** Words a mismatch so that it can follow its subject, as in: an event `needs a string as "detail.node", found 7`. */
export function describeMismatch({ path, expected, found }: Mismatch): string {
  const place = path.length === 0 ? "" : ` as "${path.join(".")}"`;
  const shown = found === undefined ? "nothing" : JSON.stringify(found).slice(0, 60);
  return `needs ${expected}${place}, found ${shown}`;
}

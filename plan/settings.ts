// Reads `--set NAME=VALUE,…` for a system that declares its settings, as in `--system etcd --set reads=serializable`.
import * as v from "valibot";
import { hideSetting } from "../cluster/index.js";
import { isSecretName, keepReadable } from "../history/index.js";
import { unknownName } from "../common/index.js";

/**
 * The schema of a system's settings. Each name has either a list of the allowed values, of which the first is the
 * default, or a single text, which is the default of a setting that takes any value.
 */
export const declaredSettings = v.record(
  v.pipe(v.string(), v.regex(/^[\w-]+$/)),
  v.union([v.string(), v.pipe(v.array(v.string()), v.minLength(1), v.readonly())]),
);
export type DeclaredSettings = Readonly<v.InferOutput<typeof declaredSettings>>;

export type SettingPair = readonly [name: string, value: string];

/** Splits `a=1,b=2` into pairs. A name without a value gets the empty text. */
export function parseSettingPairs(text = ""): readonly SettingPair[] {
  return text
    .split(",")
    .filter((pair) => pair !== "")
    .map((pair) => {
      const [name = "", value = ""] = pair.split("=");
      return [name, value];
    });
}

/**
 * Returns the value of each declared setting. The last pair of a name wins. The value of a setting that takes any text
 * may be a password. So it is registered as a secret, which Minos hides in all that it stores, unless it is the default
 * of a setting with a harmless name. Throws UsageError for an unknown name or value.
 */
export function chosenSettings(
  system: string,
  declared: DeclaredSettings,
  pairs: readonly SettingPair[],
): Readonly<Record<string, string>> {
  const declarations = new Map(Object.entries(declared));
  const chosen = new Map<string, string>();
  for (const [name, declaration] of declarations)
    chosen.set(name, typeof declaration === "string" ? declaration : (declaration[0] ?? ""));

  for (const [name, value] of pairs) {
    const declaration = declarations.get(name);
    if (declaration === undefined) throw unknownName(`setting of ${system}`, name, declarations.keys(), "--set: ");

    if (typeof declaration === "string") {
      const isDefault = value === declaration;
      if (!isDefault || isSecretName(name)) hideSetting(name, value);
    } else {
      if (!declaration.includes(value)) throw unknownName("value", value, declaration, `--set ${name}: `);
      // A value from the declared list is no secret.
      keepReadable(value);
    }
    chosen.set(name, value);
  }
  return Object.fromEntries(chosen);
}

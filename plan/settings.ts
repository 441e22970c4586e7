// Reads `--set NAME=VALUE,…` for a system that declares its settings.
import * as v from "valibot";
import { hideSetting } from "../cluster/index.js";
import { isSecretName, keepReadable } from "../history/index.js";
import { unknownName } from "../common/index.js";

/** By name: the allowed values, of which the first is the default; or a default, which allows any value. */
export const declaredSettings = v.record(
  v.pipe(v.string(), v.regex(/^[\w-]+$/)),
  v.union([v.string(), v.pipe(v.array(v.string()), v.minLength(1), v.readonly())]),
);
export type DeclaredSettings = Readonly<v.InferOutput<typeof declaredSettings>>;

export const pairsIn = (text = ""): readonly (readonly [name: string, value: string])[] =>
  text.split(",").flatMap((pair) => {
    const [name = "", value = ""] = pair.split("=");
    return pair === "" ? [] : [[name, value] as const];
  });

/** The value of each declared setting. The last pair of a name wins. A free text may be a secret, and is hidden. Throws UsageError. */
export function chosenSettings(
  system: string,
  declared: DeclaredSettings,
  pairs: ReturnType<typeof pairsIn>,
): Readonly<Record<string, string>> {
  const known = new Map(Object.entries(declared));
  const chosen = new Map([...known].map(([name, values]) => [name, [values].flat()[0] ?? ""]));
  for (const [name, value] of pairs) {
    const values = known.get(name);
    if (values === undefined) throw unknownName(`setting of ${system}`, name, known.keys(), "--set: ");
    if (typeof values !== "string" && !values.includes(value))
      throw unknownName("value", value, values, `--set ${name}: `);
    if (typeof values !== "string") keepReadable(value);
    else if (value !== values || isSecretName(name)) hideSetting(name, value);
    chosen.set(name, value);
  }
  return Object.fromEntries(chosen);
}

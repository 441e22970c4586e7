// Passes what this process knows of secrets on to another one, which must mask the same values in what it writes.
import { fileNames } from "./harmless-values.js";
import { hiddenSecrets, hideAsKnown, readableValues } from "./secrets.js";
import { withheld, withhold } from "./withheld-values.js";

/** The registries of this process, in a form that `structuredClone` can copy. */
export const knownSecrets = () => ({ hiddenSecrets, readableValues, withheld, fileNames });

export type KnownSecrets = ReturnType<typeof knownSecrets>;

export function learnSecrets(known: KnownSecrets): void {
  for (const [value, entry] of known.hiddenSecrets) hideAsKnown(value, entry);
  for (const value of known.readableValues) readableValues.add(value);
  for (const variable of known.withheld.values()) withhold(variable);
  for (const name of known.fileNames) fileNames.add(name);
}

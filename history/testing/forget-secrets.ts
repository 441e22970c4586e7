import { hiddenSecrets, readableValues } from "../secrets.js";
import { replacedVariables } from "../stand-ins.js";
import { maskedTexts, withheld } from "../withheld-values.js";

/** Empties the registries of private and public values, because test files share their process. */
export function forgetSecrets(): void {
  for (const registry of [hiddenSecrets, readableValues, replacedVariables, withheld, maskedTexts]) registry.clear();
}

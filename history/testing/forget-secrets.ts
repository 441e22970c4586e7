import { fileNames } from "../harmless-values.js";
import { hiddenSecrets, readableValues } from "../secrets.js";
import { replacedVariables } from "../stand-ins.js";
import { loggedSecrets, withheld } from "../withheld-values.js";

/** Empties the registries of private and public values, because test files share their process. */
export function forgetSecrets(): void {
  for (const registry of [hiddenSecrets, readableValues, replacedVariables, withheld, loggedSecrets, fileNames])
    registry.clear();
}

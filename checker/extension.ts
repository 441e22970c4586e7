// The members of an extension that `checker/` reads.
import type { CauseDefinition } from "./common/causes.js";

export interface CheckerExtension {
  /** The extension's own causes of an unknown verdict. `defineCause` makes each. */
  readonly causes?: readonly CauseDefinition[];
}

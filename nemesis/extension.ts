// The members of an extension that `nemesis/` reads.
import type { Family } from "./families/common/family.js";
import type { FaultDefinition } from "./faults/definition.js";

export interface NemesisExtension {
  /** Kinds of faults, which every plan may then name. */
  readonly faults?: readonly FaultDefinition[];
  /** Families of faults, which hunts and the preset `explore` draw wherever the test can take them. */
  readonly families?: readonly Family[];
}

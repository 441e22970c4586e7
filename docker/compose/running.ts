// The members of this extension that only a run needs.
import type { Extension } from "../../library/extension.js";
import { commandParts } from "./commands/parts.js";
import { composeSource } from "./source.js";

export const running = {
  sourceOf: composeSource,
  commandParts,
} satisfies Partial<Extension>;

// The members of this extension that only a run needs.
import type { Extension } from "../../library/extension.js";
import { commandParts } from "./commands/parts.js";
import { composeSource, signOfCompose } from "./source.js";

export const running = {
  sourceOf: composeSource,
  signIn: signOfCompose,
  commandParts,
} satisfies Partial<Extension>;

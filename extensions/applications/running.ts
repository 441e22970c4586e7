// The members of this extension that only a run needs.
import type { Extension } from "../../library/extension.js";
import { capabilities } from "./outside-service/capabilities.js";

export const running = {
  capabilities,
} satisfies Partial<Extension>;

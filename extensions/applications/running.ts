// The members of this extension that only a run needs.
import type { Extension } from "../../library/extension.js";
import { observeApplication } from "./observer.js";
import { capabilities } from "./outside-service/capabilities.js";

export const running = {
  capabilities,
  observe: observeApplication,
} satisfies Partial<Extension>;

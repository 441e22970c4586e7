// The members of this extension that only a run needs.
import type { Extension } from "../../library/extension.js";
import { LitmusSteps } from "./second-steps.js";

export const running = { secondSteps: (options) => new LitmusSteps(options) } satisfies Partial<Extension>;

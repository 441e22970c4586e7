// The members of the extension that only a run needs.
import type { Extension } from "../../library/extension.js";
import { simulation } from "./cluster/backend.js";
import { simulatedMode } from "./mode.js";

export const running = {
  backends: [simulation],
  mode: simulatedMode,
} satisfies Partial<Extension>;

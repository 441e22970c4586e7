// The members of the extension that only a run needs.
import type { Extension } from "../../library/extension.js";
import { simulation } from "./cluster/backend.js";

export const running = {
  backends: [simulation],
} satisfies Partial<Extension>;

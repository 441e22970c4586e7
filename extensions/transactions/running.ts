// The members of this extension that only a run or a report needs.
import type { Extension } from "../../library/extension.js";
import { isolationPanel } from "./panel.js";

export const running = { panels: [isolationPanel] } satisfies Partial<Extension>;

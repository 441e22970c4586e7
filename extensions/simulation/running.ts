// The members of the extension that only a run and its report need.
import type { Extension } from "../../library/extension.js";
import { simulation } from "./cluster/backend.js";
import { simulatedMode } from "./mode.js";
import { failFsync } from "./nemesis/fail-fsync.js";
import { messagesPanel } from "./trace/panel.js";

const faults = [failFsync] as const;

declare module "../../nemesis/index.js" {
  interface KindsOfExtensions {
    simulation: typeof faults;
  }
}

export const running = {
  faults,
  backends: [simulation],
  mode: simulatedMode,
  panels: [messagesPanel],
  commandParts: {
    checks: () => ({ perform: async (show) => (await import("./doctor.js")).checkIncludedSystems(show) }),
  },
} satisfies Partial<Extension>;

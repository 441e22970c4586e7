// The systems that come with Minos: its own store, and the real systems of the catalogue.
import type { Extension } from "../library/extension.js";
import { running } from "./running.js";

export const extension = {
  name: "system",
  needs: ["model-based", "streams"],
  commands: [
    {
      name: "systems",
      task: "Set up your system",
      summary: "list or install the built-in systems, such as etcd",
      examples: ["minos systems", "minos systems etcd", "minos systems etcd --install 3.5.16"],
      commonOptions: ["install"],
      guide: "systems.md",
      load: async () => (await import("./command.js")).registerSystems,
    },
  ],
  ...running,
} satisfies Extension;

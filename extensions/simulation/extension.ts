// Runs a system in virtual time, where a seed repeats a run exactly. README.md describes the parts.
import type { Extension } from "../../library/extension.js";
import { notSimulated } from "./causes.js";
import { running } from "./running.js";

export const extension = {
  name: "simulation",
  causes: [notSimulated],
  commands: [
    {
      name: "trace",
      task: "Understand a failure",
      summary: "print the messages between simulated or Maelstrom nodes",
      examples: ["minos trace", "minos trace results/latest --node n1 --from 350ms --to 2s"],
      commonOptions: ["from", "to", "node", "key"],
      guide: "simulation.md#traces",
      load: async () => (await import("./trace/command.js")).registerTrace,
    },
  ],
  ...running,
} satisfies Extension;

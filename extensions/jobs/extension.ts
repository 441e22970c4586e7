// Spreads a campaign or a hunt over many machines.
import type { Extension } from "../../library/extension.js";

export const extension = {
  name: "jobs",
  commands: [
    {
      name: "jobs",
      task: "Run many tests",
      summary: "spread a campaign or a hunt over many machines",
      examples: [
        "minos jobs kubernetes nightly.yaml --workers 20",
        "minos jobs github hunt --workers 4 -- --seed 1 --runs 10000",
      ],
      commonOptions: ["workers", "budget", "image", "volume"],
      guide: "hunt.md#use-many-machines",
      load: async () => (await import("./command.js")).registerJobs,
    },
  ],
} satisfies Extension;

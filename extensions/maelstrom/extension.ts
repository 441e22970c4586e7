// Tests programs that speak Maelstrom's protocol on standard input and output (docs/maelstrom.md). To the rest of
// Minos, a program is a system under test that brings its own backends (real processes, and a simulation), workloads
// and nemesis. README.md follows one run through this folder.
//
// This file is all that Minos loads at its start. The code that runs a program is in parts.ts, and is loaded on demand.
import type { Extension } from "../../library/extension.js";
import { recordedMistakes } from "./checkers/checkers.js";
import { modelsOfWorkloads, programModels } from "./checkers/models.js";
import { programSource } from "./source.js";
import { detectors } from "./checkers/detectors.js";

export const extension = {
  name: "maelstrom",
  needs: ["objects", "simulation", "streams", "transactions"],
  sourceOf: programSource,
  models: programModels,
  detectors,
  modelsOfWorkloads,
  ofEvents: recordedMistakes,
  commands: [
    {
      name: "maelstrom",
      task: "Find a bug",
      summary: "test a node that was written for Maelstrom",
      examples: [
        "minos maelstrom -w echo --program ./node.js",
        "minos maelstrom -w broadcast --program ./node.js --nemesis partition",
      ],
      commonOptions: ["workload", "program", "nodes", "time-limit", "nemesis"],
      guide: "maelstrom.md",
      subcommands: {
        test: {
          examples: ["minos maelstrom test -w echo --bin ./node.js --node-count 1 --time-limit 10"],
          commonOptions: ["workload", "bin", "node-count", "time-limit", "nemesis"],
        },
      },
      load: async () => (await import("./command.js")).register,
    },
  ],
} satisfies Extension;

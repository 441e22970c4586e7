// Tests programs that speak Maelstrom's protocol on standard input and output (docs/maelstrom.md).
// A program is a system that brings its backend, its workloads and its nemesis.
import type { Extension } from "../run/index.js";
import { programCheckers, recordedMistakes } from "./checkers/checkers.js";

export const maelstrom: Extension = {
  checkers: Object.values(programCheckers),
  ofEvents: recordedMistakes,
  load: () => import("./parts.js"),
};

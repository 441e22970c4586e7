// Runs random programs over the interface of a system's objects, and compares every answer and replica with a model.
import type { Extension } from "../../library/extension.js";
import { modelMistake, notAudited, notReplayed } from "./causes.js";
import { objectProblem, operationsJudged, programShrunk } from "./events.js";
import { running } from "./running.js";

export const extension = {
  name: "model-based",
  events: [objectProblem, operationsJudged, programShrunk],
  causes: [modelMistake, notAudited, notReplayed],
  ...running,
} satisfies Extension;

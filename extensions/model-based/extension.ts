// Runs random programs over the interface of a system's objects, and compares every answer and replica with a model.
import type { Extension } from "../../library/extension.js";
import { modelMistake, notAudited } from "./causes.js";
import { objectProblem, operationsJudged } from "./events.js";
import { running } from "./running.js";

export const extension = {
  name: "model-based",
  events: [objectProblem, operationsJudged],
  causes: [modelMistake, notAudited],
  ...running,
} satisfies Extension;

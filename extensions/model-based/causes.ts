// Why the models of a system can leave a run without a verdict.
import { defineCause } from "../../checker/index.js";

export const modelMistake = defineCause("object-model-mistake", {
  owner: "setup",
  code: "checker-threw",
  meaning:
    "The model of an object has thrown an error, or would accept the loss of any write. Or its client cannot perform one of its operations.",
  advice: "correct the model or its client (docs/object-models.md#mistakes-in-a-model)",
  isMistakeInDescription: true,
});

export const notAudited = defineCause("objects-not-audited", {
  owner: "setup",
  code: "vacuous",
  meaning:
    "The objects of a model were not read completely, through each node and on each replica. Either that never happened, or the model did not rely on the answers at the end of the run.",
  advice: "check that the client answers each read of the model, and that the model does not excuse every answer",
  isMistakeInDescription: true,
});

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
    "Minos could not compare the objects of a model on all nodes and replicas. Either no audit was ever complete, or the " +
    "last one was not, for example because a replica lagged or the model did not trust a read.",
  advice: "check that the client answers each read of the model, and that the model does not excuse every answer",
  isMistakeInDescription: true,
});

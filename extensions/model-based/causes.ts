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

export const notReplayed = defineCause("program-not-judged", {
  owner: "setup",
  code: "vacuous",
  meaning:
    "The run was to repeat a small program on fresh objects of a model. But a call got no answer that the model relies on, or a " +
    "fault did not take effect.",
  advice:
    "if the client or the model has changed on purpose, change the steps of the program too (docs/object-models.md#small-programs)",
  isMistakeInDescription: true,
});

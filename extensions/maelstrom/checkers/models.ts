// Offers the checkers of Maelstrom's workloads to `minos check`, which judges a history from a file. A file may hold
// any operations, so each model also says which form of inputs and answers it can judge.
import { answers, anyShape, isNotNull, validating, takes, type FileModel } from "../../../checker/index.js";
import { programCheckers } from "./checkers.js";

const takesElement = takes(isNotNull, "an element");

export const programModels: readonly FileModel[] = [
  { checker: programCheckers.echo, validate: validating({ echo: takes(isNotNull, "a text", anyShape) }) },
  {
    checker: programCheckers.eventualSet,
    validate: validating({
      add: takesElement,
      broadcast: takesElement,
      get: answers(Array.isArray, "the list of elements"),
    }),
    needsFinalReads: true,
  },
  {
    checker: programCheckers.eventualCounter,
    validate: validating({
      add: takes(Number.isSafeInteger, "an integer"),
      get: answers(Number.isSafeInteger, "an integer"),
    }),
    needsFinalReads: true,
  },
];

/** By the name of a workload: the model that judges it. Workloads with the same name as their model are left out. */
export const modelsOfWorkloads: Readonly<Record<string, string>> = {
  broadcast: "eventual-set",
  "g-set": "eventual-set",
  "g-counter": "eventual-counter",
  "pn-counter": "eventual-counter",
  kafka: "offset-log",
  "lin-kv": "cas-register",
  "txn-list-append": "list-append",
  "txn-rw-register": "rw-register",
};

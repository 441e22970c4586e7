// The checkers of Maelstrom's workloads as models of `minos check`. A file may hold anything, so
// each says which operations it can judge.
import { answers, anyShape, isSome, validating, takes } from "../../checker/index.js";
import type { FileModel } from "../../run/index.js";
import { programCheckers } from "./checkers.js";

const element = takes(isSome, "an element");

export const programModels: readonly FileModel[] = [
  { checker: programCheckers.echo, validate: validating({ echo: takes(isSome, "a text", anyShape) }) },
  {
    checker: programCheckers.eventualSet,
    validate: validating({ add: element, broadcast: element, get: answers(Array.isArray, "the list of elements") }),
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

/** The model of each workload that has another name than its model. */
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

// Says which operations of the models a run has looked at (run/judge/looks.ts). A regression then passes only while the
// operation that has shown its bug is still judged.
import type { History } from "../../history/index.js";
import type { ReachedByExtension } from "../../run/index.js";
import { objectProblem, operationsJudged } from "./events.js";
import { shapeOf } from "./violations.js";

export function reached({ others }: Pick<History, "others">): ReachedByExtension {
  const failed = objectProblem.in(others).map(({ detail }) => shapeOf(detail));
  const judged = operationsJudged.in(others).flatMap(({ detail }) => detail);

  return {
    looks: (failed.length > 0 ? failed : judged).map((operation) => `check of the operation ${operation}`),
    // The name of a model has no dot, but that of a function may have one.
    functions: judged.map((operation) => operation.slice(operation.indexOf(".") + 1)),
    totals: judged.length > 0 ? { modelled_operations: judged } : undefined,
  };
}

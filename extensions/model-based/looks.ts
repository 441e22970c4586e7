// Says which operations of the models a run has looked at (run/judge/looks.ts). A regression then passes only while the
// operation that has shown its bug is still judged, and so are the writes that came before it in each failure.
import type { History } from "../../history/index.js";
import { lookAtOperation, type ReachedByExtension } from "../../run/index.js";
import { objectProblem, operationsJudged } from "./events.js";
import { shapeOf } from "./violations.js";

export function reached({ others }: Pick<History, "others">): ReachedByExtension {
  const failed = objectProblem.in(others).flatMap(({ detail }) => {
    const { model, writes = [] } = detail;
    return [detail.function, ...writes].map((name) => shapeOf({ model, function: name }));
  });
  const judged = operationsJudged.in(others).flatMap(({ detail }) => detail);

  return {
    looks: (failed.length > 0 ? failed : judged).map(lookAtOperation),
    // The name of a model has no dot, but that of a function may have one.
    functions: judged.map((operation) => operation.slice(operation.indexOf(".") + 1)),
    totals: judged.length > 0 ? { modelled_operations: judged } : undefined,
  };
}

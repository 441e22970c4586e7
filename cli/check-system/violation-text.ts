// Tells the user what to do if the trial run of `minos check-system` has a violation, although the description of the
// system is right. The system then either has a bug, or promises less than Minos has assumed.
import { causeOf, groupBy, withoutSymptoms } from "../../checker/index.js";
import type { Run } from "../../run/index.js";
import { folded } from "../labelled.js";

/** The story of the violation, what else went wrong in the run, and the next step. */
export function linesOnViolation({ verdict, story }: Pick<Run, "verdict" | "story">): readonly string[] {
  // The trial run goes on after a violation, so it may also have shown that a node does not recover.
  const reasonsByCause = groupBy(withoutSymptoms(verdict.unknown), causeOf);
  const furtherProblems = [...reasonsByCause.values()].flatMap(([first]) => first?.brief ?? first?.message ?? []);

  const isWrongAnswer = verdict.violations.some(({ operations }) => operations.length > 0);
  const advice = ["The report explains the violation, and minos hunt looks for others."];
  if (isWrongAnswer && verdict.consistency !== undefined)
    advice.unshift(
      `Minos has required the model ${verdict.consistency}. If the system promises less, name its model with --consistency (docs/models.md).`,
    );

  return [
    ...(story.length === 0 ? [] : folded("story", story.join(" "))),
    ...furtherProblems.flatMap((problem) => folded("also", problem)),
    ...folded("advice", advice.join(" ")),
  ];
}

// Tells the user what to do if the smoke test of `minos check-system` has a violation, although the description of the
// system is right. The system then either has a bug, or promises less than Minos has assumed.
import { causeOf, groupBy, withoutSymptoms } from "../../checker/index.js";
import type { Run } from "../../run/index.js";
import { folded } from "../labelled.js";

const advice =
  "If the system promises less than Minos has required, say so, for example with --consistency (docs/own-system.md). Otherwise the report shows a likely bug, and minos hunt looks for others.";

/** The story of the violation, what else went wrong in the run, and the next step. */
export function linesOnViolation({
  verdict,
  story,
  notes,
}: Pick<Run, "verdict" | "story" | "notes">): readonly string[] {
  // The smoke test goes on after a violation, so it may also have shown that a node does not recover.
  const reasonsByCause = groupBy(withoutSymptoms(verdict.unknown), causeOf);
  const furtherProblems = [...reasonsByCause.values()].flatMap(([first]) => first?.brief ?? first?.message ?? []);

  return [
    ...(story.length === 0 ? [] : folded("story", story.join(" "))),
    ...(notes.length === 0 ? [] : folded("note", notes.join(" "))),
    ...furtherProblems.flatMap((problem) => folded("also", problem)),
    ...folded("advice", advice),
  ];
}

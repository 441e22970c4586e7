// A crash, a full disk or a broken download may cut a file anywhere. A last line that no longer parses is a
// *torn line*, and the readers leave it out. That is not always enough to keep a correct system from being accused:
//
// - The rest of a line may still parse. `1 :ok :read 12` becomes `1 :ok :read 1`, which looks like a stale read. Only
//   the missing line break hints at the cut, but many complete files lack that too.
// - If the lines are not in the order of time, the lost end may have held a write that an earlier line has read.
//
// This file has the `Ambiguity` for each of the two cases.
import type { Ambiguity } from "../../history/index.js";

/** The question whether a last line that parses is complete. `without` reads the file without that line. */
export function ambiguityOfLastLine<Document>(
  line: number,
  without: NonNullable<Ambiguity<Document>["other"]>,
): Ambiguity<Document> {
  return {
    problem: `line ${line} has no line break, so it may have been cut short, and the verdict depends on it: end the file with a line break if it is complete`,
    choices: [],
    other: without,
  };
}

/** The doubt about any violation in a file that has lost its end, and whose lines are not in the order of time. */
export const ambiguityOfLostEnd: Ambiguity<never> = {
  problem:
    "the file was cut short, and its lines need not be in the order of time, so a missing operation may explain what looks like a violation: check the whole file, or repair its end if no operation is missing",
  choices: [],
};

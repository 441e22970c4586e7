// Some isolation levels are neither stronger nor weaker than each other, so the report cannot name "the highest level
// that holds". It shows the set of levels that hold, and the set of those that fail.
import type { CheckerResult, IsolationLevel, Validity } from "../../../checker/index.js";
import { levelMeanings } from "../../../reports/viewer/src/level-meanings.js";

export interface LevelSet {
  readonly valid: Validity;
  readonly title: string;
  readonly levels: readonly IsolationLevel[];
}

/** The levels that fail, hold and are unknown, without empty sets. */
export function levelSets(answers: CheckerResult["levels"]): readonly LevelSet[] {
  const allLevels = Object.keys(levelMeanings) as IsolationLevel[];
  const set = (valid: Validity, title: string): LevelSet => ({
    valid,
    title,
    levels: allLevels.filter((level) => answers?.[level] === valid),
  });
  return [set(false, "Levels that fail"), set(true, "Levels that hold"), set("unknown", "Undecided levels")].filter(
    ({ levels }) => levels.length > 0,
  );
}

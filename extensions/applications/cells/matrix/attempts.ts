// Keeps what has become of each cell's ids, and says what that makes of the cell.
import { keyOfCell, type Cell } from "../cell.js";
import type { CellOutcome, Symptom } from "../events.js";
import type { TakenStep } from "./ways.js";

/** A cell on one of the learned ways. */
export interface PlacedCell {
  readonly cell: Cell;
  /** The position of its way. */
  readonly way: number;
  /** Set if the cell has had an id before, or is listed in the plan. It then gets one however late it is. */
  readonly isRepeat?: true;
  /** Set if the cell has stopped the whole application before. */
  readonly mayBlock?: boolean;
  /** For a second hit, how long after the first its step has come. */
  readonly secondAfterMs?: number | undefined;
}

/** One id on which all hits of a cell have landed, and which the checker has judged. */
export interface Attempt extends PlacedCell {
  readonly id: number;
  readonly symptom?: Symptom | undefined;
  /** The ids that show the symptom. */
  readonly failedIds: readonly number[];
  /** Whether the hit of another id may have had a part in the outcome. */
  readonly isStruck: boolean;
  /** Whether the application has stopped working for all ids after the hit. */
  readonly hasBlocked: boolean;
  readonly submitCount: number;
  /** The steps of the id up to its first hit, those from there to its second, and those after that. */
  readonly before: readonly TakenStep[];
  readonly after: readonly TakenStep[];
  readonly afterSecond: readonly TakenStep[];
}

export interface JudgedCell extends PlacedCell {
  readonly outcome: CellOutcome;
  readonly attempts: readonly Attempt[];
  /** The attempts with the cell's most frequent symptom. */
  readonly failures: readonly Attempt[];
}

export const keyOfSymptom = (symptom: Symptom | undefined): string => `${symptom?.class} ${symptom?.of_later_ids}`;

/** A cell has failed if its only attempt has. A failure that most repeats do not share had another cause. */
function judged(placed: PlacedCell, attempts: readonly Attempt[]): JudgedCell {
  const failed = attempts.filter(({ symptom }) => symptom !== undefined);
  const alike = [...Map.groupBy(failed, ({ symptom }) => keyOfSymptom(symptom)).values()];
  const [failures = []] = alike.toSorted((first, second) => second.length - first.length);

  const hasFailed = failures.length >= Math.max(Math.min(2, attempts.length), attempts.length / 2);
  const outcome = hasFailed ? "failed" : "passed";
  return { ...placed, outcome: attempts.length === 0 ? "not-tested" : outcome, attempts, failures };
}

/** Judges each of the cells once, in their order. */
export function judgeCells(cells: readonly PlacedCell[], attempts: readonly Attempt[]): readonly JudgedCell[] {
  const attemptsByCell = Map.groupBy(attempts, ({ cell }) => keyOfCell(cell));
  const distinct = new Map(cells.map((placed) => [keyOfCell(placed.cell), placed]));
  return [...distinct].map(([key, placed]) => judged(placed, attemptsByCell.get(key) ?? []));
}

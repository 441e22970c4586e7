// Lays the cells of a matrix out in tables. A row is the step of a cell's last hit, and a column is how that step is broken.
import { isSameStep, keyOfCell, keyOfStep, type Cell, type Hit, type WayStep } from "../cell.js";
import type { CellFind, Matrix } from "../events.js";
import { clauseOf, isRetry } from "../story.js";
import { stages, type MatrixRow, type MatrixTable, type RowGroup, type Stage } from "./content.js";

/** A cell with its position in the matrix, and the hit that decides its row and its column. */
interface Entry extends Hit {
  readonly position: number;
  readonly cell: Cell;
  readonly way: number;
}

function stageOf({ hits, under_load: isUnderLoad }: Cell): Stage {
  if (hits.length > 1) return "second";
  return isUnderLoad === true ? "load" : "first";
}

function headingOf(cell: Cell): string | undefined {
  const [first, second] = cell.hits;
  if (first === undefined || second === undefined) return undefined;
  return isRetry(cell) ? "The same hit again, on the retry" : `During the recovery, after ${clauseOf(first)}`;
}

/** The rows of one step. There are several only if two cells would share a place, as listed cells of two variants do. */
function rowsOfStep(step: WayStep, entries: readonly Entry[], windows: readonly number[]): readonly MatrixRow[] {
  const columns = [...Map.groupBy(entries, ({ how }) => how).values()];
  const rowCount = Math.max(1, ...columns.map(({ length }) => length));

  return Array.from({ length: rowCount }, (_, row) => {
    const ofRow = columns.flatMap((column) => column[row] ?? []);
    return { step, windows, cells: Object.fromEntries(ofRow.map(({ how, position }) => [how, position])) };
  });
}

/** `usualSteps` get a row even without a cell, so that a window shows whole. */
function groupOf(entries: readonly Entry[], usualSteps: readonly WayStep[], finds: readonly CellFind[]): RowGroup {
  const steps = new Map([...usualSteps, ...entries.map(({ step }) => step)].map((step) => [keyOfStep(step), step]));
  const keys = new Set(entries.map(({ cell }) => keyOfCell(cell)));
  const windowsByFind = finds.map(({ cells, window }) =>
    cells.some((cell) => keys.has(keyOfCell(cell))) ? window : [],
  );

  const rows = [...steps.values()].flatMap((step) => {
    const isThisStep = (other: WayStep): boolean => isSameStep(other, step);
    const windows = windowsByFind.flatMap((window, index) => (window.some(isThisStep) ? index + 1 : []));
    const ofStep = entries.filter((entry) => isThisStep(entry.step));
    return rowsOfStep(step, ofStep, windows);
  });
  const heading = entries[0] && headingOf(entries[0].cell);
  return { ...(heading !== undefined && { heading }), rows };
}

/** Each cell is in exactly one table. `finds` are those of the matrix, in the order of their numbers. */
export function tablesOf({ ways, results }: Matrix, finds: readonly CellFind[]): readonly MatrixTable[] {
  const entries = results.flatMap(({ cell, way }, position) => {
    // The count of a step begins again after a hit, so only the first hit tells which step of the way a retry repeats.
    const hit = cell.hits.at(isRetry(cell) ? 0 : -1);
    return hit === undefined ? [] : { ...hit, position, cell, way };
  });
  const byWay = [...Map.groupBy(entries, ({ way }) => way)].toSorted(([first], [second]) => first - second);

  return byWay.flatMap(([way, ofWay]) =>
    stages.flatMap((stage) => {
      const ofStage = ofWay.filter(({ cell }) => stageOf(cell) === stage);
      const usualSteps = stage === "second" ? [] : (ways[way]?.steps ?? []);
      const groups = [...Map.groupBy(ofStage, ({ cell }) => headingOf(cell)).values()];
      return groups.length === 0
        ? []
        : { way, stage, groups: groups.map((alike) => groupOf(alike, usualSteps, finds)) };
    }),
  );
}

// One table of the matrix. It is a single stop for the Tab key, and the arrow keys move from cell to cell.
import { Fragment, type ComponentChildren } from "preact";
import { Button, Prose } from "../../../reports/viewer/src/components.js";
import { breakages, isWebhook, type Breakage } from "../cells/cell.js";
import type { CellOutcome } from "../cells/events.js";
import type { MatrixRow, MatrixTable, ShownCell } from "../cells/page/content.js";
import { abbreviated, titleOfLifeline } from "../way/way.js";

const columnTitles: Readonly<Record<Breakage, string>> = {
  "webhook-twice": "twice",
  "webhook-early": "early",
  "webhook-at-once": "at once",
  "webhook-late": "late",
  "error-answer": "error",
  "other-error": "other error",
  "request-lost": "request lost",
  "answer-lost": "answer lost",
  "failed-after": "500 after it",
  "killed-before": "killed before",
  "killed-after": "killed after",
  held: "answer held",
  "refused-long": "refused long",
  "refused-for-good": "refused for good",
};
const signs: Readonly<Record<CellOutcome, string>> = { passed: "✓", failed: "✕", "not-tested": "?" };
const outcomeTitles: Readonly<Record<CellOutcome, string>> = {
  passed: "Passed",
  failed: "Failed",
  "not-tested": "Not tested",
};
const maxKindLength = 64;

export const titleOfCell = ({ outcome, find }: ShownCell): string =>
  `${outcomeTitles[outcome]}${find === undefined ? "" : `, find ${find}`}`;

export const CellSign = ({ outcome, find }: Pick<ShownCell, "outcome" | "find">) => (
  <span class={`matrix-sign is-${outcome}`} aria-hidden="true">
    {signs[outcome]}
    {find !== undefined && <span class="matrix-window">{find}</span>}
  </span>
);

type Places = readonly (readonly (number | undefined)[])[];

/** The cell to which a key leads from the chosen one. A move up or down takes the nearest cell of the next row that has any. */
function cellAfterKey(key: string, places: Places, chosen: number): number | undefined {
  const rows = places.filter((row) => row.some((cell) => cell !== undefined));
  const rowIndex = rows.findIndex((row) => row.includes(chosen));
  const row = rows[rowIndex] ?? [];
  const ofRow = row.filter((cell) => cell !== undefined);

  const nearestIn = (other: Places[number] = []): number | undefined => {
    const distanceOf = (cell: number): number => Math.abs(other.indexOf(cell) - row.indexOf(chosen));
    return other.filter((cell) => cell !== undefined).toSorted((a, b) => distanceOf(a) - distanceOf(b))[0];
  };
  const targets = new Map([
    ["ArrowLeft", ofRow[ofRow.indexOf(chosen) - 1]],
    ["ArrowRight", ofRow[ofRow.indexOf(chosen) + 1]],
    ["ArrowUp", nearestIn(rows[rowIndex - 1])],
    ["ArrowDown", nearestIn(rows[rowIndex + 1])],
    ["Home", ofRow[0]],
    ["End", ofRow.at(-1)],
  ]);
  return targets.has(key) ? (targets.get(key) ?? chosen) : undefined;
}

function StepHeader({ step, windows }: MatrixRow) {
  const { caller, server, kind, shown = kind, nth } = step;
  return (
    <th scope="row" title={shown}>
      <span class="matrix-step">
        <span class="matrix-windows">
          {windows.map((find) => (
            <span key={find} class="matrix-window">
              <span class="hidden">in the window of find </span>
              {find}
            </span>
          ))}
        </span>
        <span class="matrix-link-of-step muted">
          {caller} {isWebhook(step) ? "←" : "→"} {titleOfLifeline(server)}
          {nth > 1 && `, no. ${nth}`}
        </span>
        <code>{abbreviated(shown, maxKindLength)}</code>
      </span>
    </th>
  );
}

interface CellTableProperties {
  readonly table: MatrixTable;
  readonly caption: string;
  readonly cells: readonly ShownCell[];
  readonly chosen: number;
  readonly choose: (cell: number) => void;
  /** What unfolds below the row of the chosen cell, or false. */
  readonly belowChosen: ComponentChildren;
}

export function CellTable({ table: { groups }, caption, cells, chosen, choose, belowChosen }: CellTableProperties) {
  const allRows = groups.flatMap(({ rows }) => rows);
  const columns = breakages.filter((how) => allRows.some((row) => how in row.cells));
  const places = allRows.map((row) => columns.map((how) => row.cells[how]));

  const onKeyDown = (event: KeyboardEvent & { readonly currentTarget: HTMLElement }): void => {
    const next = cellAfterKey(event.key, places, chosen);
    if (next === undefined || event.altKey || event.ctrlKey || event.metaKey) return;

    event.preventDefault();
    event.currentTarget.closest("table")?.querySelector<HTMLElement>(`[data-cell="${next}"]`)?.focus();
    choose(next);
  };

  const buttonOf = (position: number | undefined, how: Breakage) => {
    const cell = position === undefined ? undefined : cells[position];
    if (position === undefined || cell === undefined) return null;

    const isChosen = position === chosen;
    return (
      <Button
        data-cell={position}
        data-takes-focus={isChosen || undefined}
        tabIndex={isChosen ? 0 : -1}
        aria-pressed={isChosen}
        aria-label={`${columnTitles[how]}: ${titleOfCell(cell)}`}
        title={cell.text.replaceAll("`", "")}
        onClick={() => choose(position)}
        onKeyDown={onKeyDown}
      >
        <CellSign outcome={cell.outcome} find={cell.find} />
      </Button>
    );
  };

  return (
    <table class="matrix-table" style={{ "--columns": columns.length }}>
      <caption class="value-text">{caption}</caption>
      <thead>
        <tr>
          <th scope="col">step</th>
          {columns.map((how) => (
            <th key={how} scope="col" title={how}>
              <span>{columnTitles[how]}</span>
            </th>
          ))}
        </tr>
      </thead>
      {groups.map(({ heading, rows }, group) => (
        <tbody key={group}>
          {heading !== undefined && (
            <tr class="matrix-heading">
              <th scope="rowgroup" colSpan={columns.length + 1} class="value-text">
                <Prose text={heading} />
              </th>
            </tr>
          )}
          {rows.map((row, index) => (
            <Fragment key={index}>
              <tr class={row.windows.length > 0 ? "in-window" : undefined}>
                <StepHeader {...row} />
                {columns.map((how) => (
                  <td key={how}>{buttonOf(row.cells[how], how)}</td>
                ))}
              </tr>
              {belowChosen !== false && Object.values(row.cells).includes(chosen) && (
                <tr class="matrix-unfolded">
                  <td colSpan={columns.length + 1}>{belowChosen}</td>
                </tr>
              )}
            </Fragment>
          ))}
        </tbody>
      ))}
    </table>
  );
}

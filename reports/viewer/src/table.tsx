// The one table component of the report. A section describes its columns as data, and gets sorting, a button that
// shows all rows, and details that expand below a row.
import type { ComponentChildren } from "preact";
import { useMemo } from "preact/hooks";
import { plural } from "./format.js";
import { useChoice, useFlag } from "./choices.js";
import { Button, PlainButton } from "./components.js";

export interface Column<Row> {
  readonly name: ComponentChildren;
  /** The CSS classes of the column's cells. If they begin with `number`, the column is right-aligned. */
  readonly cssClass?: string;
  /** Whether the column's cells are the headers of their rows. */
  readonly isHead?: boolean;
  /** Renders the column's cell of a row. */
  readonly cell: (row: Row) => ComponentChildren;
  /** Compares two rows. A column that has this function can be sorted by a click on its header. */
  readonly order?: (a: Row, b: Row) => number;
}

interface TableProperties<Row> {
  readonly rows: readonly Row[];
  readonly columns: readonly Column<Row>[];
  /** The CSS classes of the table. With `fit`, it is only as wide as its content. */
  readonly cssClass?: string;
  readonly id?: string;
  readonly caption?: ComponentChildren;
  /** Identifies a row, so that it stays expanded when the order changes. */
  readonly idOf?: (row: Row) => string | number;
  readonly cssClassOf?: (row: Row) => string;
  /** Details that a button with this name expands below a row. `cell` returns null for a row without details. */
  readonly details?: { readonly name: string; readonly cell: (row: Row) => ComponentChildren };
  /** The index of the column by which the table is sorted at first. */
  readonly sortedBy?: number;
  /** Shows only `rows` rows at first. `noun` says what a row is, such as "key" for the button "Show all 120 keys". */
  readonly limit?: { readonly rows: number; readonly noun: string };
}

interface Sorting {
  /** The index of a column, or -1 for the rows' own order. */
  readonly column: number;
  readonly descending: boolean;
}

/** A table that scrolls sideways if it is too wide. */
export function Table<Row>(properties: TableProperties<Row>) {
  const { rows, columns, cssClass, id, caption, idOf, details, sortedBy = -1, limit } = properties;
  const [sortText, setSortText] = useChoice("sort", String(sortedBy));
  const sorting = { column: Number.parseInt(sortText), descending: sortText.endsWith("-down") };
  const setSorting = ({ column, descending }: Sorting): void => setSortText(`${column}${descending ? "-down" : ""}`);
  const [showsAll, setShowsAll] = useFlag("all-rows");

  const sorted = useMemo(() => {
    const order = columns[sorting.column]?.order;
    return order === undefined ? rows : rows.toSorted((a, b) => (sorting.descending ? order(b, a) : order(a, b)));
  }, [rows, sortText]);
  const shown = showsAll ? sorted : sorted.slice(0, limit?.rows);

  return (
    <>
      <div class="scroll-x">
        <table class={cssClass} id={id}>
          {caption !== undefined && <caption>{caption}</caption>}
          <thead>
            <tr>
              {columns.map((column, index) => (
                <ColumnHeader key={index} column={column} index={index} sorting={sorting} onSort={setSorting} />
              ))}
              {details !== undefined && (
                <th scope="col">
                  <span class="hidden">{details.name}</span>
                </th>
              )}
            </tr>
          </thead>
          <tbody>
            {shown.map((row, index) => (
              <TableRow key={idOf?.(row) ?? index} {...properties} row={row} name={`row-${idOf?.(row) ?? index}`} />
            ))}
          </tbody>
        </table>
      </div>
      {shown.length < rows.length && (
        <p class="actions">
          <Button onClick={() => setShowsAll(true)}>Show all {plural(rows.length, limit?.noun ?? "row")}</Button>
        </p>
      )}
    </>
  );
}

interface HeaderProperties<Row> {
  readonly column: Column<Row>;
  readonly index: number;
  readonly sorting: Sorting;
  readonly onSort: (sorting: Sorting) => void;
}

const sortSigns = { none: "", ascending: "▴", descending: "▾" } as const;

function ColumnHeader<Row>({ column, index, sorting, onSort }: HeaderProperties<Row>) {
  // Of the CSS classes of a column's cells, the header gets only the two that affect layout: `number` and `bar-column`.
  const isNumeric = column.cssClass?.startsWith("number") === true;
  const barClass = column.cssClass === "bar-column" ? column.cssClass : undefined;
  const cssClass = isNumeric ? "number" : barClass;
  if (column.order === undefined) {
    return (
      <th scope="col" class={cssClass}>
        {column.name}
      </th>
    );
  }

  const isSorted = index === sorting.column;
  const tableDirection = sorting.descending ? "descending" : "ascending";
  const direction = isSorted ? tableDirection : "none";
  // The first click on a column of numbers shows the largest first. A further click reverses the order.
  const sort = (): void => onSort({ column: index, descending: isSorted ? !sorting.descending : isNumeric });
  return (
    <th scope="col" class={cssClass} aria-sort={direction}>
      <PlainButton onClick={sort}>
        {column.name} {sortSigns[direction]}
      </PlainButton>
    </th>
  );
}

function TableRow<Row>({
  row,
  name,
  columns,
  cssClassOf,
  details,
}: TableProperties<Row> & { readonly row: Row; readonly name: string }) {
  const [isOpen, setIsOpen] = useFlag(name);
  const detailsContent = details?.cell(row) ?? null;
  const rowClass = cssClassOf?.(row);
  // The CSS class `current` marks the row at which a reader stands who steps through a table. Screen readers are told.
  const isCurrent = rowClass?.split(" ").includes("current") === true;

  return (
    <>
      <tr class={rowClass} aria-current={isCurrent ? "step" : undefined}>
        {columns.map(({ cell, cssClass, isHead }, index) =>
          isHead === true ? (
            <th key={index} scope="row" class={cssClass}>
              {cell(row)}
            </th>
          ) : (
            <td key={index} class={cssClass}>
              {cell(row)}
            </td>
          ),
        )}
        {details !== undefined && (
          <td>
            {detailsContent !== null && (
              <PlainButton aria-expanded={isOpen} onClick={() => setIsOpen(!isOpen)}>
                {details.name} {isOpen ? "▴" : "▾"}
              </PlainButton>
            )}
          </td>
        )}
      </tr>
      {isOpen && detailsContent !== null && (
        <tr class="expanded">
          <td colSpan={columns.length + 1}>{detailsContent}</td>
        </tr>
      )}
    </>
  );
}

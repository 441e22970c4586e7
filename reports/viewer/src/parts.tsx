// Components that the page's sections share.
import { h, type ComponentChildren, type ComponentProps, type RenderableProps } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Validity } from "../../../checker/index.js";
import type { JsonValue } from "../../../history/index.js";
import { painted, type Shape } from "../../picture/shapes.js";
import { verdictNames } from "../../verdict-labels.js";
import { plural } from "./format.js";

type Titled = RenderableProps<{ id?: string; title: string }>;

/** A section of the page. `about` appears beside its title. */
export function Section({ id, title, about, children }: Titled & { id: string; about?: ComponentChildren }) {
  return (
    <section id={id} aria-labelledby={`${id}-title`}>
      <div class="section-head">
        <h2 id={`${id}-title`}>{title}</h2>
        {about !== undefined && <p class="muted">{about}</p>}
      </div>
      {children}
    </section>
  );
}

type ButtonProperties = ComponentProps<"button">;

export const Button = (properties: ButtonProperties) => <button type="button" {...properties} />;

/** A button that looks like the text around it. */
export const PlainButton = (properties: ButtonProperties) => <Button class="plain" {...properties} />;

export interface Column<Row> {
  readonly name: ComponentChildren;
  /** Classes of its cells. If they begin with `number`, the column is right-aligned. */
  readonly cssClass?: string;
  /** Its cells are the row headers. */
  readonly isHead?: boolean;
  readonly of: (row: Row) => ComponentChildren;
  /** Makes the column sortable. */
  readonly order?: (a: Row, b: Row) => number;
}

interface TableProperties<Row> {
  readonly rows: readonly Row[];
  readonly columns: readonly Column<Row>[];
  readonly kind?: string;
  readonly id?: string;
  readonly caption?: ComponentChildren;
  /** Identifies rows when their order changes. */
  readonly idOf?: (row: Row) => string | number;
  readonly cssClassOf?: (row: Row) => string;
  /** Details that a button expands below a row; null for a row without details. */
  readonly more?: { readonly name: string; readonly of: (row: Row) => ComponentChildren };
  /** The column by which it is sorted at first. */
  readonly sortedBy?: number;
  /** How many rows are shown at first, and the noun for a row. */
  readonly first?: { readonly rows: number; readonly what: string };
}

const isNumber = (cssClass: string | undefined): boolean => cssClass?.startsWith("number") === true;

/** A table that scrolls sideways if it is too wide. */
export function Table<Row>(properties: TableProperties<Row>) {
  const { rows, columns, kind, id, caption, idOf, more, sortedBy = -1, first } = properties;
  const [by, setBy] = useState({ column: sortedBy, descending: false });
  const [all, setAll] = useState(first === undefined);
  const sorted = useMemo(() => {
    const order = columns[by.column]?.order;
    return order === undefined ? rows : rows.toSorted((a, b) => (by.descending ? order(b, a) : order(a, b)));
  }, [rows, by]);
  const shown = all ? sorted : sorted.slice(0, first?.rows);
  return (
    <>
      <div class="scroll-x">
        <table class={kind} id={id}>
          {caption !== undefined && <caption>{caption}</caption>}
          <thead>
            <tr>
              {columns.map(({ name, cssClass, order }, column) => {
                const isBy = column === by.column;
                const sort = (): void => setBy({ column, descending: isBy ? !by.descending : isNumber(cssClass) });
                return (
                  <th
                    key={column}
                    scope="col"
                    class={isNumber(cssClass) ? "number" : cssClass === "bar-column" ? cssClass : undefined}
                    aria-sort={
                      order === undefined ? undefined : isBy ? (by.descending ? "descending" : "ascending") : "none"
                    }
                  >
                    {order === undefined ? (
                      name
                    ) : (
                      <PlainButton onClick={sort}>
                        {name} {isBy ? (by.descending ? "▾" : "▴") : ""}
                      </PlainButton>
                    )}
                  </th>
                );
              })}
              {more !== undefined && (
                <th scope="col">
                  <span class="hidden">{more.name}</span>
                </th>
              )}
            </tr>
          </thead>
          <tbody>
            {shown.map((row, place) => (
              <Line key={idOf?.(row) ?? place} {...properties} row={row} />
            ))}
          </tbody>
        </table>
      </div>
      {shown.length < rows.length && (
        <p class="actions">
          <Button onClick={() => setAll(true)}>Show all {plural(rows.length, first?.what ?? "row")}</Button>
        </p>
      )}
    </>
  );
}

function Line<Row>({ row, columns, cssClassOf, more }: TableProperties<Row> & { readonly row: Row }) {
  const [open, setOpen] = useState(false);
  const below = more?.of(row) ?? null;
  return (
    <>
      <tr
        class={cssClassOf?.(row)}
        aria-current={cssClassOf?.(row)?.split(" ").includes("current") ? "step" : undefined}
      >
        {columns.map(({ of, cssClass, isHead }, column) =>
          isHead === true ? (
            <th key={column} scope="row" class={cssClass}>
              {of(row)}
            </th>
          ) : (
            <td key={column} class={cssClass}>
              {of(row)}
            </td>
          ),
        )}
        {more !== undefined && (
          <td>
            {below !== null && (
              <PlainButton aria-expanded={open} onClick={() => setOpen(!open)}>
                {more.name} {open ? "▴" : "▾"}
              </PlainButton>
            )}
          </td>
        )}
      </tr>
      {open && below !== null && (
        <tr class="expanded">
          <td colSpan={columns.length + 1}>{below}</td>
        </tr>
      )}
    </>
  );
}

/** A picture's text alternative. It is rendered only while it is open. */
export function Alternative({ title, id, children }: Titled) {
  const [open, setOpen] = useState(false);
  return (
    <details class="alternative" id={id} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{title}</summary>
      {open && children}
    </details>
  );
}

const signs = { true: "✓", false: "✕", unknown: "?" } as const;

/** A verdict with its sign; `text` instead of its name. */
export function State({ valid, text }: { readonly valid: Validity; readonly text?: string }) {
  return (
    <span class={`state verdict-${verdictNames[`${valid}`]}`}>
      <span aria-hidden="true">{signs[`${valid}`]}</span> {text ?? verdictNames[`${valid}`]}
    </span>
  );
}

/** A colour of the style sheet in a legend. */
export function Swatch({ colour }: { readonly colour: string }) {
  return <span class="swatch" style={{ background: `var(--${colour})` }} />;
}

/** A shape as an element, in the colours of the style sheet. */
export function elementOf(shape: Shape) {
  const attributes = painted(shape, (ink) => `var(--${ink})`);
  return h(shape.tag, attributes, shape.text);
}

export function Json({ value }: { readonly value: JsonValue | object }) {
  return <pre class="json">{JSON.stringify(value, null, 2)}</pre>;
}

/** A ref for an element, and the element's current width. */
export function useWidth(): readonly [{ readonly current: HTMLDivElement | null }, number] {
  const holder = useRef<HTMLDivElement>(null);
  const [width, setWidth] = useState(0);
  useEffect(() => {
    const element = holder.current;
    if (element === null) return;
    const resize = new ResizeObserver(() => setWidth(element.clientWidth));
    resize.observe(element);
    setWidth(element.clientWidth);
    return () => resize.disconnect();
  }, []);
  return [holder, width];
}

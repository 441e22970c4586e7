// The scrolling list of the section "Logs". A log may have hundreds of thousands of rows, so the list has only those
// around the violation at first, and gets more when the reader asks for them.
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { FoldedEntry, LogEntry } from "../../../logs/entries.js";
import { Button, PlainButton } from "../components.js";
import { count, plural, seconds } from "../format.js";

const rowsPerPage = 150;

interface RowProperties {
  readonly entry: LogEntry;
  /** Called with the time of a row that the reader clicks. */
  readonly onMoment: (timeNs: number) => void;
}

function Cells({ entry, onMoment, children }: RowProperties & { readonly children?: preact.ComponentChildren }) {
  return (
    <>
      <PlainButton title="Select the time around this line" onClick={() => onMoment(entry.timeNs)}>
        {seconds(entry.timeNs)}
      </PlainButton>
      <span class="who">{entry.type === "line" ? entry.node : "Minos"}</span>
      <span>{children}</span>
      <span class="text value">{entry.text}</span>
    </>
  );
}

/** One entry. Its button unfolds the lines that it stands for, one page at a time, and in the end folds them again. */
function Row({
  entry,
  onMoment,
  isAnchor,
}: RowProperties & { readonly entry: FoldedEntry; readonly isAnchor: boolean }) {
  const { type, level, repeats } = entry;
  const [unfoldedCount, setUnfoldedCount] = useState(0);
  const toggle = (): void => setUnfoldedCount(unfoldedCount >= repeats.length ? 0 : unfoldedCount + rowsPerPage);
  const title = `${plural(repeats.length + 1, "line")} of this kind, until ${seconds(repeats.at(-1)?.timeNs ?? 0)}`;

  return (
    <>
      <li class={`type-${type} level-${level}`} data-anchor={isAnchor || undefined}>
        <Cells entry={entry} onMoment={onMoment}>
          {repeats.length > 0 && (
            <Button aria-expanded={unfoldedCount > 0} title={title} onClick={toggle}>
              × {count(repeats.length + 1)}
            </Button>
          )}
        </Cells>
      </li>
      {repeats.slice(0, unfoldedCount).map((repeat, index) => (
        <li key={index} class={`repeat level-${repeat.level}`}>
          <Cells entry={repeat} onMoment={onMoment} />
        </li>
      ))}
    </>
  );
}

interface RowsProperties extends Pick<RowProperties, "onMoment"> {
  readonly rows: readonly FoldedEntry[];
  /** The index of the row to which the list scrolls. */
  readonly anchor: number;
  readonly longestName: number;
}

/** Give this component a new `key` with each new list of rows, so that it begins at the anchor again. */
export function LogRows({ rows, anchor, longestName, onMoment }: RowsProperties) {
  const [first, setFirst] = useState(Math.max(0, anchor - rowsPerPage));
  const [end, setEnd] = useState(anchor + rowsPerPage);
  const scroller = useRef<HTMLDivElement>(null);

  useLayoutEffect(() => {
    const box = scroller.current;
    const row = box?.querySelector<HTMLElement>("[data-anchor]");
    // What led to the violation matters more than what followed it, so the anchor goes near the bottom.
    if (box && row) box.scrollTop = row.offsetTop - box.clientHeight * 0.8;
  }, []);

  return (
    <div ref={scroller} class="log-scroller" tabIndex={0} role="region" aria-label="The lines of the log">
      {first > 0 && (
        <Button onClick={() => setFirst(Math.max(0, first - 2 * rowsPerPage))}>
          Show earlier lines ({count(first)})
        </Button>
      )}
      {/* The column of names is as wide as the longest name, at about 0.62 em for each letter. */}
      <ol class="log-lines" style={{ "--name-width": `${0.62 * longestName}em` }}>
        {rows.slice(first, end).map((entry, index) => (
          <Row key={first + index} entry={entry} onMoment={onMoment} isAnchor={first + index === anchor} />
        ))}
      </ol>
      {end < rows.length && (
        <Button onClick={() => setEnd(end + 2 * rowsPerPage)}>Show later lines ({count(rows.length - end)})</Button>
      )}
    </div>
  );
}

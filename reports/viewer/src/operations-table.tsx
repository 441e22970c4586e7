// A table of operations, each with a small bar on a common time axis. The report uses it to show what happened around
// a violation or around the selected operation, and as the timeline's alternative for screen readers.
import { areTransactions, isOnKey, keysOf, outcomeFail, outcomeInfo, outcomes } from "../../encoding/columns.js";
import { duration, seconds } from "./format.js";
import { shortened } from "../../story/phrases.js";
import { describeOperation } from "./describe-operation.js";
import { badgeOf, operationOf, type Run } from "./run.js";
import { Table } from "./table.js";
import { PlainButton } from "./components.js";
import { showOperation } from "./show-in-timeline.js";
import type { RunViewProperties } from "./view.js";

/** A sign for each entry of `outcomes`, so that outcomes differ by more than colour. */
export const outcomeSigns = ["✓", "✕", "?", "…"] as const;

function OutcomeSign({ outcome }: { readonly outcome: number }) {
  // An operation that never ended (`open`) is as indeterminate as one that ended with `info`, and gets its colour.
  const label = outcomes[Math.min(outcome, outcomeInfo)];
  return (
    <span class={`outcome outcome-${label}`}>
      <span aria-hidden="true">{outcomeSigns[outcome]}</span> {outcomes[outcome]}
    </span>
  );
}

interface Properties extends RunViewProperties {
  /** The indices of the operations to show, in order of call. */
  readonly rows: readonly number[];
  readonly caption: string;
  /** Maps each operation of the violation to its number in the pictures. These operations are highlighted. */
  readonly marked?: ReadonlyMap<number, number>;
  readonly selected?: number | null;
  readonly showKey?: boolean;
}

export function OperationsTable(properties: Properties) {
  const { run, viewModel, rows, caption, marked, selected = null, showKey = false } = properties;
  const described = rows.map((row) => ({
    row,
    number: marked?.get(row),
    ...operationOf(run, row),
    ...describeOperation(run, row),
  }));
  type DescribedRow = (typeof described)[number];

  const fromNs = Math.min(...described.map(({ callNs }) => callNs));
  const spanNs = Math.max(1000, ...described.map(({ endNs }) => (endNs ?? 0) - fromNs));
  const bar = ({ callNs, endNs, outcome, function: name, number }: DescribedRow) => {
    const left = ((callNs - fromNs) / spanNs) * 100;
    // `info` and `open` are the last two outcomes. The bar of such an operation reaches to the end of the axis.
    const isIndeterminate = outcome >= outcomeInfo;
    const width = isIndeterminate ? 100 - left : (((endNs ?? callNs) - callNs) / spanNs) * 100;

    const classes = ["bar", name === "get" ? "bar-get" : "bar-put"];
    if (isIndeterminate) classes.push("bar-open");
    if (outcome === outcomeFail) classes.push("bar-fail");
    if (number !== undefined) classes.push("bar-core");
    return (
      <span class={classes.join(" ")} style={{ left: `${left}%`, width: `max(3px, ${width}%)` }} aria-hidden="true" />
    );
  };
  // The long answers of the neighbours would bury the operations of the violation. A click shows each one whole.
  const answer = ({ number, answered }: DescribedRow): string =>
    number === undefined ? shortened(answered) : answered;

  return (
    <Table
      cssClass="operations"
      caption={caption}
      rows={described}
      cssClassOf={({ row, number }) =>
        [number !== undefined && "core", row === selected && "selected"].filter(Boolean).join(" ")
      }
      columns={[
        {
          name: "called",
          cssClass: "number",
          cell: ({ row, callNs }) => (
            <PlainButton onClick={() => showOperation(viewModel, run, row)}>{seconds(callNs, 4)}</PlainButton>
          ),
        },
        {
          name: "took",
          cssClass: "number",
          cell: ({ callNs, endNs }) => (endNs === null ? "–" : duration(endNs - callNs)),
        },
        { name: "process", cell: ({ process, node }) => (node === null ? process : `${process} on ${node}`) },
        ...(showKey ? [{ name: "key", cssClass: "value", cell: ({ key }: DescribedRow) => key }] : []),
        {
          name: "operation",
          cssClass: "value",
          cell: ({ number, asked }) => (
            <>
              {number !== undefined && <span class="badge">{badgeOf(run, number)}</span>}
              {asked}
            </>
          ),
        },
        ...(areTransactions(run.operations) ? [] : [{ name: "answer", cssClass: "value", cell: answer }]),
        { name: "outcome", cell: ({ outcome }) => <OutcomeSign outcome={outcome} /> },
        { name: `${seconds(fromNs)} – ${seconds(fromNs + spanNs)}`, cssClass: "bar-column", cell: bar },
      ]}
    />
  );
}

/**
 * Adds neighbours to the operations in `rows`. The neighbours share a key with the latest of those operations: up to
 * `before` of them were called before it, and up to `after` after it. The result is sorted.
 */
export function withNeighbours(
  { operations }: Run,
  rows: readonly number[],
  before: number,
  after: number,
): readonly number[] {
  const last = Math.max(...rows);
  const found = new Set(rows);
  // Adds up to `max` neighbours, going forwards (1) or backwards (-1) from the latest operation.
  const collect = (direction: 1 | -1, max: number): void => {
    const targetSize = found.size + max;
    for (let row = last + direction; row >= 0 && row < operations.count && found.size < targetSize; row += direction)
      if (keysOf(operations, last).some((key) => isOnKey(operations, row, key))) found.add(row);
  };
  collect(-1, before);
  collect(1, after);
  return [...found].sort((a, b) => a - b);
}

// Two parts of the section "Why" for a key that is not linearizable. The first lets the reader step through the longest
// order that the checker found, up to the operation that fits nowhere. The second lists the weaker guarantees that
// the key still satisfies.
import { useMemo } from "preact/hooks";
import type { Explanation, PartialLinearization } from "../../../../checker/index.js";
import { showOperation } from "../show-in-timeline.js";
import { operationPhrase } from "../core.js";
import { plural } from "../format.js";
import { operationOf, describeClient, type Run } from "../run.js";
import { orderRows, guaranteesOf, type OrderRow } from "../partial-linearization.js";
import { useCount, useFlag } from "../choices.js";
import { Table } from "../table.js";
import { Button, PlainButton, State } from "../components.js";
import type { RunViewProperties } from "../view.js";

/** The table shows this many of the last operations of an order, until the reader asks for more. */
const initiallyShown = 8;

interface Properties extends RunViewProperties {
  readonly explanation: Explanation;
  /** Maps the index of each operation of the violation to the number that it has in the section's drawing. */
  readonly numbers: ReadonlyMap<number, number>;
}

/** The checker may report several partial orders, each of which leaves out other operations. Buttons choose one. */
export function Orders({ run, viewModel, explanation, numbers }: Properties) {
  const { partials } = explanation;
  const [chosen, setChosen] = useCount("order", partials.length - 1);
  const partial = partials[chosen];
  if (partial === undefined) return null;
  return (
    <section class="orders" aria-label="Longest linearizable prefix">
      <div class="orders-head">
        <h4>Longest linearizable prefix</h4>
        {partials.length > 1 && (
          <div class="segments" role="group" aria-label="Orders that were tried">
            {partials.map(({ notPlaced }, index) => (
              <Button key={index} aria-pressed={index === chosen} onClick={() => setChosen(index)}>
                without{" "}
                {notPlaced.map(({ operation }) => (
                  <span key={operation} class="badge">
                    {numbers.get(operation) ?? "?"}
                  </span>
                ))}
              </Button>
            ))}
          </div>
        )}
      </div>
      <Order name={`order-${chosen}`} run={run} viewModel={viewModel} partial={partial} numbers={numbers} />
    </section>
  );
}

interface OrderProperties extends Omit<Properties, "explanation"> {
  readonly partial: PartialLinearization;
  /** The start of the names of its choices. */
  readonly name: string;
}

function Order({ run, viewModel, partial, numbers, name }: OrderProperties) {
  const [showsAll, setShowsAll] = useFlag(`${name}-whole`);
  const maxRows = showsAll ? partial.order.length : initiallyShown;
  const rows = useMemo(() => orderRows(run, partial, maxRows), [run, partial, maxRows]);
  const placedCount = rows.filter(({ position }) => position !== null).length;
  // The reader steps through the rows, and `step` is the number of the current one, from 1. The state counts back from
  // the last row, so that the current row stays the same when earlier rows are added above it.
  const [stepsBack, setStepsBack] = useCount(`${name}-back`, rows.length - 1);
  const step = rows.length - stepsBack;
  const current = rows[step - 1];
  const canShowMore = partial.order.length > placedCount;
  const hiddenCount = partial.before + partial.order.length - placedCount;

  const cssClassOf = (row: OrderRow): string => {
    const number = rows.indexOf(row) + 1;
    const classes = row.position === null ? ["core", "no-place"] : [];
    if (number === step) classes.push("current");
    if (number > step) classes.push("later");
    return classes.join(" ");
  };

  return (
    <>
      <div class="stepper">
        <div class="buttons">
          <Button disabled={step <= 1} onClick={() => setStepsBack(stepsBack + 1)}>
            ‹ Step back
          </Button>
          <Button disabled={stepsBack === 0} onClick={() => setStepsBack(stepsBack - 1)}>
            Step on ›
          </Button>
        </div>
        <p aria-live="polite" class="value-text">
          {current !== undefined && <StepText run={run} row={current} />}
        </p>
      </div>
      {hiddenCount > 0 && (
        <PlainButton disabled={!canShowMore} onClick={() => setShowsAll(true)}>
          {plural(hiddenCount, "step")} before these
        </PlainButton>
      )}
      <Table
        cssClass="order"
        rows={rows}
        cssClassOf={cssClassOf}
        columns={[
          { name: "step", cssClass: "number", cell: ({ position }) => position ?? "✕" },
          {
            name: "operation",
            cssClass: "value",
            cell: ({ operation }) => (
              <>
                {numbers.has(operation) && <span class="badge">{numbers.get(operation)}</span>}
                <PlainButton onClick={() => showOperation(viewModel, run, operation)}>
                  {operationPhrase(run, operation)}
                </PlainButton>
                <span class="muted who"> {describeClient(operationOf(run, operation))}</span>
              </>
            ),
          },
          {
            name: "model state",
            cssClass: "value",
            cell: ({ position, value }) => (position === null ? "not linearizable" : value),
          },
          {
            name: "bar: from call to answer · dot: where it may have happened",
            cssClass: "moments",
            cell: (row) => {
              const index = rows.indexOf(row);
              return <IntervalBar row={row} before={rows[index - 1]} last={index + 1 >= placedCount} />;
            },
          },
        ]}
      />
    </>
  );
}

function StepText({ run, row }: { readonly run: Run; readonly row: OrderRow }) {
  const phrase = operationPhrase(run, row.operation);
  if (row.position === null)
    return (
      <>
        <strong>{phrase} cannot be linearized:</strong> {row.reason}.
      </>
    );
  return (
    <>
      Step {row.position}: {phrase}
      {row.value === null ? "" : `; the state is now ${row.value}`}.
    </>
  );
}

/**
 * An operation's interval and its linearization point. Lines join the points of all rows into a staircase, whose parts
 * have these CSS classes: `rise` comes down from the previous row (`before`), `run` leads sideways to this row's point,
 * and `fall` goes on down to the next row. The `last` row of the order has no `fall`.
 */
function IntervalBar({ row, before, last }: { row: OrderRow; before: OrderRow | undefined; last: boolean }) {
  const from = before?.point ?? row.point;
  return (
    <span class="moment" aria-hidden="true">
      <span
        class={row.open ? "interval open" : "interval"}
        style={{ left: `${row.from}%`, width: `max(4px, ${row.to - row.from}%)` }}
      />
      {row.position !== null && (
        <>
          {before !== undefined && <span class="rise" style={{ left: `${from}%` }} />}
          <span class="run" style={{ left: `${from}%`, width: `${row.point - from}%` }} />
          {!last && <span class="fall" style={{ left: `${row.point}%` }} />}
          <span class="dot" style={{ left: `${row.point}%` }} />
        </>
      )}
    </span>
  );
}

const holdsLabels = { true: "holds", false: "broken", unknown: "not known" } as const;

/** A table of the weaker consistency guarantees, and whether the key's operations satisfy each. */
export function Guarantees({ run, explanation }: Pick<Properties, "run" | "explanation">) {
  return (
    <section class="promises" aria-label="What still held on this key">
      <h4>
        What still held on this key: <span class="strongest">{explanation.weaker.strongest}</span>
      </h4>
      <Table
        rows={guaranteesOf(explanation)}
        columns={[
          { name: "state", cell: ({ holds }) => <State valid={holds} text={holdsLabels[`${holds}`]} /> },
          { name: "promise", isHead: true, cell: ({ name }) => name },
          {
            name: "meaning",
            cssClass: "muted meaning-of",
            cell: ({ meaning, note, witness }) => (
              <>
                {meaning}
                {note !== null && `; ${note}`}
                {witness.length > 0 && (
                  <span class="value-text">
                    {" "}
                    · broken by {witness.map((operation) => operationPhrase(run, operation)).join(", then ")}
                  </span>
                )}
              </>
            ),
          },
        ]}
      />
    </section>
  );
}

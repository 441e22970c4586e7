// Steps through a partial linearization, up to the operation that cannot be placed.
import { useMemo, useState } from "preact/hooks";
import type { Explanation, PartialLinearization } from "../../../../checker/index.js";
import { showOperation } from "../around.js";
import { phraseOf } from "../core.js";
import { plural } from "../format.js";
import { operationOf, whoOf, type Run } from "../load.js";
import { orderRows, promisesOf, type OrderRow } from "../orders.js";
import { Button, PlainButton, State, Table } from "../parts.js";
import type { Viewed } from "../view.js";

const shownAtFirst = 8;

interface Properties extends Viewed {
  readonly explanation: Explanation;
  /** The violation's operations by their numbers. */
  readonly numbers: ReadonlyMap<number, number>;
}

export function Orders({ run, viewModel, explanation, numbers }: Properties) {
  const [chosen, setChosen] = useState(0);
  const { partials } = explanation;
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
      <Order key={chosen} run={run} viewModel={viewModel} partial={partial} numbers={numbers} />
    </section>
  );
}

interface OrderProperties extends Omit<Properties, "explanation"> {
  readonly partial: PartialLinearization;
}

function Order({ run, viewModel, partial, numbers }: OrderProperties) {
  const [max, setMax] = useState(shownAtFirst);
  const rows = useMemo(() => orderRows(run, partial, max), [run, partial, max]);
  const placed = rows.filter(({ place }) => place !== null).length;
  /** Counted from the last row, so that it stays where it is when earlier ones are shown. */
  const [back, setBack] = useState(0);
  const step = rows.length - back;
  const current = rows[step - 1];
  const more = partial.order.length > placed;
  const hidden = partial.before + partial.order.length - placed;
  return (
    <>
      <div class="stepper">
        <div class="buttons">
          <Button disabled={step <= 1} onClick={() => setBack(back + 1)}>
            ‹ Step back
          </Button>
          <Button disabled={back === 0} onClick={() => setBack(back - 1)}>
            Step on ›
          </Button>
        </div>
        <p aria-live="polite" class="value-text">
          {current !== undefined && <StepText run={run} row={current} />}
        </p>
      </div>
      {hidden > 0 && (
        <PlainButton disabled={!more} onClick={() => setMax(partial.order.length)}>
          {plural(hidden, "step")} before these
        </PlainButton>
      )}
      <Table
        kind="order"
        rows={rows}
        cssClassOf={(row) => {
          const at = rows.indexOf(row) + 1;
          const place = at === step ? "current" : at > step ? "later" : "";
          return row.place === null ? `core no-place ${place}` : place;
        }}
        columns={[
          { name: "step", cssClass: "number", of: ({ place }) => place ?? "✕" },
          {
            name: "operation",
            cssClass: "value",
            of: ({ operation }) => (
              <>
                {numbers.has(operation) && <span class="badge">{numbers.get(operation)}</span>}
                <PlainButton onClick={() => showOperation(viewModel, run, operation)}>
                  {phraseOf(run, operation)}
                </PlainButton>
                <span class="muted who"> {whoOf(operationOf(run, operation))}</span>
              </>
            ),
          },
          {
            name: "model state",
            cssClass: "value",
            of: ({ place, value }) => (place === null ? "not linearizable" : value),
          },
          {
            name: "bar: from call to answer · dot: where it may have happened",
            cssClass: "moments",
            of: (row) => {
              const at = rows.indexOf(row);
              return <Moment row={row} before={rows[at - 1]} last={at + 1 >= placed} />;
            },
          },
        ]}
      />
    </>
  );
}

function StepText({ run, row }: { readonly run: Run; readonly row: OrderRow }) {
  const phrase = phraseOf(run, row.operation);
  if (row.place === null)
    return (
      <>
        <strong>{phrase} cannot be linearized:</strong> {row.reason}.
      </>
    );
  return (
    <>
      Step {row.place}: {phrase}
      {row.value === null ? "" : `; the state is now ${row.value}`}.
    </>
  );
}

/** An operation's interval and linearization point, joined to the point above. */
function Moment({ row, before, last }: { row: OrderRow; before: OrderRow | undefined; last: boolean }) {
  const from = before?.at ?? row.at;
  return (
    <span class="moment" aria-hidden="true">
      <span
        class={`interval${row.open ? " open" : ""}`}
        style={{ left: `${row.from}%`, width: `max(4px, ${row.to - row.from}%)` }}
      />
      {row.place !== null && (
        <>
          {before !== undefined && <span class="rise" style={{ left: `${from}%` }} />}
          <span class="run" style={{ left: `${from}%`, width: `${row.at - from}%` }} />
          {!last && <span class="fall" style={{ left: `${row.at}%` }} />}
          <span class="dot" style={{ left: `${row.at}%` }} />
        </>
      )}
    </span>
  );
}

const states = { true: "holds", false: "broken", unknown: "not known" } as const;

/** Which weaker promises the key still kept. */
export function Promises({ run, explanation }: Pick<Properties, "run" | "explanation">) {
  return (
    <section class="promises" aria-label="What still held on this key">
      <h4>
        What still held on this key: <span class="strongest">{explanation.weaker.strongest}</span>
      </h4>
      <Table
        rows={promisesOf(explanation)}
        columns={[
          { name: "state", of: ({ holds }) => <State valid={holds} text={states[`${holds}`]} /> },
          { name: "promise", isHead: true, of: ({ name }) => name },
          {
            name: "meaning",
            cssClass: "muted meaning-of",
            of: ({ meaning, note, witness }) => (
              <>
                {meaning}
                {note !== null && `; ${note}`}
                {witness.length > 0 && (
                  <span class="value-text">
                    {" "}
                    · broken by {witness.map((operation) => phraseOf(run, operation)).join(", then ")}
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

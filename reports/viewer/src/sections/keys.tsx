// The section "Keys". The checker judges each key on its own. This table shows each key's verdict, the engine (the
// algorithm) that found it, and how long that took. A valid key expands to its linearization, the order that explains
// every answer.
import { asWritten } from "../../../../history/canonical.js";
import { useMemo } from "preact/hooks";
import type { JsonValue } from "../../../../history/index.js";
import { byName } from "../../../order.js";
import { count, elapsed, plural, seconds } from "../format.js";
import { labelOf } from "../describe-operation.js";
import { type KeyRow, type Run } from "../run.js";
import { useCount } from "../choices.js";
import { Table } from "../table.js";
import { Button, Section, State } from "../components.js";
import type { RunViewProperties } from "../view.js";

/** Sorts violations first, then unknown verdicts, then valid keys. */
function validityRank({ valid }: KeyRow): number {
  return [false, "unknown", true].indexOf(valid);
}

const keyText = (key: JsonValue): string => (typeof key === "string" ? key : asWritten(key));
const byKey = (a: KeyRow, b: KeyRow): number => byName(keyText(a.key), keyText(b.key));

const operationsPerPage = 200;

/** An order of a key's operations that explains every answer. */
function Linearization({ run, order, name }: { readonly run: Run; readonly order: Int32Array; readonly name: string }) {
  const [page, setPage] = useCount(`page-of-${name}`, Math.ceil(order.length / operationsPerPage) - 1);
  const from = page * operationsPerPage;
  const shown = [...order.subarray(from, from + operationsPerPage)];
  return (
    <div>
      <p class="muted">
        An order that explains every answer: {count(from + 1)} – {count(from + shown.length)} of {count(order.length)}.{" "}
        <Button disabled={page === 0} onClick={() => setPage(page - 1)}>
          earlier
        </Button>{" "}
        <Button disabled={from + shown.length >= order.length} onClick={() => setPage(page + 1)}>
          later
        </Button>
      </p>
      <ol class="linearization" start={from + 1}>
        {shown.map((row) => (
          <li
            key={row}
            class="value"
            title={`process ${run.operations.process[row]}, called at ${seconds(run.operations.callNs[row] ?? 0)}`}
          >
            {labelOf(run, row).slice(0, 60)}
          </li>
        ))}
      </ol>
    </div>
  );
}

export function Keys({ run, viewModel }: RunViewProperties) {
  const rows = useMemo(() => run.keyRows.toSorted(byKey), [run]);
  const about = rows.length === 0 ? "no key was judged" : `${plural(rows.length, "key")}, each judged independently`;

  // The name of a key, as a button that limits the timeline to that key.
  const keyButton = ({ key }: KeyRow) => {
    const name = JSON.stringify(key);
    const index = run.operations.keys.indexOf(name);
    const show = (): void => {
      viewModel.set({ key: index });
      viewModel.jumpTo("timeline");
    };
    return (
      <Button class="plain value" disabled={index === -1} onClick={show}>
        {asWritten(key).slice(0, 80)}
      </Button>
    );
  };

  return (
    <Section id="keys" title="Keys" about={about}>
      {rows.length > 0 && (
        <Table
          rows={rows}
          idOf={({ key, checker }) => `${checker} ${JSON.stringify(key)}`}
          cssClassOf={({ valid }) => (valid === true ? "" : "alarming")}
          sortedBy={1}
          limit={{ rows: 100, noun: "key" }}
          columns={[
            { name: "key", isHead: true, cell: keyButton, order: byKey },
            {
              name: "verdict",
              cell: ({ valid }) => <State valid={valid} />,
              order: (a, b) => validityRank(a) - validityRank(b),
            },
            {
              name: "operations",
              cssClass: "number",
              cell: ({ operations }) => count(operations),
              order: (a, b) => a.operations - b.operations,
            },
            { name: "engine", cell: ({ engine }) => engine, order: (a, b) => a.engine.localeCompare(b.engine) },
            {
              name: "duration",
              cssClass: "number",
              cell: ({ durationMs }) => elapsed(durationMs * 1e6),
              order: (a, b) => a.durationMs - b.durationMs,
            },
            { name: "why", cssClass: "rest value-text", cell: ({ reason }) => reason },
          ]}
          details={{
            name: "order",
            cell: ({ linearization: order, key }) =>
              order === null || order.length === 0 ? null : (
                <Linearization run={run} order={order} name={keyText(key)} />
              ),
          }}
        />
      )}
    </Section>
  );
}

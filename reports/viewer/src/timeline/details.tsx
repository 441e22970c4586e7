// The texts that go with the timeline: the tooltip under the pointer, the panel of the selected operation, and a table
// of the operations in view for readers who cannot see the canvas.
import { useEffect, useMemo, useState } from "preact/hooks";
import { areTransactions, outcomeInfo, outcomeOk, outcomes } from "../../../encoding/columns.js";
import { isRecorded } from "../../../payload.js";
import { OperationsTable, outcomeSigns, withNeighbours } from "../operations-table.js";
import { asInFile, duration, plural, seconds } from "../format.js";
import { describeOperation, labelOf } from "../describe-operation.js";
import { selectedCore, operationOf, describeClient, type Run } from "../run.js";
import { Button } from "../components.js";
import { debounced, useView, type RunViewProperties } from "../view.js";
import type { HoverTarget } from "./controller.js";
import { operationsInView } from "./rows.js";

const maxTableRows = 200;

export function Tooltip({
  run,
  target,
  width,
}: {
  readonly run: Run;
  readonly target: HoverTarget;
  readonly width: number;
}) {
  const style = {
    left: `${Math.min(target.x + 14, Math.max(8, width - 300))}px`,
    top: `${target.y + 16}px`,
  };
  if (target.kind === "spot")
    return (
      <div class="tooltip" style={style} aria-hidden="true">
        <strong>{target.spot.title}</strong>
        {target.spot.lines.map((line) => (
          <div key={line}>{line}</div>
        ))}
      </div>
    );

  const { operation } = target;
  const named = operationOf(run, operation);
  const { callNs, endNs, outcome, key } = named;
  const error = run.operations.error(operation);
  return (
    <div class="tooltip" style={style} aria-hidden="true">
      <strong class="value">{labelOf(run, operation).slice(0, 200)}</strong>
      <div>
        {outcomeSigns[outcome]} {outcomes[outcome]} · key <span class="value">{key}</span>
      </div>
      <div>{describeClient(named)}</div>
      <div>
        {seconds(callNs, 4)} – {endNs === null ? "open" : `${seconds(endNs, 4)} (${duration(endNs - callNs)})`}
      </div>
      {error !== null && <div class="value">{error.slice(0, 200)}</div>}
    </div>
  );
}

/** The panel that shows every recorded field of the selected operation, and its neighbours on the same key. */
export function Details({ run, viewModel, operation }: RunViewProperties & { readonly operation: number }) {
  const { operations } = run;
  const { plan } = run.payload;
  const { callNs, endNs, outcome, key, process, node } = operationOf(run, operation);
  const systemIndex = operations.systemIndex[operation] ?? Number.NaN;
  const lagUs = operations.lagUs[operation] ?? 0;
  const attempts = operations.attempts[operation] ?? -1;
  const { asked, answered } = describeOperation(run, operation);
  const output = operations.output(operation);
  const hasLists = outcome === outcomeOk && (areTransactions(operations) || output?.startsWith("[") === true);

  // Each fact is a name and a value. A fact whose value is null is not shown.
  const facts: readonly (readonly [name: string, value: string | null])[] = [
    ["operation", asked],
    // Long lists are shortened everywhere else, so this line has the complete output.
    ["answer", hasLists ? output && asInFile(output) : answered],
    ["outcome", outcomes[outcome] ?? null],
    ["key", key],
    ["process", `${process} (thread ${operations.thread[operation]})`],
    ["node", node],
    ["called", seconds(callNs, 6)],
    [outcome >= outcomeInfo ? "given up" : "returned", endNs === null ? "never" : seconds(endNs, 6)],
    ["took", endNs === null ? null : duration(endNs - callNs)],
    ["late by", lagUs === 0 ? null : duration(lagUs * 1000)],
    ["attempts", attempts < 0 ? null : String(attempts)],
    ["phase", operations.phases[operations.phase[operation] ?? -1] ?? null],
    ["system's index", Number.isNaN(systemIndex) ? null : String(systemIndex)],
    ["error", operations.error(operation)],
    // A file numbers its entries in its own way, so the number of the row would mislead.
    isRecorded(plan) ? ["in the file", plan.places?.[operation] ?? null] : ["number", `${operation}`],
  ];

  const violation = useView(viewModel, (view) => view.violation);
  const core = selectedCore(run, { violation });
  const nearby = useMemo(() => withNeighbours(run, [operation], 5, 6), [run, operation]);

  return (
    <section class="details panel" aria-label="Selected operation">
      <header>
        <h3 class="value">{labelOf(run, operation).slice(0, 300)}</h3>
        <Button onClick={() => viewModel.set({ pinned: null })} aria-label="Close the selected operation (Escape)">
          ✕
        </Button>
      </header>
      <div class="details-columns">
        <dl>
          {facts.map(([name, value]) =>
            value === null ? null : (
              <div key={name}>
                <dt>{name}</dt>
                <dd class="value">{value}</dd>
              </div>
            ),
          )}
        </dl>
        <OperationsTable
          run={run}
          viewModel={viewModel}
          rows={nearby}
          caption={`Around it on key ${key}`}
          marked={core}
          selected={operation}
        />
      </div>
    </section>
  );
}

/** The operations in view, as text. */
export function InView({ run, viewModel }: RunViewProperties) {
  const rowsInView = () => operationsInView(run.operations, viewModel.view, maxTableRows);
  const [rows, setRows] = useState(rowsInView);
  const violation = useView(viewModel, (view) => view.violation);
  useEffect(() => viewModel.listenToSpan(debounced(() => setRows(rowsInView()), 200)), [run, viewModel]);

  if (rows.length === 0) return <p class="muted">No operation was called in this span.</p>;
  const subject =
    rows.length === maxTableRows ? `The first ${maxTableRows} operations` : plural(rows.length, "operation");
  const caption = `${subject} called in view`;
  const marked = selectedCore(run, { violation });
  return <OperationsTable run={run} viewModel={viewModel} rows={rows} caption={caption} marked={marked} showKey />;
}

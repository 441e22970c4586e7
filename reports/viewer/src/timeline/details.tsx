// An operation's tooltip and details, and the table of the operations in view.
import { useEffect, useMemo, useState } from "preact/hooks";
import { areTransactions, outcomeInfo, outcomeOk, outcomes } from "../../../columns.js";
import { around, OperationsTable, outcomeSigns } from "../around.js";
import { duration, plural, seconds } from "../format.js";
import { coreIn, describe, labelOf, operationOf, whoOf, type Run } from "../load.js";
import { Button } from "../parts.js";
import { debounced, useView, type Viewed } from "../view.js";
import type { Under } from "./controller.js";
import { operationsInView } from "./rows.js";

const tableRows = 200;

export function Tooltip({ run, under, width }: { readonly run: Run; readonly under: Under; readonly width: number }) {
  const style = {
    left: `${Math.min(under.x + 14, Math.max(8, width - 300))}px`,
    top: `${under.y + 16}px`,
  };
  if (under.kind === "spot")
    return (
      <div class="tooltip" style={style} aria-hidden="true">
        <strong>{under.spot.title}</strong>
        {under.spot.lines.map((line) => (
          <div key={line}>{line}</div>
        ))}
      </div>
    );
  const { operation } = under;
  const named = operationOf(run, operation);
  const { callNs, endNs, outcome, key } = named;
  const error = run.operations.error(operation);
  return (
    <div class="tooltip" style={style} aria-hidden="true">
      <strong class="value">{labelOf(run, operation).slice(0, 200)}</strong>
      <div>
        {outcomeSigns[outcome]} {outcomes[outcome]} · key <span class="value">{key}</span>
      </div>
      <div>{whoOf(named)}</div>
      <div>
        {seconds(callNs, 4)} – {endNs === null ? "open" : `${seconds(endNs, 4)} (${duration(endNs - callNs)})`}
      </div>
      {error !== null && <div class="value">{error.slice(0, 200)}</div>}
    </div>
  );
}

/** All that is known of the selected operation. */
export function Details({ run, viewModel, operation }: Viewed & { readonly operation: number }) {
  const { operations } = run;
  const { callNs, endNs, outcome, key, process, node } = operationOf(run, operation);
  const systemIndex = operations.systemIndex[operation] ?? Number.NaN;
  const lagUs = operations.lagUs[operation] ?? 0;
  const attempts = operations.attempts[operation] ?? -1;
  const { asked, answered } = describe(run, operation);
  const facts: readonly (readonly [string, string | null])[] = [
    ["operation", asked],
    // The line above shortens long lists.
    ["answer", areTransactions(operations) && outcome === outcomeOk ? operations.output(operation) : answered],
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
    ["number", `${operation}`],
  ];
  const violation = useView(viewModel, (view) => view.violation);
  const core = coreIn(run, { violation });
  const nearby = useMemo(() => around(run, [operation], 5, 6), [run, operation]);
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
export function InView({ run, viewModel }: Viewed) {
  const called = () => operationsInView(run.operations, viewModel.view, tableRows);
  const [rows, setRows] = useState(called);
  const violation = useView(viewModel, (view) => view.violation);
  useEffect(() => viewModel.listenToSpan(debounced(() => setRows(called()), 200)), [run, viewModel]);
  if (rows.length === 0) return <p class="muted">No operation was called in this span.</p>;
  const many = rows.length === tableRows ? `The first ${tableRows} operations` : plural(rows.length, "operation");
  const caption = `${many} called in view`;
  const marked = coreIn(run, { violation });
  return <OperationsTable run={run} viewModel={viewModel} rows={rows} caption={caption} marked={marked} showKey />;
}

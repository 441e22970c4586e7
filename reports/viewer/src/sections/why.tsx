// The section "Why": the counterexample, a sentence for each arrow, and nearby operations.
import { asWritten } from "../../../../history/canonical.js";
import { useMemo, useState } from "preact/hooks";
import type { Violation } from "../../../../checker/index.js";
import type { Shape } from "../../../picture/shapes.js";
import { around, jumpToTimeline, OperationsTable, showViolation } from "../around.js";
import { plural, seconds } from "../format.js";
import { Button, elementOf, Section, useWidth } from "../parts.js";
import { sideBySideHeight, sideBySideShapes } from "../side-by-side.js";
import type { View, Viewed } from "../view.js";
import { coreOperations, describeEdge, edgesOf } from "../core.js";
import { coreHeight, coreShapes } from "../core-drawing.js";
import { Orders, Promises } from "./orders.js";
import { keysOf } from "../../../columns.js";
import { nameOf } from "../../../verdict-labels.js";
import { Anomaly, LevelSets } from "../transactions/isolation.js";
import { badgeOf, coreOf } from "../load.js";

const shownAtFirst = 20;

/** A drawing as wide as its parent. */
function Drawing({ height, label, shapes }: { height: number; label: string; shapes: (width: number) => Shape[] }) {
  const [holder, width] = useWidth();
  // The height is final from the start, so that link targets further down do not move.
  return (
    <div ref={holder} class="core-picture">
      <svg width={width} height={height} role="img" aria-label={label}>
        {width > 0 && shapes(width).map(elementOf)}
      </svg>
    </div>
  );
}

function One({ run, viewModel, violation, place }: Viewed & { readonly violation: Violation; readonly place: number }) {
  const { explanation, counterexample, sideBySide } = violation;
  // Transactions have their own picture.
  const core = useMemo(() => (counterexample === undefined ? coreOperations(run, violation) : []), [run, violation]);
  const edges = useMemo(() => edgesOf(run, core), [run, core]);
  const nearby = useMemo(() => (core.length === 0 ? [] : around(run, coreOf(violation), 8, 6)), [run, violation, core]);
  const numbers = new Map(core.map(({ operation, number }) => [operation, number]));
  const key = JSON.stringify(violation.key);
  const ownKeys = keysOf(run.operations, core[0]?.operation ?? 0);
  const keyIndex = ownKeys.find((index) => run.operations.keys[index] === key) ?? ownKeys[0] ?? null;
  const show = (more: Partial<View> = {}): void => {
    showViolation(run, viewModel, place);
    viewModel.set(more);
    jumpToTimeline();
  };
  return (
    <details class="violation" open={place === 0}>
      <summary>
        <h3>
          {nameOf(violation)}
          {violation.key !== null && counterexample === undefined && (
            <>
              {" "}
              on key <span class="value">{asWritten(violation.key).slice(0, 200)}</span>
            </>
          )}
          {violation.timeNs !== null && <span class="muted"> at {seconds(violation.timeNs)}</span>}
          <span class="muted">
            {" "}
            · {counterexample === undefined ? `found by ${violation.checker}` : `class ${violation.class}`}
          </span>
        </h3>
        {place > 0 && <p class="value-text">{violation.message}</p>}
      </summary>
      {counterexample !== undefined && (
        <div class="beside-levels">
          <Anomaly run={run} viewModel={viewModel} example={counterexample} />
          {place === 0 && <LevelSets run={run} />}
        </div>
      )}
      {sideBySide !== undefined && (
        <Drawing
          height={sideBySideHeight(sideBySide)}
          label={sideBySide.caption}
          shapes={(width) => sideBySideShapes(sideBySide, width)}
        />
      )}
      {core.length > 0 && (
        <>
          <Drawing
            height={coreHeight(run, core)}
            label={violation.message}
            shapes={(width) => coreShapes(run, core, violation.culprit ?? violation.operations.at(-1), width)}
          />
          <ol class="edges">
            {edges.map((edge) => (
              <li key={`${edge.kind}${edge.from.number}-${edge.to.number}`}>
                <span class="badge">{badgeOf(run, edge.from.number)}</span>
                <span class="muted" aria-hidden="true">
                  {edge.kind === "precedes" ? " → " : " ⇢ "}
                </span>
                <span class="badge">{badgeOf(run, edge.to.number)}</span>{" "}
                <span class="value-text">{describeEdge(run, edge)}</span>
              </li>
            ))}
            {(violation.certificate ?? violation.culprit) !== undefined && (
              <li class="conclusion">
                No order of {core.length === 1 ? "this operation" : `these ${core.length} operations`} explains every
                answer: that is the violation.
              </li>
            )}
          </ol>
          {explanation !== undefined && (
            <>
              <Orders run={run} viewModel={viewModel} explanation={explanation} numbers={numbers} />
              <Promises run={run} explanation={explanation} />
            </>
          )}
          <details class="alternative" open={explanation === undefined}>
            <summary>
              All operations around it{violation.key !== null && " on this key"} ({nearby.length})
            </summary>
            <OperationsTable
              run={run}
              viewModel={viewModel}
              rows={nearby}
              caption={`Around it${violation.key === null ? "" : ` on key ${asWritten(violation.key).slice(0, 200)}`}: its operations are numbered`}
              marked={numbers}
            />
          </details>
        </>
      )}
      <p class="actions">
        {(violation.operations.length > 0 || violation.timeNs !== null) && (
          <Button onClick={() => show()}>Show it in the timeline</Button>
        )}
        {core.length > 0 && (
          <Button onClick={() => show({ lanes: "process", key: keyIndex })}>Show only this key there</Button>
        )}
        <span class="muted">fingerprint {violation.fingerprint}</span>
      </p>
    </details>
  );
}

export function Why({ run, viewModel }: Viewed) {
  const { violations } = run.payload.verdict;
  const [all, setAll] = useState(false);
  const shown = all ? violations : violations.slice(0, shownAtFirst);
  return (
    <Section id="why" title="Why" about={plural(violations.length, "violation")}>
      {shown.map((violation, place) => (
        <One key={place} run={run} viewModel={viewModel} violation={violation} place={place} />
      ))}
      {shown.length < violations.length && (
        <Button onClick={() => setAll(true)}>Show {plural(violations.length - shown.length, "more violation")}</Button>
      )}
    </Section>
  );
}

// The section about test strength: measures against their requirements, and what the run has not tested.
import type { CheckerResult, ErrorCount } from "../../../../checker/index.js";
import type { PayloadMeasure } from "../../../payload.js";
import { targetText } from "../faults.js";
import { count, measure } from "../format.js";
import type { Run } from "../load.js";
import { Section, State, Table } from "../parts.js";
import { sortMeasures, standingOf, type Pivot } from "../sort-measures.js";
import { notTestedSentences } from "./not-tested.js";

function PivotTable({ table, head, name }: Readonly<{ table: Pivot; head: string; name: (row: string) => string }>) {
  return (
    <Table
      kind="fit pivot"
      rows={table.rows}
      columns={[
        { name: head, isHead: true, of: ([row]) => name(row) },
        ...table.columns.map((column) => ({
          name: column.name,
          cssClass: "number",
          of: ([, cells]: Pivot["rows"][number]) => {
            const cell = cells.get(column.id);
            if (cell === undefined) return <span class="muted">–</span>;
            return measure(cell.value, column.name.includes(cell.unit) ? "" : cell.unit);
          },
        })),
      ]}
    />
  );
}

function requirementOf({ bound, unit }: PayloadMeasure): string {
  if (bound === null) return "–";
  if (bound.kind === "not-asked") return "waived";
  return `${bound.kind === "at-most" ? "≤ " : "≥ "}${measure(bound.value, unit)}`;
}

/** Lists the requirements that do not apply to this run, each with its reason. */
function WaivedRequirements({ strength }: { readonly strength: readonly PayloadMeasure[] }) {
  const left = strength.flatMap(({ name, bound }) =>
    bound?.kind === "not-asked" ? [{ name, why: bound.reason }] : [],
  );
  if (left.length === 0) return null;
  return (
    <>
      <h3>Requirements that do not apply to this run</h3>
      <Table
        kind="not-asked"
        rows={left}
        columns={[
          { name: "measure", isHead: true, of: ({ name }) => name },
          { name: "why not", of: ({ why }) => why },
        ]}
      />
    </>
  );
}

function OfRun({ measures }: { readonly measures: readonly PayloadMeasure[] }) {
  return (
    <Table
      rows={measures}
      cssClassOf={({ enough }) => (enough ? "" : "alarming")}
      columns={[
        {
          name: "measure",
          isHead: true,
          of: ({ name, meaning }) => (
            <>
              {name}
              <span class="meaning">{meaning}</span>
            </>
          ),
        },
        { name: "value", cssClass: "number", of: ({ value, unit }) => measure(value, unit) },
        { name: "required", cssClass: "number muted", of: requirementOf },
        {
          name: <span class="hidden">Enough?</span>,
          of: (one) => (
            <span class={`state ${one.enough ? "state-confirmed" : "state-unconfirmed"}`}>{standingOf(one)}</span>
          ),
        },
      ]}
    />
  );
}

const maxErrors = 12;

function Errors({ errors }: { readonly errors: readonly ErrorCount[] }) {
  if (errors.length === 0) return null;
  const shown = errors.toSorted((one, other) => other.count - one.count).slice(0, maxErrors);
  return (
    <>
      <h3 class="spaced">Why operations failed or are indeterminate</h3>
      <Table
        kind="errors"
        rows={shown}
        columns={[
          { name: "the client's reason", isHead: true, of: ({ reason }) => reason },
          { name: "outcome", of: ({ outcome }) => (outcome === "fail" ? "failed" : "indeterminate") },
          { name: "operations", cssClass: "number", of: (error) => count(error.count) },
        ]}
      />
      {errors.length > shown.length && <p class="muted">and {errors.length - shown.length} rarer ones</p>}
    </>
  );
}

/** The tables that checkers bring, such as that of the crash points. */
function CheckerTables({ checkers }: { readonly checkers: readonly Pick<CheckerResult, "table">[] }) {
  return checkers
    .flatMap(({ table }) => table ?? [])
    .map(({ title, columns, rows }) => (
      <div key={title}>
        <h3 class="spaced">{title}</h3>
        <Table
          rows={rows}
          first={{ rows: 25, what: "row" }}
          columns={columns.map((name, at) => ({
            name,
            isHead: at === 0,
            cssClass: typeof rows[0]?.[at] === "number" ? "number" : "",
            of: (row: (typeof rows)[number]) => row[at],
          }))}
        />
      </div>
    ));
}

export function Strength({ run }: { readonly run: Run }) {
  const { strength, tested = [], checkers, errors = [] } = run.payload.verdict;
  const { ofRun, byFault, byNode } = sortMeasures(strength);
  const faultName = (index: string): string => {
    const record = run.payload.faults.find((fault) => String(fault.fault) === index);
    return record === undefined ? `fault ${index}` : `${index} ${record.title}, ${targetText(record.targets)}`;
  };
  return (
    <Section
      id="strength"
      title="Test strength"
      about="how much this run tested; if it misses a requirement, it cannot be valid"
    >
      <div class="two-columns">
        <OfRun measures={ofRun} />
        <div>
          <WaivedRequirements strength={strength} />
          <h3 class="spaced">What this run did not test</h3>
          <ul class="cannot-see">
            {notTestedSentences(run.payload.verdict).map((line) => (
              <li key={line}>{line}</li>
            ))}
          </ul>
          {tested.length > 0 && (
            <>
              <h3>What its faults tested</h3>
              <ul>
                {tested.map(({ message }) => (
                  <li key={message}>{message}</li>
                ))}
              </ul>
            </>
          )}
          <h3>Checkers</h3>
          <ul class="checkers">
            {checkers.map(({ checker, valid }) => (
              <li key={checker}>
                <State valid={valid} text={checker} />
              </li>
            ))}
          </ul>
          {byNode.rows.length > 0 && (
            <>
              <h3>Each node</h3>
              <PivotTable table={byNode} head="node" name={(node) => node} />
            </>
          )}
        </div>
      </div>
      <CheckerTables checkers={checkers} />
      <Errors errors={errors} />
      {byFault.rows.length > 0 && (
        <>
          <h3 class="spaced">What each fault met</h3>
          <PivotTable table={byFault} head="fault" name={faultName} />
        </>
      )}
    </Section>
  );
}

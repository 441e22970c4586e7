// The section "Test strength". A run that finds nothing proves little if it was too gentle. So Minos measures each run,
// for example by its answered operations and confirmed faults, and calls it valid only if those measures meet their
// requirements. The section shows the measures, and lists what the run has and has not tested.
import type { CheckerResult, ErrorCount } from "../../../../checker/index.js";
import type { PayloadMeasure } from "../../../payload.js";
import { targetText } from "../faults.js";
import { count, measure } from "../format.js";
import type { Run } from "../run.js";
import { Table } from "../table.js";
import { Section, State } from "../components.js";
import { groupMeasures, describeStanding, type Pivot } from "../group-measures.js";
import { notTestedSentences } from "./not-tested.js";

/**
 * A table with a row for each fault or node, and a column for each measure. `head` is the heading of the first column,
 * and `name` gives that column's text for a row.
 */
function PivotTable({ table, head, name }: Readonly<{ table: Pivot; head: string; name: (row: string) => string }>) {
  return (
    <Table
      cssClass="fit pivot"
      rows={table.rows}
      columns={[
        { name: head, isHead: true, cell: ([row]) => name(row) },
        ...table.columns.map((column) => ({
          name: column.name,
          cssClass: "number",
          cell: ([, cells]: Pivot["rows"][number]) => {
            const cell = cells.get(column.id);
            if (cell === undefined) return <span class="muted">–</span>;
            // The unit is left out if the column's heading already names it.
            return measure(cell.value, column.name.includes(cell.unit) ? "" : cell.unit);
          },
        })),
      ]}
    />
  );
}

/** The text of the bound that a measure must keep, such as `≥ 100`. `not-asked` means that it does not apply here. */
function requirementOf({ bound, unit }: PayloadMeasure): string {
  if (bound === null) return "–";
  if (bound.kind === "not-asked") return "waived";
  const relation = bound.kind === "at-most" ? "≤" : "≥";
  return `${relation} ${measure(bound.value, unit)}`;
}

/** Lists the requirements that do not apply to this run, each with its reason. */
function WaivedRequirements({ strength }: { readonly strength: readonly PayloadMeasure[] }) {
  const waived = strength.flatMap(({ name, bound }) =>
    bound?.kind === "not-asked" ? [{ name, why: bound.reason }] : [],
  );
  if (waived.length === 0) return null;
  return (
    <>
      <h3>Requirements that do not apply to this run</h3>
      <Table
        cssClass="not-asked"
        rows={waived}
        columns={[
          { name: "measure", isHead: true, cell: ({ name }) => name },
          { name: "why not", cell: ({ why }) => why },
        ]}
      />
    </>
  );
}

function RunMeasures({ measures }: { readonly measures: readonly PayloadMeasure[] }) {
  return (
    <Table
      rows={measures}
      cssClassOf={({ enough }) => (enough ? "" : "alarming")}
      columns={[
        {
          name: "measure",
          isHead: true,
          cell: ({ name, meaning }) => (
            <>
              {name}
              <span class="meaning">{meaning}</span>
            </>
          ),
        },
        { name: "value", cssClass: "number", cell: ({ value, unit }) => measure(value, unit) },
        { name: "required", cssClass: "number muted", cell: requirementOf },
        {
          name: <span class="hidden">Enough?</span>,
          cell: (row) => (
            <span class={`state ${row.enough ? "state-confirmed" : "state-unconfirmed"}`}>{describeStanding(row)}</span>
          ),
        },
      ]}
    />
  );
}

const maxErrors = 12;

function Errors({ errors }: { readonly errors: readonly ErrorCount[] }) {
  if (errors.length === 0) return null;
  const shown = errors.toSorted((a, b) => b.count - a.count).slice(0, maxErrors);
  return (
    <>
      <h3 class="spaced">Why operations failed or are indeterminate</h3>
      <Table
        cssClass="errors"
        rows={shown}
        columns={[
          { name: "the client's reason", isHead: true, cell: ({ reason }) => reason },
          { name: "outcome", cell: ({ outcome }) => (outcome === "fail" ? "failed" : "indeterminate") },
          { name: "operations", cssClass: "number", cell: (error) => count(error.count) },
        ]}
      />
      {errors.length > shown.length && <p class="muted">and {errors.length - shown.length} rarer ones</p>}
    </>
  );
}

/** The extra tables that some checkers return with their results. */
function CheckerTables({ checkers }: { readonly checkers: readonly Pick<CheckerResult, "table">[] }) {
  return checkers
    .flatMap(({ table }) => table ?? [])
    .map(({ title, columns, rows }) => (
      <div key={title}>
        <h3 class="spaced">{title}</h3>
        <Table
          rows={rows}
          limit={{ rows: 25, noun: "row" }}
          columns={columns.map((name, index) => ({
            name,
            isHead: index === 0,
            cssClass: typeof rows[0]?.[index] === "number" ? "number" : "",
            cell: (row: (typeof rows)[number]) => row[index],
          }))}
        />
      </div>
    ));
}

/** The verdict of each of several workloads, with its own measures and what it alone has not tested. */
function Workloads({ run }: { readonly run: Run }) {
  const { workloads = [], strength } = run.payload.verdict;
  return workloads.map(({ name, valid, counts, notTested = [] }) => (
    <div key={name}>
      <h3 class="spaced">
        <State valid={valid} text={`Workload ${name}`} />{" "}
        <span class="muted">{count(counts.operations)} operations</span>
      </h3>
      <div class="two-columns">
        <RunMeasures measures={strength.filter(({ workload }) => workload === name)} />
        <ul class="cannot-see">
          {notTested.map(({ id, message }) => (
            <li key={id}>{message}</li>
          ))}
        </ul>
      </div>
    </div>
  ));
}

export function Strength({ run }: { readonly run: Run }) {
  const { tested = [], checkers, errors = [] } = run.payload.verdict;
  const strength = run.payload.verdict.strength.filter(({ workload }) => workload === undefined);
  const { ofRun, byFault, byNode } = groupMeasures(strength);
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
        <RunMeasures measures={ofRun} />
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
            {checkers.map(({ checker, workload, valid }, index) => (
              <li key={index}>
                <State valid={valid} text={workload === undefined ? checker : `${checker} (${workload})`} />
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
      <Workloads run={run} />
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

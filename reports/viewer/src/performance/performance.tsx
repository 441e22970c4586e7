// The section about latency and rates. Its charts share a time axis and show the faults.
import { useMemo } from "preact/hooks";
import { duration } from "../format.js";
import type { Run } from "../run.js";
import { functionColour } from "../palette.js";
import { Table } from "../table.js";
import { TextAlternative, Section } from "../components.js";
import type { RunViewProperties } from "../view.js";
import { bucketsOf, overallQuantiles } from "./buckets.js";
import { AvailabilityChart } from "./availability-chart.js";
import { Lines, type Line } from "./lines.js";
import { RecoveryTable } from "./recovery-table.js";
import { Scatter } from "./latency-scatter.js";

const quantiles: readonly Line[] = [
  { label: "median", values: (buckets) => buckets.p50, colour: "put", dash: [] },
  { label: "95 %", values: (buckets) => buckets.p95, colour: "accent", dash: [7, 3] },
  { label: "99 %", values: (buckets) => buckets.p99, colour: "text", dash: [2, 2] },
  { label: "slowest", values: (buckets) => buckets.max, colour: "muted", dash: [1, 4] },
];
const outcomeLines: readonly Line[] = [
  { label: "ok", values: (buckets) => buckets.ok, colour: "put", dash: [], fill: true },
  { label: "fail", values: (buckets) => buckets.fail, colour: "fail", dash: [6, 3] },
  { label: "info", values: (buckets) => buckets.info, colour: "info", dash: [2, 2] },
];
/** The lines of the functions take these patterns in turn. Each lists the lengths of dashes and gaps in pixels. */
const dashPatterns = [[], [7, 3], [2, 2], [9, 3, 2, 3]];

/** The text alternative to the charts: the same numbers for about twelve slices of the run. */
function NumbersTable({ run }: { readonly run: Run }) {
  const buckets = useMemo(() => bucketsOf(run.operations, 0, run.endNs, 12, null), [run]);
  const numberColumn = (name: string, values: readonly (number | null)[], text: (value: number) => string) => ({
    name,
    cssClass: "number",
    cell: (slice: number) => (values[slice] == null ? "–" : text(values[slice])),
  });
  const latency = (ms: number): string => duration(ms * 1e6);
  const rate = (perSecond: number): string => perSecond.toFixed(1);

  return (
    <Table
      caption={`Slices of ${duration(buckets.widthNs)}`}
      rows={[...buckets.seconds.keys()]}
      columns={[
        numberColumn("around", buckets.seconds, (middle) => `${middle.toFixed(1)} s`),
        ...quantiles.map(({ label, values }) => numberColumn(label, values(buckets), latency)),
        ...outcomeLines.map(({ label, values }) => numberColumn(`${label}/s`, values(buckets), rate)),
      ]}
    />
  );
}

export function Performance({ run, viewModel }: RunViewProperties) {
  const overall = useMemo(() => overallQuantiles(run.operations), [run]);
  const functionLines = run.operations.functions.map((name, index): Line => ({
    label: name,
    values: (buckets) => buckets.byFunction[index] ?? [],
    colour: functionColour(name),
    dash: dashPatterns[index % dashPatterns.length] ?? [],
  }));

  if (run.operations.count === 0)
    return <Section id="performance" title="Latency and rates" about="none: no client called anything in this run" />;

  const about =
    overall === null
      ? undefined
      : `all answered operations: median ${duration(overall.p50)}, 99 % within ${duration(overall.p99)}, slowest ${duration(overall.max)}; from the intended start`;
  return (
    <Section id="performance" title="Latency and rates" about={about}>
      <h3>Latency of each operation</h3>
      <Scatter run={run} viewModel={viewModel} />
      <Lines
        title="Latency quantiles of answered operations"
        run={run}
        viewModel={viewModel}
        lines={quantiles}
        unit="ms"
        logarithmic
      />
      <Lines title="Operations per second, by outcome" run={run} viewModel={viewModel} lines={outcomeLines} unit="/s" />
      <Lines title="Answered per second, by function" run={run} viewModel={viewModel} lines={functionLines} unit="/s" />
      <TextAlternative title="Latencies and rates as a table">
        <NumbersTable run={run} />
      </TextAlternative>
      <AvailabilityChart run={run} viewModel={viewModel} />
      <RecoveryTable run={run} />
    </Section>
  );
}

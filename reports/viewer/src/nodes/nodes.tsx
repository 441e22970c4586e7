// The section "Nodes". A chart has a horizontal strip for each node, which shows one metric over time, such as its CPU
// use. A table shows what each node had reported at a moment that the reader chooses.
// That moment stays within the range of time that the whole page has selected.
import { useMemo } from "preact/hooks";
import type { LeaderRecord } from "../../../payload.js";
import { seconds } from "../format.js";
import type { Run } from "../run.js";
import { listen } from "../navigate.js";
import { Table } from "../table.js";
import { Button, Section } from "../components.js";
import { Disclosure, useChoice, useOption } from "../choices.js";
import { TimeChart } from "../time-chart.js";
import { timeChoice, timeScale, useChosenSpan, type RunViewProperties } from "../view.js";
import { drawNodes, rowHeight } from "./draw-nodes.js";
import {
  metricNames,
  metrics,
  metricText,
  readSeries,
  readingAt,
  rolesOf,
  valuesOf,
  type Metric,
  type Reading,
  type Series,
} from "./series.js";

/** When the reader asks to see a moment, the charts zoom to this much time before and after it. */
const marginNs = 1e9;

/** The time of the first violation, or else the end of the run. */
function initialMomentNs(run: Run): number {
  return run.payload.verdict.violations.find(({ timeNs }) => timeNs !== null)?.timeNs ?? run.endNs;
}

export function Nodes({ run, viewModel }: RunViewProperties) {
  const about =
    run.payload.nodes.length === 0
      ? "no status samples in this run"
      : "as each node reported; hatched: no answer; dark bar: leader";
  return (
    <Section id="nodes" title="Nodes" about={about}>
      {run.payload.nodes.length > 0 && <NodeCharts run={run} viewModel={viewModel} />}
    </Section>
  );
}

/** The moment that the reader has chosen. Otherwise it is the initial one, or the middle of a span that lacks that. */
function useMoment({ run, viewModel }: RunViewProperties): readonly [number, (ns: number) => void] {
  const { fromNs = 0, toNs = run.endNs } = useChosenSpan(viewModel) ?? {};
  const [text, setText] = useChoice(timeChoice);
  const choose = (ns: number): void => setText(String(Math.round(ns) / 1e9));

  const initialNs = initialMomentNs(run);
  const defaultNs = initialNs >= fromNs && initialNs <= toNs ? initialNs : (fromNs + toNs) / 2;
  const chosenNs = Math.round(Number.parseFloat(text) * 1e9);
  return [Math.min(run.endNs, Math.max(0, Number.isNaN(chosenNs) ? defaultNs : chosenNs)), choose];
}

function NodeCharts({ run, viewModel }: RunViewProperties) {
  const nodeSeries = useMemo(() => readSeries(run.payload.nodes), [run]);
  const [momentNs, setMoment] = useMoment({ run, viewModel });
  // The metrics for which at least one node has values.
  const measured = metrics.filter((metric) => nodeSeries.some((series) => valuesOf(series, metric) !== null));
  const [metric, setMetric] = useOption("metric", [measured[0] ?? "behind", ...measured]);

  const chooseMomentOnClick = (holder: HTMLElement): void =>
    listen(holder, {
      click({ offsetX }) {
        const ns = timeScale(viewModel.view, holder.clientWidth).ns(offsetX);
        setMoment(Math.min(Math.max(ns, 0), run.endNs));
      },
    });

  return (
    <>
      <div class="node-metrics" role="group" aria-label="What the strips show">
        {measured.map((name) => (
          <Button key={name} aria-pressed={name === metric} onClick={() => setMetric(name)}>
            {metricNames[name]}
          </Button>
        ))}
      </div>
      <TimeChart
        run={run}
        viewModel={viewModel}
        cssClass="node-strips"
        label={`${metricNames[metric]} of each node over time; the table below shows the same for one moment`}
        height={nodeSeries.length * rowHeight}
        draw={(chart) => drawNodes({ ...chart, nodeSeries, metric, momentNs })}
        attach={chooseMomentOnClick}
      />
      <Silences nodeSeries={nodeSeries} />
      <StatesAtMoment
        run={run}
        viewModel={viewModel}
        nodeSeries={nodeSeries}
        shown={measured}
        momentNs={momentNs}
        onMoment={setMoment}
      />
    </>
  );
}

/** Lists why nodes did not answer Minos' status polls. A node may be down, or its answers may be unreadable. */
function Silences({ nodeSeries }: { readonly nodeSeries: readonly Series[] }) {
  const silent = nodeSeries.filter(({ silences }) => silences.length > 0);
  if (silent.length === 0) return null;
  return (
    <Disclosure name="silences" summary="Why nodes gave no answer">
      <ul>
        {silent.map(({ node, silences }) => (
          <li key={node}>
            <span class="value">{node}</span>:{" "}
            {silences
              .slice(0, 5)
              .map(({ reason, count }) => `${reason} × ${count}`)
              .join(", ")}
          </li>
        ))}
      </ul>
    </Disclosure>
  );
}

interface MomentProperties extends RunViewProperties {
  readonly nodeSeries: readonly Series[];
  /** The metrics that this run has measured. */
  readonly shown: readonly Metric[];
  readonly momentNs: number;
  readonly onMoment: (ns: number) => void;
}

/** A slider that chooses a moment, and a table of what each node had last reported at that moment. */
function StatesAtMoment({ run, viewModel, nodeSeries, shown, momentNs, onMoment }: MomentProperties) {
  const roleOf = (series: Series) => rolesOf(series, run.payload.groups).findLast(({ timeNs }) => timeNs <= momentNs);
  const readingOf = (series: Series) => readingAt(series, momentNs, run.payload.progressAtViolation);
  const missing = (["cpu", "memory"] as const)
    .filter((metric) => !shown.includes(metric))
    .map((name) => metricNames[name]);

  return (
    <>
      <p class="node-moment">
        <label>
          <span>at {seconds(momentNs)} </span>
          <input
            type="range"
            min={0}
            max={Math.ceil(run.endNs / 1e6)}
            step={10}
            value={Math.round(momentNs / 1e6)}
            aria-valuetext={seconds(momentNs)}
            onInput={(event) => onMoment(Number(event.currentTarget.value) * 1e6)}
          />
        </label>
        <Button onClick={() => onMoment(initialMomentNs(run))}>
          {run.payload.verdict.violations.length > 0 ? "the violation" : "the end"}
        </Button>
        <Button
          onClick={() => {
            viewModel.show(momentNs - marginNs, momentNs + marginNs);
            viewModel.jumpTo("timeline");
          }}
        >
          in the timeline
        </Button>
      </p>
      <Table
        cssClass="fit"
        rows={nodeSeries}
        columns={[
          { name: "node", cssClass: "value", isHead: true, cell: ({ node }) => node },
          { name: "group", cell: ({ group }) => group ?? "–" },
          { name: "it last said", cell: (series) => describeRole(roleOf(series)) },
          { name: "ballot", cssClass: "value", cell: (series) => roleOf(series)?.ballot },
          ...shown.map((metric) => ({
            name: metricNames[metric],
            cssClass: "number",
            cell: (series: Series) => metricText(metric, readingOf(series).values[metric]),
          })),
          { name: "measured at", cssClass: "number", cell: (series) => describeTime(readingOf(series)) },
        ]}
      />
      <p class="muted">
        {missing.length > 0 && `Not measured in this run: ${missing.join(", ")}. `}
        Disks are not sampled.
      </p>
    </>
  );
}

function describeTime({ timeNs, isTraced }: Reading): string {
  if (timeNs === null) return "–";
  return `${seconds(timeNs)}, by ${isTraced ? "the trace" : "a status poll"}`;
}

function describeRole(record: LeaderRecord | undefined): string {
  if (record === undefined) return "nothing yet";
  if (record.role === "silent") return "nothing: no answer";
  if (record.role === "leader") return "★ I lead";
  return record.leader === null ? "no leader" : `${record.leader} leads`;
}

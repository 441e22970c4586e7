// The chart of availability, with a strip for each node and each replica group. A strip is cut into narrow slices of
// time. The lower, blue part of a slice shows the share of the requests called in it that were answered with `ok`.
import { useMemo } from "preact/hooks";
import { drawBackground, drawViolationLines, nameStrip, type Chart } from "../canvas.js";
import { count, duration, measure } from "../format.js";
import type { Run } from "../run.js";
import { Table } from "../table.js";
import { TextAlternative, Swatch } from "../components.js";
import { TimeChart } from "../time-chart.js";
import type { RunViewProperties } from "../view.js";
import { nodeSetsOf, availabilityOf, availabilitySlices, type NodeSet } from "./availability.js";

const rowHeight = 24;
const slicePx = 5;

export function AvailabilityChart({ run, viewModel }: RunViewProperties) {
  const nodeSets = useMemo(() => nodeSetsOf(run.operations, run.payload.groups), [run]);
  if (nodeSets.length === 0) return null;
  return (
    <>
      <div class="chart-head">
        <h3>Availability: the share of requests that each node answered</h3>
        <ul class="legend">
          <li>
            <Swatch colour="get" /> answered
          </li>
          <li>
            <Swatch colour="info" /> fail or info
          </li>
        </ul>
      </div>
      <TimeChart
        run={run}
        viewModel={viewModel}
        cssClass="chart"
        label="Share answered of each node over time; the table below has the sums"
        height={nodeSets.length * rowHeight}
        draw={(chart) => drawAvailability(chart, nodeSets)}
        isSlow
      />
      <TextAlternative id="service" title="Answers, waits and latency of each node as a table">
        <AvailabilityTable run={run} nodeSets={nodeSets} />
      </TextAlternative>
    </>
  );
}

function drawAvailability(chart: Chart, nodeSets: readonly NodeSet[]): void {
  const { context, scale, run, view, colours } = chart;
  drawBackground(chart);
  const sliceCount = Math.max(1, Math.floor((scale.right - scale.left) / slicePx));
  const slices = availabilitySlices(run.operations, view.fromNs, view.toNs, sliceCount, view.key);
  const sliceWidth = (scale.right - scale.left) / sliceCount;

  for (const [index, { name, nodes, isGroup }] of nodeSets.entries()) {
    const top = index * rowHeight;
    const barHeight = rowHeight - 6;
    for (let slice = 0; slice < sliceCount; slice++) {
      let asked = 0;
      let answered = 0;
      for (const node of nodes) {
        asked += slices.asked[node]?.[slice] ?? 0;
        answered += slices.answered[node]?.[slice] ?? 0;
      }
      if (asked === 0) continue;

      const answeredHeight = Math.round((answered / asked) * barHeight);
      const x = scale.left + slice * sliceWidth;
      context.fillStyle = colours.get;
      context.fillRect(x, top + 3 + barHeight - answeredHeight, sliceWidth - 0.5, answeredHeight);
      context.fillStyle = colours.info;
      context.fillRect(x, top + 3, sliceWidth - 0.5, barHeight - answeredHeight);
    }

    // If there are groups, the names of their nodes are indented.
    const isIndented = !isGroup && nodeSets.some((nodeSet) => nodeSet.isGroup);
    nameStrip(chart, name, isIndented ? 16 : 4, top, rowHeight, isGroup ? "600" : "");
  }
  drawViolationLines(chart);
}

function durationText(ns: number | null): string {
  if (ns === null) return "–";
  return Number.isFinite(ns) ? duration(ns) : "to the end of the run";
}

function AvailabilityTable({ run, nodeSets }: { readonly run: Run; readonly nodeSets: readonly NodeSet[] }) {
  const rows = useMemo(
    () => nodeSets.map(({ name, nodes }) => ({ name, ...availabilityOf(run.operations, nodes) })),
    [run, nodeSets],
  );
  return (
    <Table
      cssClass="fit"
      rows={rows}
      columns={[
        { name: "asked", isHead: true, cell: ({ name }) => name },
        { name: "operations", cssClass: "number", cell: ({ asked }) => count(asked) },
        {
          name: "answered",
          cssClass: "number",
          cell: ({ asked, answered }) => (asked === 0 ? "–" : measure(answered / asked, "share")),
        },
        {
          name: "longest wait for any answer",
          cssClass: "number",
          cell: ({ longestWaitNs }) => durationText(longestWaitNs),
        },
        { name: "median latency", cssClass: "number", cell: ({ medianNs }) => durationText(medianNs) },
        { name: "99 % within", cssClass: "number", cell: ({ p99Ns }) => durationText(p99Ns) },
      ]}
    />
  );
}

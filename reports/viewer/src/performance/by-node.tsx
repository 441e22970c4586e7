// The availability of each node and group over time: the share of requests that it answered.
import { useMemo } from "preact/hooks";
import { drawBackground, drawViolationLines, nameStrip, type Chart } from "../canvas.js";
import { count, duration, measure } from "../format.js";
import type { Run } from "../load.js";
import { Alternative, Swatch, Table } from "../parts.js";
import { TimeChart } from "../time-chart.js";
import type { Viewed } from "../view.js";
import { askedOf, serviceOf, serviceSlices, type Asked } from "./service.js";

const rowHeight = 24;
const slicePx = 5;

export function ByNode({ run, viewModel }: Viewed) {
  const all = useMemo(() => askedOf(run.operations, run.payload.groups), [run]);
  if (all.length === 0) return null;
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
        height={all.length * rowHeight}
        draw={(chart) => draw(chart, all)}
        isSlow
      />
      <Alternative id="service" title="Answers, waits and latency of each node as a table">
        <ServiceTable run={run} all={all} />
      </Alternative>
    </>
  );
}

function draw(chart: Chart, all: readonly Asked[]): void {
  const { context, scale, run, view, colours } = chart;
  drawBackground(chart);
  const wanted = Math.max(1, Math.floor((scale.right - scale.left) / slicePx));
  const slices = serviceSlices(run.operations, view.fromNs, view.toNs, wanted, view.key);
  const step = (scale.right - scale.left) / wanted;
  for (const [place, { name, nodes, isGroup }] of all.entries()) {
    const top = place * rowHeight;
    const tall = rowHeight - 6;
    for (let slice = 0; slice < wanted; slice++) {
      let asked = 0;
      let answered = 0;
      for (const node of nodes) {
        asked += slices.asked[node]?.[slice] ?? 0;
        answered += slices.answered[node]?.[slice] ?? 0;
      }
      if (asked === 0) continue;
      const good = Math.round((answered / asked) * tall);
      const x = scale.left + slice * step;
      context.fillStyle = colours.get;
      context.fillRect(x, top + 3 + tall - good, step - 0.5, good);
      context.fillStyle = colours.info;
      context.fillRect(x, top + 3, step - 0.5, tall - good);
    }
    nameStrip(chart, name, isGroup || all.every((one) => !one.isGroup) ? 4 : 16, top, rowHeight, isGroup ? "600" : "");
  }
  drawViolationLines(chart);
}

const text = (ns: number | null): string =>
  ns === null ? "–" : Number.isFinite(ns) ? duration(ns) : "to the end of the run";

function ServiceTable({ run, all }: { readonly run: Run; readonly all: readonly Asked[] }) {
  const rows = useMemo(() => all.map(({ name, nodes }) => ({ name, ...serviceOf(run.operations, nodes) })), [run, all]);
  return (
    <Table
      kind="fit"
      rows={rows}
      columns={[
        { name: "asked", isHead: true, of: ({ name }) => name },
        { name: "operations", cssClass: "number", of: ({ asked }) => count(asked) },
        {
          name: "answered",
          cssClass: "number",
          of: ({ asked, answered }) => (asked === 0 ? "–" : measure(answered / asked, "share")),
        },
        { name: "longest wait for any answer", cssClass: "number", of: ({ longestWaitNs }) => text(longestWaitNs) },
        { name: "median latency", cssClass: "number", of: ({ medianNs }) => text(medianNs) },
        { name: "99 % within", cssClass: "number", of: ({ p99Ns }) => text(p99Ns) },
      ]}
    />
  );
}

// The availability of each node and group over time: the share of requests that it answered.
import { useMemo } from "preact/hooks";
import { drawBackground, drawViolationLines, fit } from "../canvas.js";
import { count, duration, measure } from "../format.js";
import { useDrawn } from "../kept-drawn.js";
import { palette } from "../palette.js";
import { Alternative, Swatch, Table } from "../parts.js";
import { debounced, timeScale, type Viewed } from "../view.js";
import { askedOf, serviceOf, serviceSlices, type Asked } from "./service.js";

const rowHeight = 24;
const slicePx = 5;
/** The debounce delay. Counting five million operations takes longer than a frame. */
const settleMs = 90;

export function ByNode({ run, store }: Viewed) {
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
            <Swatch colour="info" /> failed or unknown
          </li>
        </ul>
      </div>
      <Strips run={run} store={store} all={all} />
      <Alternative id="service" title="Answers, waits and latency of each node as a table">
        <ServiceTable run={run} all={all} />
      </Alternative>
    </>
  );
}

interface Properties extends Viewed {
  readonly all: readonly Asked[];
}

function Strips({ run, store, all }: Properties) {
  const { canvas, holder } = useDrawn(
    () => ({
      draw: (target, width) => draw(fit(target, width, all.length * rowHeight), width, { run, store, all }),
      listen: (frame) => [debounced(store.listenToSpan, settleMs, () => frame.ask())],
    }),
    [run, store, all],
  );
  return (
    <div ref={holder} class="chart">
      <canvas
        ref={canvas}
        role="img"
        aria-label="Share answered of each node over time; the table below has the sums"
      />
    </div>
  );
}

function draw(context: CanvasRenderingContext2D, width: number, { run, store: { view }, all }: Properties): void {
  const colours = palette();
  const scale = timeScale(view, width);
  const height = all.length * rowHeight;
  drawBackground(context, scale, run, colours, height);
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
    context.fillStyle = colours.line;
    context.fillRect(0, top + rowHeight - 1, width, 1);
    context.fillStyle = colours.text;
    context.font = `${isGroup ? "600 " : ""}12px system-ui, sans-serif`;
    context.textBaseline = "middle";
    context.fillText(name, isGroup || all.every((one) => !one.isGroup) ? 4 : 16, top + rowHeight / 2);
  }
  drawViolationLines(context, scale, run, colours, height);
}

const text = (ns: number | null): string =>
  ns === null ? "–" : Number.isFinite(ns) ? duration(ns) : "to the end of the run";

function ServiceTable({ run, all }: Omit<Properties, "store">) {
  const rows = useMemo(() => all.map(({ name, nodes }) => ({ name, ...serviceOf(run.operations, nodes) })), [run, all]);
  return (
    <Table
      kind="fit"
      rows={rows}
      columns={[
        { name: "asked", isHead: true, of: ({ name }) => name },
        { name: "operations", look: "number", of: ({ asked }) => count(asked) },
        {
          name: "answered",
          look: "number",
          of: ({ asked, answered }) => (asked === 0 ? "–" : measure(answered / asked, "share")),
        },
        { name: "longest wait for any answer", look: "number", of: ({ longestWaitNs }) => text(longestWaitNs) },
        { name: "median latency", look: "number", of: ({ medianNs }) => text(medianNs) },
        { name: "99 % within", look: "number", of: ({ p99Ns }) => text(p99Ns) },
      ]}
    />
  );
}

// Lines over time, drawn by uPlot, in step with the view that all pictures share.
import { useEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import { mergedSpans } from "../faults.js";
import { onPalette, palette, type Palette } from "../palette.js";
import { debounced, gutterWidth, plotRight, timeScale, type Viewed } from "../view.js";
import { bucketsOf, type Buckets } from "./buckets.js";

export interface Line {
  readonly label: string;
  readonly values: (buckets: Buckets) => readonly (number | null)[];
  readonly colour: (colours: Palette) => string;
  /** Dashes distinguish lines without colour. */
  readonly dash?: readonly number[];
  readonly fill?: boolean;
}

interface Properties extends Viewed {
  readonly lines: readonly Line[];
  readonly unit: string;
  readonly logarithmic?: boolean;
  readonly title: string;
}

/** uPlot names its distributions in an enum that exists in its types only. */
// oxlint-disable-next-line typescript/no-unsafe-enum-assignment
const logarithmicDistribution = 3 as uPlot.Scale.Distr.Logarithmic;
const height = 150;
const bucketsWanted = 140;
const settleMs = 90;

function tickText(value: number | null, unit: string): string {
  if (value === null) return "";
  const short = (of: number): string => String(Number(of.toPrecision(3)));
  if (unit !== "ms") return `${value >= 1000 ? `${short(value / 1000)}k` : short(value)} ${unit}`;
  return value >= 1000 ? `${short(value / 1000)} s` : value >= 1 ? `${short(value)} ms` : `${short(value * 1000)} µs`;
}

function optionsOf(
  { run, store, lines, logarithmic, unit }: Properties,
  width: number,
  colours: Palette,
): uPlot.Options {
  const faults = mergedSpans(run.faults);
  const font = "11px system-ui, sans-serif";
  const axis = { stroke: colours.muted, font, grid: { stroke: colours.grid, width: 1 }, ticks: { show: false } };
  return {
    width,
    height,
    padding: [6, plotRight, 0, 0],
    legend: { show: false },
    cursor: { drag: { x: true, y: false, setScale: false }, y: false, points: { size: 5 } },
    scales: {
      x: { time: false },
      y:
        logarithmic === true
          ? { distr: logarithmicDistribution, log: 10 }
          : { range: (_plot, _min, max) => [0, Math.max(max * 1.08, 1)] },
    },
    axes: [
      { ...axis, size: 22, values: (_plot, ticks) => ticks.map((tick) => `${Number(tick.toPrecision(9))} s`) },
      {
        ...axis,
        size: gutterWidth(width),
        values: (_plot, ticks) => ticks.map((tick) => tickText(tick, unit)),
      },
    ],
    series: [
      {},
      ...lines.map((line): uPlot.Series => {
        const stroke = line.colour(colours);
        return {
          label: line.label,
          stroke,
          width: 1.6,
          spanGaps: false,
          points: { show: false },
          ...(line.dash === undefined ? {} : { dash: [...line.dash] }),
          ...(line.fill === true ? { fill: `color-mix(in srgb, ${stroke} 13%, transparent)` } : {}),
        };
      }),
    ],
    hooks: {
      drawClear: [
        (plot) => {
          const { ctx: context, bbox } = plot;
          context.save();
          context.fillStyle = colours["fault-tint-strong"];
          for (const { fromNs, toNs } of faults) {
            const left = Math.max(plot.valToPos(fromNs / 1e9, "x", true), bbox.left);
            const right = Math.min(plot.valToPos(toNs / 1e9, "x", true), bbox.left + bbox.width);
            if (right > left) context.fillRect(left, bbox.top, right - left, bbox.height);
          }
          context.fillStyle = colours.bad;
          for (const { timeNs } of run.payload.verdict.violations.slice(0, 50)) {
            if (timeNs === null) continue;
            const x = plot.valToPos(timeNs / 1e9, "x", true);
            if (x >= bbox.left && x <= bbox.left + bbox.width)
              context.fillRect(x, bbox.top, devicePixelRatio, bbox.height);
          }
          context.restore();
        },
      ],
      setSelect: [
        (plot) => {
          if (plot.select.width < 4) return;
          store.show(
            plot.posToVal(plot.select.left, "x") * 1e9,
            plot.posToVal(plot.select.left + plot.select.width, "x") * 1e9,
          );
          plot.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false);
        },
      ],
    },
  };
}

function dataOf(buckets: Buckets, lines: readonly Line[]): uPlot.AlignedData {
  return [[...buckets.seconds], ...lines.map((line) => [...line.values(buckets)])];
}

function LineKey({ lines }: { readonly lines: readonly Line[] }) {
  const [colours, setColours] = useState<readonly string[]>([]);
  useEffect(() => {
    const read = (): void => setColours(lines.map((line) => line.colour(palette())));
    read();
    return onPalette(read);
  }, [lines]);
  return (
    <ul class="legend">
      {lines.map((line, index) => (
        <li key={line.label}>
          <svg width="26" height="8" aria-hidden="true">
            <line
              x1="0"
              x2="26"
              y1="4"
              y2="4"
              stroke={colours[index] ?? "currentColor"}
              stroke-width="2"
              stroke-dasharray={line.dash?.join(" ")}
            />
          </svg>{" "}
          {line.label}
        </li>
      ))}
    </ul>
  );
}

/** A chart with its title and the meaning of its lines. */
export function Lines(properties: Properties) {
  const { run, store, lines, title } = properties;
  const holder = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const element = holder.current;
    if (element === null) return;
    let plot: uPlot | null = null;
    const compute = (): Buckets =>
      bucketsOf(
        run.operations,
        Math.max(0, store.view.fromNs),
        Math.min(run.endNs, store.view.toNs),
        bucketsWanted,
        store.view.key,
      );
    const range = (): { min: number; max: number } => ({ min: store.view.fromNs / 1e9, max: store.view.toNs / 1e9 });
    const make = (): void => {
      plot?.destroy();
      plot = null;
      if (element.clientWidth === 0) return;
      plot = new uPlot(optionsOf(properties, element.clientWidth, palette()), dataOf(compute(), lines), element);
      plot.setScale("x", range());
      plot.over.addEventListener("mousemove", (event) => {
        const scale = timeScale(store.view, element.clientWidth);
        store.set({ hoverNs: scale.ns(event.clientX - element.getBoundingClientRect().left) });
      });
      plot.over.addEventListener("mouseleave", () => store.set({ hoverNs: null }));
      plot.over.addEventListener("dblclick", () => store.showAll());
    };
    let width = 0;
    const resize = new ResizeObserver(() => {
      if (element.clientWidth !== width) make();
      width = element.clientWidth;
    });
    resize.observe(element);
    const offs = [
      onPalette(make),
      store.listenToSpan(() => plot?.setScale("x", range())),
      // Count the slices again when the view stops changing.
      debounced(store.listenToSpan, settleMs, () => {
        plot?.setData(dataOf(compute(), lines), false);
        plot?.setScale("x", range());
        plot?.redraw(true, true);
      }),
      store.listen(({ hoverNs }, before) => {
        if (plot === null || hoverNs === before.hoverNs) return;
        plot.setCursor({ left: hoverNs === null ? -10 : plot.valToPos(hoverNs / 1e9, "x"), top: 1 }, false);
      }),
    ];
    return () => {
      resize.disconnect();
      for (const off of offs) off();
      plot?.destroy();
    };
  }, [run, store]);
  return (
    <>
      <div class="chart-head">
        <h3>{title}</h3>
        <LineKey lines={lines} />
      </div>
      <div ref={holder} class="chart" role="img" aria-label={`${title}, over time`} style={{ height: `${height}px` }} />
    </>
  );
}

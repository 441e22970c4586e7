// A line chart over time, drawn by the library uPlot. The chart shows the span of time that all charts share
// (`../view.ts`). While the reader zooms or pans, only its scale moves. Its data is computed again once that stops.
import { useEffect, useRef } from "preact/hooks";
import uPlot from "uplot";
import { chartOf, drawViolationLines, tintFaults } from "../canvas.js";
import { onPaletteChange, palette, type ColourName } from "../palette.js";
import { debounced, gutterWidth, plotRight, timeScale, type RunViewProperties } from "../view.js";
import { bucketsOf, type Buckets } from "./buckets.js";

export interface Line {
  readonly label: string;
  /** Picks the line's value for each bucket, which is a short slice of time (`buckets.ts`). */
  readonly values: (buckets: Buckets) => readonly (number | null)[];
  readonly colour: ColourName;
  /** The lengths of dashes and gaps, or none for a solid line. Lines thus differ by more than their colour. */
  readonly dash: readonly number[];
  /** Whether the area below the line is tinted. */
  readonly fill?: boolean;
}

interface Properties extends RunViewProperties {
  readonly lines: readonly Line[];
  readonly unit: string;
  readonly logarithmic?: boolean;
  readonly title: string;
}

/** uPlot's code for a logarithmic scale. The enum exists only in its type declarations, so the number is used. */
// oxlint-disable-next-line typescript/no-unsafe-enum-assignment
const logarithmicDistribution = 3 as uPlot.Scale.Distr.Logarithmic;
const height = 150;
const targetBucketCount = 140;

/** The label of a tick on the vertical axis, with three significant digits. */
function tickText(value: number | null, unit: string): string {
  if (value === null) return "";
  const rounded = (number: number): string => String(Number(number.toPrecision(3)));
  if (unit !== "ms") return value >= 1000 ? `${rounded(value / 1000)}k ${unit}` : `${rounded(value)} ${unit}`;

  if (value >= 1000) return `${rounded(value / 1000)} s`;
  return value >= 1 ? `${rounded(value)} ms` : `${rounded(value * 1000)} µs`;
}

function optionsOf({ run, viewModel, lines, logarithmic, unit }: Properties, width: number): uPlot.Options {
  const colours = palette();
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
      // uPlot's first series is the x axis, which needs no options.
      {},
      ...lines.map((line): uPlot.Series => {
        const stroke = colours[line.colour];
        return {
          label: line.label,
          stroke,
          width: 1.6,
          spanGaps: false,
          points: { show: false },
          dash: [...line.dash],
          ...(line.fill === true ? { fill: `color-mix(in srgb, ${stroke} 13%, transparent)` } : {}),
        };
      }),
    ],
    hooks: {
      // Draws the faults and violations behind the lines.
      drawClear: [
        ({ ctx: context, bbox }) => {
          const ratio = uPlot.pxRatio;
          const chart = chartOf(context, run, viewModel.view, width, bbox.height / ratio);
          context.save();
          context.setTransform(ratio, 0, 0, ratio, 0, bbox.top);
          tintFaults(chart, 0, chart.height);
          drawViolationLines(chart);
          context.restore();
        },
      ],
      // Zooms to the span that the reader has dragged over.
      setSelect: [
        (plot) => {
          if (plot.select.width < 4) return;
          const nsAt = (x: number): number => plot.posToVal(x, "x") * 1e9;
          viewModel.show(nsAt(plot.select.left), nsAt(plot.select.left + plot.select.width));
          plot.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false);
        },
      ],
    },
  };
}

function dataOf({ run, viewModel: { view }, lines }: Properties): uPlot.AlignedData {
  const fromNs = Math.max(0, view.fromNs);
  const toNs = Math.min(run.endNs, view.toNs);
  const buckets = bucketsOf(run.operations, fromNs, toNs, targetBucketCount, view.key);
  return [[...buckets.seconds], ...lines.map((line) => [...line.values(buckets)])];
}

function LineLegend({ lines }: { readonly lines: readonly Line[] }) {
  return (
    <ul class="legend">
      {lines.map(({ label, colour, dash }) => (
        <li key={label}>
          <svg width="26" height="8" aria-hidden="true">
            <path d="M0,4 H26" stroke={`var(--${colour})`} stroke-width="2" stroke-dasharray={dash.join(" ")} />
          </svg>{" "}
          {label}
        </li>
      ))}
    </ul>
  );
}

/** A chart with its title and the meaning of its lines. */
export function Lines(properties: Properties) {
  const { viewModel, lines, title } = properties;
  const holder = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const element = holder.current;
    if (element === null) return;
    let plot: uPlot | null = null;
    const range = () => ({ min: viewModel.view.fromNs / 1e9, max: viewModel.view.toNs / 1e9 });

    const createPlot = (): void => {
      plot?.destroy();
      plot = null;
      if (element.clientWidth === 0) return;
      plot = new uPlot(optionsOf(properties, element.clientWidth), dataOf(properties), element);
      plot.setScale("x", range());
      plot.over.addEventListener("mousemove", (event) => {
        const scale = timeScale(viewModel.view, element.clientWidth);
        viewModel.set({ hoverNs: scale.ns(event.clientX - element.getBoundingClientRect().left) });
      });
      plot.over.addEventListener("mouseleave", () => viewModel.set({ hoverNs: null }));
      plot.over.addEventListener("dblclick", () => viewModel.showAll());
    };

    // The plot is made anew whenever the element's width differs from this last known one.
    let width = 0;
    new ResizeObserver(() => {
      if (element.clientWidth !== width) createPlot();
      width = element.clientWidth;
    }).observe(element);
    onPaletteChange(createPlot);

    const recomputeData = debounced(() => {
      plot?.setData(dataOf(properties), false);
      plot?.setScale("x", range());
      plot?.redraw(true, true);
    });
    viewModel.listenToSpan(() => {
      plot?.setScale("x", range());
      recomputeData();
    });
    viewModel.listen(({ hoverNs }, before) => {
      if (plot === null || hoverNs === before.hoverNs) return;
      // A negative position hides uPlot's cursor.
      plot.setCursor({ left: hoverNs === null ? -10 : plot.valToPos(hoverNs / 1e9, "x"), top: 1 }, false);
    });
  }, []);

  return (
    <>
      <div class="chart-head">
        <h3>{title}</h3>
        <LineLegend lines={lines} />
      </div>
      <div ref={holder} class="chart" role="img" aria-label={`${title}, over time`} style={{ height: `${height}px` }} />
    </>
  );
}

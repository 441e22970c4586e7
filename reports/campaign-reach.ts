// The parts of a hunt's page that show what it has reached: a chart over time, and the grid of workloads and faults.
import { formatDuration, plural } from "../common/index.js";
import { markup, scrollableRegion, section, stateStyles, type Content, type Html } from "./html.js";

/** One count that has grown during a hunt, such as its elections. */
export interface Growth {
  readonly name: string;
  /** The count at some working times, in their order. */
  readonly points: readonly { readonly ms: number; readonly count: number }[];
  /** The most that the count can reach, if it has such a limit. */
  readonly possible?: number;
}

/** A workload and a family of faults, and how they have met. */
export interface PairCell {
  readonly workload: string;
  readonly family: string;
  /** How many trials of the family the workload was judged under. */
  readonly trials: number;
  /** A failure whose cause may lie in this pair, or null if there is none. */
  readonly failure: {
    /** False for a suspect, and for a pair that fits the window of a violation less well than another one. */
    readonly isBlamed: boolean;
    readonly link: string | null;
  } | null;
}

const chartWidth = 240;
const chartHeight = 70;
/** A line through fewer points shows no trend, so the count then stands alone. */
const minChartPoints = 3;

/** Each count has a small chart of its own, because their sizes differ too much for one scale. */
export function growthSection(growths: readonly Growth[], notes: readonly string[]): Content {
  const charts = growths.filter(({ points }) => (points.at(-1)?.count ?? 0) > 0).map(chart);
  const paragraphs = notes.map((note) => markup`<p>${note}</p>`);
  return (
    charts.length > 0 && section("What the hunt has reached", [markup`<div class="charts">${charts}</div>`, paragraphs])
  );
}

function chart({ name, points, possible }: Growth): Html {
  const { ms: endMs = 0, count: total = 0 } = points.at(-1) ?? {};
  const x = (ms: number): string => ((chartWidth * ms) / Math.max(1, endMs)).toFixed(1);
  const y = (count: number): string => (chartHeight * (1 - count / (possible ?? total))).toFixed(1);
  const line = `M0,${chartHeight} ${points.map(({ ms, count }) => `L${x(ms)},${y(count)}`).join(" ")}`;

  const amount = [total, possible ?? []].flat().map((count) => count.toLocaleString("en-US"));
  const label = `${amount.join(" of ")} ${name}`;
  const caption = markup`<figcaption><strong>${amount.join(" of ")}</strong> ${name}</figcaption>`;
  if (points.length < minChartPoints) return markup`<figure>${caption}</figure>`;

  const paths = markup`<path class="area" d="${line} V${chartHeight} Z"/><path class="line" d="${line}"/>`;
  return markup`<figure>${caption}${[
    markup`<svg viewBox="0 0 ${chartWidth} ${chartHeight}" preserveAspectRatio="none" role="img" aria-label="${label}, over time">${paths}</svg>`,
    markup`<div class="axis muted"><span>0 s</span><span>${formatDuration(endMs)}</span></div>`,
  ]}</figure>`;
}

/**
 * The families go down and the workloads across, because a hunt has about four times as many of the former. A row or a
 * column in which nothing has happened is left out.
 */
export function pairsSection(pairs: readonly PairCell[]): Content {
  const filled = pairs.filter(({ trials, failure }) => trials > 0 || failure !== null);
  if (filled.length === 0) return null;
  const workloads = [...new Set(filled.map(({ workload }) => workload))];
  const families = [...new Set(filled.map(({ family }) => family))];

  const rows = families.map((family) => {
    const cells = workloads.map((workload) =>
      pairs.find((pair) => pair.family === family && pair.workload === workload),
    );
    return markup`<tr><th scope="row">${family}</th>${cells.map(pairCell)}</tr>`;
  });
  const heads = ["family of faults", ...workloads].map((name) => markup`<th scope="col">${name}</th>`);
  const grid = markup`<table class="pairs"><thead><tr>${heads}</tr></thead><tbody>${rows}</tbody></table>`;

  const legend =
    "A number counts the trials in which the workload was judged under those faults. A cross leads to a violation whose times point there. A question mark leads to a suspect, or to a violation that those faults also fit. A dash is a pair that has not been tried yet.";
  return section("Workloads and faults", [
    markup`<p class="muted">${legend}</p>`,
    scrollableRegion("Trials by family of faults and workload", grid),
  ]);
}

function pairCell(pair: PairCell | undefined): Html {
  if (pair === undefined) return markup`<td></td>`;
  const { trials, failure } = pair;

  if (failure !== null) {
    const { isBlamed, link } = failure;
    const text = `${stateStyles[isBlamed ? "violation" : "unknown"].sign} ${trials}`;
    const label = `${isBlamed ? "a violation" : "a possible cause"} in ${plural(trials, "trial")}`;
    const content = link === null ? text : markup`<a href="${link}" aria-label="${label}">${text}</a>`;
    return markup`<td class="${isBlamed ? "bad" : "unsure"}">${content}</td>`;
  }
  return trials === 0 ? markup`<td class="none">–</td>` : markup`<td class="good">${trials}</td>`;
}

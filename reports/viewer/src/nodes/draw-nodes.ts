// Draws a strip for each node: a metric over time, its silences, its terms as leader, its faults.
import { drawBackground, drawViolationLines, fillSpan, nameStrip, type Chart } from "../canvas.js";
import { rolesOf, valuesOf, type Metric, type Series } from "./series.js";

export const rowHeight = 36;
const barPx = 3;

export interface NodesPicture extends Chart {
  readonly all: readonly Series[];
  readonly metric: Metric;
  /** The moment that the table shows. */
  readonly momentNs: number;
}

export function drawNodes(picture: NodesPicture): void {
  const { context, height, scale, run, all, metric, colours, momentNs } = picture;
  drawBackground(picture);
  const highest = Math.max(1, ...all.flatMap((series) => (valuesOf(series, metric) ?? []).map((value) => value ?? 0)));
  for (const [place, series] of all.entries()) {
    const top = place * rowHeight;
    context.fillStyle = colours["fault-tint-strong"];
    for (const fault of run.faults)
      if (fault.record.state !== "skipped" && fault.nodes.has(series.node)) fillSpan(picture, fault, top, rowHeight);
    drawStrip(picture, series, top, highest);
    nameStrip(picture, series.node, 4, top, rowHeight);
  }
  drawViolationLines(picture);
  context.fillStyle = colours.text;
  if (momentNs >= scale.fromNs && momentNs <= scale.toNs) context.fillRect(Math.round(scale.x(momentNs)), 0, 2, height);
}

/** Draws a column for each sample, at least a pixel wide so that short peaks stay visible. */
function drawStrip(picture: NodesPicture, series: Series, top: number, highest: number): void {
  const { context, scale, run, metric, colours } = picture;
  const values = valuesOf(series, metric);
  const base = top + rowHeight - 1 - barPx;
  const tall = rowHeight - barPx - 5;
  const silent = new Set(series.silentAt);
  for (const [at, ns] of series.timesNs.entries()) {
    const next = series.timesNs[at + 1] ?? Math.min(run.endNs, ns + 1e8);
    if (silent.has(at)) {
      const left = Math.max(scale.x(ns), scale.left);
      const right = Math.min(scale.x(next), scale.right);
      if (right > left) hatch(picture, left, right, top + 3, rowHeight - 7);
      continue;
    }
    const value = values?.[at] ?? 0;
    if (value <= 0) continue;
    const high = Math.max(1.5, (value / highest) * tall);
    context.fillStyle = metric === "behind" ? colours.info : colours.get;
    fillSpan(picture, { fromNs: ns, toNs: next }, base - high, high);
  }
  drawLeading(picture, series, base);
}

function hatch({ context, colours }: NodesPicture, left: number, right: number, top: number, tall: number): void {
  context.save();
  context.beginPath();
  context.rect(left, top, right - left, tall);
  context.clip();
  context.fillStyle = colours.lane;
  context.fillRect(left, top, right - left, tall);
  context.strokeStyle = colours.fail;
  context.lineWidth = 1;
  context.beginPath();
  // Align the lines to the page, so that those of neighbouring samples join.
  for (let x = Math.floor((left - tall) / 6) * 6; x < right; x += 6) {
    context.moveTo(x, top + tall);
    context.lineTo(x + tall, top);
  }
  context.stroke();
  context.restore();
}

function drawLeading(picture: NodesPicture, series: Series, top: number): void {
  const { context, run, colours } = picture;
  const roles = rolesOf(series, run.payload.groups);
  context.fillStyle = colours.leader;
  for (const [at, { role, timeNs }] of roles.entries())
    if (role === "leader") fillSpan(picture, { fromNs: timeNs, toNs: roles[at + 1]?.timeNs ?? run.endNs }, top, barPx);
}

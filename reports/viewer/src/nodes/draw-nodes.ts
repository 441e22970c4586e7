// Draws the chart of the section "Nodes". Each node has a horizontal strip with the chosen metric as columns. The strip
// is hatched where the node did not answer, tinted under its faults, and has a dark bar below it while the node led.
import { drawBackground, drawViolationLines, fillSpan, nameStrip, type Chart } from "../canvas.js";
import { rolesOf, valuesOf, type Metric, type Series } from "./series.js";

export const rowHeight = 36;
const leaderBarPx = 3;

export interface NodesPicture extends Chart {
  readonly nodeSeries: readonly Series[];
  readonly metric: Metric;
  /** The moment that the table below the chart shows. The chart marks it with a line. */
  readonly momentNs: number;
}

export function drawNodes(picture: NodesPicture): void {
  const { context, height, scale, run, nodeSeries, metric, colours, momentNs } = picture;
  drawBackground(picture);
  const highest = Math.max(
    1,
    ...nodeSeries.flatMap((series) => (valuesOf(series, metric) ?? []).map((value) => value ?? 0)),
  );

  for (const [index, series] of nodeSeries.entries()) {
    const top = index * rowHeight;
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

/**
 * Draws a column for each sample, at least a pixel wide so that short peaks stay visible.
 * `highest` is the value that fills the strip's height.
 */
function drawStrip(picture: NodesPicture, series: Series, top: number, highest: number): void {
  const { context, scale, run, metric, colours } = picture;
  const values = valuesOf(series, metric);
  const baseline = top + rowHeight - 1 - leaderBarPx;
  const maxHeight = rowHeight - leaderBarPx - 5;
  const silent = new Set(series.silentAt);

  for (const [index, ns] of series.timesNs.entries()) {
    // A sample's column reaches to the next sample. That of the last sample is at most 100 ms wide.
    const nextNs = series.timesNs[index + 1] ?? Math.min(run.endNs, ns + 1e8);
    if (silent.has(index)) {
      const left = Math.max(scale.x(ns), scale.left);
      const right = Math.min(scale.x(nextNs), scale.right);
      if (right > left) hatch(picture, left, right, top + 3, rowHeight - 7);
      continue;
    }

    const value = values?.[index] ?? 0;
    if (value <= 0) continue;
    const columnHeight = Math.max(1.5, (value / highest) * maxHeight);
    // `info` and `get` are only the names of two colours here.
    context.fillStyle = metric === "behind" ? colours.info : colours.get;
    fillSpan(picture, { fromNs: ns, toNs: nextNs }, baseline - columnHeight, columnHeight);
  }
  drawLeaderTerms(picture, series, baseline);
}

function hatch({ context, colours }: NodesPicture, left: number, right: number, top: number, height: number): void {
  context.save();
  context.beginPath();
  context.rect(left, top, right - left, height);
  context.clip();
  context.fillStyle = colours.lane;
  context.fillRect(left, top, right - left, height);

  context.strokeStyle = colours.fail;
  context.lineWidth = 1;
  context.beginPath();
  // The lines begin at multiples of 6 pixels on the canvas, so that those of neighbouring samples join.
  for (let x = Math.floor((left - height) / 6) * 6; x < right; x += 6) {
    context.moveTo(x, top + height);
    context.lineTo(x + height, top);
  }
  context.stroke();
  context.restore();
}

function drawLeaderTerms(picture: NodesPicture, series: Series, top: number): void {
  const { context, run, colours } = picture;
  const roles = rolesOf(series, run.payload.groups);
  context.fillStyle = colours.leader;
  for (const [index, { role, timeNs }] of roles.entries())
    if (role === "leader")
      fillSpan(picture, { fromNs: timeNs, toNs: roles[index + 1]?.timeNs ?? run.endNs }, top, leaderBarPx);
}

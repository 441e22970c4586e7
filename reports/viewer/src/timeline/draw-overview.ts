// Draws the overview above the timeline: the whole run as one strip, with a histogram of its calls, its faults and its
// violations. The part that is not in view is dimmed.
import { outcomeOk } from "../../../encoding/columns.js";
import type { Run } from "../run.js";
import { clear, type Chart } from "../canvas.js";
import { mergedSpans } from "../faults.js";
import { timeScale, wholeRunSpan, type TimeScale } from "../view.js";

const bucketCount = 600;

/** The histogram of a run, which is cut into `bucketCount` slices of time. */
export interface Overview {
  /** The number of calls in each slice. */
  readonly calls: Uint32Array;
  /** How many of those did not end with `ok`. */
  readonly notOk: Uint32Array;
  /** The count that fills the strip's height. */
  readonly highest: number;
}

export function overviewOf({ operations, endNs }: Run): Overview {
  const calls = new Uint32Array(bucketCount);
  const notOk = new Uint32Array(bucketCount);
  for (let row = 0; row < operations.count; row++) {
    const exactBucket = Math.floor(((operations.callNs[row] ?? 0) / endNs) * bucketCount);
    const bucket = Math.min(bucketCount - 1, Math.max(0, exactBucket));
    calls[bucket] = (calls[bucket] ?? 0) + 1;
    if (operations.outcome[row] !== outcomeOk) notOk[bucket] = (notOk[bucket] ?? 0) + 1;
  }

  // The scale follows the 97th percentile, and not the maximum. A burst, such as the final reads, is then cut off at
  // the top, and does not flatten all other columns.
  const highest = Math.max(1, (calls.toSorted()[Math.floor(bucketCount * 0.97)] ?? 1) * 1.15);
  return { calls, notOk, highest };
}

export const overviewScale = ({ endNs }: Run, width: number): TimeScale => timeScale(wholeRunSpan(endNs), width);

export function drawOverview(chart: Chart, overview: Overview): void {
  const { context, width, height, run, colours, view } = chart;
  const scale = overviewScale(run, width);
  clear(chart);

  for (const { fromNs, toNs } of mergedSpans(run.faults)) {
    context.fillStyle = colours["fault-tint-strong"];
    context.fillRect(scale.x(fromNs), 0, Math.max(1.5, scale.x(toNs) - scale.x(fromNs)), height);
    context.fillStyle = colours.fault;
    context.fillRect(scale.x(fromNs), 0, Math.max(1.5, scale.x(toNs) - scale.x(fromNs)), 3);
  }

  const baseline = height - 2;
  const bucketWidth = (scale.x(run.endNs) - scale.x(0)) / bucketCount;
  for (let bucket = 0; bucket < bucketCount; bucket++) {
    const x = scale.x(0) + bucket * bucketWidth;
    const heightOf = (n: number): number =>
      n === 0 ? 0 : Math.max(1, Math.min(1, n / overview.highest) * (height - 12));
    const callsHeight = heightOf(overview.calls[bucket] ?? 0);
    const notOkHeight = heightOf(overview.notOk[bucket] ?? 0);
    context.fillStyle = colours.get;
    context.fillRect(x, baseline - callsHeight, bucketWidth + 0.3, callsHeight);
    context.fillStyle = colours.info;
    context.fillRect(x, baseline - notOkHeight, bucketWidth + 0.3, notOkHeight);
  }

  for (const { timeNs } of run.payload.verdict.violations) {
    if (timeNs === null) continue;
    const x = scale.x(timeNs);
    context.fillStyle = colours.bad;
    context.fillRect(x - 1, 0, 2, height);
    context.beginPath();
    context.moveTo(x - 6, 0);
    context.lineTo(x + 6, 0);
    context.lineTo(x, 9);
    context.fill();
  }

  // Dim what lies outside the view, and frame the view unless it covers the whole run.
  const left = Math.max(scale.x(view.fromNs), scale.left);
  const right = Math.min(scale.x(view.toNs), scale.right);
  context.fillStyle = colours.page;
  context.globalAlpha = 0.72;
  context.fillRect(scale.left, 0, left - scale.left, height);
  context.fillRect(right, 0, scale.right - right, height);
  context.globalAlpha = 1;
  if (right - left < scale.right - scale.left - 1) {
    context.strokeStyle = colours.text;
    context.lineWidth = 1.5;
    context.strokeRect(left + 0.75, 0.75, Math.max(right - left - 1.5, 3), height - 1.5);
  }

  context.fillStyle = colours.muted;
  context.font = "11px system-ui, sans-serif";
  context.textBaseline = "middle";
  context.fillText(scale.left < 100 ? "run" : "whole run", 2, height / 2);
}

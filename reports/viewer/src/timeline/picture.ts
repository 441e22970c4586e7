// Exports the timeline as a picture: a title, the head with the time axis and the faults, and the lanes of operations,
// including those that are scrolled out of view.
import { verdictTitles } from "../../../verdict-labels.js";
import { chartOf, clear, contextOf } from "../canvas.js";
import { asInFile, seconds } from "../format.js";
import type { Run } from "../run.js";
import type { View } from "../view.js";
import { drawHead, headHeight } from "./draw-head.js";
import { drawLanes } from "./draw-lanes.js";
import type { Layout } from "./rows.js";

/** The state of the timeline at the moment of an export. */
export interface TimelineSnapshot {
  readonly run: Run;
  readonly view: View;
  readonly layout: Layout;
  /** 1 for each operation that the search has found, or null if nothing is found. */
  readonly matches: Uint8Array | null;
  readonly width: number;
}

const titleHeight = 30;
/** Lanes beyond this height are left out of the picture, and its title then says so. */
const maxLanesHeight = 4000;
const pixelRatio = 2;

function titleOf({ run, view, layout }: TimelineSnapshot): string {
  const { payload } = run;
  const classes = [...new Set(payload.verdict.violations.map((violation) => violation.class))].slice(0, 3);
  const verdict = [verdictTitles[`${payload.verdict.valid}`], classes.join(", ")].filter(Boolean).join(": ");
  const key = view.key === null ? "" : ` · key ${asInFile(run.operations.keys[view.key] ?? "")}`;
  const cutNote = layout.height > maxLanesHeight ? " · not all lanes" : "";
  const span = `${seconds(Math.max(0, view.fromNs))} – ${seconds(Math.min(view.toNs, run.endNs))}`;
  return `${verdict} · ${payload.plan.name} · ${span} · by ${view.lanes}${key}${cutNote}`;
}

/** Throws if the browser cannot make a picture of that size. */
export async function pngOf(picture: TimelineSnapshot): Promise<Blob> {
  const { run, view, layout, matches, width } = picture;
  const headPx = headHeight(run);
  const lanesPx = Math.min(layout.height, maxLanesHeight);
  const height = titleHeight + headPx + lanesPx;

  const canvas = document.createElement("canvas");
  canvas.width = width * pixelRatio;
  canvas.height = height * pixelRatio;
  const context = contextOf(canvas, { alpha: true });
  const chart = chartOf(context, run, view, width, height);
  context.scale(pixelRatio, pixelRatio);
  clear(chart);

  context.textBaseline = "middle";
  context.fillStyle = chart.colours.text;
  context.font = "bold 13px system-ui, sans-serif";
  context.fillText(titleOf(picture), 8, titleHeight / 2, width - 16);

  context.translate(0, titleHeight);
  drawHead({ ...chart, height: headPx });
  context.translate(0, headPx);
  drawLanes({ ...chart, height: lanesPx, scrollTop: 0, layout, matches });

  const blob = await new Promise<Blob | null>((resolve) => canvas.toBlob(resolve, "image/png"));
  if (blob === null) throw new Error("the picture is too large");
  return blob;
}

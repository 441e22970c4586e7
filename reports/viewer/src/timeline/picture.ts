// Exports the timeline as a picture: a title, the head, and all lanes, even those out of view.
import { verdictTitles } from "../../../verdict-labels.js";
import { chartOf, clear, contextOf } from "../canvas.js";
import { seconds } from "../format.js";
import type { Run } from "../load.js";
import type { View } from "../view.js";
import { drawHead, headHeight } from "./draw-head.js";
import { drawLanes } from "./draw-lanes.js";
import type { Layout } from "./rows.js";

export interface Pictured {
  readonly run: Run;
  readonly view: View;
  readonly layout: Layout;
  readonly matches: Uint8Array | null;
  readonly width: number;
}

const titleHeight = 30;
/** Lanes below this are left out, which the title says. */
const maxLanesHeight = 4000;
const pixelsPerUnit = 2;

function titleOf({ run, view, layout }: Pictured): string {
  const { payload } = run;
  const classes = [...new Set(payload.verdict.violations.map((violation) => violation.class))].slice(0, 3);
  const verdict = [verdictTitles[`${payload.verdict.valid}`], classes.join(", ")].filter(Boolean).join(": ");
  const key = view.key === null ? "" : ` · key ${run.operations.keys[view.key] ?? ""}`;
  const cut = layout.height > maxLanesHeight ? " · not all lanes" : "";
  return `${verdict} · ${payload.plan.name} · ${seconds(Math.max(0, view.fromNs))} – ${seconds(Math.min(view.toNs, run.endNs))} · by ${view.lanes}${key}${cut}`;
}

/** Throws if the browser cannot make a picture of that size. */
export async function pngOf(picture: Pictured): Promise<Blob> {
  const { run, view, layout, matches, width } = picture;
  const head = headHeight(run);
  const lanes = Math.min(layout.height, maxLanesHeight);
  const height = titleHeight + head + lanes;
  const canvas = document.createElement("canvas");
  canvas.width = width * pixelsPerUnit;
  canvas.height = height * pixelsPerUnit;
  const context = contextOf(canvas, { alpha: true });
  const whole = chartOf(context, run, view, width, height);
  context.scale(pixelsPerUnit, pixelsPerUnit);
  clear(whole);
  context.textBaseline = "middle";
  context.fillStyle = whole.colours.text;
  context.font = "bold 13px system-ui, sans-serif";
  context.fillText(titleOf(picture), 8, titleHeight / 2, width - 16);
  context.translate(0, titleHeight);
  drawHead({ ...whole, height: head });
  context.translate(0, head);
  drawLanes({ ...whole, height: lanes, scrollTop: 0, layout, matches });
  const blob = await new Promise<Blob | null>((resolve) => canvas.toBlob(resolve, "image/png"));
  if (blob === null) throw new Error("the picture is too large");
  return blob;
}

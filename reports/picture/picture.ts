// A run as one SVG picture for chat and pull requests, drawn without a browser. It shows the
// verdict, the counterexample, the whole run with its faults, and the command that repeats it.
import { redactedValue } from "../../history/index.js";
import type { ReportInput } from "../build.js";
import { decodeReport } from "../decode-report.js";
import { pairEvents } from "../encoding/columns.js";
import { endOf, gatherFaults } from "../gather.js";
import { isRecorded, pageClock } from "../payload.js";
import { sentencesOf, type Story } from "../story/story.js";
import { planPhrases } from "../viewer/src/facts.js";
import { isConfirmed } from "../viewer/src/faults.js";
import { count, duration, plural, setPageClock } from "../viewer/src/format.js";
import { sideBySideHeight, sideBySideShapes } from "../viewer/src/side-by-side.js";
import { kindsOf, meaningOf, signPaths, verdictTitles } from "../verdict-labels.js";
import { drawCore, type Drawn } from "./core.js";
import { drawDensity } from "./density.js";
import { box, colours, fitted, coordinate, safeText, sans, svgOf, text, wrapped } from "./shapes.js";
import { installedExtensions } from "../../common/index.js";
import type { ReportsExtension } from "../extension.js";

export interface Picture {
  readonly svg: string;
  readonly width: number;
  readonly height: number;
}

const width = 1200;
/** The picture lists at most this many reasons for an unknown verdict. */
const maxReasons = 3;
const maxStoryLines = 10;

/** The name of each verdict's colour in `colours`. */
const verdictInks = { true: "good", false: "bad", unknown: "unsure" } as const;

/** The run's operations, faults and length in one line. */
function factsOf(input: ReportInput): string {
  const { counts } = input.verdict;
  const faults = gatherFaults(input.events);
  const confirmed = faults.filter(isConfirmed).length;
  const faultSummary =
    faults.length === 0 ? "nothing was broken" : `${confirmed} of ${plural(faults.length, "fault")} confirmed`;
  return [
    `${count(counts.operations)} operations: ${count(counts.ok)} ok, ${count(counts.fail)} fail, ${count(counts.info)} info`,
    ...(isRecorded(input.plan) ? [] : [faultSummary]),
    duration(Math.max(endOf(input.events), 1)),
  ].join(" · ");
}

/** The sentences under the verdict: what happened, or why the verdict is unknown. */
function messagesOf({ verdict }: ReportInput, story: Story | null): readonly string[] {
  if (story !== null) {
    const total = verdict.violations.length;
    const told = sentencesOf(story).join(" ");
    const isCounted = verdict.violations[0]?.count !== undefined;
    return total > 1 && !isCounted ? [told, `This is the first of ${plural(total, "violation")}.`] : [told];
  }

  const reasons = verdict.unknown.map(({ code, message }) => `${code}: ${message}`);
  const shown = reasons.slice(0, maxReasons);
  const rest = reasons.length - shown.length;
  return [meaningOf(verdict), ...shown, ...(rest > 0 ? [`and ${plural(rest, "more reason")}`] : [])];
}

/** Draws a run as SVG, with its secrets masked. */
export function drawPicture(input: ReportInput): Picture {
  setPageClock(pageClock(input.plan));
  try {
    return draw(redactedValue(input, ["events", "status", "trace", "logs"]));
  } finally {
    setPageClock();
  }
}

function draw(input: ReportInput): Picture {
  const { verdict, plan } = input;
  const verdictTitle = verdictTitles[`${verdict.valid}`];
  const kinds = kindsOf(verdict);
  const title = kinds.length === 0 ? verdictTitle : `${verdictTitle}: ${kinds.slice(0, 3).join(", ")}`;
  const decoded = verdict.violations.length > 0 ? decodeReport(input) : null;
  const header = drawHeader(input, title, decoded?.story ?? null);
  const operations = pairEvents(input.events);
  const endNs = endOf(input.events);
  const [violation] = verdict.violations;

  const parts: string[] = [];
  // The parts are stacked from top to bottom, and `y` is where the next one begins.
  let y = header.height + 20;
  const append = (drawn: Drawn | null): void => {
    if (drawn === null) return;
    parts.push(drawn.svg);
    y += drawn.height + 18;
  };

  // A violation may come with sequences that should agree, such as two reads of one log, or with a cycle of
  // transactions (`counterexample`). Without a cycle, the operations that contradict each other are drawn.
  const sequences = violation?.sideBySide;
  if (sequences !== undefined)
    append({ svg: svgOf(sideBySideShapes(sequences, width - 80), y), height: sideBySideHeight(sequences) });
  if (violation?.counterexample === undefined && decoded !== null) append(drawCore(decoded.run, y, width));
  for (const { panels = [] } of installedExtensions<ReportsExtension>())
    for (const draw of panels.flatMap(({ drawings = [] }) => drawings))
      append(draw({ verdict, operations, top: y, width }));

  if (operations.length === 0)
    parts.push(text(40, y + 20, "No operation was recorded.", { size: 15, fill: colours.muted }));
  else parts.push(text(40, y + 4, legend, { size: 12, fill: colours.muted }));
  y += 16;
  const faults = gatherFaults(input.events);
  const density = drawDensity({ operations, faults, endNs, causeNs: violation?.timeNs ?? null }, y, width);
  parts.push(density.svg);
  y += density.height + 16;

  const footer = drawFooter(input, y);
  const height = Math.ceil(y + footer.height);
  const label = safeText(`${title}. ${verdict.violations[0]?.message ?? verdict.summary}`);
  const svg = [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" role="img" aria-label="${label}" font-family="${sans}">`,
    `<title>${safeText(`${title} · ${plan.name} · Minos`)}</title><desc>${label}</desc>`,
    box(0, 0, width, height, `fill="${colours.panel}"`),
    header.svg,
    ...parts,
    footer.svg,
    `<path d="M0.5,0.5 H${width - 0.5} V${height - 0.5} H0.5 Z" fill="none" stroke="${colours.line}"/>`,
    "</svg>\n",
  ].join("\n");
  return { svg, width, height };
}

const legend = "answered (blue), fail or info (brown), by node and time; faults above";

function drawHeader(input: ReportInput, title: string, story: Story | null): Drawn {
  const ink = verdictInks[`${input.verdict.valid}`];
  const sign = signPaths[`${input.verdict.valid}`];
  const size = 18;
  const lines = messagesOf(input, story).flatMap((message, index) =>
    wrapped(message, width - 160, { size }, index === 0 ? maxStoryLines : 2),
  );

  const height = 92 + lines.length * 25 + 40;
  const origin = `Minos · ${fitted(input.plan.name, 240, { size: 14 })}`;
  const sentences = lines.map((line, index) => text(112, 92 + index * 25, line, { size }));
  const svg = [
    box(0, 0, width, height, `fill="${colours[`${ink}-soft`]}"`),
    box(0, 0, 8, height, `fill="${colours[ink]}"`),
    `<g transform="translate(40 26)"><path d="${sign.shape}" fill="${colours[ink]}"/><path d="${sign.mark}" fill="none" stroke="#ffffff" stroke-width="5" stroke-linecap="round" stroke-linejoin="round"/></g>`,
    text(112, 60, fitted(title, width - 420, { size: 32 }), { size: 32, bold: true, fill: colours[ink] }),
    text(width - 40, 56, origin, { size: 14, fill: colours.muted, anchor: "end" }),
    ...sentences,
    text(112, height - 18, factsOf(input), { size: 14, fill: colours.muted }),
  ].join("\n");
  return { svg, height };
}

function drawFooter(input: ReportInput, top: number): Drawn {
  const size = 13;
  const lines = wrapped(input.rerun, width - 80 - 90, { size, mono: true }, 3);
  const svg = [
    `<path d="M40,${coordinate(top)} H${width - 40}" stroke="${colours.line}"/>`,
    text(40, top + 24, fitted(planPhrases(input).join(" · "), width - 80, { size: 14 }), { size: 14 }),
    text(40, top + 50, "rerun:", { size: 14, fill: colours.muted }),
    ...lines.map((line, index) => text(100, top + 50 + index * 19, line, { size, mono: true })),
  ].join("\n");
  return { svg, height: 50 + lines.length * 19 + 8 };
}

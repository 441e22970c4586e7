// Puts a run's data into the prebuilt viewer. The data is deflated and encoded in base 64, so no
// value, key, error or log line can end its script element.
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { writeAtomically } from "../common/index.js";
import { masked } from "../history/index.js";
import { encodePayload, type StreamedReport } from "./encode-payload.js";
import { escapeHtml } from "./html.js";
import { payloadElement } from "./payload.js";
import { nameOf, verdictNames } from "./verdict-labels.js";

export type { ReportInput, StreamedReport } from "./encode-payload.js";

/** The viewer's path, relative to the built code and to the sources. */
const viewerPlaces = ["../reports/viewer.html", "../dist/reports/viewer.html"];

let viewerText: string | null = null;

function viewer(): string {
  if (viewerText !== null) return viewerText;
  const places = viewerPlaces.map((place) => fileURLToPath(new URL(place, import.meta.url)));
  const found = places.find((place) => existsSync(place));
  if (found === undefined)
    throw new Error(`the report's viewer is not built: no ${places.join(" and no ")}. Run "npm run build:viewer".`);
  viewerText = readFileSync(found, "utf8");
  return viewerText;
}

/** The verdict in one line, for the window's title and for browsers without scripts. */
function headline(input: StreamedReport): string {
  const { valid, violations } = input.verdict;
  const label = verdictNames[`${valid}`];
  const classes = [...new Set(violations.map(nameOf))];
  return classes.length === 0 ? label : `${label}: ${classes.join(", ")}`;
}

/** Builds the report from the viewer's HTML. The result needs no network. */
export function fillViewer(shell: string, input: StreamedReport): string {
  const end = shell.lastIndexOf("</body>");
  const title = /<title>[^<]*<\/title>/.exec(shell);
  if (end === -1 || title === null) throw new Error("the report's viewer has no title or no end of its body");
  const data = Buffer.from(encodePayload(input)).toString("base64");
  const line = escapeHtml(`${headline(input)} · ${input.plan.name} · Minos`);
  const noscript = `<noscript><p><strong>${escapeHtml(headline(input))}</strong>: ${escapeHtml(masked(input.verdict.summary))}</p><p>${escapeHtml(masked(input.rerun))}</p></noscript>`;
  return [
    shell.slice(0, title.index),
    `<title>${line}</title>`,
    shell.slice(title.index + title[0].length, end),
    noscript,
    `\n<script type="application/octet-stream" id="${payloadElement}">${data}</script>\n`,
    shell.slice(end),
  ].join("");
}

/** Like `writeAtomically`, but it also makes the folder. */
export function writeFileWhole(path: string, content: string | Uint8Array): void {
  mkdirSync(dirname(path), { recursive: true });
  writeAtomically(path, content);
}

/** The report of a run as HTML. Throws if the viewer is not built. */
export const reportPage = (input: StreamedReport): string => fillViewer(viewer(), input);

/** Writes the report of a run atomically. Throws if the viewer is not built. */
export function writeReport(path: string, input: StreamedReport): void {
  writeFileWhole(path, reportPage(input));
}

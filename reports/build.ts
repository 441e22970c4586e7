// Builds the HTML report of a run. The viewer (`viewer/`) is a complete page that is built ahead of time and has no
// data. A report is that page plus one script element with the run's data, the payload. The payload is encoded in
// base 64, so no value, key, error or log line can end the element and become markup.
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { writeAtomically } from "../common/index.js";
import { redacted } from "../history/index.js";
import { encodePayload, type StreamedReport } from "./encode-payload.js";
import { escapeHtml, markup } from "./html.js";
import { payloadElement } from "./payload.js";
import { nameOf, verdictNames } from "./verdict-labels.js";

export type { ReportInput, StreamedReport } from "./encode-payload.js";

/**
 * The paths of the built viewer, relative to this file. The first holds if this file runs from the built package, and
 * the second if it runs from the sources.
 */
const viewerPaths = ["../reports/viewer.html", "../dist/reports/viewer.html"];

/** The viewer's HTML, once it has been read. */
let viewerText: string | null = null;

function readViewer(): string {
  if (viewerText !== null) return viewerText;

  const paths = viewerPaths.map((path) => fileURLToPath(new URL(path, import.meta.url)));
  const found = paths.find((path) => existsSync(path));
  if (found === undefined)
    throw new Error(`the report's viewer is not built: no ${paths.join(" and no ")}. Run "npm run build:viewer".`);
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
export function fillViewer(viewerHtml: string, input: StreamedReport): string {
  const bodyEnd = viewerHtml.lastIndexOf("</body>");
  const title = /<title>[^<]*<\/title>/.exec(viewerHtml);
  if (bodyEnd === -1 || title === null) throw new Error("the report's viewer has no title or no end of its body");

  const data = Buffer.from(encodePayload(input)).toString("base64");
  const windowTitle = escapeHtml(`${headline(input)} · ${input.plan.name} · Minos`);
  const sentence = (text: string): string => redacted(text, { isOwnSentence: true });
  const heading = markup`<p><strong>${headline(input)}</strong>: ${sentence(input.verdict.summary)}</p>`;
  const noscript = markup`<noscript>${heading}<p>${sentence(input.rerun)}</p></noscript>`.text;

  return [
    viewerHtml.slice(0, title.index),
    `<title>${windowTitle}</title>`,
    viewerHtml.slice(title.index + title[0].length, bodyEnd),
    noscript,
    `\n<script type="application/octet-stream" id="${payloadElement}">${data}</script>\n`,
    viewerHtml.slice(bodyEnd),
  ].join("");
}

/** Like `writeAtomically`, but it also makes the folder. */
export function writeFileAtomically(path: string, content: string | Uint8Array): void {
  mkdirSync(dirname(path), { recursive: true });
  writeAtomically(path, content);
}

/** The report of a run as HTML. Throws if the viewer is not built. */
export const reportPage = (input: StreamedReport): string => fillViewer(readViewer(), input);

/** Writes the report of a run atomically. Throws if the viewer is not built. */
export function writeReport(path: string, input: StreamedReport): void {
  writeFileAtomically(path, reportPage(input));
}

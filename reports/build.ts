// Builds the HTML report of a run. The viewer (`viewer/`) is a complete page that is built ahead of time and has no
// data. A report is that page plus script elements with the run's data: the payload, the story and the logs. They are
// encoded in base 64, so no value, key, error or log line can end its element and become markup.
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { deflateRawSync } from "node:zlib";
import { writeAtomically } from "../common/index.js";
import { masked, redacted } from "../history/index.js";
import { decodeReport } from "./decode-report.js";
import { encodePayload, type StreamedReport } from "./encode-payload.js";
import { escapeHtml, markup } from "./html.js";
import { logTableOf } from "./logs/table.js";
import { dataElements } from "./payload.js";
import type { Story } from "./story/story.js";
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

const dataElement = (id: string, bytes: Uint8Array): string =>
  `\n<script type="application/octet-stream" id="${id}">${Buffer.from(bytes).toString("base64")}</script>`;

/** The script elements with the data of a report, and the story that is among them. */
function dataOf(input: StreamedReport): { readonly elements: string; readonly story: Story | null } {
  const payload = encodePayload(input);
  // Only a story needs the decoded operations, and most runs have none to tell.
  const { story, logs } =
    input.verdict.violations.length > 0
      ? decodeReport(input, payload)
      : { story: null, logs: logTableOf(input.logs ?? []) };

  const elements = [
    dataElement(dataElements.payload, payload),
    dataElement(dataElements.story, deflateRawSync(JSON.stringify(story))),
    dataElement(dataElements.logs, deflateRawSync(JSON.stringify(logs))),
  ];
  return { elements: elements.join(""), story };
}

/** Builds the report from the viewer's HTML. The result needs no network. */
export function fillViewer(viewerHtml: string, input: StreamedReport, { elements } = dataOf(input)): string {
  const bodyEnd = viewerHtml.lastIndexOf("</body>");
  const title = /<title>[^<]*<\/title>/.exec(viewerHtml);
  if (bodyEnd === -1 || title === null)
    throw new Error("the built viewer of the report lacks its <title> or its </body>; build it again");

  const windowTitle = escapeHtml(`${headline(input)} · ${input.plan.name} · Minos`);
  const sentence = (text: string): string => redacted(text, { isOwnSentence: true });
  const heading = markup`<p><strong>${headline(input)}</strong>: ${sentence(input.verdict.summary)}</p>`;
  const noscript = markup`<noscript>${heading}<p>${masked(input.rerun)}</p></noscript>`.text;

  return [
    viewerHtml.slice(0, title.index),
    `<title>${windowTitle}</title>`,
    viewerHtml.slice(title.index + title[0].length, bodyEnd),
    noscript,
    `${elements}\n`,
    viewerHtml.slice(bodyEnd),
  ].join("");
}

/** Like `writeAtomically`, but it also makes the folder. */
export function writeFileAtomically(path: string, content: string | Uint8Array): void {
  mkdirSync(dirname(path), { recursive: true });
  writeAtomically(path, content);
}

/** Writes the report of a run atomically, and returns the story of its violation. Throws if the viewer is not built. */
export function writeReport(path: string, input: StreamedReport): Story | null {
  const data = dataOf(input);
  writeFileAtomically(path, fillViewer(readViewer(), input, data));
  return data.story;
}

// Reads and changes the text in a finished report. A report keeps its data compressed (reports/build.ts), so a search of
// the file would miss a path in a node's log, or in the plan.
import { deflateRawSync, inflateRawSync } from "node:zlib";
import { SectionPacker, unpackSections } from "../../reports/encoding/pack-sections.js";
import { dataElements } from "../../reports/payload.js";

type Change = (text: string) => string;

const dataElement = /(<script type="application\/octet-stream" id="([\w-]+)">)([^<]*)/g;

/** The first section of a payload is JSON. The others are columns of numbers and of the operations' values. */
function changedPayload(payload: Buffer, change: Change): Uint8Array {
  const packer = new SectionPacker();
  for (const [index, section] of unpackSections(payload).entries())
    packer.add(index, index === 0 ? Buffer.from(change(Buffer.from(section).toString())) : section);
  return packer.join();
}

/** Applies a change to the page, and to the JSON in its data. The operations stay as they are. */
export function changedReport(html: string, change: Change): string {
  return change(html).replaceAll(dataElement, (_element, startTag: string, id: string, base64: string) => {
    const bytes = Buffer.from(base64, "base64");
    const changed =
      id === dataElements.payload
        ? changedPayload(bytes, change)
        : deflateRawSync(change(inflateRawSync(bytes).toString()));
    return startTag + Buffer.from(changed).toString("base64");
  });
}

/** The page with all of its data inflated, for a search. A page without data stays as it is. */
export function inflatedReport(html: string): string {
  return html.replaceAll(dataElement, (_element, startTag: string, id: string, base64: string) => {
    const bytes = Buffer.from(base64, "base64");
    const inflated = id === dataElements.payload ? Buffer.concat(unpackSections(bytes)) : inflateRawSync(bytes);
    return startTag + inflated.toString();
  });
}

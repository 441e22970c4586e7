// Reads the data back out of a report.
import { inflateRawSync } from "node:zlib";
import { unpackSections } from "../encoding/pack-sections.js";
import type { LogTable } from "../logs/entries.js";
import { dataElements, type Payload } from "../payload.js";
import type { Story } from "../story/story.js";
import { decodeRun, type Run } from "../viewer/src/run.js";

function bytesOf(html: string, id: string): Buffer {
  const [, data = ""] =
    new RegExp(`<script type="application/octet-stream" id="${id}">([^<]*)</script>`).exec(html) ?? [];
  return Buffer.from(data, "base64");
}

export function payloadOf(html: string) {
  const [json = new Uint8Array(), , ...sections] = unpackSections(bytesOf(html, dataElements.payload));
  const payload = JSON.parse(new TextDecoder().decode(json)) as Payload;
  const logs = JSON.parse(String(inflateRawSync(bytesOf(html, dataElements.logs)))) as LogTable;
  const story = JSON.parse(String(inflateRawSync(bytesOf(html, dataElements.story)))) as Story | null;
  return { payload, sections, logs, story };
}

/** The run as the page decodes it. */
export const runOf = (html: string): Run => decodeRun(unpackSections(bytesOf(html, dataElements.payload)));

// Reads the data back out of a report.
import { unpackSections } from "../encoding/pack-sections.js";
import type { Payload } from "../payload.js";

export function payloadOf(html: string): { readonly payload: Payload; readonly sections: readonly Uint8Array[] } {
  const [, data = ""] = /<script type="application\/octet-stream" id="minos-data">([^<]*)<\/script>/.exec(html) ?? [];
  const [json = new Uint8Array(), , ...sections] = unpackSections(Buffer.from(data, "base64"));
  return { payload: JSON.parse(new TextDecoder().decode(json)) as Payload, sections };
}

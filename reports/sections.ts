// Reads the sections that `pack-sections.ts` writes. Each is one deflated stream. The page imports
// this file: no Node, no DOM.
import { ByteReader } from "./bytes.js";

/** The sections, still deflated. Throws a RangeError when the data is not whole. */
export function readSections(data: Uint8Array): readonly { readonly length: number; readonly bytes: Uint8Array }[] {
  const reader = new ByteReader(data);
  const sections = Array.from({ length: reader.unsigned() }, () => ({
    length: reader.unsigned(),
    bytes: reader.bytes(reader.unsigned()),
  }));
  if (!reader.atEnd) throw new RangeError("the report's data goes on after its last section");
  return sections;
}

/** Returns an inflated section. Throws a RangeError unless it has the length that was written. */
export function ofLength(length: number, inflated: Uint8Array): Uint8Array {
  if (inflated.length !== length) throw new RangeError("a section of the report's data has another length");
  return inflated;
}

// Splits a report's payload into the sections that `pack-sections.ts` has joined. Node.js and the browser both run
// this file, and each inflates the sections by its own means.
import { ByteReader } from "./bytes.js";

export interface DeflatedSection {
  /** The length that the section has once it is inflated. */
  readonly length: number;
  readonly bytes: Uint8Array;
}

/** Returns the sections, still deflated. Throws a RangeError if the data is too short or too long. */
export function readSections(data: Uint8Array): readonly DeflatedSection[] {
  const reader = new ByteReader(data);
  const sections = Array.from({ length: reader.unsigned() }, () => ({
    length: reader.unsigned(),
    bytes: reader.bytes(reader.unsigned()),
  }));
  if (!reader.atEnd) throw new RangeError("the report's data is damaged: there are extra bytes after its last section");
  return sections;
}

/** Returns an inflated section. Throws a RangeError unless it has the length that was written. */
export function checkLength(length: number, inflated: Uint8Array): Uint8Array {
  if (inflated.length !== length)
    throw new RangeError("a section of the report's data is longer or shorter than its header says");
  return inflated;
}

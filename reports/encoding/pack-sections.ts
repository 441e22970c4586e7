// Compresses the sections of a report's payload. A section is a string of bytes, such as one column of operations, and
// becomes one deflate stream. Sections are deflated chunk by chunk as they grow, so a long history needs little memory.
//
// The result is the number of sections, and then for each its inflated length, its deflated length and its stream.
import { constants, deflateRawSync, inflateRawSync } from "node:zlib";
import { ByteWriter } from "./bytes.js";
import { checkLength, readSections } from "./sections.js";

/**
 * How many bytes are deflated at a time. A history may be packed while its run is under way, and deflating blocks the
 * event loop on which the run's clients work. So the chunks are small.
 */
const chunkBytes = 1 << 17;

/** The empty final block, which ends a deflate stream. */
const lastBlock = deflateRawSync("");

/**
 * Deflates a chunk twice and keeps the smaller result: in noisy data, references to earlier bytes cost more than they
 * save, and Huffman coding alone is better. A chunk ends with a flush, so that the next one can continue its stream.
 */
function deflateChunk(raw: Uint8Array): Uint8Array {
  const deflate = (strategy: number) =>
    deflateRawSync(raw, { level: 5, strategy, finishFlush: constants.Z_SYNC_FLUSH });
  const standard = deflate(constants.Z_DEFAULT_STRATEGY);
  const huffmanOnly = deflate(constants.Z_HUFFMAN_ONLY);
  return huffmanOnly.length < standard.length ? huffmanOnly : standard;
}

export class SectionPacker {
  /** For each section, its length before deflating, and its deflated chunks. */
  readonly #sections: { length: number; readonly chunks: Uint8Array[] }[] = [];

  /** Appends bytes to the section with this index. */
  add(index: number, raw: Uint8Array): void {
    this.#sections[index] ??= { length: 0, chunks: [] };
    const section = this.#sections[index];
    section.length += raw.length;
    for (let offset = 0; offset < raw.length; offset += chunkBytes)
      section.chunks.push(deflateChunk(raw.subarray(offset, offset + chunkBytes)));
  }

  /**
   * Moves the bytes of each writer into its section; the first writer belongs to `firstSection`.
   * Unless `isFinal` is set, a writer that holds fewer than `chunkBytes` keeps its bytes for a later call.
   */
  drain(writers: readonly ByteWriter[], firstSection: number, isFinal: boolean): void {
    for (const [index, writer] of writers.entries()) {
      if (!isFinal && writer.length < chunkBytes) continue;
      this.add(firstSection + index, writer.take());
      writer.clear();
    }
  }

  /** Joins all sections into the payload. Call `add` for each section first, even for an empty one. */
  join(): Uint8Array {
    const writer = new ByteWriter();
    writer.unsigned(this.#sections.length);
    for (const { length, chunks } of this.#sections) {
      const stream = Buffer.concat([...chunks, lastBlock]);
      writer.unsigned(length);
      writer.unsigned(stream.length);
      writer.bytes(stream);
    }
    return writer.take();
  }
}

/** Inflates the sections of a report's data in Node. The page uses `DecompressionStream`. */
export function unpackSections(data: Uint8Array): readonly Uint8Array[] {
  return readSections(data).map(({ length, bytes }) => checkLength(length, inflateRawSync(bytes)));
}

// Deflates sections chunk by chunk as they grow, so that a long history needs little memory. It
// also tries Huffman coding alone, because matches in noise cost more than they save.
import { constants, deflateRawSync, inflateRawSync } from "node:zlib";
import { ByteWriter } from "./bytes.js";
import { deflatedChunk, joinChunks, readChunks, storedChunk, type Chunk } from "./sections.js";

/** Bytes of a section that are deflated together. */
const chunkBytes = 1 << 20;

function smallest(raw: Uint8Array): Chunk {
  const tried = [constants.Z_DEFAULT_STRATEGY, constants.Z_HUFFMAN_ONLY].map((strategy) =>
    deflateRawSync(raw, { level: 9, strategy }),
  );
  const [least] = tried.toSorted((a, b) => a.length - b.length);
  return least === undefined || least.length >= raw.length
    ? { deflated: false, length: raw.length, bytes: raw.slice() }
    : { deflated: true, length: raw.length, bytes: least };
}

export class SectionPacker {
  readonly #sections: Chunk[][] = [];

  add(section: number, raw: Uint8Array): void {
    const chunks = (this.#sections[section] ??= []);
    for (let at = 0; at < raw.length; at += chunkBytes) chunks.push(smallest(raw.subarray(at, at + chunkBytes)));
  }

  /** Packs and clears the writers that hold a full chunk, or all. Sections count from `first`. */
  drain(writers: readonly ByteWriter[], first: number, all: boolean): void {
    for (const [place, writer] of writers.entries()) {
      if (!all && writer.length < chunkBytes) continue;
      this.add(first + place, writer.take());
      writer.clear();
    }
  }

  join(): Uint8Array {
    const writer = new ByteWriter();
    writer.unsigned(this.#sections.length);
    for (const chunks of Array.from(this.#sections, (section) => section ?? [])) {
      writer.unsigned(chunks.length);
      for (const { deflated, length, bytes } of chunks) {
        writer.byte(deflated ? deflatedChunk : storedChunk);
        writer.unsigned(length);
        writer.unsigned(bytes.length);
        writer.bytes(bytes);
      }
    }
    return writer.take();
  }
}

/** Inflates the sections of a report's data in Node. The page uses `read-page.ts`. */
export function unpackSections(data: Uint8Array): readonly Uint8Array[] {
  return readChunks(data).map((chunks) =>
    joinChunks(chunks.map((chunk) => ({ chunk, bytes: chunk.deflated ? inflateRawSync(chunk.bytes) : chunk.bytes }))),
  );
}

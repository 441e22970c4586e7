// Deflates sections chunk by chunk as they grow, so that a long history needs little memory. It
// also tries Huffman coding alone, because matches in noise cost more than they save.
import { constants, deflateRawSync, inflateRawSync } from "node:zlib";
import { ByteWriter } from "./bytes.js";
import { ofLength, readSections } from "./sections.js";

/** Bytes of a section that are deflated together. A run's clients wait meanwhile. */
const chunkBytes = 1 << 17;

/** The block that ends a stream. */
const lastBlock = deflateRawSync("");

/** A chunk ends with a flush, so that the next one can continue its stream. */
function smallest(raw: Uint8Array): Uint8Array {
  const by = (strategy: number) => deflateRawSync(raw, { level: 5, strategy, finishFlush: constants.Z_SYNC_FLUSH });
  const matched = by(constants.Z_DEFAULT_STRATEGY);
  const coded = by(constants.Z_HUFFMAN_ONLY);
  return coded.length < matched.length ? coded : matched;
}

export class SectionPacker {
  readonly #sections: { length: number; readonly chunks: Uint8Array[] }[] = [];

  add(section: number, raw: Uint8Array): void {
    const own = (this.#sections[section] ??= { length: 0, chunks: [] });
    own.length += raw.length;
    for (let at = 0; at < raw.length; at += chunkBytes) own.chunks.push(smallest(raw.subarray(at, at + chunkBytes)));
  }

  /** Packs and clears the writers that hold a full chunk, or all. Sections count from `first`. */
  drain(writers: readonly ByteWriter[], first: number, all: boolean): void {
    for (const [place, writer] of writers.entries()) {
      if (!all && writer.length < chunkBytes) continue;
      this.add(first + place, writer.take());
      writer.clear();
    }
  }

  /** Call `add` for each section first, even for an empty one. */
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
  return readSections(data).map(({ length, bytes }) => ofLength(length, inflateRawSync(bytes)));
}

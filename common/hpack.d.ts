// The part of the library hpack.js that Minos uses. The library brings no types.
declare module "hpack.js" {
  interface Decompressor {
    write(block: Buffer): void;
    /** Decodes all that was written. Throws if it is malformed. */
    execute(): void;
    read(): { readonly name: string; readonly value: string } | null;
  }

  interface Compressor {
    write(fields: readonly { name: string; value: string; neverIndex: boolean; huffman: boolean }[]): void;
    read(): Buffer;
  }

  interface Encoder {
    encodeBits(bits: number, count: number): void;
    /** Fills the rest of the present byte, and further ones if the number needs them. */
    encodeInt(number: number): void;
    encodeStr(text: Buffer, isHuffman: boolean): void;
    render(): Buffer[];
  }

  const hpack: {
    readonly compressor: { create(options: { table: { maxSize: number } }): Compressor };
    readonly decompressor: { create(options: { table: { maxSize: number } }): Decompressor };
    readonly encoder: { create(): Encoder };
  };
  export default hpack;
}

import type { AppendSink } from "../sink.js";

/** Keeps the text in memory. */
export class MemorySink implements AppendSink {
  readonly #chunks: string[] = [];
  bytesWritten = 0;
  append(text: string): void {
    this.#chunks.push(text);
    this.bytesWritten += Buffer.byteLength(text);
  }
  close(): void {}
  text(): string {
    return this.#chunks.join("");
  }
}

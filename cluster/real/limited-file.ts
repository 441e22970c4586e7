// A file that grows while a node runs. Neither a full disk nor a node in a loop may end the run.
import { appendFileSync, closeSync, openSync } from "node:fs";
import { messageOf } from "../../common/index.js";

export class LimitedFile {
  /** How much has been appended. */
  bytes = 0;
  #file: number | null = null;
  #isClosed = false;

  /** `trouble` is called once if the file cannot be written or is full. Nothing is written after that. */
  constructor(
    readonly path: string,
    private readonly trouble: (reason: string) => void,
    private readonly maxBytes = 256 * 2 ** 20,
  ) {}

  /** The first call creates the file. Returns whether the bytes were written. */
  append(bytes: Buffer): boolean {
    if (this.#isClosed) return false;
    try {
      if (this.bytes >= this.maxBytes) throw new Error(`it has reached ${this.maxBytes / 2 ** 20} MiB`);
      this.#file ??= openSync(this.path, "a");
      appendFileSync(this.#file, bytes);
      this.bytes += bytes.length;
    } catch (error) {
      this.close();
      this.trouble(messageOf(error));
    }
    return !this.#isClosed;
  }

  close(): void {
    if (this.#file !== null && !this.#isClosed) closeSync(this.#file);
    this.#isClosed = true;
  }
}

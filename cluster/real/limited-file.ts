// An append-only file with a size limit, for data that Minos records while a node runs. Such data is not worth ending a
// run for, so a full disk or a node that produces endless output only stops the recording.
import { appendFileSync, closeSync, openSync } from "node:fs";
import { messageOf } from "../../common/index.js";

/** The most that Minos keeps of the log of a node or a service. */
export const maxLogBytes = 256 * 2 ** 20;

export class LimitedFile {
  /** The number of bytes that have been appended. */
  bytes = 0;
  #file: number | null = null;
  #isClosed = false;

  /** `onProblem` is called once if the file cannot be written or is full. Nothing is written after that. */
  constructor(
    readonly path: string,
    private readonly onProblem: (reason: string) => void,
    private readonly maxBytes = maxLogBytes,
  ) {}

  /** The first call creates the file. Returns whether the bytes were written. */
  append(bytes: Buffer): boolean {
    if (this.#isClosed) return false;

    try {
      if (this.bytes >= this.maxBytes)
        throw new Error(`the file has reached its limit of ${this.maxBytes / 2 ** 20} MiB`);
      this.#file ??= openSync(this.path, "a");
      appendFileSync(this.#file, bytes);
      this.bytes += bytes.length;
    } catch (error) {
      this.close();
      this.onProblem(messageOf(error));
    }
    return !this.#isClosed;
  }

  close(): void {
    if (this.#file !== null && !this.#isClosed) closeSync(this.#file);
    this.#isClosed = true;
  }
}

// The standard output of a command. A reader may close the pipe early, as in `minos logs | head`, which is no error.
// Any other failure to write is remembered, so that the command does not exit with success after losing its result.
import type { Writable } from "node:stream";

export class Output {
  readonly #write: (text: string, done?: () => void) => boolean;
  readonly #stream: Writable;
  /** The first write error other than a closed pipe. */
  failure: Error | null = null;
  #isPipeClosed = false;

  constructor(stream: Writable = process.stdout) {
    this.#stream = stream;
    // Keep the original method, because process.ts later redirects `process.stdout.write` to standard error.
    this.#write = stream.write.bind(stream);
    stream.on("error", (error: NodeJS.ErrnoException) => {
      if (error.code === "EPIPE") this.#isPipeClosed = true;
      else this.failure ??= error;
    });
  }

  write(text: string): void {
    if (!this.#isPipeClosed && this.failure === null) this.#write(text);
  }

  /** Waits for a slow reader. Returns false if nothing more can be written. */
  async drained(): Promise<boolean> {
    if (this.#stream.writableNeedDrain) await this.flushed();
    return !this.#isPipeClosed && this.failure === null;
  }

  /** Resolves when everything that was written has left this process, or never will. */
  async flushed(): Promise<void> {
    // The callback of an empty write comes after all earlier writes. A stream emits its error only after that callback,
    // so this waits one more turn of the event loop, by which `failure` is set.
    await new Promise<void>((done) => this.#write("", () => setImmediate(done)));
  }
}

// A container's output, written to a file while it comes.
import { closeSync, openSync, writeSync } from "node:fs";
import { setTimeout as elapse } from "node:timers/promises";
import { Writable, type Readable } from "node:stream";
import type Docker from "dockerode";
import { messageOf, readTail } from "../cluster/index.js";

const maxFileBytes = 256 * 1024 * 1024;
/** How long to wait for the last lines after a container has ended. */
const lastLinesMs = 500;

export class ContainerLog {
  #file: number | null;
  #bytes = 0;
  /** Resolves when the attached stream has ended. */
  #open: Promise<void> = Promise.resolve();
  #stream: Readable | null = null;

  constructor(
    readonly path: string,
    /** Called once if the file cannot be written or is full. */
    private readonly trouble: (detail: string) => void,
  ) {
    this.#file = openSync(path, "a");
  }

  /**
   * Reads the engine's stream of stdout and stderr, interleaved as they came. One stream at a time.
   */
  attach(docker: Docker, stream: Readable): void {
    const output = new Writable({
      write: (chunk: Buffer, _encoding, done) => {
        this.#write(chunk);
        done();
      },
    });
    docker.modem.demuxStream(stream, output, output);
    this.#stream = stream;
    stream.on("error", () => undefined);
    this.#open = new Promise((resolve) => stream.once("close", () => resolve()));
  }

  /** The last lines; waits a moment for those that are still under way. */
  async tail(): Promise<readonly string[]> {
    await Promise.race([this.#open, elapse(lastLinesMs, undefined, { ref: false })]);
    return readTail(this.path);
  }

  /** Adds a line from Minos to the log. */
  note(line: string): void {
    this.#write(Buffer.from(`${line}\n`));
  }

  close(): void {
    this.#stream?.destroy();
    if (this.#file !== null) closeSync(this.#file);
    this.#file = null;
  }

  #write(chunk: Buffer): void {
    if (this.#file === null) return;
    this.#bytes += chunk.length;
    try {
      if (this.#bytes > maxFileBytes) throw new Error(`it is larger than ${maxFileBytes} bytes`);
      writeSync(this.#file, chunk);
    } catch (error) {
      closeSync(this.#file);
      this.#file = null;
      this.trouble(`a log is cut short: ${messageOf(error)}`);
    }
  }
}

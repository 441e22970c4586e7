// Where the recorder's lines go. When `append` returns, the operating system has the bytes, so they
// outlive a killed runner.
import { createHash } from "node:crypto";
import { closeSync, constants, openSync, writeSync } from "node:fs";
import { messageOf } from "../common/index.js";

/** Thrown by a sink. The run must end, and never continue unrecorded. */
export class SinkError extends Error {
  constructor(
    readonly reason: "disk-full" | "limit-reached" | "write-failed" | "closed",
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
    this.name = "SinkError";
  }
}

export interface AppendSink {
  /** Appends whole lines, synchronously. Throws SinkError. */
  append(text: string): void;
  /** Safe to call twice. */
  close(): void;
}

export interface FileSinkOptions {
  /** The size limit of the file. Reaching it ends the run with an error. Default 16 GiB. */
  readonly maxBytes?: number;
  /** How bytes are written; tests put a full disk here. */
  readonly write?: (descriptor: number, bytes: Uint8Array, offset: number) => number;
}

/** A new file (an existing one is an error), written with writeSync. */
export class FileSink implements AppendSink {
  readonly #descriptor: number;
  readonly #maxBytes: number;
  readonly #write: Required<FileSinkOptions>["write"];
  readonly #hash = createHash("sha256");
  /** What was written and is not hashed yet. Each call of the hash costs as much as 2 KB. */
  #unhashed: Buffer[] = [];
  #open = true;
  #failed: SinkError | null = null;
  bytesWritten = 0;

  constructor(
    readonly path: string,
    options: FileSinkOptions = {},
  ) {
    this.#maxBytes = options.maxBytes ?? 16 * 1024 ** 3;
    this.#write = options.write ?? ((descriptor, bytes, offset) => writeSync(descriptor, bytes, offset));
    const flags = constants.O_WRONLY | constants.O_CREAT | constants.O_EXCL | constants.O_APPEND;
    try {
      this.#descriptor = openSync(path, flags, 0o644);
    } catch (error) {
      throw sinkErrorOf(error, path, 0);
    }
  }

  append(text: string): void {
    // A failure leaves a torn last line. More lines after it would look like corruption.
    if (this.#failed !== null) throw this.#failed;
    if (!this.#open) throw new SinkError("closed", `${this.path} is closed; nothing more can be recorded`);
    const bytes = Buffer.from(text, "utf8");
    if (this.bytesWritten + bytes.length > this.#maxBytes) {
      const message = `${this.path} would grow beyond its limit of ${this.#maxBytes} bytes`;
      throw (this.#failed = new SinkError("limit-reached", message));
    }
    let offset = 0;
    try {
      // A write may be short (a nearly full disk); each turn writes at least one byte or throws.
      while (offset < bytes.length) {
        const written = this.#write(this.#descriptor, bytes, offset);
        if (written <= 0) throw new Error("the operating system wrote nothing");
        offset += written;
        this.bytesWritten += written;
      }
    } catch (error) {
      this.#failed = sinkErrorOf(error, this.path, this.bytesWritten);
      throw this.#failed;
    }
    if (this.#unhashed.push(bytes) >= 64 || bytes.length > 4096) this.#hashWritten();
  }

  /** After a failure, the file may end in a torn line. */
  get hasFailed(): boolean {
    return this.#failed !== null;
  }

  /** The SHA-256 of all that was appended, in hexadecimal. */
  sha256(): string {
    this.#hashWritten();
    return this.#hash.copy().digest("hex");
  }

  #hashWritten(): void {
    this.#hash.update(Buffer.concat(this.#unhashed));
    this.#unhashed = [];
  }

  close(): void {
    if (!this.#open) return;
    this.#open = false;
    closeSync(this.#descriptor);
  }
}

function sinkErrorOf(error: unknown, path: string, bytesWritten: number): SinkError {
  const code = error instanceof Error && "code" in error ? error.code : null;
  const reason = code === "ENOSPC" || code === "EDQUOT" ? "disk-full" : "write-failed";
  const why = reason === "disk-full" ? "the disk is full" : messageOf(error);
  return new SinkError(reason, `cannot write ${path} after ${bytesWritten} bytes: ${why}`, { cause: error });
}

// A *sink* is where the recorder's lines go. When `append` returns, the operating system has the bytes, so they
// outlive a killed Minos process. The sink also hashes what it writes, so that a run can notice if its file was
// changed.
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
  /** Replaces `writeSync`, so that a test can simulate a full disk. */
  readonly write?: (descriptor: number, bytes: Uint8Array, offset: number) => number;
}

/**
 * How many small appends are collected and then hashed together. Each call of `hash.update` has a fixed cost, as high
 * as that of hashing about 2 KB, so hashing each line alone would be slow.
 */
const maxUnhashedAppends = 64;
/** An append of more bytes than this is hashed at once. */
const maxUnhashedBytes = 4096;

/** Writes to a new file. A file that exists already is an error. */
export class FileSink implements AppendSink {
  readonly #descriptor: number;
  readonly #maxBytes: number;
  readonly #write: Required<FileSinkOptions>["write"];
  readonly #hash = createHash("sha256");
  /** The appends that were written and are not hashed yet. */
  #unhashed: Buffer[] = [];
  #isOpen = true;
  #failure: SinkError | null = null;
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
    // A failed write may leave half a line. More lines after it would look like corruption, so all later appends fail.
    if (this.#failure !== null) throw this.#failure;
    if (!this.#isOpen) throw new SinkError("closed", `${this.path} is closed; nothing more can be recorded`);

    const bytes = Buffer.from(text, "utf8");
    if (this.bytesWritten + bytes.length > this.#maxBytes) {
      const message = `${this.path} would grow beyond its limit of ${this.#maxBytes} bytes`;
      this.#failure = new SinkError("limit-reached", message);
      throw this.#failure;
    }

    let offset = 0;
    try {
      // On a nearly full disk, a write may take only some of the bytes, so it is repeated for the rest.
      while (offset < bytes.length) {
        const written = this.#write(this.#descriptor, bytes, offset);
        if (written <= 0) throw new Error("a write to the history file stored no bytes");
        offset += written;
        this.bytesWritten += written;
      }
    } catch (error) {
      this.#failure = sinkErrorOf(error, this.path, this.bytesWritten);
      throw this.#failure;
    }

    this.#unhashed.push(bytes);
    if (this.#unhashed.length >= maxUnhashedAppends || bytes.length > maxUnhashedBytes) this.#hashWritten();
  }

  /** After a failure, the file may end in a torn line. */
  get hasFailed(): boolean {
    return this.#failure !== null;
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
    if (!this.#isOpen) return;
    this.#isOpen = false;
    closeSync(this.#descriptor);
  }
}

function sinkErrorOf(error: unknown, path: string, bytesWritten: number): SinkError {
  const code = error instanceof Error && "code" in error ? error.code : null;
  const reason = code === "ENOSPC" || code === "EDQUOT" ? "disk-full" : "write-failed";
  const why = reason === "disk-full" ? "the disk is full" : messageOf(error);
  return new SinkError(reason, `cannot write ${path} after ${bytesWritten} bytes: ${why}`, { cause: error });
}

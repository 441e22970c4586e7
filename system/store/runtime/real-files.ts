// The `Files` of a real node: one folder on a real disk. A file stays open from its first write until it is renamed or
// removed, so that a commit costs no `open`. The name "." stands for the folder itself.
import * as fs from "node:fs";
import { join } from "node:path";

import type { Files, SlowCall } from "../../../cluster/index.js";

export class RealFiles implements Files {
  /** The descriptors of the open files, by name. */
  readonly #open = new Map<string, number>();

  constructor(private readonly directory: string) {
    fs.mkdirSync(directory, { recursive: true });
  }

  list(): readonly string[] {
    return fs.readdirSync(this.directory);
  }

  read(name: string): Buffer {
    return fs.readFileSync(join(this.directory, name));
  }

  write(name: string, bytes: Uint8Array, position: number): number {
    return fs.writeSync(this.#descriptor(name), bytes, 0, bytes.length, position);
  }

  /**
   * Overwrites the beginning of a file that is only a hint. The caller never syncs it, so a power cut may undo this.
   */
  writeHint(name: string, bytes: Uint8Array): void {
    this.write(name, bytes, 0);
  }

  rename(from: string, to: string): void {
    this.#close(from);
    this.#close(to);
    fs.renameSync(join(this.directory, from), join(this.directory, to));
  }

  /** Runs a sync or an unlink, and blocks until it is done. */
  now({ call, name }: SlowCall): void {
    if (call === "unlink") fs.unlinkSync(this.#close(name));
    else (name === "." ? fs.fsyncSync : fs.fdatasyncSync)(this.#descriptor(name));
  }

  /** Runs a sync or an unlink in the background. */
  later({ call, name }: SlowCall, done: (error: Error | null) => void): void {
    if (call === "unlink") fs.unlink(this.#close(name), done);
    else (name === "." ? fs.fsync : fs.fdatasync)(this.#descriptor(name), done);
  }

  close(): void {
    for (const name of this.#open.keys()) this.#close(name);
  }

  /** Returns the file's descriptor. At the first use it opens the file, and creates it if it does not exist. */
  #descriptor(name: string): number {
    let file = this.#open.get(name);
    if (file === undefined) {
      file = fs.openSync(join(this.directory, name), name === "." ? "r" : fs.constants.O_RDWR | fs.constants.O_CREAT);
      this.#open.set(name, file);
    }
    return file;
  }

  /** Closes the file if it is open, and returns its path. */
  #close(name: string): string {
    const file = this.#open.get(name);
    if (file !== undefined) fs.closeSync(file);
    this.#open.delete(name);
    return join(this.directory, name);
  }
}

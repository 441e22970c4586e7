// Changes a node's wall clock through libfaketime, in processes and containers. The library reads
// an offset from a file whenever the node reads the clock, and Minos replaces that file.
//
// The monotonic clock and timers are unaffected, as when a real machine's time is set. The
// machine's own clock never changes.
import { access, chmod, constants, readFile, rename, rm, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { faketimeEnvironment, harmless } from "./faketime.js";
import type { ClockTrouble } from "../parts.js";

/** The interval between updates of a drifting clock. */
const driftStepMs = 50;

/** The name of the node's copy of the library. */
const libraryName = "libfaketime-of-minos.so";

export class NodeClock {
  readonly #path: string;
  #timer: NodeJS.Timeout | null = null;
  /** Writes are done one after the other, so that an older one never wins. */
  #written: Promise<void> = Promise.resolve();
  #waiting = 0;
  #hasLibrary = false;
  /** The offset that was asked for last. */
  offsetMs = 0;
  /** The directory is mounted `noexec`, so the node gets the installed library, with its flaws. */
  isAsInstalled = false;

  /** `library`: the installed one. `directory` gets its copy and the offset. */
  constructor(
    private readonly library: string,
    readonly directory: string,
  ) {
    this.#path = join(directory, "clock");
  }

  /** Adds the library to a node's environment. `directory`: as the node sees it. */
  environment(own: Readonly<Record<string, string>>, directory = this.directory): Readonly<Record<string, string>> {
    const after = (name: string, value: string): string => [own[name] ?? [], value].flat().join(":");
    // A space would end a path in LD_PRELOAD.
    const search = directory.includes(" ") ? { LD_LIBRARY_PATH: after("LD_LIBRARY_PATH", directory) } : null;
    const preloaded = after("LD_PRELOAD", search === null ? join(directory, libraryName) : libraryName);
    return { ...own, ...search, ...faketimeEnvironment(preloaded, join(directory, "clock")) };
  }

  /** Creates the library and the offset file, once. Call this before the node's start. */
  async prepare(): Promise<void> {
    if (this.#hasLibrary) return;
    const path = join(this.directory, libraryName);
    await writeFile(path, harmless(await readFile(this.library)));
    await chmod(path, 0o755);
    await access(path, constants.X_OK).catch(async () => {
      this.isAsInstalled = true;
      await rm(path);
      await symlink(this.library, path);
    });
    await this.#write(0);
    this.#hasLibrary = true;
  }

  async set(trouble: ClockTrouble | null): Promise<void> {
    this.stop();
    switch (trouble?.how) {
      case undefined:
        return this.#write(0);
      case "jump":
        return this.#write(trouble.offsetMs);
      case "drift": {
        const began = performance.now();
        this.#every(driftStepMs, () => (trouble.msPerS * (performance.now() - began)) / 1000);
        return;
      }
      case "strobe": {
        let ahead = true;
        this.#every(trouble.periodMs, () => {
          ahead = !ahead;
          return ahead ? trouble.offsetMs : 0;
        });
        return this.#write(trouble.offsetMs);
      }
    }
  }

  /** Removes the shared memory that the installed library leaves behind when a process is killed. */
  async forget(pid: number): Promise<void> {
    const names = this.isAsInstalled ? [`faketime_shm_${pid}`, `sem.faketime_sem_${pid}`] : [];
    await Promise.all(names.map((name) => rm(join("/dev/shm", name), { force: true })));
  }

  stop(): void {
    if (this.#timer !== null) clearInterval(this.#timer);
    this.#timer = null;
  }

  #every(ms: number, offsetMs: () => number): void {
    this.#timer = setInterval(() => {
      // On a slow disk, skip steps; the next one catches up. A failed write shows when the fault is
      // confirmed.
      if (this.#waiting === 0) void this.#write(offsetMs()).catch(() => undefined);
    }, ms).unref();
  }

  #write(offsetMs: number): Promise<void> {
    this.#waiting += 1;
    this.offsetMs = offsetMs;
    const text = `${offsetMs < 0 ? "-" : "+"}${(Math.abs(offsetMs) / 1000).toFixed(6)}\n`;
    const replace = async (): Promise<void> => {
      try {
        await writeFile(`${this.#path}.new`, text);
        // A node in a container is another user's process.
        await chmod(`${this.#path}.new`, 0o644);
        await rename(`${this.#path}.new`, this.#path);
      } finally {
        this.#waiting -= 1;
      }
    };
    const written = this.#written.then(replace);
    this.#written = written.catch(() => undefined);
    return written;
  }
}

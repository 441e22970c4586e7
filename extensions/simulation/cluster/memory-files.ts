// The file system of a simulated node: one folder in memory, with a page cache.
//
// Each file exists twice: in the cache, which reads see, and on the disk, which survives a power cut. A sync copies the
// changed ranges from the cache to the disk. Names work alike: a new, renamed or removed name is durable only after a
// sync of the folder. At a power cut, each unsynced sector and name may or may not survive.
import type { Files, SlowCall } from "../../../cluster/index.js";

/**
 * The unit in which a power cut keeps or loses data. It is far smaller than a real sector, so that even a small write
 * can survive in part.
 */
const sectorBytes = 64;

/** Bytes that grow like a file. */
class Content {
  #buffer = Buffer.alloc(0);
  size = 0;

  slice(from = 0, to = this.size): Buffer {
    return this.#buffer.subarray(from, to);
  }

  put(bytes: Uint8Array, position: number): void {
    const end = position + bytes.length;
    if (end > this.#buffer.length) this.#buffer = Buffer.concat([this.slice()], Math.max(end, 2 * this.size));
    this.#buffer.set(bytes, position);
    this.size = Math.max(this.size, end);
  }
}

interface File {
  cache: Content;
  disk: Content;
  /** The ranges of bytes that were written since their last sync. */
  dirty: (readonly [from: number, to: number])[];
}

/**
 * A folder in memory. This class has no clock, so it lacks `Files.later`. The simulation builds that method on `begin`,
 * and decides when each call ends and whether it succeeds.
 */
export class MemoryFiles implements Omit<Files, "later"> {
  /** The files by name, as the node sees them. */
  #names = new Map<string, File>();
  /** The files by name, as they are on the disk. */
  #durableNames = new Map<string, File>();
  // Syncs of the folder are numbered, because they may end out of order, and an older one must not undo a newer one.
  #folderSyncsBegun = 0;
  #newestCompletedFolderSync = 0;

  list(): readonly string[] {
    return [...this.#names.keys()].sort();
  }

  read(name: string): Buffer {
    return Buffer.from(this.#file(name).cache.slice());
  }

  write(name: string, bytes: Uint8Array, position: number): number {
    const file = this.#openOrCreate(name);
    file.cache.put(bytes, position);
    file.dirty.push([position, position + bytes.length]);
    return bytes.length;
  }

  writeHint(name: string, bytes: Uint8Array): void {
    // The range is not marked as dirty, so neither a sync nor a power cut ever copies it to the disk.
    this.#openOrCreate(name).cache.put(bytes, 0);
  }

  /** Replaces a whole file without the node's knowledge, in the cache and on the disk. Null removes the file. */
  overwrite(name: string, bytes: Uint8Array | null): void {
    if (bytes === null) {
      this.#names.delete(name);
      this.#durableNames.delete(name);
      return;
    }

    if (!this.#names.has(name)) this.#durableNames.set(name, this.#openOrCreate(name));
    const file = Object.assign(this.#file(name), { cache: new Content(), disk: new Content(), dirty: [] });
    file.cache.put(bytes, 0);
    file.disk.put(bytes, 0);
  }

  rename(from: string, to: string): void {
    this.#names.set(to, this.#file(from));
    this.#names.delete(from);
  }

  now(call: SlowCall): void {
    const finish = this.begin(call);
    finish(true);
  }

  close(): void {}

  /** Whether the file is longer in the cache than on the disk, so that its next sync must also store a new size. */
  hasGrown(name: string): boolean {
    const { cache, disk } = this.#file(name);
    return cache.size > disk.size;
  }

  /**
   * Begins a slow call, and returns the function that ends it. A sync covers only what was written before it began.
   * If a sync fails, its bytes no longer count as dirty, as on Linux, so no later sync stores them.
   */
  begin({ call, name }: SlowCall): (succeeds: boolean) => void {
    // The name "." stands for the folder, whose sync makes the current names durable.
    if (name === ".") {
      const names = new Map(this.#names);
      const number = ++this.#folderSyncsBegun;
      return (succeeds) => {
        if (succeeds && number > this.#newestCompletedFolderSync) {
          this.#durableNames = names;
          this.#newestCompletedFolderSync = number;
        }
      };
    }

    const file = this.#file(name);
    if (call === "unlink") {
      return (succeeds) => {
        if (succeeds) this.#names.delete(name);
      };
    }

    const covered = [...file.dirty];
    return (succeeds) => {
      file.dirty = file.dirty.filter((range) => !covered.includes(range));
      if (succeeds) for (const [from, to] of covered) file.disk.put(file.cache.slice(from, to), from);
    };
  }

  /** Cuts the power. `survives` is asked once for each unsynced name, and then once for each unsynced sector. */
  cutPower(survives: () => boolean): void {
    for (const name of new Set([...this.#names.keys(), ...this.#durableNames.keys()])) {
      const file = this.#names.get(name);
      if (file === this.#durableNames.get(name) || !survives()) continue;
      if (file === undefined) this.#durableNames.delete(name);
      else this.#durableNames.set(name, file);
    }
    this.#names = new Map(this.#durableNames);

    for (const file of this.#names.values()) {
      for (const [from, to] of file.dirty) {
        let start = from;
        while (start < to) {
          const end = Math.min(to, start - (start % sectorBytes) + sectorBytes);
          if (survives()) file.disk.put(file.cache.slice(start, end), start);
          start = end;
        }
      }
      file.dirty = [];
      file.cache = new Content();
      file.cache.put(file.disk.slice(), 0);
    }
  }

  #openOrCreate(name: string): File {
    const file = this.#names.get(name) ?? { cache: new Content(), disk: new Content(), dirty: [] };
    this.#names.set(name, file);
    return file;
  }

  #file(name: string): File {
    const file = this.#names.get(name);
    if (file === undefined) throw new Error(`there is no file ${name}`);
    return file;
  }
}

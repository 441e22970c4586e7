// A folder in memory with a page cache. Only what a sync has covered is sure to survive a power cut.
import type { Files, SlowCall } from "./deterministic.js";

/** Far below a real sector, so that short batches tear too. */
const sectorBytes = 64;

/** Bytes that grow like a file. */
class Content {
  #room = Buffer.alloc(0);
  size = 0;

  slice(from = 0, to = this.size): Buffer {
    return this.#room.subarray(from, to);
  }

  put(bytes: Uint8Array, position: number): void {
    const end = position + bytes.length;
    if (end > this.#room.length) this.#room = Buffer.concat([this.slice()], Math.max(end, 2 * this.size));
    this.#room.set(bytes, position);
    this.size = Math.max(this.size, end);
  }
}

interface File {
  cache: Content;
  disk: Content;
  dirty: (readonly [from: number, to: number])[];
}

/** It has no time. Its owner adds `later`, and so decides when and how a slow call ends. */
export class MemoryFiles implements Omit<Files, "later"> {
  #names = new Map<string, File>();
  #durableNames = new Map<string, File>();
  #folderSyncsBegun = 0;
  #lastFolderSync = 0;

  list(): readonly string[] {
    return [...this.#names.keys()].sort();
  }

  read(name: string): Buffer {
    return Buffer.from(this.#file(name).cache.slice());
  }

  write(name: string, bytes: Uint8Array, position: number): number {
    const file = this.#opened(name);
    file.cache.put(bytes, position);
    file.dirty.push([position, position + bytes.length]);
    return bytes.length;
  }

  writeHint(name: string, bytes: Uint8Array): void {
    this.#opened(name).cache.put(bytes, 0);
  }

  /** Replaces the whole file behind the back of its owner, in the cache and on the disk. Null removes it. */
  overwrite(name: string, bytes: Uint8Array | null): void {
    if (bytes === null) return [this.#names, this.#durableNames].forEach((names) => names.delete(name));
    if (!this.#names.has(name)) this.#durableNames.set(name, this.#opened(name));
    const file = Object.assign(this.#file(name), { cache: new Content(), disk: new Content(), dirty: [] });
    for (const content of [file.cache, file.disk]) content.put(bytes, 0);
  }

  rename(from: string, to: string): void {
    this.#names.set(to, this.#file(from));
    this.#names.delete(from);
  }

  now(call: SlowCall): void {
    this.begin(call)(true);
  }

  close(): void {}

  /** Its next sync must also store a new size. */
  hasGrown(name: string): boolean {
    const { cache, disk } = this.#file(name);
    return cache.size > disk.size;
  }

  /**
   * Returns the function that ends the call. A sync covers only what came before it began.
   * If it fails, the cache takes those bytes for written, as Linux does. No later sync stores them.
   */
  begin({ call, name }: SlowCall): (succeeds: boolean) => void {
    if (name === ".") {
      const names = new Map(this.#names);
      const number = ++this.#folderSyncsBegun;
      return (succeeds) => {
        if (succeeds && number > this.#lastFolderSync) {
          this.#durableNames = names;
          this.#lastFolderSync = number;
        }
      };
    }
    const file = this.#file(name);
    if (call === "unlink") return (succeeds) => void (succeeds && this.#names.delete(name));
    const covered = [...file.dirty];
    return (succeeds) => {
      file.dirty = file.dirty.filter((range) => !covered.includes(range));
      if (succeeds) for (const [from, to] of covered) file.disk.put(file.cache.slice(from, to), from);
    };
  }

  /** `survives` decides for each changed name and each sector that is not synced. */
  cutPower(survives: () => boolean): void {
    for (const name of new Set([...this.#names.keys(), ...this.#durableNames.keys()])) {
      const file = this.#names.get(name);
      if (file === this.#durableNames.get(name) || !survives()) continue;
      if (file === undefined) this.#durableNames.delete(name);
      else this.#durableNames.set(name, file);
    }
    this.#names = new Map(this.#durableNames);
    for (const file of this.#names.values()) {
      for (const [from, to] of file.dirty)
        for (let at = from, end = from; at < to; at = end) {
          end = Math.min(to, at - (at % sectorBytes) + sectorBytes);
          if (survives()) file.disk.put(file.cache.slice(at, end), at);
        }
      file.dirty = [];
      file.cache = new Content();
      file.cache.put(file.disk.slice(), 0);
    }
  }

  #opened(name: string): File {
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

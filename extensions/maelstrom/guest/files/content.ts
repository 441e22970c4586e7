// The bytes of one simulated file. A file has two versions: the current one, which reads see, and that of its last
// sync, which a power cut leaves. Most files only grow between syncs, so the synced version is copied only when a write
// would change it.
const empty = Buffer.alloc(0);

export class Content {
  size = 0;
  /** When the file was last changed, on the virtual clock. */
  changedNs = 0;
  /** Begins with the current bytes, and has room to grow. */
  #buffer: Buffer = empty;
  #syncedSize = 0;
  /** The smallest size since the last sync. */
  #minSize = 0;
  /** A copy of the synced bytes. Null while the file still begins with them, so that appending copies nothing. */
  #synced: Buffer | null = null;

  /** The current bytes. They are not copied, so the next change to the file may alter them. */
  get bytes(): Buffer {
    return this.#buffer.subarray(0, this.size);
  }

  write(bytes: Uint8Array, position: number): void {
    if (bytes.length === 0) return;
    this.#keepSynced(position);
    if (position > this.size) this.resize(position);
    this.#reserve(position + bytes.length);
    this.#buffer.set(bytes, position);
    this.size = Math.max(this.size, position + bytes.length);
  }

  resize(size: number): void {
    this.#keepSynced(size);
    this.#reserve(size);
    if (size > this.size) this.#buffer.fill(0, this.size, size);
    this.size = size;
    this.#minSize = Math.min(this.#minSize, size);
  }

  sync(): void {
    this.#syncedSize = this.size;
    this.#minSize = this.size;
    this.#synced = null;
  }

  /**
   * Goes back to the last sync, as a power cut does. With `keepsTruncation`, the file also keeps its smallest size
   * since then: a truncation may have reached the file system's journal, while the data that was written afterwards has
   * not.
   */
  dropUnsynced(keepsTruncation: boolean): void {
    this.#buffer = this.#synced ?? this.#buffer;
    this.size = keepsTruncation ? this.#minSize : this.#syncedSize;
    this.sync();
  }

  /** Copies the synced bytes before a change from this position on would overwrite them. */
  #keepSynced(changedFrom: number): void {
    if (changedFrom < this.#syncedSize) this.#synced ??= Buffer.from(this.#buffer.subarray(0, this.#syncedSize));
  }

  #reserve(size: number): void {
    if (size > this.#buffer.length) this.#buffer = Buffer.concat([this.bytes], Math.max(size, 2 * this.size));
  }
}

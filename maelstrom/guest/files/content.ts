// The bytes of one file: what a read sees, and what a power cut leaves.
const empty = Buffer.alloc(0);

export class Content {
  size = 0;
  changedNs = 0;
  #room: Buffer = empty;
  #syncedSize = 0;
  /** The smallest size since the last sync. */
  #minSize = 0;
  /** A copy of the synced bytes. Null while the file still begins with them, so that appending copies nothing. */
  #synced: Buffer | null = null;

  /** A view, which the next change spoils. */
  get bytes(): Buffer {
    return this.#room.subarray(0, this.size);
  }

  write(bytes: Uint8Array, position: number): void {
    if (bytes.length === 0) return;
    this.#keepSynced(position);
    if (position > this.size) this.resize(position);
    this.#reserve(position + bytes.length);
    this.#room.set(bytes, position);
    this.size = Math.max(this.size, position + bytes.length);
  }

  resize(size: number): void {
    this.#keepSynced(size);
    this.#reserve(size);
    if (size > this.size) this.#room.fill(0, this.size, size);
    this.size = size;
    this.#minSize = Math.min(this.#minSize, size);
  }

  sync(): void {
    this.#syncedSize = this.#minSize = this.size;
    this.#synced = null;
  }

  /** A truncation may have reached the file system's journal, and what was written afterwards not. */
  dropUnsynced(keepsTruncation: boolean): void {
    this.#room = this.#synced ?? this.#room;
    this.size = keepsTruncation ? this.#minSize : this.#syncedSize;
    this.sync();
  }

  #keepSynced(changedFrom: number): void {
    if (changedFrom < this.#syncedSize) this.#synced ??= Buffer.from(this.#room.subarray(0, this.#syncedSize));
  }

  #reserve(size: number): void {
    if (size > this.#room.length) this.#room = Buffer.concat([this.bytes], Math.max(size, 2 * this.size));
  }
}

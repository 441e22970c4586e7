/** A page holds 2^pageBits integers. */
const pageBits = 12;
const pageLength = 1 << pageBits;

/** A growing list of 32-bit integers. It is stored in pages, so growing copies nothing and leaves no garbage. */
export class IntList {
  readonly #pages: Int32Array[] = [];
  length = 0;

  /** Adds `count` zeros, and returns the index of the first. */
  reserve(count: number): number {
    this.length += count;
    while (this.#pages.length * pageLength < this.length) this.#pages.push(new Int32Array(pageLength));
    return this.length - count;
  }

  push(value: number): void {
    this.set(this.reserve(1), value);
  }

  /** Returns 0 for an index beyond the end. */
  get(index: number): number {
    return this.#pages[index >> pageBits]?.[index & (pageLength - 1)] ?? 0;
  }

  set(index: number, value: number): void {
    const page = this.#pages[index >> pageBits];
    if (page !== undefined) page[index & (pageLength - 1)] = value;
  }
}

/** Numbers strings in the order of their first use, so that a column can store a small index in place of a string. */
export class Dictionary {
  readonly #indices = new Map<string, number>();

  /** Returns the index of `text`. A new text gets the next free index. */
  intern(text: string): number {
    let index = this.#indices.get(text);
    if (index === undefined) {
      index = this.#indices.size;
      this.#indices.set(text, index);
    }
    return index;
  }

  /** All strings, in the order of their indices. */
  get list(): readonly string[] {
    return [...this.#indices.keys()];
  }
}

// Remembers where each transaction stands in its file, so that an explanation can name it, as in "client 3 (line 12)".
import { withMoreCapacity } from "../../../history/index.js";

/**
 * Two numbers for each transaction, which become text only when a message needs them. The reader chooses what they are:
 * for example a line and a session, or an :index and a line.
 */
export class Places {
  #cells = new Float64Array(16);

  set(transaction: number, first: number, second = 0): void {
    while (2 * transaction >= this.#cells.length) this.#cells = withMoreCapacity(this.#cells);
    this.#cells[2 * transaction] = first;
    this.#cells[2 * transaction + 1] = second;
  }

  at(transaction: number): readonly [number, number] {
    return [this.#cells[2 * transaction] ?? 0, this.#cells[2 * transaction + 1] ?? 0];
  }
}

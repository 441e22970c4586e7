// Where each transaction stands in its file. Sentences name a transaction by that.
import { grown } from "../transactions/column.js";

/** Two numbers for each transaction, which become text only when a message needs them. */
export class Places {
  #cells = new Float64Array(16);

  set(transaction: number, first: number, second = 0): void {
    while (2 * transaction >= this.#cells.length) this.#cells = grown(this.#cells);
    this.#cells[2 * transaction] = first;
    this.#cells[2 * transaction + 1] = second;
  }

  at(transaction: number): readonly [number, number] {
    return [this.#cells[2 * transaction] ?? 0, this.#cells[2 * transaction + 1] ?? 0];
  }
}

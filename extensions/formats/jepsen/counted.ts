// A reader tells the user what it has left out of a file: how many lines of each kind, and where the first one is.
import type { LeftOut } from "../../../history/index.js";

/** Counts the lines that a reader leaves out for one reason. */
export class LeftOutCounter {
  #count = 0;
  /** The number of the first such line, or null if there is none yet. */
  first: number | null = null;

  /** `singular` and `plural` name what is left out, such as "line that records no operation". */
  constructor(
    readonly singular: string,
    readonly plural: string,
  ) {}

  add(line: number): void {
    this.#count += 1;
    this.first ??= line;
  }

  leftOut(): readonly LeftOut[] {
    if (this.#count === 0) return [];
    return [{ count: this.#count, why: this.#count === 1 ? this.singular : this.plural, line: this.first }];
  }
}

/** Counts the operations that the user has asked to leave out, with `--function NAME=ignored`. */
export const countIgnored = (): LeftOutCounter =>
  new LeftOutCounter("operation of an ignored function", "operations of ignored functions");

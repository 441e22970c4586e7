// The list behind move-to-front coding. A number that was used recently is likely to be used again, so the encoder
// stores its index in this list, which is small, and then moves it to the front. The decoder makes the same moves on
// a list of its own, and so finds the same number at that index.

/** Numbers in the order of their last use, the latest first. */
export class MoveToFrontList {
  readonly #numbers: number[] = [];

  constructor(private readonly capacity: number) {}

  get length(): number {
    return this.#numbers.length;
  }

  /** The index of a number, or -1 if the list does not hold it. */
  indexOf(number: number): number {
    return this.#numbers.indexOf(number);
  }

  /** The number at an index. Throws a RangeError if there is none, which means that the data is damaged. */
  at(index: number): number {
    const number = this.#numbers[index];
    if (number === undefined)
      throw new RangeError("the report's data is damaged: an index points past the end of a list");
    return number;
  }

  /** Puts a new number first. A full list drops its least recently used number. */
  add(number: number): void {
    if (this.#numbers.length < this.capacity) this.#numbers.push(number);
    else this.#numbers[this.capacity - 1] = number;
    this.moveToFront(this.#numbers.length - 1);
  }

  moveToFront(index: number): void {
    if (index === 0) return;
    const number = this.at(index);
    const numbers = this.#numbers;
    // `copyWithin` and `splice` are many times slower than this loop.
    for (let target = index; target > 0; target--) numbers[target] = numbers[target - 1] ?? 0;
    numbers[0] = number;
  }

  moveToBack(index: number): void {
    const number = this.at(index);
    const numbers = this.#numbers;
    for (let source = index + 1; source < numbers.length; source++) numbers[source - 1] = numbers[source] ?? 0;
    numbers[numbers.length - 1] = number;
  }
}

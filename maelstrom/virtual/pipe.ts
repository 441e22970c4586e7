// A pipe between Minos and a program. It takes a little time, or no two requests would ever overlap.
import type { EventQueue } from "../../cluster/simulation/index.js";

const delayNs = { min: 50_000, spread: 200_000 };

/** As with a real pipe, the reader gets all that was written before it woke up, in its order. */
export class Pipe {
  #waiting = "";

  constructor(
    private readonly queue: EventQueue,
    private readonly noise: () => number,
    private readonly read: (text: string) => void,
  ) {}

  get waitingBytes(): number {
    return this.#waiting.length;
  }

  write(text: string): void {
    if (this.#waiting === "") this.queue.after(delayNs.min + delayNs.spread * this.noise(), this.flush);
    this.#waiting += text;
  }

  /** Hands over at once what waits. */
  readonly flush = (): void => {
    const text = this.#waiting;
    this.#waiting = "";
    if (text !== "") this.read(text);
  };
}

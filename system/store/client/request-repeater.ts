// Sends copies of a request, for the faults that test whether the store applies a duplicate only once. It also counts
// the extra answers, which confirm that the fault took effect. The client's logic (`client-core.ts`) knows nothing of
// the copies, and ignores their answers.
import type { ClientReply, RequestRepeat } from "../../../cluster/index.js";

/**
 * The repeater keeps track of at most this many requests. Beyond that, it stops repeating the oldest and forgets it.
 */
const mostRequests = 64;

/** A request that is being repeated. */
interface Copied {
  /** Called for each copy that is sent, and for each answer after the first. */
  readonly report: (what: "sent" | "answered") => void;
  /** How often the request was sent, the original included. */
  sent: number;
  /** How many answers have come, to the original and to the copies. */
  answers: number;
  /** The interval that sends the copies, or null once it is stopped. */
  timer: NodeJS.Timeout | null;
  /** The number of copies still to send. */
  left: number;
  /** Whether the copies stop at the first answer. */
  readonly untilAnswered: boolean;
}

export class RequestRepeater {
  readonly #requests = new Map<number, Copied>();
  /** The repeated requests that belong to the operation which the client is running now. */
  #own: Copied[] = [];

  /** Begins to repeat the request `id`, which has just been sent for the first time. `again` sends one copy. */
  start(
    id: number,
    { copies, everyMs, untilAnswered }: RequestRepeat,
    again: () => void,
    report: Copied["report"],
  ): void {
    const request: Copied = { report, sent: 1, answers: 0, timer: null, left: copies, untilAnswered };
    request.timer = setInterval(() => {
      if (request.left === 0) return this.#stop(request);
      request.left -= 1;
      request.sent += 1;
      report("sent");
      again();
    }, everyMs);

    this.#requests.set(id, request);
    this.#own.push(request);
    const [oldest] = this.#requests;
    if (this.#requests.size > mostRequests && oldest !== undefined) {
      this.#stop(oldest[1]);
      this.#requests.delete(oldest[0]);
    }
  }

  /** Counts a result or a refusal of the request. */
  answered(id: number): void {
    const request = this.#requests.get(id);
    if (request === undefined) return;
    request.answers += 1;
    if (request.answers > 1) request.report("answered");
    if (request.untilAnswered) this.#stop(request);
  }

  /**
   * Called when the operation ends. Stops its copies if it failed, or if they were to last only until an answer.
   * Returns true if every request and copy of the operation has been answered. If not, one may still take effect.
   */
  ended(outcome: ClientReply["outcome"]): boolean {
    const own = this.#own;
    this.#own = [];
    for (const request of own) if (request.untilAnswered || outcome === "fail") this.#stop(request);
    return own.every(({ sent, answers }) => answers >= sent);
  }

  /** Forgets all requests, because the connection is gone: no copy can be sent, and no answer will come. */
  stop(): void {
    for (const request of this.#requests.values()) this.#stop(request);
    this.#requests.clear();
  }

  #stop(request: Copied): void {
    if (request.timer !== null) clearInterval(request.timer);
    request.timer = null;
  }
}

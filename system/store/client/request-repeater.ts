// Resends requests when a fault asks for it, and counts the extra answers. The core ignores them.
import type { ClientReply, RequestRepeat } from "../../../cluster/index.js";

/** The limit of tracked requests. Older ones are forgotten. */
const mostRequests = 64;

interface Copied {
  readonly report: (what: "sent" | "answered") => void;
  /** The request itself and its copies. */
  sent: number;
  answers: number;
  timer: NodeJS.Timeout | null;
  /** Copies still to send. */
  left: number;
  readonly untilAnswered: boolean;
}

export class RequestRepeater {
  readonly #requests = new Map<number, Copied>();
  /** The requests of the open operation. */
  #own: Copied[] = [];

  /** The request `id` has just been written for the first time; `again` writes it once more. */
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

  /** A result or a refusal of the request has come. */
  answered(id: number): void {
    const request = this.#requests.get(id);
    if (request === undefined) return;
    request.answers += 1;
    if (request.answers > 1) request.report("answered");
    if (request.untilAnswered) this.#stop(request);
  }

  /**
   * Ends the operation, and stops its copies if it failed.
   * Returns false if a copy is unanswered and may still take effect.
   */
  ended(outcome: ClientReply["outcome"]): boolean {
    const own = this.#own;
    this.#own = [];
    for (const request of own) if (request.untilAnswered || outcome === "fail") this.#stop(request);
    return own.every(({ sent, answers }) => answers >= sent);
  }

  /** The connection is gone: nothing can be sent again, and no answer comes. */
  stop(): void {
    for (const request of this.#requests.values()) this.#stop(request);
    this.#requests.clear();
  }

  #stop(request: Copied): void {
    if (request.timer !== null) clearInterval(request.timer);
    request.timer = null;
  }
}

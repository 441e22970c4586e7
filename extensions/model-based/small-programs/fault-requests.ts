// Lets the replays ask for their faults. The plan lists more trials than they need, and a trial takes place only if its family is
// the one that they wait for. So each fault is injected, confirmed and checked as in any run.
import type { HistoryEvent } from "../../../history/index.js";
import { stepsOf, type Trial } from "../../../nemesis/index.js";

interface Request {
  readonly family: string;
  readonly whileOn: () => Promise<unknown>;
  readonly end: (hasHit: boolean) => void;
}

export class FaultRequests {
  #next = Promise.withResolvers<Request | null>();
  #waiting: Request | null = null;
  /** The trial under way: how many of its faults have yet to take effect, and the calls that began with the first. */
  #trial: { unconfirmed: number; calls: Promise<unknown> | null } | null = null;
  #isClosed = false;

  /** Resolves to true when all faults of such a trial have taken effect and are over, and the system has served. */
  inject(family: string, whileOn: () => Promise<unknown>): Promise<boolean> {
    if (this.#isClosed) return Promise.resolve(false);

    return new Promise((end) => {
      this.#waiting = { family, whileOn, end };
      this.#next.resolve(this.#waiting);
    });
  }

  async takesTrial(trial: Trial): Promise<boolean> {
    // The checks after the latest trial were left out, so it does not count.
    if (this.#trial !== null) await this.#endRequest(false);

    const request = await this.#next.promise;
    if (request?.family !== trial.family) return false;

    this.#trial = { unconfirmed: stepsOf(trial).length, calls: null };
    return true;
  }

  see(event: HistoryEvent): void {
    if (event.type === "phase" && event.phase === "heal") this.close();
    if (event.type !== "fault" || event.stage !== "confirmed-on" || this.#trial === null) return;

    this.#trial.unconfirmed -= 1;
    this.#trial.calls ??= this.#waiting?.whileOn() ?? null;
  }

  afterTrial(): Promise<void> {
    return this.#endRequest(this.#trial?.unconfirmed === 0);
  }

  /** No further trial takes place. */
  close(): void {
    this.#isClosed = true;
    void this.#endRequest(false);
  }

  async #endRequest(hasHit: boolean): Promise<void> {
    const request = this.#waiting;
    const calls = this.#trial?.calls;
    this.#waiting = null;
    this.#trial = null;

    this.#next.resolve(null);
    if (!this.#isClosed) this.#next = Promise.withResolvers();
    else this.#next = { ...this.#next, promise: Promise.resolve(null) };

    await calls;
    request?.end(hasHit);
  }
}

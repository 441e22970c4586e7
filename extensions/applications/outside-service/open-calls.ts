// Measures how long each call to the outside service stays open, for the promise that jobs of one key never overlap
// (extensions/applications/schedule/overlaps.ts). Calls that are answered at once would never be open at the same time, so each answer is
// delayed a little, as that of a real provider is.
import { setTimeout as elapse } from "node:timers/promises";
import type { ReadCall } from "./ledger.js";
import type { ServiceRequest } from "./request.js";
import type { ClosedCall } from "../schedule/events.js";

const answerDelayMs = 20;

export class OpenCalls {
  /** Gets each call at its end. While this is null, no call is measured or delayed. */
  onClosed: ((call: ClosedCall) => void) | null = null;

  readonly #open = new Map<ServiceRequest, { readonly read: ReadCall; readonly arrivedMs: number }>();

  /** Passes the answer of a call on. A lookup is not measured, because a job may make it before it takes its lock. */
  async measure<Answer>(read: ReadCall, answer: Promise<Answer>): Promise<Answer> {
    if (this.onClosed === null || !read.route.hasEffects) return answer;

    this.#open.set(read.request, { read, arrivedMs: performance.now() });
    await answer;
    await elapse(answerDelayMs);

    // The end is reported before the answer leaves, so no call that follows the answer seems to overlap this one.
    this.close(read.request, { isAbandoned: false });
    return answer;
  }

  /** Reports the end of a call, unless it has already ended. */
  close(request: ServiceRequest, { isAbandoned }: { readonly isAbandoned: boolean }): void {
    const open = this.#open.get(request);
    if (open === undefined) return;

    this.#open.delete(request);
    const { caller, ids } = open.read.record;
    this.onClosed?.({
      caller,
      ids,
      open_ms: Math.floor(performance.now() - open.arrivedMs),
      is_abandoned: isAbandoned,
    });
  }
}

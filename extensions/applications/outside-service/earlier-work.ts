// Lets an application finish the work that it has from before the run, such as the unsent orders in a mounted folder.
//
// The calls for such work name no submitted id. Once the load has begun, nothing tells them from calls for the run's
// work that lack their id, and those keep a run from being valid (../effects/calls.ts). A call before the first submit,
// however, cannot be an effect of the run. So the load waits until the application has stopped calling:
//
//   calls       x  x x   x                   x   x  x
//   run      |-- boot --|------ quiet ------|-- load --
import { mayBeWork, type ServiceCall } from "../effects/events.js";
import { routeOf } from "../effects/routes.js";

/** An application that has made no call within this time after its boot is taken to have no earlier work. */
const firstCallWithinMs = 1_000;
/** One that has made calls gets longer for the next, because it may wait for a time-out or before a retry. */
const nextCallWithinMs = 3_000;
/** An application may never stop calling. */
const maxWaitMs = 30_000;
const pollEveryMs = 100;
const maxRoutes = 5;

export class EarlierWork {
  /** The first few routes on which calls were carried out. */
  readonly routes = new Set<string>();
  #callCount = 0;

  /** Call this with each call before the load. */
  see(call: ServiceCall): void {
    if (call.result === "lookup" || !mayBeWork(call)) return;

    this.#callCount += 1;
    if (call.result === "carried-out" && this.routes.size < maxRoutes) this.routes.add(routeOf(call));
  }

  /** Resolves when the calls have stopped, the wait has reached its limit, or the signal has aborted. */
  async untilDone(delay: (ms: number) => Promise<unknown>, signal: AbortSignal): Promise<void> {
    let quietMs = 0;
    for (let waitedMs = 0; waitedMs < maxWaitMs && !signal.aborted; waitedMs += pollEveryMs) {
      const countBefore = this.#callCount;
      await delay(pollEveryMs);

      quietMs = this.#callCount === countBefore ? quietMs + pollEveryMs : 0;
      if (quietMs >= (this.#callCount === 0 ? firstCallWithinMs : nextCallWithinMs)) return;
    }
  }
}

// Prolongs the load while writes keep failing, until the judge can tell a stuck system from a slow one.
//
// A group has settled as soon as it accepts one write (settling.ts), although the writes of one of its keys may all
// fail. If the load ended then, the judge would see a few errors that prove nothing, and the run would be valid. So the
// load goes on until such a key accepts a write, or has been tried for the recovery bound.
//
// A client may be stuck too, for example with a broken connection to one shard. So before the load ends with such a
// stall, all clients connect anew and try again.
import { WriteStalls, type Effect, type WorkloadSetup } from "../../checker/index.js";
import type { History, JsonValue } from "../../history/index.js";
import type { Plan } from "../prepare/plan.js";

export interface StallWatchOptions {
  readonly plan: Pick<Plan, "recovery_bound_ms" | "operation_timeout_ms">;
  /** The growing history. */
  readonly history: History;
  readonly groupOfKey: (key: JsonValue) => number;
  readonly setup: WorkloadSetup | undefined;
  readonly effectOf: ((name: string) => Effect | undefined) | undefined;
  readonly nowNs: () => number;
  /** Gives the load new clients. Null in a simulation, whose clients need no such test. */
  readonly reconnect: (() => void) | null;
}

/** The watch begins with this many of the latest events. Reading all of a long history would hold up the load. */
const earlierEvents = 20_000;
/** The load asks before each operation, so an answer is reused for this long. */
const answerLastsNs = 50e6;
/** A key whose next write has not ended this long after its time-out is taken to have been left by the workload. */
const nextTryWithinMs = 1_000;
/** The load is prolonged by at most this many recovery bounds. */
const maxBounds = 2;

/** Call this when the quiet phase begins. Returns the function that tells whether the load must go on. */
export function watchStalls(options: StallWatchOptions): () => boolean {
  const { plan, history, groupOfKey, setup, effectOf, nowNs, reconnect } = options;
  const boundMs = plan.recovery_bound_ms;
  const patienceMs = plan.operation_timeout_ms + nextTryWithinMs;
  const quietSinceNs = nowNs();
  const fromPosition = Math.max(0, history.events.length - earlierEvents);
  const reads = setup?.declared?.reads;
  const stalls = new WriteStalls({ history, groupOfKey, reads, effectOf, quietSinceNs, boundMs, fromPosition });

  let reconnectedNs: number | null = null;
  function isUndecided(timeNs: number): boolean {
    const longestMs = stalls
      .suspects()
      .reduce((maxMs, { beganNs, lastNs }) => Math.max(maxMs, (lastNs - Math.max(beganNs, quietSinceNs)) / 1e6), 0);
    if (reconnect !== null && reconnectedNs === null && longestMs >= boundMs / 2) {
      reconnectedNs = timeNs;
      reconnect();
    }

    const triesNewClients = reconnectedNs !== null && timeNs - reconnectedNs < nextTryWithinMs * 1e6;
    return triesNewClients || stalls.isUndecided(timeNs, patienceMs);
  }

  let askedNs = -Infinity;
  /** Since when some stall has been undecided without a break. Null if none is. */
  let undecidedSinceNs: number | null = null;
  return () => {
    const timeNs = nowNs();
    if (timeNs - askedNs >= answerLastsNs) {
      askedNs = timeNs;
      undecidedSinceNs = isUndecided(timeNs) ? (undecidedSinceNs ?? timeNs) : null;
    }
    return undecidedSinceNs !== null && timeNs - undecidedSinceNs < maxBounds * boundMs * 1e6;
  };
}

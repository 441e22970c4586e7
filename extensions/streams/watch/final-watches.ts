// The final reads of the workload `watch`. A missing event shows only when a later one arrives, so the run ends like
// this:
//
// - One more put goes through each node. If the node has lost a write, the put gets too low a revision. The put's event
//   also reveals whether a watcher has missed earlier events.
// - A new watcher on each node then replays the changes.
// - The watchers that are still open from the load catch up.
import type { ClientRequest } from "../../../cluster/index.js";
import { finalRead, retryAfterMs, type Generator, type WorkloadOptions } from "../../../workloads/index.js";
import type { Directory } from "./directory.js";
import { askEveryMs, eventsOf, type Watchers } from "./watchers.js";

/** The requests of one thread. Each `yield` sends a request, and gives whether it succeeded. */
type Steps = Iterator<ClientRequest, void, boolean> & Iterable<ClientRequest, void, boolean>;

/** Fetches the events of the thread's watcher, if it has one, until the watcher has the newest revision or ends. */
function* catchUp(thread: number, watchers: Watchers): Steps {
  const watcher = watchers.byThread.get(thread);
  if (watcher === undefined) return;

  watcher.answersLeft = Infinity;
  const { newest } = watcher.directory;
  while (watchers.byThread.has(thread) && watcher.nextRevision <= newest) yield eventsOf(watcher);
}

/**
 * Puts a new entry into each directory, and then opens watchers until one has replayed the changes without an error.
 */
function* replay(thread: number, watchers: Watchers, directories: readonly Directory[]): Steps {
  for (const directory of directories) {
    let isWritten = false;
    while (!isWritten) {
      const [put] = directory.putAndDelete();
      isWritten = yield put;
    }

    // A watcher that gets an error is removed from `byThread`. So the loop ends with the first that is still open.
    do {
      yield watchers.open(thread, directory, directory.oldestWithin("final"), Infinity);
      yield* catchUp(thread, watchers);
    } while (!watchers.byThread.has(thread));
  }
}

const maxAskEveryMs = 250;

interface ThreadState {
  readonly steps: Steps;
  /** Whether the last request succeeded. */
  isOk: boolean;
  /** The earliest time of the next request. */
  dueMs: number;
}

/**
 * Creates the generator of the final reads. It ends after `boundMs` at the latest, and skips the nodes in `without`.
 */
export function finalWatches(
  { nodes, concurrency }: WorkloadOptions,
  { directories, watchers }: { readonly directories: readonly Directory[]; readonly watchers: Watchers },
  boundMs: number,
  without: ReadonlySet<string> = new Set(),
): Generator {
  const threads = new Map<number, ThreadState>();
  for (let thread = 0; thread < concurrency; thread += 1) {
    // The last thread of each node does the replay. It was a writer during the load, so it has no open watcher that the
    // new one would replace. The other threads let their watchers catch up.
    const isLastOfNode = thread >= concurrency - nodes.length;
    const steps = isLastOfNode ? replay(thread, watchers, directories) : catchUp(thread, watchers);
    if (!without.has(nodes[thread % nodes.length] ?? "")) threads.set(thread, { steps, isOk: true, dueMs: 0 });
  }

  return {
    next({ nowMs, freeThreads }) {
      if (nowMs >= boundMs) return { type: "done" };

      for (const thread of freeThreads) {
        const state = threads.get(thread);
        if (state === undefined || state.dueMs > nowMs) continue;

        const step = state.steps.next(state.isOk);
        if (step.done !== true) return finalRead(step.value, thread, nowMs);
        threads.delete(thread);
      }
      return threads.size === 0 ? { type: "done" } : { type: "wait", untilMs: nowMs + askEveryMs };
    },
    update(update) {
      const { operation, reply, nowMs } = update;
      if (operation.function !== "put-entry") watchers.answered(update);
      else directories.find(({ key }) => key === operation.key)?.noteWrite(operation, reply);

      const state = threads.get(operation.thread);
      if (state === undefined) return;
      state.isOk = reply.outcome === "ok";
      // A watcher that is stuck is asked until the bound, so it is asked less and less often.
      const askAgainMs = Math.max(askEveryMs, Math.min(maxAskEveryMs, nowMs / 20));
      state.dueMs = nowMs + (state.isOk ? askAgainMs : retryAfterMs);
    },
  };
}

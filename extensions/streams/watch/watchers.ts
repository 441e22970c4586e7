// Tracks the watcher that each thread has open. The load and the final reads share this state, so that a watcher which
// is open at the end of the load can still catch up afterwards.
import type { ClientRequest } from "../../../cluster/index.js";
import type { Events } from "./watching.js";
import type { GeneratorUpdate } from "../../../workloads/index.js";
import { validateWatchOperation } from "./calls.js";
import type { Directory } from "./directory.js";

export interface OpenWatcher {
  /** Identifies the watcher in the inputs of `watch` and `events`. */
  readonly number: number;
  readonly directory: Directory;
  /** The lowest revision that the watcher has yet to receive. */
  nextRevision: number;
  /**
   * The watcher ends after this many more answers. Only answers with events count, so a watcher whose node delivers
   * nothing during a fault stays open. A watcher that is stuck for good stays open until the final reads, where the
   * checker notices that it does not catch up.
   */
  answersLeft: number;
}

/** A client answers `events` at once, even if it has nothing new. So a thread waits this long before it asks again. */
export const askEveryMs = 10;

export const eventsOf = ({ number, directory }: OpenWatcher): ClientRequest => ({
  function: "events",
  key: directory.key,
  input: { watcher: number },
});

export class Watchers {
  readonly byThread = new Map<number, OpenWatcher>();
  #lastNumber = 0;

  /** Returns the request that opens a watcher at the revision `from`, which is to last for this many answers. */
  open(thread: number, directory: Directory, from: number, answers: number): ClientRequest {
    this.#lastNumber += 1;
    const number = this.#lastNumber;
    this.byThread.set(thread, { number, directory, nextRevision: from, answersLeft: answers });
    return { function: "watch", key: directory.key, input: { watcher: number, from } };
  }

  /**
   * Takes an answer to `watch` or `events`. Returns the watcher if it has ended in such a way that a new watcher can go
   * on where it stopped, and otherwise null. With `staysOpen`, the answer does not count towards the watcher's end.
   */
  answered({ operation, reply, nowMs }: GeneratorUpdate, staysOpen = false): OpenWatcher | null {
    const watcher = this.byThread.get(operation.thread);
    if (watcher === undefined)
      throw new Error(`the workload got an answer from client thread ${operation.thread}, which has no open watcher`);

    const isOk = reply.outcome === "ok" && validateWatchOperation({ ...operation, ...reply }) === null;
    const { events, oldest = null }: Events =
      isOk && operation.function === "events" ? (reply.output as Events) : { events: [] };
    const [lastRevision] = events.at(-1) ?? [];
    if (lastRevision !== undefined) {
      watcher.nextRevision = lastRevision + 1;
      if (!staysOpen) watcher.answersLeft -= 1;
    }

    const isCompacted = oldest !== null;
    if (isCompacted) watcher.directory.noteCompaction(oldest, nowMs);
    else if (isOk && watcher.answersLeft > 0) return null;

    // After a compaction the watcher cannot resume, because its next revision is gone.
    this.byThread.delete(operation.thread);
    return isCompacted ? null : watcher;
  }
}

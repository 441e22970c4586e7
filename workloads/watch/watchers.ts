// The open watcher of each thread. The load leaves them to the final reads.
import type { ClientRequest, Events } from "../../cluster/index.js";
import type { GeneratorUpdate } from "../generator.js";
import { validateWatchOperation } from "./calls.js";
import type { Directory } from "./directory.js";

export interface OpenWatcher {
  readonly number: number;
  readonly directory: Directory;
  /** The lowest revision that it has yet to receive. */
  nextRevision: number;
  /** Only answers with events count. So a watcher outlasts a fault of its node, and a stuck one stays until the end. */
  answersLeft: number;
}

/** A client answers `events` at once, so a thread waits this long before it asks again. */
export const askEveryMs = 10;

export const eventsOf = ({ number, directory }: OpenWatcher): ClientRequest => ({
  function: "events",
  key: directory.key,
  input: { watcher: number },
});

export class Watchers {
  readonly byThread = new Map<number, OpenWatcher>();
  #lastNumber = 0;

  open(thread: number, directory: Directory, from: number, answers: number): ClientRequest {
    const number = (this.#lastNumber += 1);
    this.byThread.set(thread, { number, directory, nextRevision: from, answersLeft: answers });
    return { function: "watch", key: directory.key, input: { watcher: number, from } };
  }

  /** Takes an answer to `watch` or `events`. Returns the watcher if it has ended, and can resume elsewhere. */
  answered({ operation, reply, nowMs }: GeneratorUpdate): OpenWatcher | null {
    const watcher = this.byThread.get(operation.thread);
    if (watcher === undefined) throw new Error(`thread ${operation.thread} answered without a watcher`);
    const isOk = reply.outcome === "ok" && validateWatchOperation({ ...operation, ...reply }) === null;
    const { events, oldest = null }: Events =
      isOk && operation.function === "events" ? (reply.output as Events) : { events: [] };
    const [last] = events.at(-1) ?? [];
    if (last !== undefined) {
      watcher.nextRevision = last + 1;
      watcher.answersLeft = watcher.answersLeft - 1;
    }
    if (oldest !== null) watcher.directory.compacted(oldest, nowMs);
    else if (isOk && watcher.answersLeft > 0) return null;
    this.byThread.delete(operation.thread);
    return oldest === null ? watcher : null;
  }
}

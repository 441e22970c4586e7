// Recognises starts and shutdowns, which every system has. A start lasts from the new process until the node says that
// it is ready. A shutdown lasts from the system's stop signal until the exit.
import type { NodeName, NodeStatus } from "../../cluster/index.js";
import type { TimeNs } from "../../history/index.js";
import type { Sighting, Sightings } from "./sightings.js";

export class StartsAndShutdowns {
  readonly #starts = new Map<NodeName, Sighting>();
  readonly #shutdowns = new Map<NodeName, Sighting>();

  constructor(private readonly sightings: Sightings) {}

  get isAnyStarting(): boolean {
    return this.#starts.size > 0;
  }

  seeStart(node: NodeName, timeNs: TimeNs): void {
    this.#starts.set(node, this.#begin("start", node, timeNs, true));
  }

  /** Only the exit proves that the signal has arrived. */
  seeStopSignal(node: NodeName, timeNs: TimeNs): void {
    this.#shutdowns.set(node, this.#begin("shutdown", node, timeNs, false));
  }

  /** Takes a node's status, or null if the node did not answer. */
  seeStatus(node: NodeName, status: NodeStatus | null, timeNs: TimeNs): void {
    const start = this.#starts.get(node);
    if (start === undefined) return;

    if (status?.ready === true) {
      this.sightings.end(start, true);
      this.#starts.delete(node);
    } else {
      start.lastNs = timeNs;
    }
  }

  /** `signal` is the one that has ended the process, if any. */
  seeExit(node: NodeName, signal: string | null, timeNs: TimeNs): void {
    const start = this.#starts.get(node);
    if (start !== undefined) {
      start.lastNs = timeNs;
      this.sightings.end(start, false);
    }

    const shutdown = this.#shutdowns.get(node);
    if (shutdown !== undefined) {
      shutdown.lastNs = timeNs;
      shutdown.isProven = true;
      this.sightings.end(shutdown, signal !== "SIGKILL");
    }

    this.#starts.delete(node);
    this.#shutdowns.delete(node);
  }

  #begin(kind: "start" | "shutdown", node: NodeName, beganNs: TimeNs, isProven: boolean): Sighting {
    return this.sightings.begin({ kind, node, peers: [], group: undefined, seenBy: "process", beganNs, isProven });
  }
}

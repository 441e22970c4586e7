// Tells `breaches.ts` which nodes must have a request on their disks before it may be answered. Usually that is a
// majority of the members of a replica group. There are two exceptions: the members may change during the run, and a
// leader may serve a read without a log entry, after a round of `Confirm` messages has shown that it still leads.
import type { TracedCommand, TracedState, TraceEvent } from "../../../cluster/index.js";
import { requestNameOf } from "./replicas.js";

/** For each node, all members of its group. */
export type Membership = ReadonlyMap<string, readonly string[]>;

export class Quorums {
  /** Whether the members changed. The trace does not say who was a member when, so no majority can then be counted. */
  readonly haveChanged: boolean;
  readonly #groupOf = new Map<string, number>();
  /**
   * The highest number of log entries that any node has decided (committed), by group. Each change makes a new map, so
   * that the maps in `#decidedAtAsk` keep their old values.
   */
  #decidedByGroup: ReadonlyMap<number, number> = new Map();
  /** For each read, the value of `#decidedByGroup` when a client first asked for it. */
  readonly #decidedAtAsk = new Map<string, ReadonlyMap<number, number>>();
  /** Whether the system was seen to send `Confirm`. */
  #confirmsReads = false;

  constructor(
    private readonly groups: Membership,
    events: readonly TraceEvent[],
  ) {
    // A node's state has an `epoch` only after the members of its group have changed.
    this.haveChanged = events.some((event) => event.what === "state" && event.state.epoch !== undefined);
    for (const event of events)
      if (event.what === "state" && event.node !== null) this.#groupOf.set(event.node, event.state.group);
  }

  /** Processes the next event of the trace. */
  follow(event: TraceEvent): void {
    if (event.what === "send" && event.message.kind === "Confirm") this.#confirmsReads = true;
    if (event.what === "ask" && event.command.kind === "read" && !this.#decidedAtAsk.has(requestNameOf(event.command)))
      this.#decidedAtAsk.set(requestNameOf(event.command), this.#decidedByGroup);
    if (event.what === "state" && event.state.decided > (this.#decidedByGroup.get(event.state.group) ?? 0))
      this.#decidedByGroup = new Map(this.#decidedByGroup).set(event.state.group, event.state.decided);
  }

  /** The members of a node's group. If members have changed, these are all nodes that were ever in that group. */
  membersOf(node: string): readonly string[] | undefined {
    if (!this.haveChanged) return this.groups.get(node);
    const group = this.#groupOf.get(node);
    return [...this.#groupOf.keys()].filter((name) => this.#groupOf.get(name) === group);
  }

  /** Whether a command needs no log entry. That holds for a read of one key, once the system has sent a `Confirm`. */
  skipsLog({ kind, keys }: TracedCommand): boolean {
    return this.#confirmsReads && kind === "read" && keys === undefined;
  }

  /** Whether a node in this state lacks an entry that some node had decided before the client asked for the read. */
  isBehind(state: TracedState | null, read: TracedCommand): boolean {
    return state !== null && state.decided < (this.#decidedAtAsk.get(requestNameOf(read))?.get(state.group) ?? 0);
  }
}

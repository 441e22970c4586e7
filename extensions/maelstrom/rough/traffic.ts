// Watches the messages of a program to aim faults, without any knowledge of its protocol. Two patterns help:
//
// - The node that sends the most messages is probably the leader.
// - A type of message that a node has not sent for a while, such as a request for votes, probably marks a delicate
//   moment.
import type { NodeName } from "../../../cluster/index.js";

/** A message that a node has sent. */
export interface Sent {
  readonly from: NodeName;
  /** A node or a service. */
  readonly to: string;
  readonly type: string;
  /** The number of the message's type, from 1. Types are numbered in the order of their first use in the run. */
  readonly rank: number;
  /** For how long the sender had not sent this type. Infinity the first time. */
  readonly quietMs: number;
}

/** The most types of messages to track. A program may put a counter into its types, and so create ever new ones. */
const maxTypes = 100;
/**
 * `busiestOf` looks at the latest messages of the cluster: this many times the number of nodes. That covers a few
 * rounds of heartbeats.
 */
const latestPerNode = 8;

export class Traffic {
  listener: ((sent: Sent) => void) | null = null;
  /** By type of message: its rank, and when each node last sent it. */
  readonly #types = new Map<string, { readonly rank: number; readonly lastNs: Map<NodeName, number> }>();
  /** The senders of the latest messages, as a ring buffer. */
  readonly #latest: NodeName[] = [];
  /** The number of messages so far, which gives the next position in `#latest`. */
  #count = 0;

  constructor(private readonly nodeCount: number) {}

  /** Takes a message from a node to a node or a service. */
  record(from: NodeName, to: string, type: unknown, nowNs: number): void {
    this.#latest[this.#count % (latestPerNode * this.nodeCount)] = from;
    this.#count += 1;

    const name = typeof type === "string" ? type : "a message without a type";
    let known = this.#types.get(name);
    if (known === undefined) {
      if (this.#types.size >= maxTypes) return;
      known = { rank: this.#types.size + 1, lastNs: new Map() };
      this.#types.set(name, known);
    }

    const quietMs = Math.max(0, nowNs - (known.lastNs.get(from) ?? -Infinity)) / 1e6;
    known.lastNs.set(from, nowNs);
    this.listener?.({ from, to, type: name, rank: known.rank, quietMs });
  }

  /**
   * Subtracts a pause from the time for which the node has not sent each type. Otherwise its usual messages would count
   * as rare when it resumes.
   */
  discountPause(node: NodeName, pausedNs: number): void {
    for (const { lastNs } of this.#types.values()) lastNs.set(node, (lastNs.get(node) ?? -Infinity) + pausedNs);
  }

  /** The node that has sent most of the latest messages, or the first of several. Null if the list is empty. */
  busiestOf(nodes: readonly NodeName[]): NodeName | null {
    const counts = nodes.map((node) => this.#latest.filter((sender) => sender === node).length);
    return nodes[counts.indexOf(Math.max(...counts))] ?? null;
  }
}

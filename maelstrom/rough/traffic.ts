// What the messages of a program tell without knowledge of its protocol: who sends most, and which messages are rare.
import type { NodeName } from "../../cluster/index.js";

export interface Sent {
  readonly from: NodeName;
  /** A node or a service. */
  readonly to: string;
  readonly type: string;
  /** The type's place among all types, in the order of their first use, from 1. */
  readonly place: number;
  /** For how long the sender had not sent this type. */
  readonly quietMs: number;
}

/** A program may put a counter into its types. */
const maxTypes = 100;
/** So many of the latest messages for each node show who sends most: a few rounds of heartbeats. */
const latestPerNode = 8;

export class Traffic {
  listener: ((sent: Sent) => void) | null = null;
  readonly #types = new Map<string, { readonly place: number; readonly lastNs: Map<NodeName, number> }>();
  readonly #latest: NodeName[] = [];
  #count = 0;

  constructor(private readonly nodes: number) {}

  /** Takes a message of a node to a node or a service. */
  see(from: NodeName, to: string, type: unknown, nowNs: number): void {
    this.#latest[this.#count++ % (latestPerNode * this.nodes)] = from;
    const name = typeof type === "string" ? type : "a message without a type";
    let known = this.#types.get(name);
    if (known === undefined) {
      if (this.#types.size >= maxTypes) return;
      known = { place: this.#types.size + 1, lastNs: new Map() };
      this.#types.set(name, known);
    }
    const quietMs = Math.max(0, nowNs - (known.lastNs.get(from) ?? -Infinity)) / 1e6;
    known.lastNs.set(from, nowNs);
    this.listener?.({ from, to, type: name, place: known.place, quietMs });
  }

  /** Leaves a pause out of the node's silence. What it goes on with afterwards does not count as rare. */
  skip(node: NodeName, pausedNs: number): void {
    for (const { lastNs } of this.#types.values()) lastNs.set(node, (lastNs.get(node) ?? -Infinity) + pausedNs);
  }

  /** The first of these nodes that has sent most of late. Null if there is no node. */
  busiestOf(nodes: readonly NodeName[]): NodeName | null {
    const counts = nodes.map((node) => this.#latest.filter((sender) => sender === node).length);
    return nodes[counts.indexOf(Math.max(...counts))] ?? null;
  }
}

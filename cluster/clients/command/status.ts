// The status of a node, as far as a client knows it.
import { unlessAborted } from "../../../common/index.js";
import { type Address, type ClientSite, type NodeName, type NodeStatus } from "../../index.js";
import { fieldOf, type JsonValue } from "../../../history/index.js";
import { Lease, type Pool } from "./pool.js";
import { shown } from "./protocol.js";

/** A ready node in one group of all nodes. Without `leader`, the system has none. */
export const statusOf = (node: NodeName, members: readonly NodeName[], leader?: NodeName | null): NodeStatus => ({
  node,
  ready: true,
  groups: [{ group: 0, members, ...(leader === undefined ? {} : { leader }) }],
});

/** Asks each node through a process of its own. */
export class Statuses {
  readonly #leases = new Map<NodeName, Lease>();
  /** Callers share an open request, so a node that hangs costs no further processes. */
  readonly #asked = new Map<NodeName, Promise<NodeStatus>>();
  /** The leader that each node has named last. */
  readonly #named = new Map<NodeName, NodeName | null>();

  constructor(
    private readonly site: ClientSite,
    private readonly pool: Pool,
    private readonly limitMs: () => number,
    /** Gets the sentence about a leader that is no known node. */
    private readonly onStranger: (message: string) => void,
  ) {}

  of(node: NodeName, signal: AbortSignal): Promise<NodeStatus> {
    const asked = this.#asked.get(node) ?? this.#ask(node).finally(() => this.#asked.delete(node));
    this.#asked.set(node, asked);
    return unlessAborted(signal, asked);
  }

  async #ask(node: NodeName): Promise<NodeStatus> {
    const lease = this.#leases.get(node) ?? new Lease(this.pool, node);
    this.#leases.set(node, lease);
    const error = await lease.prepare(this.limitMs());
    if (error !== null) throw new Error(error);
    const reply = await lease.ask({ f: "status" }, this.limitMs(), problemOf);
    if (reply.kind !== "ok") throw new Error(reply.error);
    const { nodes, addresses } = this.site;
    const told = fieldOf(reply.output, "leader");
    if (typeof told !== "string" || told === "") return statusOf(node, nodes, this.#leaderFor(node, null));
    const leader = nodeAt(told, addresses());
    if (leader !== null) return statusOf(node, nodes, this.#leaderFor(node, nodes.includes(leader) ? leader : null));
    const known = [...addresses()].map(([name, { host }]) => `${name} (${host})`).join(", ");
    const message = `the client names the leader "${shown(told)}", which is none of ${known}`;
    this.onStranger(message);
    throw new Error(message);
  }

  /** Only the leader's own tier elects it. The other nodes need not know it, so they follow that tier's majority. */
  #leaderFor(node: NodeName, named: NodeName | null): NodeName | null {
    const { nodes, system } = this.site;
    const tierOf = (one: NodeName) => nodes.filter((other) => system.services?.[other] === system.services?.[one]);
    const isElected = (one: NodeName): boolean =>
      2 * tierOf(one).filter((voter) => this.#named.get(voter) === one).length > tierOf(one).length;
    this.#named.set(node, named);
    return named ?? nodes.find((one) => !tierOf(one).includes(node) && isElected(one)) ?? null;
  }
}

function problemOf(output: JsonValue): string | null {
  const leader = output === null ? null : fieldOf(output, "leader");
  return leader === null || typeof leader === "string"
    ? null
    : 'but status answers "ok":{"leader":…} with a node or null';
}

/** The node with this name, host, `host:port` or URL. Null if there is none. */
function nodeAt(target: string, addresses: ReadonlyMap<NodeName, Address>): NodeName | null {
  const [, host = target, port] = /^(?:\w+:\/\/)?\[?(.*?)\]?(?::(\d+))?\/?$/.exec(target) ?? [];
  const fitting = [...addresses].filter(([node, address]) =>
    [node, address.host].some((one) => one === host || one === target),
  );
  const [found] = fitting.length === 1 ? fitting : fitting.filter(([, address]) => address.port === Number(port));
  return found?.[0] ?? null;
}

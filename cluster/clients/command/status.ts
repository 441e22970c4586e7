// Gets the status of nodes from a client command, the user's client in any language (docs/clients.md). The answer of
// such a client to `status` names only the leader, so this file fills in the rest of a `NodeStatus`.
import { unlessAborted } from "../../../common/index.js";
import { type Address, type ClientSite, type NodeName, type NodeStatus } from "../../index.js";
import { fieldOf, type JsonValue } from "../../../history/index.js";
import { Lease, type Pool } from "./pool.js";
import { printable } from "./protocol.js";

/** The status of a ready node in one group of all nodes. Leave out `leader` if the system has no leaders. */
export const statusOf = (node: NodeName, members: readonly NodeName[], leader?: NodeName | null): NodeStatus => ({
  node,
  ready: true,
  groups: [{ group: 0, members, ...(leader === undefined ? {} : { leader }) }],
});

/** Asks each node through a process of its own. */
export class Statuses {
  readonly #leases = new Map<NodeName, Lease>();
  /** The unanswered request for each node. Further callers share it, so a node that hangs occupies only one process. */
  readonly #pending = new Map<NodeName, Promise<NodeStatus>>();
  /** The leader that each node has named last. */
  readonly #lastNamedLeaders = new Map<NodeName, NodeName | null>();

  constructor(
    private readonly site: ClientSite,
    private readonly pool: Pool,
    private readonly limitMs: () => number,
    /** Gets the message if the client names a leader that is no known node. */
    private readonly onUnknownLeader: (message: string) => void,
  ) {}

  /** Asks for the node's status. Rejects if the client fails, or when `signal` aborts. */
  of(node: NodeName, signal: AbortSignal): Promise<NodeStatus> {
    const status = this.#pending.get(node) ?? this.#ask(node).finally(() => this.#pending.delete(node));
    this.#pending.set(node, status);
    return unlessAborted(signal, status);
  }

  async #ask(node: NodeName): Promise<NodeStatus> {
    const lease = this.#leases.get(node) ?? new Lease(this.pool, node);
    this.#leases.set(node, lease);
    const error = await lease.prepare(this.limitMs());
    if (error !== null) throw new Error(error);
    const reply = await lease.ask({ f: "status" }, this.limitMs(), problemOf);
    if (reply.kind !== "ok") throw new Error(reply.error);

    const { nodes, addresses } = this.site;
    const reportedLeader = fieldOf(reply.output, "leader");
    if (typeof reportedLeader !== "string" || reportedLeader === "")
      return statusOf(node, nodes, this.#leaderFor(node, null));

    const leader = nodeAt(reportedLeader, addresses());
    if (leader !== null) return statusOf(node, nodes, this.#leaderFor(node, nodes.includes(leader) ? leader : null));

    const known = [...addresses()].map(([name, { host }]) => `${name} (${host})`).join(", ");
    const message = `the client names the leader "${printable(reportedLeader)}", which is none of ${known}`;
    this.onUnknownLeader(message);
    throw new Error(message);
  }

  /**
   * Records the leader that a node has named, and returns the leader to put into its status.
   *
   * The nodes that run the same service (`System.services`) are called a tier here, and a tier may elect a leader among
   * its nodes. A node of another tier, such as a proxy, need not know that leader. If such a node names no leader, its
   * status gets the leader that a majority of the leader's own tier has named.
   */
  #leaderFor(node: NodeName, named: NodeName | null): NodeName | null {
    const { nodes, system } = this.site;
    const tierOf = (member: NodeName) => nodes.filter((peer) => system.services?.[peer] === system.services?.[member]);
    const isElected = (candidate: NodeName): boolean => {
      const voters = tierOf(candidate);
      const votes = voters.filter((voter) => this.#lastNamedLeaders.get(voter) === candidate);
      return 2 * votes.length > voters.length;
    };

    this.#lastNamedLeaders.set(node, named);
    return named ?? nodes.find((candidate) => !tierOf(candidate).includes(node) && isElected(candidate)) ?? null;
  }
}

/** Says what is wrong with the form of an answer to `status`, or returns null if nothing is. */
function problemOf(output: JsonValue): string | null {
  const leader = output === null ? null : fieldOf(output, "leader");
  return leader === null || typeof leader === "string"
    ? null
    : 'but status answers "ok":{"leader":…} with a node or null. An operation of your own needs another name';
}

/** `[scheme://]host[:port][/]`, where the host may be in brackets. Captures the host and the port. */
const hostAndPortOfUrl = /^(?:\w+:\/\/)?\[?(.*?)\]?(?::(\d+))?\/?$/;

/** The node with this name, host, `host:port` or URL. Null if there is none. */
function nodeAt(target: string, addresses: ReadonlyMap<NodeName, Address>): NodeName | null {
  const [, host = target, port] = hostAndPortOfUrl.exec(target) ?? [];
  const onHost = [...addresses].filter(([node, address]) =>
    [node, address.host].some((name) => name === host || name === target),
  );
  // The port matters only if several nodes share the host.
  const [found] = onHost.length === 1 ? onHost : onHost.filter(([, address]) => address.port === Number(port));
  return found?.[0] ?? null;
}

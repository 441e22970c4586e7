// Changes of members, for a system that declares `membership`. All clusters share this.
import type { ClientReply, ClientRequest } from "./client.js";
import { connectTo } from "./clients.js";
import type { Cluster } from "./cluster.js";
import { invokeClient } from "./invoke-client.js";
import type { NodeName } from "./names.js";
import type { System } from "./system.js";

export interface MemberChange {
  readonly how: "add" | "remove";
  readonly node: NodeName;
}

/**
 * How a system changes its members. Its statuses must have `epoch`. A node outside of its group must
 * stay ready, report that group, and pass its clients' requests on. A replaced node must report its
 * group again only with a ballot above those of its old disk.
 */
export interface Membership {
  /** So many of the last nodes begin outside of the groups. They join the groups in turn. */
  readonly spares: number;
  /**
   * The operation of a client that asks for a change. Minos repeats it through any node until it is
   * `ok`, which must mean that the group needs a removed node's disk no more. To add a node with a
   * wiped disk makes it a new member.
   */
  request(change: MemberChange, nodes: readonly NodeName[]): ClientRequest;
}

export function requestFor(system: System, change: MemberChange, nodes: readonly NodeName[]): ClientRequest {
  if (system.membership === undefined) throw new Error(`${system.name} cannot change its members`);
  return system.membership.request(change, nodes);
}

/** `Members.change` for a cluster with real clients. */
export async function askForChange(
  system: System,
  cluster: Pick<Cluster, "nodes" | "clients" | "clientAddress">,
  change: MemberChange,
  through: NodeName,
  timeoutMs: number,
): Promise<ClientReply> {
  const invocation = { ...requestFor(system, change, cluster.nodes), timeoutMs };
  const connecting = connectTo(cluster, system, through);
  const reply = await invokeClient(() => connecting, invocation, { called() {}, returned() {} });
  // The reply already tells of a client that could not connect.
  connecting.then((client) => client.close()).catch(() => undefined);
  return reply;
}

/** How many nodes begin outside of the groups. */
export const sparesOf = ({ membership }: Pick<System, "membership">): number => membership?.spares ?? 0;

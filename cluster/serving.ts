// Works out who gets the operations of clients. Usually each thread is bound to one node, and each node must answer.
// A system may instead name other servers, have clients that route (choose a node by themselves), or serve only at
// its leader. Each of these limits what a run can require of a single node.
import type { NodeName } from "./names.js";
import type { System } from "./system.js";

export interface Serving {
  /**
   * The nodes or other servers to which clients connect. With n servers, thread t connects to server t mod n. A client
   * that routes gets that server only as its first contact.
   */
  readonly servers: readonly NodeName[];
  /**
   * The servers that must each answer operations. Empty if the clients route, because the history then does not say
   * which server has answered.
   */
  readonly answering: readonly NodeName[];
  /** Whether each client chooses a node by itself. */
  readonly clientsRoute: boolean;
  /**
   * Whether the clients of followers get only errors. This is false, whatever the system declares, if the clients route
   * or talk to servers in front of the nodes, because such clients and servers find the leader by themselves.
   */
  readonly onlyLeaderServes: boolean;
}

/** Works out who serves the clients of this system. `nodes` are the nodes of the cluster, at which faults aim. */
export function servingOf(
  system: Pick<System, "servers" | "clientsRoute" | "onlyLeaderServes">,
  nodes: readonly NodeName[],
): Serving {
  const { servers = nodes, clientsRoute = false, onlyLeaderServes = false } = system;
  return {
    servers,
    answering: clientsRoute ? [] : servers,
    clientsRoute,
    onlyLeaderServes: onlyLeaderServes && !clientsRoute && servers.every((server) => nodes.includes(server)),
  };
}

// Works out who gets the operations of clients. Usually each thread is bound to one node, and each node must answer.
// A system may instead name other servers, have clients that route (choose a node by themselves), or serve only at
// its leader. Each of these limits what a run can require of a single node.
import type { NodeName } from "./names.js";
import type { System } from "./system.js";

export interface Serving {
  /** Of n servers, thread t connects to server t mod n. A client that routes only begins there. */
  readonly servers: readonly NodeName[];
  /** The servers that the history names, and that must each answer. None if the clients route. */
  readonly answering: readonly NodeName[];
  readonly clientsRoute: boolean;
  /**
   * Followers refuse their clients. False if a routing client or a proxy is in between, because that finds the leader.
   */
  readonly onlyLeaderServes: boolean;
}

/** `nodes` are those that faults target. */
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

// Who gets the clients' operations, and whom a run may hold to account for the answers.
import type { NodeName } from "./names.js";
import type { System } from "./system.js";

export interface Serving {
  /** Thread t connects to server t mod n. For a client that routes, that is only where it begins. */
  readonly servers: readonly NodeName[];
  /** The servers that the history names, and that must each answer. None if the clients route. */
  readonly answering: readonly NodeName[];
  readonly clientsRoute: boolean;
  /** Followers refuse their clients. A client that routes, or a proxy, finds the leader instead. */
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

// The types that the mesh, the set of all proxies between nodes (mesh.ts), shares with its users. The type parameter
// `Node` is the caller's type of node names.

import type { Address, CutMode, LinkObservation, LinkShape } from "../index.js";

export type { Address, CutMode, LinkShape };

/** A direction of a proxy. `upstream` leads from the side that has opened a connection to the proxy's target. */
export type Stream = "upstream" | "downstream";

/** A directed link. It stands for all bytes that `from` sends to `to`, on connections opened by either. */
export interface Link<Node extends string = string> {
  readonly from: Node;
  readonly to: Node;
}

/**
 * How reliable a link's count of delivered bytes is.
 * - `exact`: both sockets of every connection are known, as always with the built-in server.
 * - `conservation-bound`: some connections to one target cannot be told apart, so the count is an estimate. It rests on
 *   the rule that a proxy delivers only what it was offered: whatever the target has received beyond the bytes of its
 *   links without a fault must have come through a link with a fault.
 */
export type Certainty = NonNullable<LinkObservation["certainty"]>;

/** The byte counts of one directed link since the mesh was created. They never fall. */
export interface LinkCounters<Node extends string = string> extends Omit<LinkObservation, "link"> {
  readonly link: Link<Node>;
  /** The connections for which the proxy still has a socket, including those that are closing. */
  readonly heldConnections: number;
  /**
   * Always null. A disabled proxy does not listen, so the kernel refuses its connections, and nobody counts them.
   * `LinkMesh.attempt` tests whether a link refuses connections.
   */
  readonly refusedConnections: null;
  readonly certainty: Certainty;
}

/** When a reading of counts began and ended, on the reader's monotonic clock. Only differences are meaningful. */
export type ReadTime = NonNullable<LinkObservation["read"]>;

/** The addresses at which the proxy server reaches one node. */
export interface MeshNode<Node extends string = string> {
  readonly name: Node;
  /** The addresses at which the node listens for its peers. All nodes have equally many. */
  readonly peerPorts: readonly Address[];
  /** If set, the mesh also creates the proxy `client-<node>`. No fault targets it. */
  readonly client?: Address;
  /** If set, the mesh also creates the proxy `admin-<node>`. */
  readonly admin?: Address;
}

/** What a proxy of the mesh is for. `portIndex` is an index into `MeshNode.peerPorts`. */
export type ProxyRole<Node extends string = string> =
  | { readonly kind: "link"; readonly from: Node; readonly to: Node; readonly portIndex: number }
  | { readonly kind: "client"; readonly node: Node }
  | { readonly kind: "admin"; readonly node: Node };

/** A proxy of the mesh as the server created it. */
export interface MeshProxy<Node extends string = string> {
  readonly name: string;
  readonly role: ProxyRole<Node>;
  readonly listen: Address;
  readonly upstream: Address;
}

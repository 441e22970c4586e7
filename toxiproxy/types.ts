// The values that this room hands out. Node names are plain strings here: the room knows no other room of ours. Where a caller
// has a branded name, the generic parameter `Node` carries it through, so that what comes back fits the caller's own types.

import type { Address, CutMode, LinkObservation, LinkShape } from "../cluster/index.js";

export type { Address, CutMode, LinkShape };
export type Stream = "upstream" | "downstream";

/** Bytes that `from` sends to `to`, whoever dialled. */
export interface Link<Node extends string = string> {
  readonly from: Node;
  readonly to: Node;
}

/**
 * How sure a link's delivered bytes are. `exact`: every connection's two sockets are known to belong together (the built-in
 * server always knows). `conservation-bound`: some connection could not be told apart from another one to the same
 * target; its delivered bytes are what left for that target beyond what the uncut links were offered.
 */
export type Certainty = "exact" | "conservation-bound";

/** Bytes of one directed link since the mesh was made, over all connections whoever dialled; none of the sums ever falls. */
export interface LinkCounters<Node extends string = string> extends Omit<LinkObservation, "link"> {
  readonly link: Link<Node>;
  readonly heldConnections: number;
  /** Always null: a disabled proxy does not listen, so nobody counts what the kernel refuses. Use `attempt`. */
  readonly refusedConnections: null;
  readonly certainty: Certainty;
}

/** Milliseconds of one steady clock, which need not be anybody else's: good for differences between readings only. */
export type ReadTime = NonNullable<LinkObservation["read"]>;

/** Where the proxy reaches one node. */
export interface MeshNode<Node extends string = string> {
  readonly name: Node;
  /** The node's own listening addresses, as the proxy server must dial them. */
  readonly peer: Address;
  readonly client: Address;
  /** Given: an admin proxy `admin-<node>` is made too. */
  readonly admin?: Address;
}

/** What a proxy of the mesh is for; `listen` of the options turns it into a listen address. */
export type ProxyRole<Node extends string = string> =
  | { readonly kind: "link"; readonly from: Node; readonly to: Node }
  | { readonly kind: "client"; readonly node: Node }
  | { readonly kind: "admin"; readonly node: Node };

/** A proxy of the mesh as the server created it. */
export interface MeshProxy<Node extends string = string> {
  readonly name: string;
  readonly role: ProxyRole<Node>;
  readonly listen: Address;
  readonly upstream: Address;
}

/** What a change (a heal above all) had to do beyond setting toxics. A proxy made again has lost every byte that it held. */
export interface HealReport {
  readonly recreated: readonly { readonly proxy: string; readonly reason: string }[];
}

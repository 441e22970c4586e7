// The contract for membership changes. A system says how to make one change, and Minos does the rest.
import type { ClientRequest } from "./client.js";
import type { Address, NodeName } from "./names.js";
import type { NodeContext } from "./launch.js";
import type { System } from "./system.js";

export interface MemberChange {
  readonly how: "add" | "remove";
  readonly node: NodeName;
}

/**
 * What becomes of a removed node.
 * - `serves`: it stays ready, reports its group, and passes its clients' requests on. Changes may overlap.
 * - `stops`: it may exit, and need not answer. Minos stops it, and makes one change at a time.
 * - `loses-disk`: as `stops`, and it always returns with an empty disk.
 */
export type RemovedNode = "serves" | "stops" | "loses-disk";

/** How a system changes its members. Use only procedures that its documentation allows. */
export interface Membership {
  readonly removedNode: RemovedNode;
  /**
   * Makes the change through `site.node`, or finds it made. Rejects otherwise. Minos repeats it through
   * one node after the other, until it resolves and a majority of the new members list the change.
   * From then on, the group must not need a removed node's disk, and must be able to rely on an added node.
   */
  change(change: MemberChange, site: ChangeSite): Promise<void>;
  /** The voting members as `site.node` knows them. It may reject. Default: `members` in the node's status. */
  list?(site: MemberSite): Promise<readonly NodeName[]>;
  /** So many of the last nodes begin outside of the groups, and join them in turn. Only with `serves`. Default: 0. */
  readonly spares?: number;
  /** The functions that `change` invokes. A client command must have them. */
  readonly functions?: readonly string[];
  /** The lines of `crashPatterns` that are no crash while a node leaves or joins. Minos starts a joining node again. */
  readonly mayEndWith?: RegExp;
}

/** The node that is asked, and its surroundings. A simulation has no addresses and no contexts. */
export interface MemberSite {
  readonly node: NodeName;
  readonly nodes: readonly NodeName[];
  readonly clientOf: (node: NodeName) => Address;
  readonly adminOf: (node: NodeName) => Address;
  /** What `launch` got for the node's last start. */
  readonly contextOf: (node: NodeName) => NodeContext;
  /** Aborts when Minos stops waiting. */
  readonly signal: AbortSignal;
}

export interface ChangeSite extends MemberSite {
  /** Sends a request to `node` with a new client of the system. Rejects unless it is `ok`. */
  readonly invoke: (request: ClientRequest) => Promise<void>;
  /** Starts the node that is added, unless it runs. Without this call, it starts when `change` has resolved. */
  readonly start: () => Promise<void>;
  /** Kills the node that is removed, unless it is down. Without this call, it stops when the change is confirmed. */
  readonly stop: () => Promise<void>;
}

/** How a node came into its group. It stays the same until the node is added again. */
export interface Joined {
  /** How often it has returned after it was removed and stopped. With 0 it founds the group. */
  readonly times: number;
  /** The nodes that were not removed at that time, and itself. */
  readonly members: readonly NodeName[];
}

/** How many nodes begin outside of the groups. */
export const sparesOf = ({ membership }: Pick<System, "membership">): number => membership?.spares ?? 0;

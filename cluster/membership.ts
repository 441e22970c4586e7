// The contract for adding and removing members of a group. A system says how to make one change. Minos chooses the
// changes, repeats each until it is confirmed, and stops, wipes and starts the nodes concerned.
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
 * - `serves`: the node stays ready, reports its group, and passes its clients' requests on. Changes may overlap.
 * - `stops`: the node may exit, and need not answer. Minos stops it, and makes one change at a time.
 * - `loses-disk`: as `stops`, and it always returns with an empty disk.
 */
export type RemovedNode = "serves" | "stops" | "loses-disk";

/** How a system changes its members. Use only procedures that its documentation allows. */
export interface Membership {
  readonly removedNode: RemovedNode;
  /**
   * Asks `site.node` to make the change. Resolves if the change is made, also if it had been made before, and rejects
   * otherwise. Minos tries one node after the other, including a node that it removes, until this resolves and a majority of the new members report the
   * new list of members. From then on, the group must not need a removed node's disk, and must be able to rely on an
   * added node.
   */
  change(change: MemberChange, site: ChangeSite): Promise<void>;
  /** Returns the voting members as `site.node` knows them, or rejects. Default: `members` in the node's status. */
  list?(site: MemberSite): Promise<readonly NodeName[]>;
  /**
   * The number of spare nodes. These are the last nodes of the cluster; they begin outside of any group, and may join
   * one later. This needs `removedNode: "serves"`. Default: 0.
   */
  readonly spares?: number;
  /** The functions that `change` calls through `site.invoke`. A client from `--client` must support them too. */
  readonly functions?: readonly string[];
  /**
   * A log line that matches this is not a crash while the node leaves or joins its group, even if it matches the
   * system's `crashPatterns`. If a joining node ends with such a line, Minos starts it again.
   */
  readonly mayEndWith?: RegExp;
}

/** The node that is asked, and the means to reach all nodes. In a simulation, there are no addresses or contexts. */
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
  /** Sends a request to `node` with a new client of the system. Rejects unless the outcome is `ok`. */
  readonly invoke: (request: ClientRequest) => Promise<void>;
  /** Starts the node that is added, unless it runs. Without this call, it starts when `change` has resolved. */
  readonly start: () => Promise<void>;
  /** Kills the node that is removed, unless it is down. Without this call, it stops when the change is confirmed. */
  readonly stop: () => Promise<void>;
}

/** How a node came into its group. `launch` gets the same value at each start, until the node is added again. */
export interface Joined {
  /** How often the node has been added again after it was removed and stopped. With 0, it is a founding member. */
  readonly times: number;
  /** The members of the group when the node joined, including the node itself. */
  readonly members: readonly NodeName[];
}

/** How many nodes begin outside of the groups. */
export const sparesOf = ({ membership }: Pick<System, "membership">): number => membership?.spares ?? 0;

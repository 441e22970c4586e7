// Admin actions: what an administrator asks of a running system, such as a compaction. Minos uses these as faults.
import { setTimeout as elapse } from "node:timers/promises";
import type { JsonValue } from "../history/index.js";
import type { Cluster, ClusterOptions } from "./cluster.js";
import { unlessAborted, withLimit } from "../common/index.js";
import type { Address, NodeName } from "./names.js";
import type { System } from "./system.js";

/** The part of a cluster that carries out the admin actions of its system. */
export interface AdminActions {
  readonly offered: readonly ({ readonly name: string } & Pick<AdminAction, "on" | "nodes">)[];
  /** Asks the node at once, and resolves with the evidence that it was done. Rejects otherwise, and when `signal` aborts. */
  perform(name: string, node: NodeName, signal: AbortSignal): Promise<JsonValue>;
}

/** One entry of `System.adminActions`. The system must keep its promises during it, and after a crash in it. */
export interface AdminAction {
  /** Whether only the leader takes it. */
  readonly on: "leader" | "any";
  /** The nodes that take it, if only some tiers do. List all nodes of each. */
  readonly nodes?: readonly string[] | undefined;
  /** A group of one node is not offered it. */
  readonly needsPeers?: true;
  /**
   * Sends the request at once, and resolves with the evidence that the system did it. Rejects otherwise.
   * Calls may overlap, and the node may die during one.
   */
  perform(site: AdminActionSite): Promise<JsonValue>;
}

/** The node that gets an admin action, and its surroundings. */
export interface AdminActionSite {
  readonly node: NodeName;
  readonly client: Address;
  readonly admin: Address;
  /** All other nodes. The list begins behind `node`, so its first one differs for each node. */
  readonly others: readonly NodeName[];
  readonly adminOf: (node: NodeName) => Address;
  /** The cluster's own clients, if it has such. */
  readonly clients?: Cluster["clients"];
  /** Aborts when Minos stops waiting. */
  readonly signal: AbortSignal;
  /**
   * Waits until one of these nodes names itself as the leader of `node`. It confirms a transfer,
   * because an old leader may report success as soon as it is deposed.
   */
  readonly untilLeads: (candidates: readonly NodeName[]) => Promise<{ readonly leader: NodeName }>;
}

/** By the `on` of an admin action. */
export const needsLeader = { leader: true, any: false } as const;

type Nodes = Pick<Cluster, "nodes" | "clientAddress" | "adminAddress" | "status" | "clients">;

const pollMs = 50;
const statusLimitMs = 1_000;

const offeredBy = ({ adminActions = {}, electsLeaders }: System, replication: number, all: readonly string[]) =>
  Object.entries(adminActions)
    .filter(([, { needsPeers }]) => needsPeers !== true || replication > 1)
    .filter(([, { on }]) => !needsLeader[on] || electsLeaders !== false)
    .filter(([, { nodes }]) => nodes?.some((node) => all.includes(node)) ?? true);

export const adminActionLimitMs = ({ timing }: System): number => 10_000 + 4 * timing.electionTimeoutMs;

/** The admin actions of a cluster with real addresses. */
export function adminActionsOf(
  cluster: Nodes,
  { system, replication }: Pick<ClusterOptions, "system" | "replication">,
): AdminActions {
  const offered = new Map(offeredBy(system, replication, cluster.nodes));
  return {
    offered: [...offered].map(([name, { on, nodes }]) => ({ name, on, ...(nodes && { nodes }) })),
    perform: (name, node, signal) =>
      withLimit(signal, adminActionLimitMs(system), async (limited) => {
        const action = offered.get(name);
        if (action === undefined) throw new Error(`${system.name} has no admin action "${name}"`);
        limited.throwIfAborted();
        // Otherwise the true leader would confirm a transfer that never was.
        if (action.needsPeers === true && needsLeader[action.on] && !(await leads(cluster, node, node, limited)))
          throw new Error(`${node} does not lead`);
        const evidence = await unlessAborted(limited, action.perform(siteOf(cluster, node, limited)));
        // A description in JavaScript may have forgotten its confirmation.
        if (evidence == null || evidence === false) throw new Error(`the admin action "${name}" returned no evidence`);
        return evidence;
      }),
  };
}

function siteOf(cluster: Nodes, node: NodeName, signal: AbortSignal): AdminActionSite {
  const at = cluster.nodes.indexOf(node);
  return {
    node,
    client: cluster.clientAddress(node),
    admin: cluster.adminAddress(node),
    others: [...cluster.nodes.slice(at + 1), ...cluster.nodes.slice(0, at)],
    adminOf: (one) => cluster.adminAddress(one),
    clients: cluster.clients,
    signal,
    async untilLeads(candidates) {
      for (;;) {
        const leader =
          candidates[(await Promise.all(candidates.map((one) => leads(cluster, one, node, signal)))).indexOf(true)];
        if (leader !== undefined) return { leader };
        await elapse(pollMs, undefined, { signal });
      }
    },
  };
}

/** Whether `one` names itself as the leader of the group of `node`. */
const leads = (cluster: Nodes, one: NodeName, node: NodeName, signal: AbortSignal): Promise<boolean> =>
  withLimit(signal, statusLimitMs, (limited) => cluster.status(one, limited)).then(
    ({ groups }) => groups.some(({ leader, members }) => leader === one && members.includes(node)),
    () => false,
  );

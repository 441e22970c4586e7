// What an operator asks of a running system, such as a compaction. Minos uses these as faults.
import { setTimeout as elapse } from "node:timers/promises";
import type { JsonValue } from "../history/index.js";
import type { Cluster, ClusterOptions } from "./cluster.js";
import { unlessAborted, withLimit } from "./common/limit.js";
import type { Address, NodeName } from "./names.js";
import type { System } from "./system.js";

/** The part of a cluster that carries out the operations of its system. */
export interface Operations {
  /** `on`: whether only the leader takes the operation. */
  readonly offered: readonly { readonly name: string; readonly on: "leader" | "any" }[];
  /** Asks the node at once, and resolves with the evidence that it was done. Rejects otherwise, and when `signal` aborts. */
  perform(name: string, node: NodeName, signal: AbortSignal): Promise<JsonValue>;
}

/** One entry of `System.operations`. The system must keep its promises during it, and after a crash in it. */
export interface SystemOperation {
  /** Whether only the leader takes it. */
  readonly on: "leader" | "any";
  /** A group of one node is not offered it. */
  readonly needsPeers?: true;
  /**
   * Sends the request at once, and resolves with the evidence that the system did it. Rejects otherwise.
   * Calls may overlap, and the node may die during one.
   */
  perform(site: OperationSite): Promise<JsonValue>;
}

/** The node that gets an operation, and its surroundings. */
export interface OperationSite {
  readonly node: NodeName;
  readonly client: Address;
  readonly admin: Address;
  /** All other nodes. The list begins behind `node`, so its first one differs for each node. */
  readonly others: readonly NodeName[];
  readonly adminOf: (node: NodeName) => Address;
  /** Aborts when Minos stops waiting. */
  readonly signal: AbortSignal;
  /**
   * Waits until one of these nodes names itself as the leader of `node`. It confirms a transfer,
   * because an old leader may report success as soon as it is deposed.
   */
  readonly untilLeads: (candidates: readonly NodeName[]) => Promise<{ readonly leader: NodeName }>;
}

/** By the `on` of an operation. */
export const needsLeader = { leader: true, any: false } as const;

type Nodes = Pick<Cluster, "nodes" | "clientAddress" | "adminAddress" | "status">;

const pollMs = 50;
const statusLimitMs = 1_000;

const offeredBy = ({ operations = {} }: System, replication: number) =>
  Object.entries(operations).filter(([, { needsPeers }]) => needsPeers !== true || replication > 1);

/** The operations of a cluster with real addresses. One may take ten seconds and four elections. */
export function operationsOf(
  cluster: Nodes,
  { system, replication }: Pick<ClusterOptions, "system" | "replication">,
): Operations {
  const offered = new Map(offeredBy(system, replication));
  return {
    offered: [...offered].map(([name, { on }]) => ({ name, on })),
    perform: (name, node, signal) =>
      withLimit(signal, 10_000 + 4 * system.timing.electionTimeoutMs, async (limited) => {
        const operation = offered.get(name);
        if (operation === undefined) throw new Error(`${system.name} has no operation "${name}"`);
        limited.throwIfAborted();
        // Otherwise the true leader would confirm a transfer that never was.
        if (operation.needsPeers === true && needsLeader[operation.on] && !(await leads(cluster, node, node, limited)))
          throw new Error(`${node} does not lead`);
        const evidence = await unlessAborted(limited, operation.perform(siteOf(cluster, node, limited)));
        // A description in JavaScript may have forgotten its confirmation.
        if (evidence == null || evidence === false) throw new Error(`the operation "${name}" returned no evidence`);
        return evidence;
      }),
  };
}

function siteOf(cluster: Nodes, node: NodeName, signal: AbortSignal): OperationSite {
  const at = cluster.nodes.indexOf(node);
  return {
    node,
    client: cluster.clientAddress(node),
    admin: cluster.adminAddress(node),
    others: [...cluster.nodes.slice(at + 1), ...cluster.nodes.slice(0, at)],
    adminOf: (one) => cluster.adminAddress(one),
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

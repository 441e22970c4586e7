// Admin actions are what an administrator asks of a running system, such as a compaction, a snapshot or a transfer of
// leadership. They run code that a short test would otherwise never reach, so Minos schedules them like faults.
// A system lists its actions in `System.adminActions`. An action counts only if it returns evidence that it was done.
// If the system has acknowledged an action that has had no effect, the action returns a `MissingEffect` instead, which
// run/execute/collectors/missing-effects.ts judges.
import { setTimeout as elapse } from "node:timers/promises";
import { fieldOf, type JsonValue } from "../history/index.js";
import type { Cluster, ClusterOptions } from "./cluster.js";
import { unlessAborted, withLimit } from "../common/index.js";
import type { Address, NodeName } from "./names.js";
import { normalTimingOf } from "./speed.js";
import type { System } from "./system.js";

/** The part of a cluster that carries out the admin actions of its system. */
export interface AdminActions {
  /** The actions that can be performed in this cluster. */
  readonly offered: readonly ({ readonly name: string } & Pick<AdminAction, "on" | "nodes">)[];
  /**
   * Asks the node at once to perform the action `name`, and resolves with the evidence that it was done. Rejects if
   * there is no such evidence, and when `signal` aborts.
   */
  perform(name: string, node: NodeName, signal: AbortSignal): Promise<JsonValue>;
  /** Calls the listener whenever an action has returned a `MissingEffect`. `perform` then rejects. */
  onMissingEffect(listener: (action: ActionWithoutEffect) => void): void;
}

/**
 * The result of an action that the system has acknowledged, and whose effect is certainly absent. The text says what shows
 * that, as in "revision 7 is still readable". An error, a time-out or the answer of a node that may lag shows nothing.
 */
export type MissingEffect = { readonly missing_effect: string };

export interface ActionWithoutEffect {
  readonly name: string;
  readonly node: NodeName;
  /** The text of its `MissingEffect`. */
  readonly seen: string;
  /** The time from the request until now. */
  readonly tookMs: number;
}

/** One entry of `System.adminActions`. The system must keep its promises during the action, even if a node crashes. */
export interface AdminAction {
  /** Whether only the leader can perform the action, or any node. */
  readonly on: "leader" | "any";
  /** The nodes that can perform the action, if only some services can. List all nodes of each such service. */
  readonly nodes?: readonly string[] | undefined;
  /** The action makes no sense in a group of one node, as with a transfer of leadership. */
  readonly needsPeers?: true;
  /**
   * Sends the request at once, and resolves with the evidence that the system did it. Resolves with a
   * `MissingEffect` if the system only claims so, and rejects otherwise. Calls may overlap, and the node may die during one.
   */
  perform(site: AdminActionSite): Promise<JsonValue>;
}

/** What `AdminAction.perform` gets: the node that is asked, and the means to reach it and the other nodes. */
export interface AdminActionSite {
  readonly node: NodeName;
  /** The addresses of that node's ports for clients and for administration. */
  readonly client: Address;
  readonly admin: Address;
  /** All other nodes. The list begins after `node` and wraps around, so its first entry differs for each node. */
  readonly others: readonly NodeName[];
  readonly adminOf: (node: NodeName) => Address;
  /** The clients that `System.clientsAt` has created, if the system has that method. */
  readonly clients?: Cluster["clients"];
  /** Aborts when Minos stops waiting. */
  readonly signal: AbortSignal;
  /**
   * Waits until one of the candidates names itself as the leader of the group of `node`. Use this to confirm a
   * transfer of leadership, because the old leader may report success as soon as it is deposed. If several groups
   * share the node, this means the first of them, at whose leader faults aim.
   */
  readonly untilLeads: (candidates: readonly NodeName[]) => Promise<{ readonly leader: NodeName }>;
}

/** Maps each value of `AdminAction.on` to whether only the leader can perform such an action. */
export const needsLeader = { leader: true, any: false } as const;

type ReachableCluster = Pick<Cluster, "nodes" | "clientAddress" | "adminAddress" | "status" | "clients">;

/** The time between two requests for a status while Minos waits for a new leader. */
const pollMs = 50;
/** The time limit of one such request. */
const statusLimitMs = 1_000;

/**
 * The system's admin actions, by name, without those that no node of this cluster could perform. `replication` is the
 * number of nodes in one group.
 */
const offeredBy = ({ adminActions = {}, electsLeaders }: System, replication: number, allNodes: readonly string[]) =>
  Object.entries(adminActions)
    .filter(([, { needsPeers }]) => needsPeers !== true || replication > 1)
    .filter(([, { on }]) => !needsLeader[on] || electsLeaders !== false)
    .filter(([, { nodes }]) => nodes?.some((node) => allNodes.includes(node)) ?? true);

/** How long Minos waits for one admin action. A transfer of leadership may need several elections. */
export const adminActionLimitMs = ({ timing }: System): number => 10_000 + 4 * normalTimingOf(timing).electionTimeoutMs;

/** Creates `Cluster.adminActions` for a cluster whose nodes have real addresses. */
export function adminActionsOf(
  cluster: ReachableCluster,
  { system, replication }: Pick<ClusterOptions, "system" | "replication">,
): AdminActions {
  const offered = new Map(offeredBy(system, replication, cluster.nodes));
  const listeners: ((action: ActionWithoutEffect) => void)[] = [];

  return {
    onMissingEffect: (listener) => void listeners.push(listener),
    offered: [...offered].map(([name, { on, nodes }]) => ({ name, on, ...(nodes && { nodes }) })),
    perform: (name, node, signal) =>
      withLimit(signal, adminActionLimitMs(system), async (limited) => {
        const action = offered.get(name);
        if (action === undefined) throw new Error(`${system.name} has no admin action "${name}"`);
        limited.throwIfAborted();

        // A transfer of leadership is confirmed when another node leads. If this node had lost its leadership before,
        // the transfer would be confirmed without having done anything, so Minos refuses to begin in that case.
        const isTransfer = action.needsPeers === true && needsLeader[action.on];
        if (isTransfer && !(await leadsGroupOf(cluster, node, node, limited)))
          throw new Error(`this admin action needs the leader, and ${node} is not the leader`);

        const beganMs = performance.now();
        const evidence = await unlessAborted(limited, action.perform(siteOf(cluster, node, limited)));
        // The user may have written the action in plain JavaScript, so it may return nothing in spite of its type.
        if (evidence == null || evidence === false)
          throw new Error(
            `the admin action "${name}" returned no evidence that it took place, such as the answer of the node`,
          );

        const seen = fieldOf(evidence, "missing_effect");
        if (typeof seen !== "string") return evidence;

        for (const listener of listeners) listener({ name, node, seen, tookMs: performance.now() - beganMs });
        throw new Error(`${node} acknowledged the admin action "${name}", but ${seen}`);
      }),
  };
}

function siteOf(cluster: ReachableCluster, node: NodeName, signal: AbortSignal): AdminActionSite {
  const index = cluster.nodes.indexOf(node);
  return {
    node,
    client: cluster.clientAddress(node),
    admin: cluster.adminAddress(node),
    others: [...cluster.nodes.slice(index + 1), ...cluster.nodes.slice(0, index)],
    adminOf: (peer) => cluster.adminAddress(peer),
    clients: cluster.clients,
    signal,
    async untilLeads(candidates) {
      for (;;) {
        const leads = await Promise.all(candidates.map((candidate) => leadsGroupOf(cluster, candidate, node, signal)));
        const leader = candidates[leads.indexOf(true)];
        if (leader !== undefined) return { leader };
        await elapse(pollMs, undefined, { signal });
      }
    },
  };
}

/**
 * Whether `candidate` names itself as the leader of the group of `member`. False if it does not answer. If `member` is
 * in several groups, only the first one counts, because other nodes lead the others even before a transfer.
 */
const leadsGroupOf = (
  cluster: ReachableCluster,
  candidate: NodeName,
  member: NodeName,
  signal: AbortSignal,
): Promise<boolean> =>
  withLimit(signal, statusLimitMs, (limited) => cluster.status(candidate, limited)).then(
    ({ groups }) => {
      const groupsOfMember = groups.filter(({ members }) => members.includes(member));
      const [first] = groupsOfMember.toSorted((one, other) => one.group - other.group);
      return first?.leader === candidate;
    },
    () => false,
  );

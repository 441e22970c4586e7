// How the store is partitioned. The nodes are divided into groups of equal size, each group replicates a log of its
// own, and a hash of a key decides which group serves it. For example, seven nodes with a replication degree of 3 and
// one *spare* form the groups [1, 2, 3] and [4, 5, 6]. The spare, node 7, may later join the first group.
import type { CoreConfiguration, GroupId, NodeId, PartitionTable } from "./interface.js";

/** A sentence that says why a cluster of this size cannot be partitioned, or null. */
export function refusePartition(nodes: number, replication: number): string | null {
  if (!Number.isInteger(replication) || replication < 1)
    return `a replication degree of ${replication} is not a positive integer`;
  if (nodes < 1) return "a cluster needs at least one node";
  if (nodes % replication !== 0)
    return `${nodes} nodes cannot be split into groups of exactly ${replication}: give a multiple of ${replication}`;
  return null;
}

/** Forms groups of exactly `replication` nodes, in the order of their ids. The last `spares` nodes are in none. */
export function assignGroups(
  nodes: readonly NodeId[],
  replication: number,
  spares = 0,
): readonly (readonly NodeId[])[] {
  const refusal = refusePartition(nodes.length - spares, replication);
  if (refusal !== null) throw new Error(refusal);

  const ordered = [...nodes].sort((left, right) => left - right).slice(0, nodes.length - spares);
  const groups: NodeId[][] = [];
  for (let start = 0; start < ordered.length; start += replication)
    groups.push(ordered.slice(start, start + replication));
  return groups;
}

/**
 * The group that serves a key. The hash is FNV-1a over the key's UTF-16 units, with a final mixing step. It is made
 * unsigned before the remainder is taken, because a negative remainder would name a group that does not exist.
 */
export function groupOfKey(key: string, groups: number): GroupId {
  let hash = 0x811c9dc5;
  for (let index = 0; index < key.length; index += 1) hash = Math.imul(hash ^ key.charCodeAt(index), 0x01000193);
  hash ^= hash >>> 16;
  hash = Math.imul(hash, 0x85ebca6b);
  hash ^= hash >>> 13;
  return (hash >>> 0) % groups;
}

/**
 * The *pool* of each group: the nodes that may ever be its members. These are its first members and its share of the
 * spares, which are dealt out to the groups like cards. So two groups never compete for a node, and need not learn of
 * each other's changes.
 */
export function poolsOf({ groups, identities }: PartitionTable): readonly (readonly NodeId[])[] {
  const spares = [...identities.keys()].filter((node) => !groups.some((members) => members.includes(node)));
  return groups.map((members, group) => [...members, ...spares.filter((_, at) => at % groups.length === group)]);
}

/** The group in whose pool the node is, whether or not it is a member. */
export function groupOfNode(table: PartitionTable, node: NodeId): GroupId {
  const group = poolsOf(table).findIndex((pool) => pool.includes(node));
  if (group < 0) throw new Error(`node ${node} is in no group of the partition table`);
  return group;
}

export function equalTables(left: PartitionTable, right: PartitionTable): boolean {
  return (
    left.clusterId === right.clusterId &&
    left.replication === right.replication &&
    JSON.stringify(left.groups) === JSON.stringify(right.groups) &&
    left.identities.size === right.identities.size &&
    [...left.identities].every(([node, identity]) => right.identities.get(node) === identity)
  );
}

/** Returns why this node cannot use the table, or null. */
export function refuseTable(table: PartitionTable, configuration: CoreConfiguration): string | null {
  if (table.clusterId !== configuration.clusterId) return "it belongs to another cluster";
  const groups = assignGroups(configuration.nodes, configuration.replication, configuration.spares);
  if (table.replication !== configuration.replication || JSON.stringify(table.groups) !== JSON.stringify(groups))
    return "it was made for another configuration";
  return null;
}

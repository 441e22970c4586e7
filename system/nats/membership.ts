// Adds and removes servers of NATS. An operator removes a server from JetStream by a request. A server with a new name
// and an empty disk joins by itself, and gets the missing replicas.
// Source: https://docs.nats.io/running-a-nats-service/configuration/clustering/jetstream_clustering/administration
//
// The meta group is JetStream's Raft group of all servers, which decides where the replicas of each stream are.
import { createHash } from "node:crypto";
import { setTimeout as elapse } from "node:timers/promises";
import type { Membership, MemberSite, NodeContext, NodeName } from "../../cluster/index.js";
import { operator } from "./client.js";
import { isHealthy, jetStreamAt, serverNameOf } from "./monitoring.js";
import { withConnection, request } from "./admin-actions.js";

/** A replica counts as current if it has every message that any other replica had this long before. */
const maxLagMs = 100;

const base62Digits = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

/** JetStream's id of a server, which is a hash of its name. After a restart, servers know an absent peer only by id. */
function peerIdOf(context: NodeContext): string {
  const hash = createHash("sha256").update(serverNameOf(context)).digest();
  return Array.from(hash.subarray(0, 8), (byte) => base62Digits[byte % base62Digits.length]).join("");
}

/**
 * Lists the servers that hold the streams, as `node` sees them. Rejects while a change is under way, which shows in
 * that the streams disagree with each other or with the size of the meta group.
 */
async function list({ node, nodes, adminOf, contextOf, signal }: MemberSite): Promise<readonly NodeName[]> {
  const { meta, streams } = await jetStreamAt(adminOf(node), signal);
  const nodeWithId = (peerId: string) => nodes.find((candidate) => peerIdOf(contextOf(candidate)) === peerId) ?? null;
  const lists = streams.map(({ cluster }) => {
    // A server does not list itself among the replicas.
    const others = cluster?.replicas?.map(({ peer }) => nodeWithId(peer)) ?? [];
    const isChanging = cluster?.desired !== undefined || others.includes(null);
    return isChanging ? [] : nodes.filter((candidate) => candidate === node || others.includes(candidate));
  });

  const [first] = lists;
  const allAgree = lists.every((servers) => servers.join() === first?.join());
  if (first === undefined || first.length !== meta?.cluster_size || !allAgree) {
    throw new Error(
      `${node} reports members that do not agree: its streams are on ${JSON.stringify(lists)}, and its meta group has ${meta?.cluster_size} servers`,
    );
  }
  return first;
}

/** Returns the servers that pass the health check, and have all messages that any server had `maxLagMs` ago. */
async function currentServers({ nodes, adminOf, signal }: MemberSite): Promise<readonly NodeName[]> {
  const streamsAt = (node: NodeName) =>
    jetStreamAt(adminOf(node), signal).then(
      ({ streams }) => streams,
      () => [],
    );
  // The streams as all servers have them now. After the wait, a current server must have got at least this far.
  const expected = (await Promise.all(nodes.map(streamsAt))).flat();
  await elapse(maxLagMs);

  const checks = nodes.map(async (node) => {
    const streams = await streamsAt(node);
    const hasAll = expected.every(({ name, state }) =>
      streams.some((stream) => stream.name === name && stream.state.last_seq >= state.last_seq),
    );
    return streams.length > 0 && hasAll && (await isHealthy(adminOf(node), signal)) ? [node] : [];
  });
  return (await Promise.all(checks)).flat();
}

export const membership: Membership = {
  removedNode: "loses-disk",
  list,
  async change({ how, node }, site) {
    if (how === "add") {
      await site.start();
      if (!(await currentServers(site)).includes(node)) throw new Error(`${node} has not caught up`);
      return;
    }

    // If the meta group has shrunk to one server, an earlier attempt has already removed the node, which can now stop.
    if ((await jetStreamAt(site.adminOf(site.node), site.signal)).meta?.cluster_size === 1) await site.stop();
    const members = await list(site);
    if (!members.includes(node)) return;

    // NATS does not check that the remaining replicas have the data. So the removal is refused unless the other
    // servers that are current make up at least half of the members.
    const current = (await currentServers(site)).filter((server) => server !== node);
    if (2 * current.length < members.length)
      throw new Error(`only ${current.length} of the other servers have caught up, which is too few for this change`);

    // A server should be down before it is removed. But with two servers the removal needs its vote, so it stops later.
    if (members.length > 2) await site.stop();
    const body = JSON.stringify({ peer: "", peer_id: peerIdOf(site.contextOf(node)) });
    await withConnection({ client: site.clientOf(site.node), signal: site.signal }, operator, (connection) =>
      request(connection, "SERVER.REMOVE", body),
    );
  },
};

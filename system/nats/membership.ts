// Changes of servers. An operator removes one from JetStream. A server with a new name and an empty disk
// joins by itself, and gets the missing replicas.
// Source: https://docs.nats.io/running-a-nats-service/configuration/clustering/jetstream_clustering/administration
import { createHash } from "node:crypto";
import { setTimeout as elapse } from "node:timers/promises";
import type { Membership, MemberSite, NodeContext, NodeName } from "../../cluster/index.js";
import { operator } from "./client.js";
import { isHealthy, jetStreamAt, serverNameOf } from "./monitoring.js";
import { connected, request } from "./admin-actions.js";

/** A replica is current if it has the others' messages this much later. */
const lagMs = 100;

const digits = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

/** A restarted server knows an absent one only by this hash of its name. */
function peerIdOf(context: NodeContext): string {
  const hash = createHash("sha256").update(serverNameOf(context)).digest();
  return Array.from(hash.subarray(0, 8), (byte) => digits[byte % digits.length]).join("");
}

/** The servers of the streams. Rejects while the streams and the meta group differ. */
async function list({ node, nodes, adminOf, contextOf, signal }: MemberSite): Promise<readonly NodeName[]> {
  const { meta, streams } = await jetStreamAt(adminOf(node), signal);
  const lists = streams.map(({ cluster }) => {
    const others =
      cluster?.replicas?.map(({ peer }) => nodes.find((one) => peerIdOf(contextOf(one)) === peer) ?? null) ?? [];
    return cluster?.desired === undefined && !others.includes(null)
      ? nodes.filter((one) => one === node || others.includes(one))
      : [];
  });
  const [first] = lists;
  if (first === undefined || first.length !== meta?.cluster_size || lists.some((one) => one.join() !== first.join()))
    throw new Error(
      `${node} has streams on ${JSON.stringify(lists)}, and ${meta?.cluster_size} servers in its meta group`,
    );
  return first;
}

/** The servers that pass the health check, and have what any server had a moment ago. */
async function currentServers({ nodes, adminOf, signal }: MemberSite): Promise<readonly NodeName[]> {
  const streamsAt = (node: NodeName) =>
    jetStreamAt(adminOf(node), signal).then(
      ({ streams }) => streams,
      () => [],
    );
  const expected = (await Promise.all(nodes.map(streamsAt))).flat();
  await elapse(lagMs);
  const checks = nodes.map(async (node) => {
    const own = await streamsAt(node);
    const hasAll = expected.every(({ name, state }) =>
      own.some((one) => one.name === name && one.state.last_seq >= state.last_seq),
    );
    return own.length > 0 && hasAll && (await isHealthy(adminOf(node), signal)) ? [node] : [];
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
    if ((await jetStreamAt(site.adminOf(site.node), site.signal)).meta?.cluster_size === 1) await site.stop();
    const members = await list(site);
    if (!members.includes(node)) return;
    // NATS leaves it to the operator to see that the other replicas have the data.
    const current = (await currentServers(site)).filter((one) => one !== node);
    if (2 * current.length < members.length) throw new Error(`only ${current.length} of the other servers are current`);
    // A server should be down before it is removed. But one of two must vote for that, so it stops only afterwards.
    if (members.length > 2) await site.stop();
    const body = JSON.stringify({ peer: "", peer_id: peerIdOf(site.contextOf(node)) });
    await connected({ client: site.clientOf(site.node), signal: site.signal }, operator, (connection) =>
      request(connection, "SERVER.REMOVE", body),
    );
  },
};

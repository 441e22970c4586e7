// Membership changes as https://etcd.io/docs/v3.5/op-guide/runtime-configuration/ describes them.
// A new member begins with an empty disk as a learner, which gets the log but has no vote until it is promoted.
import { unlessAborted } from "../../common/index.js";
import { type Membership, type MemberSite, type NodeName } from "../../cluster/index.js";
import { listMembers, removeAbandonedLearners } from "./abandoned-learner.js";
import { memberAddition, memberList, range } from "./grpc/fields.js";
import { Channel } from "./grpc/channel.js";
import { urlOf } from "./member.js";

const service = "/etcdserverpb.Cluster";

async function withChannel<T>(
  { node, adminOf, signal }: MemberSite,
  work: (channel: Channel) => Promise<T>,
): Promise<T> {
  const channel = await Channel.open(adminOf(node), signal);
  return unlessAborted(signal, work(channel)).finally(() => channel.socket.destroy());
}

const peerUrlOf = (node: NodeName, { contextOf }: MemberSite): string => urlOf(contextOf(node).addressOf(node));

/**
 * The members that the asked node lists. A member has no name until it has started, so it is recognised by its address.
 */
async function membersAt(channel: Channel, site: MemberSite) {
  const listed = await listMembers(channel);
  return site.nodes.flatMap((node) =>
    listed
      .filter((member) => member.text(memberList.peerUrl) === peerUrlOf(node, site))
      .map((member) => ({ node, id: member.id(memberList.id), votes: member.integer(memberList.isLearner) === 0 })),
  );
}

export const membership: Membership = {
  removedNode: "loses-disk",
  // A new member exits with one of these lines if it reaches no peer, or a peer that does not know of it yet.
  mayEndWith:
    /failed to find local ID|cannot fetch cluster info|error validating peerURLs|incompatible with current running cluster/,
  list: (site) =>
    withChannel(site, async (channel) => {
      const members = await membersAt(channel, site);
      return members.filter(({ votes }) => votes).map(({ node }) => node);
    }),
  change: ({ how, node }, site) =>
    withChannel(site, async (channel) => {
      // A member answers MemberList from its own copy, which may lag. A linearizable read of any key makes it catch up.
      await channel.call("/etcdserverpb.KV/Range", [[range.key, "members"]]);
      const member = (await membersAt(channel, site)).find((candidate) => candidate.node === node);
      if (how === "remove") {
        if (member !== undefined) await channel.call(`${service}/MemberRemove`, [[memberList.id, member]]);
        return;
      }

      // An addition takes several calls of this method, which Minos repeats until it resolves. The first call adds a
      // learner and throws, and a later one starts the node and promotes it.
      if (member === undefined) {
        await removeAbandonedLearners(channel);
        await channel.call(`${service}/MemberAdd`, [
          [memberAddition.peerUrl, peerUrlOf(node, site)],
          [memberAddition.isLearner, 1],
        ]);
        throw new Error(`${node} is still a learner, and not yet a voting member`);
      }
      await site.start();
      // etcd refuses this until the learner has caught up.
      if (!member.votes) await channel.call(`${service}/MemberPromote`, [[memberList.id, member]]);
    }),
};

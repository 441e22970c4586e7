// Membership changes as https://etcd.io/docs/v3.5/op-guide/runtime-configuration/ describes them.
// A new member begins as a learner with an empty disk. Source of the field numbers: etcd's rpc.proto.
import { unlessAborted } from "../../common/index.js";
import { type Membership, type MemberSite, type NodeName } from "../../cluster/index.js";
import { range } from "./grpc/fields.js";
import { Channel } from "./grpc/channel.js";
import { Message } from "./grpc/protobuf.js";
import { urlOf } from "./member.js";

const service = "/etcdserverpb.Cluster";
const field = { members: 2, id: 1, peerUrl: 3, isLearner: 5 } as const;
const addition = { peerUrl: 1, isLearner: 2 } as const;

async function connected<T>({ node, adminOf, signal }: MemberSite, work: (channel: Channel) => Promise<T>): Promise<T> {
  const channel = await Channel.open(adminOf(node), signal);
  return unlessAborted(signal, work(channel)).finally(() => channel.socket.destroy());
}

const peerUrlOf = (node: NodeName, { contextOf }: MemberSite): string => urlOf(contextOf(node).addressOf(node));

/** A member has no name until it has started, so its address tells who it is. */
async function membersAt(channel: Channel, site: MemberSite) {
  const listed = (await channel.call(`${service}/MemberList`, []))
    .all(field.members)
    .map((bytes) => new Message(bytes));
  return site.nodes.flatMap((node) =>
    listed
      .filter((one) => one.text(field.peerUrl) === peerUrlOf(node, site))
      .map((one) => ({ node, id: one.id(field.id), votes: one.integer(field.isLearner) === 0 })),
  );
}

export const membership: Membership = {
  removedNode: "loses-disk",
  // A new member gives up if it reaches no peer, or one that does not know of it yet.
  mayEndWith:
    /failed to find local ID|cannot fetch cluster info|error validating peerURLs|incompatible with current running cluster/,
  list: (site) =>
    connected(site, async (channel) =>
      (await membersAt(channel, site)).flatMap(({ node, votes }) => (votes ? node : [])),
    ),
  change: ({ how, node }, site) =>
    connected(site, async (channel) => {
      // The list is the member's own. After a linearizable read it has all earlier changes.
      await channel.call("/etcdserverpb.KV/Range", [[range.key, "members"]]);
      const member = (await membersAt(channel, site)).find((one) => one.node === node);
      if (how === "remove") {
        if (member !== undefined) await channel.call(`${service}/MemberRemove`, [[field.id, member]]);
        return;
      }
      if (member === undefined) {
        await channel.call(`${service}/MemberAdd`, [
          [addition.peerUrl, peerUrlOf(node, site)],
          [addition.isLearner, 1],
        ]);
        throw new Error(`${node} is only a learner so far`);
      }
      await site.start();
      // etcd refuses this until the learner has caught up.
      if (!member.votes) await channel.call(`${service}/MemberPromote`, [[field.id, member]]);
    }),
};

// Membership changes as https://etcd.io/docs/v3.5/op-guide/runtime-configuration/ describes them.
// A new member begins with an empty disk as a learner, which gets the log but has no vote until it is promoted.
// The numbers of the fields come from etcd's rpc.proto.
import { unlessAborted } from "../../common/index.js";
import { type Membership, type MemberSite, type NodeName } from "../../cluster/index.js";
import { range } from "./grpc/fields.js";
import { Channel } from "./grpc/channel.js";
import { Message } from "./grpc/protobuf.js";
import { urlOf } from "./member.js";

const service = "/etcdserverpb.Cluster";
/** `members` of MemberListResponse, and the fields of each Member. The requests to remove and promote have `id` too. */
const field = { members: 2, id: 1, peerUrl: 3, isLearner: 5 } as const;
/** The fields of MemberAddRequest. */
const addition = { peerUrl: 1, isLearner: 2 } as const;

/** The fields of MemberUpdateRequest. */
const update = { id: 1, peerUrl: 2 } as const;
/** The field of MemberAddResponse with the new member. */
const addedMember = 2;

/** Two addresses on the member's own machine at which no peer listens. */
const deadUrls = ["http://127.0.0.1:1", "http://127.0.0.1:2"] as const;

async function listedAt(channel: Channel): Promise<readonly Message[]> {
  const answer = await channel.call(`${service}/MemberList`, []);
  return answer.all(field.members).map((bytes) => new Message(bytes));
}

/** etcd allows only one learner, so one that a fault has kept `abandonLearner` from removing would block all others. */
async function removeAbandonedLearners(channel: Channel): Promise<void> {
  for (const member of await listedAt(channel)) {
    if (deadUrls.some((url) => url === member.text(field.peerUrl)))
      await channel.call(`${service}/MemberRemove`, [[field.id, { id: member.id(field.id) }]]);
  }
}

/**
 * A task of housekeeping: an operator adds a learner that never starts, corrects its address, and gives it up. A
 * learner has no vote, so this changes the members during any fault without changing the majority. Meanwhile a script
 * keeps trying to promote the learner, which etcd must refuse both before and after the removal.
 */
export async function abandonLearner(channel: Channel): Promise<void> {
  const [firstUrl, correctedUrl] = deadUrls;
  await removeAbandonedLearners(channel);

  const added = await channel.call(`${service}/MemberAdd`, [
    [addition.peerUrl, firstUrl],
    [addition.isLearner, 1],
  ]);
  const learner = { id: added.message(addedMember)?.id(field.id) ?? "" };
  const tryToPromote = () => channel.call(`${service}/MemberPromote`, [[field.id, learner]]).catch(() => undefined);

  await channel.call(`${service}/MemberUpdate`, [
    [update.id, learner],
    [update.peerUrl, correctedUrl],
  ]);
  await tryToPromote();
  await channel.call(`${service}/MemberRemove`, [[field.id, learner]]);
  await tryToPromote();
}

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
  const listed = await listedAt(channel);
  return site.nodes.flatMap((node) =>
    listed
      .filter((member) => member.text(field.peerUrl) === peerUrlOf(node, site))
      .map((member) => ({ node, id: member.id(field.id), votes: member.integer(field.isLearner) === 0 })),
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
        if (member !== undefined) await channel.call(`${service}/MemberRemove`, [[field.id, member]]);
        return;
      }

      // An addition takes several calls of this method, which Minos repeats until it resolves. The first call adds a
      // learner and throws, and a later one starts the node and promotes it.
      if (member === undefined) {
        await removeAbandonedLearners(channel);
        await channel.call(`${service}/MemberAdd`, [
          [addition.peerUrl, peerUrlOf(node, site)],
          [addition.isLearner, 1],
        ]);
        throw new Error(`${node} is still a learner, and not yet a voting member`);
      }
      await site.start();
      // etcd refuses this until the learner has caught up.
      if (!member.votes) await channel.call(`${service}/MemberPromote`, [[field.id, member]]);
    }),
};

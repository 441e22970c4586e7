// Reads the status of a member: its leader, its revision, and a hash of some of its data. No request here needs a
// majority. Minos reports a divergence if two members give different hashes for the same revision.
import { createHash } from "node:crypto";
import { pooledRequester, type NodeName, type System } from "../../cluster/index.js";
import { range, header, headerOf } from "./grpc/fields.js";
import { Channel } from "./grpc/channel.js";
import type { Fields } from "./grpc/protobuf.js";

/**
 * A request for the member's own copy of its first 16 keys, with their revisions. The range from "\0" to "\0" means all
 * keys. A member that has skipped a write gives all later writes other revisions, so a few keys are enough to show it.
 * etcd's own `HashKV` is not used, because it would read all revisions each time.
 */
const firstKeys: Fields = [
  [range.key, "\0"],
  [range.end, "\0"],
  [range.limit, 16],
  [range.serializable, 1],
];

/** The number of the field `leader` in StatusResponse. */
const leaderField = 4;

/**
 * Under load, two members are hardly ever asked at the same revision, so their hashes could not be compared. Each
 * multiple of this number is therefore a milestone: a member that has passed one reports its data as of that revision.
 */
const milestoneEvery = 128;

/**
 * Reads the member's id, its leader's id, and its first keys. If it has passed a milestone since the revision that it
 * last `reported`, the keys are those at the latest milestone. Otherwise they are the present ones.
 */
export async function stateOf(channel: Pick<Channel, "call">, reported: number) {
  const read = (...furtherFields: Fields) => channel.call("/etcdserverpb.KV/Range", [...firstKeys, ...furtherFields]);
  const [keys, status] = await Promise.all([read(), channel.call("/etcdserverpb.Maintenance/Status", [])]);
  const responseHeader = headerOf(keys);
  const revision = responseHeader.integer(header.revision);
  const milestone = revision - (revision % milestoneEvery);

  // This read fails if a compaction has removed that revision. The present keys are then reported instead.
  const atMilestone = milestone > reported ? await read([range.revision, milestone]).catch(() => null) : null;
  return {
    id: responseHeader.id(header.memberId),
    leaderId: status.id(leaderField),
    revision: atMilestone === null ? revision : milestone,
    pairs: (atMilestone ?? keys).all(range.pairs),
  };
}

const ask = pooledRequester(async (address, signal) => {
  const channel = await Channel.open(address, signal);
  return {
    socket: channel.socket,
    query(reported: number) {
      // While the socket is corked, the first two requests are buffered, so that they leave in one write.
      channel.socket.cork();
      const state = stateOf(channel, reported);
      channel.socket.uncork();
      return state;
    },
  };
});

/**
 * Creates the function that reads the status of a member. The status leaves out the Raft term, from which Minos would
 * check that each term has one leader. etcd does not read its term and its leader atomically, so the pair could wrongly
 * show two leaders in one term.
 */
export function statusReader(): System["status"] {
  // etcd names its leader only by id. Each member tells its own id, so this map learns the node of each id.
  const names = new Map<string, NodeName>();
  // The revision that each node has reported last.
  const reported = new Map<NodeName, number>();
  return async (admin, signal, { node, nodes }) => {
    const { id, leaderId, revision, pairs } = await ask(admin, reported.get(node) ?? 0, signal);
    names.set(id, node);
    reported.set(node, revision);
    const group = {
      group: 0,
      members: nodes,
      leader: names.get(leaderId) ?? null,
      decidedIndex: revision,
      logHash: createHash("sha256").update(Buffer.concat(pairs)).digest("hex").slice(0, 16),
    };
    return { node, ready: true, groups: [group] };
  };
}

// Reads the status of a member: its leader, its revision, and a hash of some of its data. No request here needs a
// majority. Minos reports a divergence if two members give different hashes for the same revision.
import { createHash } from "node:crypto";
import { pooledRequester, type NodeName, type System } from "../../cluster/index.js";
import { range, header, headerOf } from "./grpc/fields.js";
import { Channel } from "./grpc/channel.js";
import type { Fields } from "./grpc/protobuf.js";

/**
 * A request for the member's own copy of the first keys, with their revisions. A write that a member has skipped shifts
 * all later revisions, so a few keys are enough to show it. etcd's own `HashKV` would read all revisions each time.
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

/** The member's state at the latest milestone after the revision that it last `reported`, or else its present state. */
export async function stateOf(channel: Pick<Channel, "call">, reported: number) {
  const read = (...furtherFields: Fields) => channel.call("/etcdserverpb.KV/Range", [...firstKeys, ...furtherFields]);
  const [keys, status] = await Promise.all([read(), channel.call("/etcdserverpb.Maintenance/Status", [])]);
  const responseHeader = headerOf(keys);
  const revision = responseHeader.integer(header.revision);
  const milestone = revision - (revision % milestoneEvery);

  // The read fails if a compaction has removed that revision.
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
 * Creates the `status` of a system. It reports no ballot, because etcd does not read its term and its leader
 * atomically.
 */
export function statusReader(): System["status"] {
  // etcd names its leader by id, and each member tells its own id.
  const names = new Map<string, NodeName>();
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

// The admin actions of etcd: what `etcdctl` lets an operator do, and what Minos does to a cluster during a run, as it
// does faults. The numbers of the fields come from etcd's api/etcdserverpb/rpc.proto.
//
// An action looks for its effect on the connection that has brought the acknowledgement. So it asks the very process
// that has applied the request, and no member that may lag.
import { createHash } from "node:crypto";
import { pooledRequester, type AdminActionSite, type JsonValue } from "../../cluster/index.js";
import type { MissingEffect, NodeName, System } from "../../cluster/index.js";
import { messageOf } from "../../common/index.js";
import { Channel } from "./grpc/channel.js";
import { header, headerOf, range } from "./grpc/fields.js";
import { eachMessage } from "./grpc/messages.js";

/** What an action needs of its channel. */
export type Caller = Pick<Channel, "call">;

/** Makes some calls to one member. The result goes into the history, as evidence that the action was done. */
type Work = (channel: Caller) => Promise<JsonValue>;

const maintenance = "/etcdserverpb.Maintenance";
/** The numbers of some fields of StatusResponse, HashResponse, SnapshotResponse and MoveLeaderRequest. */
const field = { databaseBytes: 3, leader: 4, hash: 2, blob: 3, target: 1 } as const;
/** The numbers of the fields of CompactionRequest. */
const compaction = { revision: 1, physical: 2 } as const;

/** Does some work on a pooled channel to the member at an address. */
export const ask = pooledRequester(async (address, signal) => {
  const channel = await Channel.open(address, signal);
  return { socket: channel.socket, query: (work: Work) => work(channel) };
});

const onAnyMember = (work: Work) =>
  ({ on: "any", perform: ({ admin, signal }: AdminActionSite) => ask(admin, work, signal) }) as const;

const statusHeaderOf = async (channel: Caller) => headerOf(await channel.call(`${maintenance}/Status`, []));

/** The last message of a snapshot is the SHA-256 hash of all before it. `etcdutl` restores no snapshot without that. */
export async function takeSnapshot(channel: Caller): Promise<MissingEffect | { readonly received_bytes: number }> {
  const hash = createHash("sha256");
  let lastBlob: Buffer = Buffer.alloc(0);
  let bytes = 0;

  const receive = eachMessage((message) => {
    hash.update(lastBlob);
    bytes += lastBlob.length;
    lastBlob = Buffer.concat(message.all(field.blob));
  });
  await channel.call(`${maintenance}/Snapshot`, [], receive);

  if (bytes > 0 && hash.digest().equals(lastBlob)) return { received_bytes: bytes };
  return { missing_effect: `the ${bytes} bytes of the snapshot are not followed by their checksum` };
}

/** With `physical`, the member answers only when the old revisions have left its database. */
export async function compact(channel: Caller): Promise<MissingEffect | { readonly revision: number }> {
  const revision = (await statusHeaderOf(channel)).integer(header.revision);
  await channel.call("/etcdserverpb.KV/Compact", [
    [compaction.revision, revision],
    [compaction.physical, 1],
  ]);

  // No revision comes before the first, and a request for the revision 0 would read the newest one.
  if (revision <= 1) return { revision };

  try {
    await channel.call("/etcdserverpb.KV/Range", [
      [range.key, "compacted"],
      [range.revision, revision - 1],
      [range.serializable, 1],
    ]);
  } catch (error) {
    if (/required revision has been compacted/.test(messageOf(error))) return { revision };
    throw error;
  }
  return { missing_effect: `revision ${revision - 1} is still readable after a compaction to revision ${revision}` };
}

/**
 * The leader answers only when it knows that the target leads. It may be elected again at once, but only in a later term.
 * Returns null unless it has never left.
 */
export async function moveLeader(leader: Caller, target: NodeName, targetId: string): Promise<MissingEffect | null> {
  const termBefore = (await statusHeaderOf(leader)).integer(header.term);
  await leader.call(`${maintenance}/MoveLeader`, [[field.target, { id: targetId }]]);

  const status = await leader.call(`${maintenance}/Status`, []);
  if (status.id(field.leader) !== headerOf(status).id(header.memberId)) return null;

  // A header may have the term of the last applied entry. A linearizable read makes the member apply one of the current term.
  await leader.call("/etcdserverpb.KV/Range", [[range.key, "leader"]]);
  const term = (await statusHeaderOf(leader)).integer(header.term);
  return term > termBefore ? null : { missing_effect: `it still leads in term ${term}, and not ${target}` };
}

/** The mildest actions come first, because the nemesis `deep` begins to use them in this order. */
export const adminActions = {
  // The hash is only recorded, and never compared. The action is a useful test because the member commits its database
  // in order to compute the hash.
  hash: onAnyMember(async (channel) => ({ hash: (await channel.call(`${maintenance}/Hash`, [])).integer(field.hash) })),
  snapshot: onAnyMember(takeSnapshot),
  compact: onAnyMember(compact),
  // Concurrent writes make the database grow again, so its size proves nothing, and is only recorded.
  defragment: onAnyMember(async (channel) => {
    await channel.call(`${maintenance}/Defragment`, []);
    return { database_bytes: (await channel.call(`${maintenance}/Status`, [])).integer(field.databaseBytes) };
  }),
  "move-leader": {
    on: "leader",
    needsPeers: true,
    async perform({ node, admin, others: [target = node], adminOf, signal, untilLeads }) {
      // The request must name the target by its id, which Minos does not know. So the target is asked for its id first,
      // and then the request goes to the leader.
      const takeOver: Work = async (channel) => {
        const targetId = (await statusHeaderOf(channel)).id(header.memberId);
        return ask(admin, (leader) => moveLeader(leader, target, targetId), signal);
      };
      const missingEffect = await ask(adminOf(target), takeOver, signal);
      return missingEffect ?? untilLeads([target]);
    },
  },
} satisfies System["adminActions"];

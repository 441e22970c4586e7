// The admin actions of etcd: what `etcdctl` lets an operator do, and what Minos does to a cluster during a run, as it
// does faults. The numbers of the fields come from etcd's api/etcdserverpb/rpc.proto.
import { pooledRequester, type JsonValue, type AdminActionSite, type System } from "../../cluster/index.js";
import { Channel } from "./grpc/channel.js";
import { header, headerOf } from "./grpc/fields.js";

/** Makes some calls to one member. The result goes into the history, as evidence that the action was done. */
type Work = (channel: Channel) => Promise<JsonValue>;

const maintenance = "/etcdserverpb.Maintenance";
/** The numbers of one field each of StatusResponse, HashResponse and MoveLeaderRequest. */
const field = { databaseBytes: 3, hash: 2, target: 1 } as const;
/** The numbers of the fields of CompactionRequest. */
const compaction = { revision: 1, physical: 2 } as const;

/** Does some work on a pooled channel to the member at an address. */
export const ask = pooledRequester(async (address, signal) => {
  const channel = await Channel.open(address, signal);
  return { socket: channel.socket, query: (work: Work) => work(channel) };
});

const onAnyMember = (work: Work) =>
  ({ on: "any", perform: ({ admin, signal }: AdminActionSite) => ask(admin, work, signal) }) as const;

const statusHeaderOf = async (channel: Channel) => headerOf(await channel.call(`${maintenance}/Status`, []));

/** The mildest actions come first, because the nemesis `deep` begins to use them in this order. */
export const adminActions = {
  // The hash is only recorded, and never compared. The action is a useful test because the member commits its database
  // in order to compute the hash.
  hash: onAnyMember(async (channel) => ({ hash: (await channel.call(`${maintenance}/Hash`, [])).integer(field.hash) })),
  snapshot: onAnyMember(async (channel) => {
    let bytes = 0;
    await channel.call(`${maintenance}/Snapshot`, [], (piece) => {
      bytes += piece.length;
    });
    return { received_bytes: bytes };
  }),
  // With `physical`, the member answers only when the old revisions have left its database.
  compact: onAnyMember(async (channel) => {
    const revision = (await statusHeaderOf(channel)).integer(header.revision);
    await channel.call("/etcdserverpb.KV/Compact", [
      [compaction.revision, revision],
      [compaction.physical, 1],
    ]);
    return { revision };
  }),
  defragment: onAnyMember(async (channel) => {
    await channel.call(`${maintenance}/Defragment`, []);
    return { database_bytes: (await channel.call(`${maintenance}/Status`, [])).integer(field.databaseBytes) };
  }),
  "move-leader": {
    on: "leader",
    needsPeers: true,
    async perform({ node, admin, others: [target = node], adminOf, signal, untilLeads }) {
      const moveLeaderTo =
        (id: string): Work =>
        (leader) =>
          leader.call(`${maintenance}/MoveLeader`, [[field.target, { id }]]).then(() => null);
      // The request must name the target by its id, which Minos does not know. So the target is asked for its id first,
      // and then the request goes to the leader.
      const takeOver: Work = async (channel) =>
        ask(admin, moveLeaderTo((await statusHeaderOf(channel)).id(header.memberId)), signal);
      await ask(adminOf(target), takeOver, signal);
      return untilLeads([target]);
    },
  },
} satisfies System["adminActions"];

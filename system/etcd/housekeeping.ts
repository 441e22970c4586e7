// What the clients of etcd do beside the workload, in a run with thresholds (../common/housekeeping.ts). The tasks use
// leases of their own, and the keys below `~scratch/`. No workload reads those, but the members' hashes cover them.
// The numbers of the fields come from etcd's rpc.proto.
import { createHash } from "node:crypto";
import type { Task } from "../common/housekeeping.js";
import type { Channel } from "./grpc/channel.js";
import { grant, keepAlive, put, range, revoke, step, transaction } from "./grpc/fields.js";
import { idOf, type Fields } from "./grpc/protobuf.js";
import { abandonLearner } from "./membership.js";
import { hashResponse } from "./self-checks.js";

/** The scratch keys come after all others, so the status keeps hashing those of the workload. */
const prefix = "~scratch/";
const leases = "/etcdserverpb.Lease";
/** The fields of LeaseTimeToLiveRequest and of HashKVRequest, and the further kinds of a RequestOp. */
const field = { leaseId: 1, withKeys: 2, hashRevision: 1, deleteStep: 3, nestedStep: 4 } as const;

/** There are so many named leases. The number is a prime, so that each gets its turn however many tasks there are. */
const namedLeaseCount = 7;
/** A named lease outlasts its run, so that its key does not vanish while the replicas are compared. */
const namedLeaseTtlS = 3_600;

/** Revokes a lease, and grants it again with a key. Its id is a hash of its name, and so may be any 64 bits. */
const replaceNamedLease: Task<Channel> = async (channel, serial) => {
  const name = `${prefix}leases/${serial % namedLeaseCount}`;
  const id = idOf(createHash("sha256").update(name).digest().readBigUInt64BE());

  // The lease does not exist in its first turn.
  await channel.call(`${leases}/LeaseRevoke`, [[revoke.id, id]]).catch(() => undefined);
  await channel.call(`${leases}/LeaseGrant`, [
    [grant.ttlS, namedLeaseTtlS],
    [grant.id, id],
  ]);
  await channel.call("/etcdserverpb.KV/Put", [
    [put.key, name],
    [put.lease, id],
  ]);
  await channel.call(`${leases}/LeaseTimeToLive`, [
    [field.leaseId, id],
    [field.withKeys, 1],
  ]);
};

/** Renews a short lease once, and leaves it to expire, as a client does that dies. */
const abandonLease: Task<Channel> = async (channel, serial) => {
  const lease = await channel.call(`${leases}/LeaseGrant`, [[grant.ttlS, 2 + (serial % 3)]]);
  await channel.call(`${leases}/LeaseKeepAlive`, [[keepAlive.id, { id: lease.id(grant.id) }]]);
  await channel.call(`${leases}/LeaseLeases`, []);
};

/** Deletes one folder and fills another in a nested transaction, so that one revision holds several changes. */
const swapFolders: Task<Channel> = (channel, serial) => {
  const emptied = `${prefix}folders/${serial % 2}`;
  const filled = `${prefix}folders/${(serial + 1) % 2}`;
  const puts: Fields = ["a", "b", "c"].map((name) => [
    transaction.success,
    [[step.put, [[put.key, `${filled}/${name}`]]]],
  ]);
  const allOfEmptied: Fields = [
    [range.key, `${emptied}/`],
    [range.end, `${emptied}0`],
  ];

  return channel.call("/etcdserverpb.KV/Txn", [
    [transaction.success, [[field.deleteStep, allOfEmptied]]],
    [transaction.success, [[field.nestedStep, puts]]],
  ]);
};

/** Asks for the hashes of the newest and of the oldest revision, as a check for corruption does, and for the alarms. */
const checkHealth: Task<Channel> = async (channel) => {
  const newest = await channel.call("/etcdserverpb.Maintenance/HashKV", []);
  const compactedTo = newest.integer(hashResponse.compactedTo);
  // Before the first compaction, etcd answers -1, which reads as 2^64.
  const oldest = Number.isSafeInteger(compactedTo) ? compactedTo : 1;

  await channel.call("/etcdserverpb.Maintenance/HashKV", [[field.hashRevision, oldest]]);
  await channel.call("/etcdserverpb.Maintenance/Alarm", []);
};

export const tasks: readonly Task<Channel>[] = [
  replaceNamedLease,
  abandonLease,
  swapFolders,
  checkHealth,
  abandonLearner,
];

// What the clients of etcd do beside the workload, in a run with thresholds (../common/housekeeping.ts). These are the
// operations that the model of a folder (objects/) does not have. The numbers of the fields come from etcd's rpc.proto.
import type { Task } from "../common/housekeeping.js";
import type { Channel } from "./grpc/channel.js";
import { grant, keepAlive } from "./grpc/fields.js";
import { abandonLearner } from "./membership.js";
import { hashResponse } from "./self-checks.js";

const leases = "/etcdserverpb.Lease";
/** The field of HashKVRequest. */
const hashRevision = 1;

/** Renews a short lease once, and leaves it to expire, as a client does that dies. */
const abandonLease: Task<Channel> = async (channel, serial) => {
  const lease = await channel.call(`${leases}/LeaseGrant`, [[grant.ttlS, 2 + (serial % 3)]]);
  await channel.call(`${leases}/LeaseKeepAlive`, [[keepAlive.id, { id: lease.id(grant.id) }]]);
  await channel.call(`${leases}/LeaseLeases`, []);
};

/** Asks for the hashes of the newest and of the oldest revision, as a check for corruption does, and for the alarms. */
const checkHealth: Task<Channel> = async (channel) => {
  const newest = await channel.call("/etcdserverpb.Maintenance/HashKV", []);
  const compactedTo = newest.integer(hashResponse.compactedTo);
  // Before the first compaction, etcd answers -1, which reads as 2^64.
  const oldest = Number.isSafeInteger(compactedTo) ? compactedTo : 1;

  await channel.call("/etcdserverpb.Maintenance/HashKV", [[hashRevision, oldest]]);
  await channel.call("/etcdserverpb.Maintenance/Alarm", []);
};

export const tasks: readonly Task<Channel>[] = [abandonLease, checkHealth, abandonLearner];

// The workloads for ids and locks, built as an application builds them on etcd. An id is the revision of a put.
// A lock is a key that is attached to a lease. Its fencing token is the revision that created the key, as in etcd's
// package clientv3/concurrency.
import { NotSent, type ClientRequest, type JsonValue } from "../../cluster/index.js";
import type { Channel } from "./grpc/channel.js";
import { compare, grant, header, keepAlive, pair, put, range, revoke, step, transaction } from "./grpc/fields.js";
import type { Fields, Message } from "./grpc/protobuf.js";

/** The functions of these workloads. They are called native because they use etcd's own features, and not just cas. */
export const nativeFunctions = ["generate", "lease-acquire", "fenced-write", "lease-release", "lease-renew"];

/** The value of `Compare.target` for comparing the revision that created a key. */
const targetIsCreation = 1;

export async function performNative(channel: Channel, request: ClientRequest): Promise<JsonValue> {
  const { function: name, input } = request;
  const key = JSON.stringify(request.key);
  if (name === "generate") return revisionOf(await channel.call("/etcdserverpb.KV/Put", [[put.key, key]]));
  if (name === "lease-acquire") return acquire(channel, key, (input as { readonly ttl_ms: number }).ttl_ms);
  if (name === "lease-release") return release(channel, key, Number(input));
  if (name === "lease-renew") return renew(channel, key, (input as { readonly token: number }).token);

  // What remains is `fenced-write`, which succeeds only while its token holds the lock.
  const guardedPut: Fields = [[step.put, [[put.key, `${key}/guarded`]]]];
  return (await ifCreatedAt(channel, key, Number(input), guardedPut)) !== null;
}

/** Returns the fencing token, or null if another client holds the lock. */
async function acquire(channel: Channel, key: string, ttlMs: number): Promise<number | null> {
  const lease = await channel
    .call("/etcdserverpb.Lease/LeaseGrant", [[grant.ttlS, Math.ceil(ttlMs / 1000)]])
    // If the grant fails, nothing has been written to the lock, so the operation has certainly failed.
    .catch((error: unknown) => Promise.reject(new NotSent(error)));
  const onLease: Fields = [
    [put.key, key],
    [put.lease, { id: lease.id(grant.id) }],
  ];
  const answer = await ifCreatedAt(channel, key, 0, [[step.put, onLease]]);
  if (answer !== null) return revisionOf(answer);

  // The unused lease is revoked. Each election restarts the time to live of all leases, so under faults unused ones
  // would not expire, and would pile up. An error is ignored, because the lock was not acquired in either case.
  await revokeLease(channel, lease.id(grant.id)).catch(() => undefined);
  return null;
}

async function release(channel: Channel, key: string, token: number): Promise<null> {
  const lease = await leaseOf(channel, key, token);
  if (lease !== null) await revokeLease(channel, lease.id);
  return null;
}

/**
 * Renews the lease of a lock, and returns whether the token still holds the lock.
 *
 * A keep-alive asks no majority, so a deposed leader may answer it, and the new leader never learns of it. The renewal
 * therefore counts only if linearizable reads before and after it show the same Raft term; otherwise this throws. An
 * election after the second read does no harm, because a new leader restarts the time to live of all leases.
 */
async function renew(channel: Channel, key: string, token: number): Promise<boolean> {
  const before = await leaseOf(channel, key, token);
  if (before === null) return false;
  const answer = await channel.call("/etcdserverpb.Lease/LeaseKeepAlive", [[keepAlive.id, { id: before.id }]]);
  const after = await leaseOf(channel, key, token);
  if (after !== null && (after.term !== before.term || answer.integer(keepAlive.ttlS) <= 0))
    throw new Error(
      "the lease may not have been renewed, because a leader that was already replaced may have answered the keep-alive",
    );
  return after !== null;
}

/** The id of the lock's lease and the Raft term at the time of the read. Null unless this token holds the lock. */
async function leaseOf(channel: Channel, key: string, token: number) {
  const answer = await ifCreatedAt(channel, key, token, [[step.range, [[range.key, key]]]]);
  const id = answer?.message(transaction.responses)?.message(step.range)?.message(range.pairs)?.id(pair.lease);
  return id === undefined ? null : { id, term: answer?.message(header.field)?.integer(header.term) };
}

const revokeLease = (channel: Channel, id: string): Promise<Message> =>
  channel.call("/etcdserverpb.Lease/LeaseRevoke", [[revoke.id, { id }]]);

/**
 * Runs the steps `then` atomically if this revision created the key, and otherwise returns null. An absent key has the
 * revision 0.
 */
async function ifCreatedAt(channel: Channel, key: string, revision: number, then: Fields): Promise<Message | null> {
  const condition: Fields = [
    [compare.target, targetIsCreation],
    [compare.key, key],
    [compare.creation, revision],
  ];
  const answer = await channel.call("/etcdserverpb.KV/Txn", [
    [transaction.compare, condition],
    [transaction.success, then],
  ]);
  return answer.integer(transaction.succeeded) === 1 ? answer : null;
}

function revisionOf(answer: Message): number {
  const revision = answer.message(header.field)?.integer(header.revision);
  if (revision === undefined) throw new Error("etcd's answer lacks its header");
  return revision;
}

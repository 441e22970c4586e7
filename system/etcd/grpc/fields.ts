// The numbers of the fields of etcd's messages, from its api/etcdserverpb/rpc.proto and api/mvccpb/kv.proto.
// A request and its response share one table, so two fields of a table may have the same number.
import type { Message } from "./protobuf.js";

/** ResponseHeader. `field` is the number of the header itself in every response. */
export const header = { field: 1, memberId: 2, revision: 3, term: 4 } as const;
/** RangeRequest, and `pairs`, `hasMore` and `count` of RangeResponse. */
export const range = {
  key: 1,
  end: 2,
  limit: 3,
  revision: 4,
  order: 5,
  sortBy: 6,
  serializable: 7,
  onlyKeys: 8,
  onlyCounts: 9,
  pairs: 2,
  hasMore: 3,
  count: 4,
} as const;
/** KeyValue. `creation` is the revision that created the key, and `revision` the one that last changed it. */
export const pair = { key: 1, creation: 2, revision: 3, version: 4, value: 5, lease: 6 } as const;
/** PutRequest, and `previous` of PutResponse. */
export const put = { key: 1, value: 2, lease: 3, withPrevious: 4, keepsValue: 5, keepsLease: 6, previous: 2 } as const;
/** Compare, the condition of a transaction. */
export const compare = {
  relation: 1,
  target: 2,
  key: 3,
  version: 4,
  creation: 5,
  value: 7,
  lease: 8,
  end: 64,
} as const;
/** TxnRequest, and `succeeded` and `responses` of TxnResponse. */
export const transaction = { compare: 1, success: 2, failure: 3, succeeded: 2, responses: 3 } as const;
/** RequestOp and ResponseOp, one step of a transaction. */
export const step = { range: 1, put: 2, deleteRange: 3, transaction: 4 } as const;
/** LeaseGrantRequest, and `id` and `grantedTtlS` of its response. */
export const grant = { ttlS: 1, id: 2, grantedTtlS: 3 } as const;
/** LeaseRevokeRequest. */
export const revoke = { id: 1 } as const;
/** LeaseKeepAliveRequest, and `ttlS` of its response. */
export const keepAlive = { id: 1, ttlS: 3 } as const;
/** LeaseTimeToLiveRequest, and `keys` of its response. */
export const timeToLive = { id: 1, withKeys: 2, keys: 5 } as const;
/** LeaseLeasesResponse, and `id` of each lease in it. */
export const leaseList = { leases: 2, id: 1 } as const;
/** `withPrevious` of DeleteRangeRequest, which begins as RangeRequest does, and DeleteRangeResponse. */
export const deletion = { withPrevious: 3, count: 2, previous: 3 } as const;
/** `members` of MemberListResponse, and the fields of each Member. The requests to remove and promote have `id` too. */
export const memberList = { members: 2, id: 1, peerUrl: 3, isLearner: 5 } as const;
/** MemberAddRequest, and `member` of its response. */
export const memberAddition = { peerUrl: 1, isLearner: 2, member: 2 } as const;
/** MemberUpdateRequest. */
export const memberUpdate = { id: 1, peerUrl: 2 } as const;
/** AlarmResponse, and `type` of each alarm in it. */
export const alarmList = { alarms: 2, type: 2 } as const;
/** `create` and `askForProgress` of WatchRequest, and the fields of the WatchCreateRequest in it. */
export const watchRequest = {
  create: 1,
  askForProgress: 3,
  key: 1,
  end: 2,
  from: 3,
  progress: 4,
  previous: 6,
} as const;
/** WatchResponse. `oldest` is its `compact_revision`. */
export const watchResponse = { created: 3, canceled: 4, oldest: 5, reason: 6, events: 11 } as const;
/** Event, one change that a watcher gets. */
export const event = { isDelete: 1, pair: 2, previous: 3 } as const;

/** Every answer has a header. Throws if it is missing. */
export function headerOf(answer: Message): Message {
  const found = answer.message(header.field);
  if (found === null) throw new Error("etcd's answer has no header");
  return found;
}

// The checks that etcd can make of itself: the assertions in its code, and the hash by which it finds corrupt members.
//
// etcd's periodic corruption check and its check of compactions compare this hash between the members. Their flags stay
// off, because a mismatch raises an alarm that stops all writes. That is the correct answer to a file that Minos has
// damaged, but would look like an outage. So Minos asks for the same hash, and compares it as a digest.
import type { Digest, DigestSite, NodeContext } from "../../cluster/index.js";
import { ask } from "./admin-actions.js";
import { header, headerOf } from "./grpc/fields.js";

/** The numbers of the fields of HashKVResponse. */
const hashResponse = { hash: 2, compactedTo: 3 } as const;

/** A hash of all revisions that a member has kept of all keys. The member reads it atomically with its revision. */
export async function digest({ admin, signal }: DigestSite): Promise<Digest> {
  const { revision, compactedTo, hash } = (await ask(
    admin,
    async (channel) => {
      const answer = await channel.call("/etcdserverpb.Maintenance/HashKV", []);
      return {
        revision: headerOf(answer).integer(header.revision),
        compactedTo: answer.integer(hashResponse.compactedTo),
        hash: answer.integer(hashResponse.hash),
      };
    },
    signal,
  )) as Readonly<Record<"revision" | "compactedTo" | "hash", number>>;

  // A compaction changes the hash, but not the revision. Before the first one, etcd answers -1, which reads as 2^64.
  const isCompacted = compactedTo <= revision;
  return { position: isCompacted ? `${revision}, compacted to ${compactedTo}` : revision, data: { HashKV: hash } };
}

/**
 * Makes etcd 3.6 and later panic if one of its assertions fails. They compare all data after each batch of writes, so
 * only the runs that draw the threshold `assertions` get them. The value `all` is not used, because it also checks the
 * files at each shutdown, and expects a commit index that a correct member may have lost in an earlier crash.
 */
export const verificationVariables = ({ thresholds }: NodeContext): Readonly<Record<string, string>> =>
  thresholds["assertions"] === 1 ? { ETCD_VERIFY: "assert" } : {};

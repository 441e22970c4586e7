// What a node tells of its own data, so that a run can compare the replicas at its end.
import * as v from "valibot";
import type { JsonValue } from "../../history/index.js";
import type { AdminActionSite } from "../admin-actions.js";
import type { Cluster } from "../cluster.js";
import { unlessAborted } from "../../common/index.js";
import type { System } from "../system.js";

/** The data of one replica. It must come from the node's own copy, and never from its leader. */
export interface Digest {
  /** Each key with its value, or hashes or counts under any names. Leave out what expires. */
  readonly data: Readonly<Record<string, JsonValue>>;
  /** How far the replica has come. Without it, all replicas must be equal within the recovery bound. */
  readonly position?: number | string | null | undefined;
  /** Only replicas of the same shard are compared. Default: all members of the group hold the same data. */
  readonly shard?: number | string | null | undefined;
}

/** The replica that `System.digest` reads, and its node's ports. */
export type DigestSite = Pick<AdminActionSite, "node" | "client" | "admin" | "signal"> & { readonly group: number };

const name = v.nullish(v.union([v.number(), v.string()]));
// It is strict, because a replica that lags would be accused if its position were misspelt.
const schema = v.nullable(v.strictObject({ data: v.record(v.string(), v.unknown()), position: name, shard: name }));

/** Asks the cluster's clients, or else the system. Null if neither has digests, or if the node holds no replica. */
export async function askDigest(
  cluster: Pick<Cluster, "clients" | "clientAddress" | "adminAddress">,
  system: Pick<System, "digest">,
  { node, group, signal }: Omit<DigestSite, "client" | "admin">,
): Promise<Digest | null> {
  const own = () =>
    system.digest?.({ node, group, signal, client: cluster.clientAddress(node), admin: cluster.adminAddress(node) });
  const asked = Promise.resolve(cluster.clients?.digest?.(node)).then((told) => (told === undefined ? own() : told));
  const answer: unknown = JSON.parse(JSON.stringify((await unlessAborted(signal, asked)) ?? null));
  if (v.is(schema, answer)) return answer as Digest | null;
  throw new Error("a digest is null, or has the object `data` and optionally `position` and `shard`");
}

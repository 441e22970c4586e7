// A replica can hold wrong data that no client happens to read. So at the end of a run, and between its trials, Minos
// asks each node for a digest of its own copy, and compares the replicas of each group.
import * as v from "valibot";
import type { JsonValue } from "../../history/index.js";
import type { AdminActionSite } from "../admin-actions.js";
import type { Cluster } from "../cluster.js";
import { unlessAborted } from "../../common/index.js";
import type { System } from "../system.js";

/** The data of one replica. The data must come from the node's own copy, and never from its leader. */
export interface Digest {
  /** Each key with its value, or hashes or counts under any names. Leave out data that expires by itself. */
  readonly data: Readonly<Record<string, JsonValue>>;
  /**
   * How far the replica has applied the changes, such as a log index. Replicas at the same position must have the same
   * data, also before and after a restart. Without positions, replicas are compared only at the end of a run, and must
   * then have the same data within the plan's recovery bound.
   */
  readonly position?: number | string | null | undefined;
  /** Only replicas of the same shard are compared. Default: all members of the group hold the same data. */
  readonly shard?: number | string | null | undefined;
}

/** What `System.digest` is told: the node to read, the group whose replica is wanted, and the node's addresses. */
export type DigestSite = Pick<AdminActionSite, "node" | "client" | "admin" | "signal"> & { readonly group: number };

/** The schema of `position` and of `shard`. */
const label = v.nullish(v.union([v.number(), v.string()]));
// Unknown fields are refused. If a misspelt `position` were ignored, a replica that only lags would count as wrong.
const schema = v.nullable(v.strictObject({ data: v.record(v.string(), v.unknown()), position: label, shard: label }));

/** Asks the cluster's clients, or else the system. Null if neither has digests, or if the node holds no replica. */
export async function askDigest(
  cluster: Pick<Cluster, "clients" | "clientAddress" | "adminAddress">,
  system: Pick<System, "digest">,
  { node, group, signal }: Omit<DigestSite, "client" | "admin">,
): Promise<Digest | null> {
  const askSystem = () =>
    system.digest?.({ node, group, signal, client: cluster.clientAddress(node), admin: cluster.adminAddress(node) });
  const fromClients = Promise.resolve(cluster.clients?.digest?.(node));
  const digest = await unlessAborted(
    signal,
    fromClients.then((answer) => (answer === undefined ? askSystem() : answer)),
  );

  // Writing the digest as JSON and parsing it again leaves only JSON values, whatever the user's code has returned.
  const answer: unknown = JSON.parse(JSON.stringify(digest ?? null));
  if (v.is(schema, answer)) return answer as Digest | null;
  throw new Error(
    "`digest` must answer null, or an object with the object `data` and optionally `position` and `shard`",
  );
}

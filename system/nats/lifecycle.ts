// The workload `lifecycle` on NATS. Each bucket is a stream of its own, and each entry is a subject, of which the stream
// keeps only the newest message. So a further put replaces an entry's time to live.
//
// Any read of NATS may be stale, and may even come from a deleted stream of the same name. So a listing first publishes
// a mark at a subject that nobody has used, and believes only a list of subjects that has this mark.
import { randomUUID } from "node:crypto";
import { JetStreamApiCodes } from "@nats-io/jetstream";
import type { JetStreamClient, JetStreamManager, StreamUpdateConfig } from "@nats-io/jetstream";
import { headers, type NatsConnection } from "@nats-io/transport-node";
import { isOlder, storedValue, type JsonValue } from "../../cluster/index.js";
import { expiringEntryIn, type FunctionTable } from "../common/lifecycle.js";
import { isRefusal } from "./errors.js";

/** The object of one key, as one client reaches it. */
export interface KeySite {
  readonly connection: NatsConnection;
  readonly client: JetStreamClient;
  readonly manager: JetStreamManager;
  /** The key in a form that names and subjects may have. */
  readonly token: string;
  readonly signal: AbortSignal;
}

const nameIsInUse = 10_058;
/** NATS rightly creates no stream while it has too few servers for the replicas. */
const noSuitablePeers = 10_005;
/** A clear may take the mark of a listing away, so a listing tries this often. */
const maxRounds = 3;

const knowsExpiry = (version = ""): boolean => !isOlder(version, "2.11");
/** The name of a bucket's stream, which is also the first token of its subjects. */
const streamOf = ({ token }: KeySite): string => `bucket-${token}`;
const replicasIn = (input: JsonValue): number => (input as { readonly replicas: number }).replicas;

/** Resolves with null if JetStream refuses the request with one of these codes. Such a refusal may be stale. */
export const unlessRefused = <T>(request: Promise<T>, ...codes: readonly number[]): Promise<T | null> =>
  request.catch((error: unknown) => {
    if (isRefusal(error, codes)) return null;
    throw error;
  });

async function put(site: KeySite, entry: number, ttlMs?: number): Promise<null> {
  const fields = headers();
  if (ttlMs !== undefined) fields.set("Nats-TTL", `${Math.ceil(ttlMs / 1000)}s`);

  // NATS promises to store a message only once if it has an id.
  await site.client.publish(`${streamOf(site)}.entry.${entry}`, String(entry), {
    headers: fields,
    msgID: randomUUID(),
  });
  return null;
}

async function list(site: KeySite): Promise<JsonValue> {
  const { streams } = site.manager;
  const stream = streamOf(site);
  const entryPrefix = `${stream}.entry.`;

  for (let round = 0; round < maxRounds; round += 1) {
    site.signal.throwIfAborted();
    const mark = `${stream}.mark.${randomUUID()}`;
    try {
      await site.client.publish(mark);
    } catch (error) {
      if ((await unlessRefused(streams.info(stream), JetStreamApiCodes.StreamNotFound)) === null) return null;
      throw error;
    }

    const { state } = await streams.info(stream, { subjects_filter: ">" });
    streams.purge(stream, { filter: mark }).catch(() => undefined);

    const subjects = Object.keys(state.subjects ?? {});
    const ofEntries = subjects.filter((subject) => subject.startsWith(entryPrefix));
    if (subjects.includes(mark)) return ofEntries.map((subject) => storedValue(subject.slice(entryPrefix.length)));
  }
  throw new Error("the stream's subjects lacked a message that it had just acknowledged");
}

const update = (site: KeySite, changes: Partial<StreamUpdateConfig>): Promise<null> =>
  site.manager.streams.update(streamOf(site), changes).then(() => null);

export const bucketFunctions: FunctionTable<KeySite> = {
  async "bucket-create"(site, input) {
    const creation = site.manager.streams.add({
      name: streamOf(site),
      subjects: [`${streamOf(site)}.>`],
      num_replicas: replicasIn(input),
      max_msgs_per_subject: 1,
      ...(knowsExpiry(site.connection.info?.version) && { allow_msg_ttl: true }),
    });
    return (await unlessRefused(creation, nameIsInUse, noSuitablePeers)) !== null;
  },
  "bucket-change": (site, serial) =>
    update(site, {
      subjects: [`${streamOf(site)}.>`, `unused.${site.token}.${Number(serial)}`],
      allow_direct: Number(serial) % 2 === 0,
    }),
  "bucket-resize": (site, input) => update(site, { num_replicas: replicasIn(input) }),
  "bucket-clear": async (site) => (await site.manager.streams.purge(streamOf(site))).success,
  "bucket-drop": async (site) =>
    (await unlessRefused(site.manager.streams.delete(streamOf(site)), JetStreamApiCodes.StreamNotFound)) ?? false,
  "bucket-put": (site, entry) => put(site, Number(entry)),
  "bucket-put-expiring"(site, input) {
    const { entry, ttlMs } = expiringEntryIn(input);
    return put(site, entry, ttlMs);
  },
  // A late deletion by sequence number could hit another entry in the next stream of this name. A subject cannot.
  "bucket-remove": (site, entry) =>
    site.manager.streams.purge(streamOf(site), { filter: `${streamOf(site)}.entry.${Number(entry)}` }).then(() => null),
  "bucket-list": list,
};

export const bucketFunctionsOf = (version: string): readonly string[] =>
  Object.keys(bucketFunctions).filter((name) => name !== "bucket-put-expiring" || knowsExpiry(version));

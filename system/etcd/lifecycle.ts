// The workloads `lifecycle` and `queue` on etcd. A bucket or a queue is a prefix of keys. An entry that expires has a
// lease of its own. Each further put moves the entry to a new lease or to none, so the old lease must expire without it.
import { randomInt, randomUUID } from "node:crypto";
import { NotSent, storedValue } from "../../cluster/index.js";
import { expiringEntryIn, handOver, type FunctionTable } from "../common/lifecycle.js";
import type { Channel } from "./grpc/channel.js";
import { grant, pair, put, range } from "./grpc/fields.js";
import { Message, type Fields } from "./grpc/protobuf.js";

interface Site {
  readonly channel: Channel;
  readonly key: string;
  readonly signal: AbortSignal;
}

/** A dequeue chooses among this many messages, so that concurrent ones seldom take the same. */
const dequeueChoices = 8;

/** The range of all keys that begin with `key/`. The digit 0 is the character after the slash. */
const allBelow = (key: string): Fields => [
  [range.key, `${key}/`],
  [range.end, `${key}0`],
];

/** The limit 0 stands for all pairs. */
async function pairsOf({ channel, key }: Site, limit = 0): Promise<readonly Message[]> {
  const answer = await channel.call("/etcdserverpb.KV/Range", [...allBelow(key), [range.limit, limit]]);
  return answer.all(range.pairs).map((bytes) => new Message(bytes));
}

async function store({ channel, key }: Site, name: number | string, fields: Fields = []): Promise<null> {
  await channel.call("/etcdserverpb.KV/Put", [[put.key, `${key}/${name}`], ...fields]);
  return null;
}

const deleteRange = ({ channel }: Site, keys: Fields): Promise<null> =>
  channel.call("/etcdserverpb.KV/DeleteRange", keys).then(() => null);

export const lifecycleFunctions: FunctionTable<Site> = {
  "bucket-put": (site, entry) => store(site, Number(entry)),
  async "bucket-put-expiring"(site, input) {
    const { entry, ttlMs } = expiringEntryIn(input);
    const lease = await site.channel
      .call("/etcdserverpb.Lease/LeaseGrant", [[grant.ttlS, Math.ceil(ttlMs / 1000)]])
      .catch((error: unknown) => Promise.reject(new NotSent(error)));
    return store(site, entry, [[put.lease, { id: lease.id(grant.id) }]]);
  },
  "bucket-remove": (site, entry) => deleteRange(site, [[range.key, `${site.key}/${Number(entry)}`]]),
  "bucket-list": async (site) =>
    (await pairsOf(site)).map((found) => storedValue(found.text(pair.key).slice(site.key.length + 1))),
  "bucket-drop": (site) => deleteRange(site, allBelow(site.key)),

  enqueue: (site, message) => store(site, randomUUID(), [[put.value, JSON.stringify(message)]]),
  async dequeue(site) {
    const pairs = await pairsOf(site, dequeueChoices);
    const taken = pairs[randomInt(Math.max(1, pairs.length))];
    if (taken === undefined) return null;

    const acknowledge = () => deleteRange(site, [[range.key, taken.text(pair.key)]]);
    return handOver(storedValue(taken.text(pair.value)), site.signal, acknowledge);
  },
  "is-empty": async (site) => (await pairsOf(site, 1)).length === 0,
};

// Performs the operations of the model of short leases (lease-model.ts). Its answers carry times of the clock of Minos,
// because a model has no other way to know when an operation took place.
import { libraryClient, type Address, type Client, type JsonValue } from "../../../cluster/index.js";
import { errors } from "../errors.js";
import type { Channel } from "../grpc/channel.js";
import { grant, header, headerOf, keepAlive, leaseList, pair, put, range, step, transaction } from "../grpc/fields.js";
import { leaseChannel } from "../grpc/leases.js";
import { Message, type Fields } from "../grpc/protobuf.js";

/** The leases whose keys an answer shall list. A grant without an answer may have left others, which expire unseen. */
export type Look = { readonly ids: readonly string[] };
export type Sighting = { readonly keys: readonly string[]; readonly term: number; readonly answeredMs: number };
export type Grant = { readonly id: string; readonly ttlS: number; readonly calledMs: number };
/** `ttlS` is 0 if etcd has refused the renewal, and null if a replaced leader may have answered it. */
export type Renewal = Sighting & { readonly ttlS: number | null; readonly calledMs: number };

export const keysOf = (id: string): readonly string[] => [`${id}/a`, `${id}/b`];

class LeaseCalls {
  constructor(
    private readonly channel: Channel,
    private readonly key: string,
  ) {}

  async perform(name: string, input: JsonValue): Promise<JsonValue> {
    switch (name) {
      case "look":
        return this.#look(input as Look);
      case "grant":
        return this.#grant(input as number);
      case "renew":
        return this.#renew(input as Look & { readonly held: string });
      case "replica-of-ended":
        return this.#ownCopyOf(input as string);
      default:
        throw new Error(`the client of etcd's leases has no function ${name}`);
    }
  }

  #call(method: string, fields: Fields): Promise<Message> {
    return this.channel.call(`/etcdserverpb.${method}`, fields);
  }

  /** The keys come after those of the workload, as the keys of a folder do. */
  get #prefix(): string {
    return `~${this.key}/`;
  }

  async #look({ ids }: Look, ...furtherFields: Fields): Promise<Sighting> {
    const answer = await this.#call("KV/Range", [
      [range.key, this.#prefix],
      [range.end, `${this.#prefix}~`],
      ...furtherFields,
    ]);
    const answeredMs = Math.ceil(performance.now());

    const wanted = ids.flatMap(keysOf);
    const found = answer.all(range.pairs).map((bytes) => new Message(bytes).text(pair.key).slice(this.#prefix.length));
    return {
      keys: found.filter((key) => wanted.includes(key)),
      term: headerOf(answer).integer(header.term),
      answeredMs,
    };
  }

  async #grant(ttlS: number): Promise<Grant> {
    const calledMs = Math.floor(performance.now());
    const granted = await this.#call("Lease/LeaseGrant", [[grant.ttlS, ttlS]]);
    const id = granted.id(grant.id);

    const putOf = (key: string): Fields => [
      [put.key, this.#prefix + key],
      [put.lease, { id }],
    ];
    await this.#call(
      "KV/Txn",
      keysOf(id).map((key) => [transaction.success, [[step.put, putOf(key)]]]),
    );
    return { id, ttlS: granted.integer(grant.grantedTtlS), calledMs };
  }

  /**
   * A keep-alive asks no majority, so a replaced leader may answer it, and the new one never learns of it. The answer
   * therefore counts only if linearizable reads before and after it show the same term.
   */
  async #renew({ held, ids }: Look & { readonly held: string }): Promise<Renewal> {
    const before = await this.#look({ ids });
    const calledMs = Math.floor(performance.now());
    const answer = await this.#call("Lease/LeaseKeepAlive", [[keepAlive.id, { id: held }]]);
    const after = await this.#look({ ids });

    return { ...after, calledMs, ttlS: after.term === before.term ? answer.integer(keepAlive.ttlS) : null };
  }

  async #ownCopyOf(id: string): Promise<JsonValue> {
    const { keys } = await this.#look({ ids: [id] }, [range.serializable, 1]);
    const list = await this.#call("Lease/LeaseLeases", []);
    return { isListed: list.all(leaseList.leases).some((bytes) => new Message(bytes).id(leaseList.id) === id), keys };
  }
}

export function leaseClient(address: Address): Client {
  return libraryClient({
    errors,
    // No operation needs to stay pending without an answer. The model never asks for the lease of such a grant, and
    // such a renewal can only prolong a lease that the model allows to live on anyway.
    reads: ["look", "grant", "renew", "replica-of-ended"],
    async open(signal) {
      const hold = await leaseChannel(address, signal);
      return {
        ...hold,
        perform: ({ function: name, key, input }) => new LeaseCalls(hold.channel, key as string).perform(name, input),
      };
    },
  });
}

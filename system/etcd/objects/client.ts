// Performs the operations of the model of a folder. The numbers of the fields come from etcd's rpc.proto.
import { createHash } from "node:crypto";
import { libraryClient, type Address, type Client, type JsonValue } from "../../../cluster/index.js";
import { messageOf } from "../../../common/index.js";
import { errors } from "../errors.js";
import type { Channel } from "../grpc/channel.js";
import { compare, deletion, grant, leaseList, pair, put, range, revoke } from "../grpc/fields.js";
import { step, timeToLive, transaction } from "../grpc/fields.js";
import { leaseChannel } from "../grpc/leases.js";
import { idOf, Message, type Fields } from "../grpc/protobuf.js";
import { leaseNames, leaseNotFound } from "./requests.js";
import type { Entry, Put, Range, Scan, Step, Transaction } from "./requests.js";

/** A lease outlasts its run, so only a revocation ends it. */
const leaseTtlS = 30 * 24 * 60 * 60;
const relations = { equal: 0, greater: 1, less: 2 } as const;
const descendingOrder = 2;

/** etcd finds these errors when it applies a request, so they are answers in the order of its log. */
const refusals = { noLease: /requested lease not found/, leaseExists: /lease already exists/ };

/** A handler for `catch` that turns one of the refusals into an answer. */
const answerFor = (refusal: RegExp, answer: JsonValue) => (error: unknown) => {
  if (refusal.test(messageOf(error))) return answer;
  throw error;
};

const messagesIn = (message: Message, field: number): Message[] =>
  message.all(field).map((bytes) => new Message(bytes));

class FolderCalls {
  /** The keys come after all others, so the status keeps hashing those of the workload. */
  readonly #prefix: string;

  constructor(
    private readonly channel: Channel,
    key: string,
  ) {
    this.#prefix = `~${key}/`;
  }

  async perform(name: string, input: JsonValue): Promise<JsonValue> {
    switch (name) {
      case "put":
        return this.#call("KV/Put", this.#putFields(input as Put))
          .then((answer) => this.#replacedEntry(answer))
          .catch(answerFor(refusals.noLease, leaseNotFound));
      case "delete-range":
        return this.#entries(await this.#call("KV/DeleteRange", this.#deleteFields(input as Range)), deletion.previous);
      case "scan":
        return this.#scanned(await this.#call("KV/Range", this.#scanFields(input as Scan)));
      case "replica-scan":
        return this.#scanned(
          await this.#call("KV/Range", [...this.#scanFields(input as Scan), [range.serializable, 1]]),
        );
      case "transaction":
        return this.#transacted(await this.#call("KV/Txn", this.#transactionFields(input as Transaction)));
      case "lease-grant":
        return this.#grant(input as string).then(() => true, answerFor(refusals.leaseExists, false));
      case "lease-revoke":
        return this.#revoke(input as string).then(() => true, answerFor(refusals.noLease, false));
      case "lease-keys":
        return this.#keysOfLease(input as string);
      case "replica-leases":
        return this.#leasesOfMember();
      default:
        throw new Error(`the client of etcd's folders has no function ${name}`);
    }
  }

  #call(method: string, fields: Fields): Promise<Message> {
    return this.channel.call(`/etcdserverpb.${method}`, fields);
  }

  /** The id of a lease is a hash of its name, and so may be any 64 bits. */
  #leaseId(lease: string): { readonly id: string } {
    return idOf(createHash("sha256").update(`${this.#prefix}${lease}`).digest().readBigUInt64BE());
  }

  #grant(lease: string): Promise<Message> {
    return this.#call("Lease/LeaseGrant", [
      [grant.ttlS, leaseTtlS],
      [grant.id, this.#leaseId(lease)],
    ]);
  }

  #revoke(lease: string): Promise<Message> {
    return this.#call("Lease/LeaseRevoke", [[revoke.id, this.#leaseId(lease)]]);
  }

  async #keysOfLease(lease: string): Promise<readonly string[]> {
    const answer = await this.#call("Lease/LeaseTimeToLive", [
      [timeToLive.id, this.#leaseId(lease)],
      [timeToLive.withKeys, 1],
    ]);
    const keys = answer.all(timeToLive.keys).map((key) => this.#nameOf(key.toString()));
    return keys.toSorted();
  }

  async #leasesOfMember(): Promise<readonly string[]> {
    const answer = await this.#call("Lease/LeaseLeases", []);
    const ids = messagesIn(answer, leaseList.leases).map((lease) => lease.id(leaseList.id));
    return leaseNames.filter((lease) => ids.includes(this.#leaseId(lease).id));
  }

  #putFields({ name, value, lease }: Put): Fields {
    return [
      [put.key, this.#prefix + name],
      [put.value, value],
      [put.lease, lease === null ? 0 : this.#leaseId(lease)],
      [put.withPrevious, 1],
    ];
  }

  /** etcd has other code for a single key than for a range, whose end it leaves out. */
  #rangeFields({ from, to }: Range): Fields {
    return [[range.key, this.#prefix + from], ...(from === to ? [] : [[range.end, `${this.#prefix}${to}\0`] as const])];
  }

  #deleteFields(deleted: Range): Fields {
    return [...this.#rangeFields(deleted), [deletion.withPrevious, 1]];
  }

  #scanFields(scan: Scan): Fields {
    return [
      ...this.#rangeFields(scan),
      [range.limit, scan.limit],
      [range.order, scan.descends ? descendingOrder : 0],
      [range.onlyCounts, Number(scan.onlyCounts)],
    ];
  }

  #stepFields(next: Step): Fields {
    if ("put" in next) return [[step.put, this.#putFields(next.put)]];
    if ("delete" in next) return [[step.deleteRange, this.#deleteFields(next.delete)]];
    if ("scan" in next) return [[step.range, this.#scanFields(next.scan)]];
    return [[step.transaction, this.#transactionFields(next.transaction)]];
  }

  #transactionFields({ condition, success, failure }: Transaction): Fields {
    const comparison: Fields = [
      [compare.relation, relations[condition.relation]],
      [compare.key, this.#prefix + condition.name],
      [compare.version, condition.version],
    ];
    return [
      [transaction.compare, comparison],
      ...success.map((next) => [transaction.success, this.#stepFields(next)] as const),
      ...failure.map((next) => [transaction.failure, this.#stepFields(next)] as const),
    ];
  }

  /** A key of another folder keeps its prefix, so that the model refuses it. */
  #nameOf(key: string): string {
    return key.startsWith(this.#prefix) ? key.slice(this.#prefix.length) : key;
  }

  #entries(answer: Message, field: number): readonly Entry[] {
    return messagesIn(answer, field).map((found) => {
      const id = found.id(pair.lease);
      const lease = id === "" ? null : (leaseNames.find((name) => this.#leaseId(name).id === id) ?? id);
      const name = this.#nameOf(found.text(pair.key));
      return { name, value: found.text(pair.value), lease, version: found.integer(pair.version) };
    });
  }

  #replacedEntry(answer: Message): Entry | null {
    return this.#entries(answer, put.previous)[0] ?? null;
  }

  #scanned(answer: Message): JsonValue {
    return { count: answer.integer(range.count), entries: this.#entries(answer, range.pairs) };
  }

  #transacted(answer: Message): JsonValue {
    const readers: readonly (readonly [field: number, read: (inner: Message) => JsonValue])[] = [
      [step.put, (inner) => this.#replacedEntry(inner)],
      [step.deleteRange, (inner) => this.#entries(inner, deletion.previous)],
      [step.range, (inner) => this.#scanned(inner)],
      [step.transaction, (inner) => this.#transacted(inner)],
    ];
    // The answer to each step has exactly one of these fields.
    const answers = messagesIn(answer, transaction.responses).flatMap((response) =>
      readers.flatMap(([field, read]) => messagesIn(response, field).map(read)),
    );
    return { succeeded: answer.integer(transaction.succeeded) === 1, answers };
  }
}

export function folderClient(address: Address): Client {
  return libraryClient({
    errors,
    reads: ["scan", "replica-scan", "replica-leases", "lease-keys"],
    async open(signal) {
      const hold = await leaseChannel(address, signal);
      return {
        ...hold,
        perform: ({ function: name, key, input }) => new FolderCalls(hold.channel, key as string).perform(name, input),
      };
    },
  });
}

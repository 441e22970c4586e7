// Performs the operations of the model of a folder. The numbers of the fields come from etcd's rpc.proto.
import { createHash } from "node:crypto";
import { libraryClient, type Address, type Client, type JsonValue } from "../../../cluster/index.js";
import { messageOf } from "../../../common/index.js";
import { errors } from "../errors.js";
import type { Channel } from "../grpc/channel.js";
import { alarmList, compare, deletion, grant, leaseList, pair, put, range, revoke } from "../grpc/fields.js";
import { header, headerOf, step, timeToLive, transaction } from "../grpc/fields.js";
import { leaseChannel } from "../grpc/leases.js";
import { idOf, Message, type Fields } from "../grpc/protobuf.js";
import { compacted, keyNotFound, leaseNames, leaseNotFound } from "./requests.js";
import type { Condition, Entry, PastScan, Put, Range, Scan, Step, Transaction } from "./requests.js";

/** A lease outlasts its run, so only a revocation ends it. */
const leaseTtlS = 30 * 24 * 60 * 60;
const relations = { equal: 0, greater: 1, less: 2, unequal: 3 } as const;
const comparedFields = { version: 0, value: 3, lease: 4 } as const;
const sortOrders = { none: 0, ascending: 1, descending: 2 } as const;
const sortFields = { name: 0, value: 4 } as const;

/** etcd finds these errors when it carries a request out, so they are answers in the order of its log. */
const refusals = {
  noLease: /requested lease not found/,
  leaseExists: /lease already exists/,
  noKey: /etcdserver: key not found/,
  compacted: /required revision has been compacted/,
};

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
          .catch(answerFor(refusals.noLease, leaseNotFound))
          .catch(answerFor(refusals.noKey, keyNotFound));
      case "delete-range":
        return this.#entries(await this.#call("KV/DeleteRange", this.#deleteFields(input as Range)), deletion.previous);
      case "scan":
        return this.#scan(input as Scan);
      case "replica-scan":
        return this.#scan(input as Scan, [range.serializable, 1]);
      case "past-scan":
        return this.#scan(input as PastScan, [range.revision, (input as PastScan).revision]).catch(
          answerFor(refusals.compacted, compacted),
        );
      case "bookmark":
        return this.#bookmark(input as Range);
      case "alarms":
        return messagesIn(await this.#call("Maintenance/Alarm", []), alarmList.alarms).map((alarm) =>
          alarm.integer(alarmList.type),
        );
      case "transaction":
        return this.#call("KV/Txn", this.#transactionFields(input as Transaction))
          .then((answer) => this.#transacted(answer, input as Transaction))
          .catch(answerFor(refusals.noLease, leaseNotFound));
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

  async #scan(scan: Scan, ...furtherFields: Fields): Promise<JsonValue> {
    return this.#scanned(await this.#call("KV/Range", [...this.#scanFields(scan), ...furtherFields]), scan);
  }

  async #bookmark(whole: Range): Promise<JsonValue> {
    const answer = await this.#call("KV/Range", this.#rangeFields(whole));
    return { revision: headerOf(answer).integer(header.revision), entries: this.#entries(answer, range.pairs) };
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

  #leaseField(lease: string | null): Fields[number][1] {
    return lease === null ? 0 : this.#leaseId(lease);
  }

  #putFields({ name, value, lease, keeps }: Put): Fields {
    return [
      [put.key, this.#prefix + name],
      keeps === "value" ? [put.keepsValue, 1] : [put.value, value],
      keeps === "lease" ? [put.keepsLease, 1] : [put.lease, this.#leaseField(lease)],
      [put.withPrevious, 1],
    ];
  }

  /** etcd has other code for a single key than for a range, whose end it leaves out. */
  #rangeFields({ from, to }: Range, field: Readonly<Record<"key" | "end", number>> = range): Fields {
    return [[field.key, this.#prefix + from], ...(from === to ? [] : [[field.end, `${this.#prefix}${to}\0`] as const])];
  }

  #deleteFields(deleted: Range): Fields {
    return [...this.#rangeFields(deleted), [deletion.withPrevious, 1]];
  }

  #scanFields(scan: Scan): Fields {
    // Without an order, etcd reads no more keys than the limit allows. That is only right in the order of their names.
    const ascending = scan.sortBy === "name" ? sortOrders.none : sortOrders.ascending;
    return [
      ...this.#rangeFields(scan),
      [range.limit, scan.limit],
      [range.order, scan.descends ? sortOrders.descending : ascending],
      [range.sortBy, sortFields[scan.sortBy]],
      [range.onlyKeys, Number(scan.returns === "names")],
      [range.onlyCounts, Number(scan.returns === "count")],
    ];
  }

  #stepFields(next: Step): Fields {
    if ("put" in next) return [[step.put, this.#putFields(next.put)]];
    if ("delete" in next) return [[step.deleteRange, this.#deleteFields(next.delete)]];
    if ("scan" in next) return [[step.range, this.#scanFields(next.scan)]];
    return [[step.transaction, this.#transactionFields(next.transaction)]];
  }

  #operandFields(condition: Condition): Fields {
    if ("version" in condition)
      return [
        [compare.target, comparedFields.version],
        [compare.version, condition.version],
      ];
    if ("value" in condition)
      return [
        [compare.target, comparedFields.value],
        [compare.value, condition.value],
      ];
    return [
      [compare.target, comparedFields.lease],
      [compare.lease, this.#leaseField(condition.lease)],
    ];
  }

  #transactionFields({ condition, success, failure }: Transaction): Fields {
    const comparison: Fields = [
      [compare.relation, relations[condition.relation]],
      ...this.#rangeFields(condition, compare),
      ...this.#operandFields(condition),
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

  /** Without the values, etcd 3.7 also leaves out the leases, and earlier releases do not. So only the names count then. */
  #scanned(answer: Message, { returns }: Scan): JsonValue {
    const entries = this.#entries(answer, range.pairs);
    return {
      count: answer.integer(range.count),
      hasMore: answer.integer(range.hasMore) === 1,
      entries: returns === "names" ? entries.map(({ name }) => name) : entries,
    };
  }

  #transacted(answer: Message, { success, failure }: Transaction): JsonValue {
    const succeeded = answer.integer(transaction.succeeded) === 1;
    const steps = succeeded ? success : failure;
    const answers = messagesIn(answer, transaction.responses).map((response, index) =>
      this.#answerOfStep(response, steps[index]),
    );
    return { succeeded, answers };
  }

  #answerOfStep(response: Message, asked: Step | undefined): JsonValue {
    const read = (field: number, reader: (inner: Message) => JsonValue): JsonValue => {
      const inner = response.message(field);
      return inner === null ? "the answer to another kind of step" : reader(inner);
    };

    if (asked === undefined) return "an answer without a step";
    if ("put" in asked) return read(step.put, (inner) => this.#replacedEntry(inner));
    if ("delete" in asked) return read(step.deleteRange, (inner) => this.#entries(inner, deletion.previous));
    if ("scan" in asked) return read(step.range, (inner) => this.#scanned(inner, asked.scan));
    return read(step.transaction, (inner) => this.#transacted(inner, asked.transaction));
  }
}

export function folderClient(address: Address): Client {
  return libraryClient({
    errors,
    reads: ["scan", "past-scan", "bookmark", "alarms", "replica-scan", "replica-leases", "lease-keys"],
    async open(signal) {
      const hold = await leaseChannel(address, signal);
      return {
        ...hold,
        perform: ({ function: name, key, input }) => new FolderCalls(hold.channel, key as string).perform(name, input),
      };
    },
  });
}

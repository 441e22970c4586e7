// The default client of etcd, called "lean". It speaks gRPC itself (grpc/), because the npm package etcd3 takes so much
// processor time that the client, and not etcd, would limit the rate of a run. Keys and values are stored as JSON.
import {
  libraryClient,
  storedValue,
  type Address,
  type Client,
  type ClientInvocation,
  type JsonValue,
} from "../../cluster/index.js";
import { harmlessFunctions } from "../common/lifecycle.js";
import { errors } from "./errors.js";
import type { Channel } from "./grpc/channel.js";
import { compare, pair, put, range, step, transaction } from "./grpc/fields.js";
import { leaseChannel } from "./grpc/leases.js";
import type { Fields, Message } from "./grpc/protobuf.js";
import type { EtcdSettings } from "./index.js";
import { lifecycleFunctions } from "./lifecycle.js";
import { nativeFunctions, performNative } from "./native.js";
import { leanDirectories } from "./watch.js";
import { watchReads, withWatches } from "../../extensions/streams/index.js";

const readFunctions = ["get", ...watchReads, ...harmlessFunctions];

/** With `asksForProgress`, each new watcher asks how far it has got. */
export function leanClient(address: Address, { reads }: EtcdSettings, asksForProgress = false): Client {
  return libraryClient({
    errors,
    reads: readFunctions,
    async open(signal) {
      // This "lease" is the client's hold on a gRPC channel, which it may share with others. It is not a lease of etcd.
      const lease = await leaseChannel(address, signal);
      return withWatches(
        {
          ...lease,
          perform: (invocation, limit) => perform(lease.channel, invocation, reads === "serializable", limit),
          sessionToken: () => sessionTokenOf(reads === "serializable"),
        },
        leanDirectories(lease.channel, address, asksForProgress),
      );
    },
  });
}

/**
 * A linearizable read sees the past of every client at every member, so its token need not hold anything. A
 * serializable read sees only its member's copy, so its session ends with its connection.
 */
export const sessionTokenOf = (serializable: boolean): JsonValue => (serializable ? null : true);

/** The value of `Compare.target` for comparing values. The comparison is for equality unless it says otherwise. */
const targetIsValue = 3;

async function perform(
  channel: Channel,
  invocation: ClientInvocation,
  serializable: boolean,
  signal: AbortSignal,
): Promise<JsonValue> {
  const key = JSON.stringify(invocation.key);
  const ofLifecycle = lifecycleFunctions[invocation.function];
  if (ofLifecycle !== undefined) return ofLifecycle({ channel, key, signal }, invocation.input);

  const putOf = (value: JsonValue): Fields => [
    [put.key, key],
    [put.value, JSON.stringify(value)],
  ];

  switch (invocation.function) {
    case "get": {
      const request: Fields = [
        [range.key, key],
        [range.serializable, Number(serializable)],
      ];
      return valueIn(await channel.call("/etcdserverpb.KV/Range", request)) ?? null;
    }
    case "put":
      await channel.call("/etcdserverpb.KV/Put", putOf(invocation.input));
      return null;
    case "delete":
      await channel.call("/etcdserverpb.KV/DeleteRange", [[range.key, key]]);
      return null;
    case "cas": {
      const { expected, new: wanted } = invocation.input as { readonly expected: JsonValue; readonly new: JsonValue };
      // If the comparison fails, the same transaction reads the key, so that a refused cas can report the value it
      // found.
      const isExpected: Fields = [
        [compare.target, targetIsValue],
        [compare.key, key],
        [compare.value, JSON.stringify(expected)],
      ];
      const answer = await channel.call("/etcdserverpb.KV/Txn", [
        [transaction.compare, isExpected],
        [transaction.success, [[step.put, putOf(wanted)]]],
        [transaction.failure, [[step.range, [[range.key, key]]]]],
      ]);

      if (answer.integer(transaction.succeeded) === 1) return { status: "ok", observed: expected };
      const read = answer.message(transaction.responses)?.message(step.range) ?? null;
      if (read === null)
        throw new Error("etcd reported a failed comparison, but its answer lacks the current value of the key");
      const observed = valueIn(read);
      return observed === undefined ? { status: "not-found", observed: null } : { status: "mismatch", observed };
    }
    default:
      if (nativeFunctions.includes(invocation.function)) return performNative(channel, invocation);
      throw new Error(`etcd's client has no function ${invocation.function}`);
  }
}

/** The value in the response to a Range. Undefined if the key is absent. */
function valueIn(response: Message): JsonValue | undefined {
  const found = response.message(range.pairs);
  return found === null ? undefined : storedValue(found.text(pair.value));
}

// The client for `--set client=etcd3`. It uses the npm package etcd3, so a run tests that library together with etcd.
import { setTimeout as elapse } from "node:timers/promises";
import { Etcd3, type IOptions } from "etcd3";
import {
  libraryClient,
  storedValue,
  type Address,
  type Client,
  type ClientInvocation,
  type Connection,
  type JsonValue,
} from "../../cluster/index.js";
import { sessionTokenOf } from "./client.js";
import { errors } from "./errors.js";
import { etcd3Directories } from "./etcd3-watch.js";
import type { EtcdSettings } from "./index.js";
import { urlOf } from "./member.js";
import { watchReads, withWatches } from "../../extensions/streams/index.js";

export function etcd3Client(address: Address, { reads }: EtcdSettings): Client {
  return libraryClient({ errors, reads: ["get", ...watchReads], open: () => open(address, reads === "serializable") });
}

type Policy = NonNullable<NonNullable<IOptions["faultHandling"]>["global"]>;

/**
 * A retry policy that never retries. By default, etcd3 repeats a write whose outcome is unknown, which could apply it
 * twice. The library calls only `execute`, so the other members of a policy are left out.
 */
const tryOnce = { execute: async (send: () => unknown) => send() } as Policy;

/** The deadline of the first request, which ends it even if Minos has already given up on the connection. */
const connectTimeoutMs = 10_000;
/**
 * After a failure to connect, the client waits this long, so that it does not create costly channels in a tight loop.
 */
const backOffMs = 200;

async function open(address: Address, serializable: boolean): Promise<Connection> {
  const options = {
    hosts: urlOf(address),
    faultHandling: { host: () => tryOnce, global: tryOnce },
    // Without these options, gRPC would repeat requests too, all clients of a member would share one connection, and
    // an HTTP proxy from the environment would be used.
    grpcOptions: { "grpc.enable_retries": 0, "grpc.use_local_subchannel_pool": 1, "grpc.enable_http_proxy": 0 },
  };
  const etcd = new Etcd3(options);
  try {
    // gRPC connects only at the first request. If that were a write, a failure to connect would leave its outcome
    // unknown. So the client connects with a read.
    await etcd.kv.range({ key: encode(null), serializable: true }, { deadline: Date.now() + connectTimeoutMs });
  } catch (error) {
    etcd.close();
    await elapse(backOffMs);
    throw error;
  }
  return withWatches(
    {
      perform: (invocation) => perform(etcd, invocation, serializable),
      sessionToken: () => sessionTokenOf(serializable),
      close: () => etcd.close(),
    },
    etcd3Directories(etcd, options),
  );
}

async function perform({ kv }: Etcd3, invocation: ClientInvocation, serializable: boolean): Promise<JsonValue> {
  const key = encode(invocation.key);
  // The library's `close` does not end a request. So each request gets a deadline, shortly after Minos' own time-out.
  const options = { deadline: Date.now() + invocation.timeoutMs + 100 };
  switch (invocation.function) {
    case "get": {
      const [found] = (await kv.range({ key, serializable }, options)).kvs;
      return found === undefined ? null : decode(found.value);
    }
    case "put":
      await kv.put({ key, value: encode(invocation.input) }, options);
      return null;
    case "delete":
      await kv.deleteRange({ key }, options);
      return null;
    case "cas": {
      const { expected, new: wanted } = invocation.input as { readonly expected: JsonValue; readonly new: JsonValue };
      const { succeeded, responses } = await kv.txn(
        {
          compare: [{ key, target: "Value", result: "Equal", value: encode(expected) }],
          success: [{ request_put: { key, value: encode(wanted) } }],
          failure: [{ request_range: { key } }],
        },
        options,
      );
      if (succeeded) return { status: "ok", observed: expected };
      const found = responses[0]?.response_range.kvs[0];
      if (found === undefined) return { status: "not-found", observed: null };
      return { status: "mismatch", observed: decode(found.value) };
    }
    default:
      throw new Error(`etcd's client has no function ${invocation.function}`);
  }
}

const encode = (value: JsonValue): Buffer => Buffer.from(JSON.stringify(value));
const decode = (bytes: Buffer): JsonValue => storedValue(bytes.toString());

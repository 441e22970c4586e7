// A correct server in memory, which has the functions of all workloads that need no outside service.
import type { Invocation } from "../../cluster/index.js";
import { createRandom } from "../../common/index.js";
import { bucketStore } from "../../extensions/objects/testing/bucket-store.js";
import { nativeStore } from "../../extensions/objects/testing/native-store.js";
import { broker } from "../../extensions/streams/log/testing/broker.js";
import {
  TransactionalClient,
  TransactionalLog,
  type Answer,
} from "../../extensions/streams/log/testing/transactional-log.js";
import { Server as WatchServer } from "../../extensions/streams/watch/testing/histories.js";
import { fieldOf, type JsonValue } from "../../history/index.js";

export type Server = (call: Invocation, nowMs: number) => Answer;

/** Makes a server from a function that always succeeds. */
const answering =
  (perform: (call: Invocation, nowMs: number) => JsonValue): Server =>
  (call, nowMs) => ({ ok: perform(call, nowMs) });

function registers(): Server {
  const values = new Map<JsonValue, JsonValue>();

  function step([kind, key = null, value = null]: readonly JsonValue[]): JsonValue {
    const before = values.get(key) ?? null;
    if (kind === "r") return [kind, key, before];

    values.set(key, kind === "append" ? [...(Array.isArray(before) ? before : []), value] : value);
    return [kind ?? null, key, value];
  }

  return answering(({ function: name, key, input }) => {
    if (name === "transaction") return (input as readonly JsonValue[][]).map(step);

    const observed = values.get(key) ?? null;
    if (name === "get") return observed;
    if (name !== "cas") {
      values.set(key, name === "put" ? input : null);
      return null;
    }

    if (observed === null) return { status: "not-found", observed };
    if (observed !== fieldOf(input, "expected")) return { status: "mismatch", observed };
    values.set(key, fieldOf(input, "new") ?? null);
    return { status: "ok", observed };
  });
}

function queues(): Server {
  const messages = new Map<JsonValue, JsonValue[]>();
  return answering(({ function: name, key, input }) => {
    const queue = messages.getOrInsert(key, []);
    if (name === "is-empty") return queue.length === 0;
    if (name === "dequeue") return queue.shift() ?? null;

    queue.push(input);
    return null;
  });
}

function watches(): Server {
  const server = new WatchServer();
  return answering((call) => server.perform({ ...call, intendedMs: 0, phase: "load" }));
}

function transactionalLogs(): Server {
  let clockMs = 0;
  const log = new TransactionalLog(createRandom(1, "log"), () => clockMs);
  const clients = new Map<number, TransactionalClient>();

  return (call, nowMs) => {
    clockMs = nowMs;
    const requests = clients.getOrInsertComputed(call.thread, () => new TransactionalClient(log)).perform(call);
    for (;;) {
      const { done, value } = requests.next();
      if (done === true) return value;
    }
  };
}

/** Each second, the first candidate that asks, other than the last leader, takes the lead. */
function elections(): Server {
  const leaders = new Map<number, number>();

  return answering(({ thread }, nowMs) => {
    const term = Math.floor(nowMs / 1_000);
    if (leaders.get(term - 1) === thread) return null;
    if (leaders.getOrInsert(term, thread) !== thread) return null;

    return [...leaders.values()].filter((leader) => leader === thread).length;
  });
}

/** Makes an empty server for a workload that calls these functions. */
export function referenceServer(functions: readonly string[]): Server {
  const calls = (name: string): boolean => functions.includes(name);

  if (calls("get") || calls("transaction")) return registers();
  if (calls("enqueue")) return queues();
  if (calls("transact")) return transactionalLogs();
  if (calls("send")) return answering(broker());
  if (calls("watch")) return watches();
  if (calls("leads")) return elections();
  return answering(calls("bucket-list") ? bucketStore() : nativeStore());
}

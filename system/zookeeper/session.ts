// One ZooKeeper session on one connection, with the npm package node-zookeeper-client. The library would reconnect by
// itself. Here the session ends with its connection, so that no request is sent twice.
import { once } from "node:events";
import type { Socket } from "node:net";
import zookeeper, { type Client, type Exception, type Stat, type Transaction } from "node-zookeeper-client";
import { unlessAborted } from "../../common/index.js";
import { type Address } from "../../cluster/index.js";

export interface Znode {
  readonly data: Buffer;
  readonly version: number;
  /** The zxid of the last change of its data or of its list of children. */
  readonly changedAt: bigint;
}

/** One step of a multi, which is ZooKeeper's transaction. Without a `version`, any version will do. */
export type MultiStep =
  | { readonly action: "set"; readonly path: string; readonly data: Buffer; readonly version?: number }
  | { readonly action: "check"; readonly path: string; readonly version: number }
  | { readonly action: "create" | "delete"; readonly path: string };

export interface Session {
  /** Null if the znode is absent. */
  getData(path: string): Promise<Znode | null>;
  /** False if the znode is absent or has another version. Default: any version. */
  setData(path: string, data: Buffer, version?: number): Promise<boolean>;
  /** False if the znode exists. */
  create(path: string, data: Buffer): Promise<boolean>;
  /** Creates a TTL node. False if the znode exists, or its parent is absent. */
  createExpiring(path: string, ttlMs: number): Promise<boolean>;
  /** Creates a child with the parent's next number, and returns its path. Null if the parent is absent. */
  createSequential(prefix: string): Promise<string | null>;
  /** Performs all steps or none. False if a znode is absent, exists already, has another version, or still has children. */
  multi(steps: readonly MultiStep[]): Promise<boolean>;
  /** Null if the znode is absent. */
  getChildren(path: string): Promise<readonly string[] | null>;
  /** Asks the server to catch up with its leader. */
  sync(): Promise<unknown>;
  /** The last zxid that a server has sent, in hexadecimal. A zxid is a position in ZooKeeper's one order of writes. */
  lastZxid(): string;
  isOpen(): boolean;
  close(): void;
}

/**
 * The time-out of a session. It is longer than a fault, so that a session does not expire while its server is paused.
 */
export const sessionTimeoutMs = 40_000;

type Done<T> = (error: Error | Exception | null, result: T) => void;

/** The private parts of the library (version 1.2.1). They send raw requests, set the zxid, and prevent reconnects. */
interface ConnectionManager {
  readonly socket?: Socket;
  /** The zxid of the last answer, which the library sends when it connects. */
  zxid: Buffer;
  readonly connectTimeoutHandler: NodeJS.Timeout;
  connect(): void;
  queue(request: RawRequest, done: Done<unknown>): void;
}

/** A request in the form that the library queues. */
interface RawRequest {
  readonly header: { readonly xid: number; readonly type: number };
  toBuffer(): Buffer;
}

/**
 * Opens a session. Rejects if the server does not serve, as when it has no majority, which a new session needs. The
 * server also refuses if it has not come as far as `lastZxid`, which is the `Session.lastZxid` of an earlier session.
 */
export async function openSession({ host, port }: Address, signal: AbortSignal, lastZxid?: string): Promise<Session> {
  const client = zookeeper.createClient(`${host}:${port}`, { sessionTimeout: sessionTimeoutMs, retries: 0 });
  const manager = (client as Client & { readonly connectionManager: ConnectionManager }).connectionManager;
  const ended = new AbortController();
  // This destroys the socket itself, because the library's own `close` waits for the server, which may never answer.
  const close = (): void => {
    ended.abort(new Error("CONNECTION_LOSS"));
    clearTimeout(manager.connectTimeoutHandler);
    manager.socket?.destroy();
  };

  if (lastZxid !== undefined) manager.zxid = Buffer.from(lastZxid, "hex");
  client.connect();
  // The library calls `connect` again when the connection has ended. That must end the session instead.
  manager.connect = close;
  try {
    await unlessAborted(signal, unlessAborted(ended.signal, once(client, "connected")));
  } catch (error) {
    // The library creates its socket only in the next tick, so closing it must wait until then.
    process.nextTick(close);
    throw error;
  }

  /** Sends a request. Resolves with null if the server answers with one of the errors that `refusals` names. */
  const send = <T>(refusals: readonly string[], request: (done: Done<T>) => void): Promise<T | null> =>
    new Promise((resolve, reject) => {
      ended.signal.throwIfAborted();
      request((error, result) => {
        if (error === null) resolve(result);
        else if (refusals.includes(error.name)) resolve(null);
        else reject(new Error(error.name));
      });
    });

  return {
    async getData(path) {
      const found = await send<readonly [Buffer, Stat]>(["NO_NODE"], (done) =>
        client.getData(path, (error, data, stat) => done(error, [data, stat])),
      );
      if (found === null) return null;

      const [data, { version, mzxid, pzxid }] = found;
      const dataChangedAt = zxidIn(mzxid);
      const childrenChangedAt = zxidIn(pzxid);
      return { data, version, changedAt: dataChangedAt > childrenChangedAt ? dataChangedAt : childrenChangedAt };
    },
    setData: async (path, data, version = -1) =>
      (await send(["NO_NODE", "BAD_VERSION"], (done) => client.setData(path, data, version, done))) !== null,
    create: async (path, data) => (await send(["NODE_EXISTS"], (done) => client.create(path, data, done))) !== null,
    createExpiring: async (path, ttlMs) =>
      (await send(["NO_NODE", "NODE_EXISTS"], (done) => manager.queue(createTtlRequest(path, ttlMs), done))) !== null,
    createSequential: (prefix) =>
      send<string>(["NO_NODE"], (done) => client.create(prefix, zookeeper.CreateMode.PERSISTENT_SEQUENTIAL, done)),
    async multi(steps) {
      const transaction = client.transaction();
      for (const step of steps) addStep(transaction, step);
      return (
        (await send(["NO_NODE", "NODE_EXISTS", "BAD_VERSION", "NOT_EMPTY"], (done) => transaction.commit(done))) !==
        null
      );
    },
    getChildren: (path) => send<string[]>(["NO_NODE"], (done) => client.getChildren(path, done)),
    sync: () => send([], (done) => manager.queue(syncRequest(), done)),
    lastZxid: () => manager.zxid.toString("hex"),
    isOpen: () => !ended.signal.aborted,
    close,
  };
}

/** The library's types declare a zxid as a number, but it is a buffer of eight bytes. */
const zxidIn = (field: unknown): bigint => (field as Buffer).readBigUInt64BE();

/** The private part of the library's transaction: its steps so far. */
type TransactionSteps = { readonly ops: readonly { version?: number }[] };

function addStep(transaction: Transaction, step: MultiStep): void {
  const { path } = step;
  if (step.action === "set") transaction.setData(path, step.data);
  else if (step.action === "check") transaction.check(path);
  else if (step.action === "delete") transaction.remove(path);
  else transaction.create(path, Buffer.from("null"));

  // The library would turn the version 0 into -1, which means any version. So the version is set behind its back.
  const added = (transaction as Transaction & TransactionSteps).ops.at(-1);
  if (added !== undefined && "version" in step) added.version = step.version;
}

const opCodes = { create: 1, sync: 9, createTtl: 21 } as const;
const allPermissions = 31;
const persistentWithTtl = 5;

/** The path is "/", but the server syncs all znodes whatever the path. */
const syncRequest = (): RawRequest => rawRequest(opCodes.sync, [withLength("/")]);

function createTtlRequest(path: string, ttlMs: number): RawRequest {
  const openToAll = [int32(1), int32(allPermissions), withLength("world"), withLength("anyone")];
  const ttlIn64Bits = [int32(0), int32(ttlMs)];
  const fields = [withLength(path), withLength("null"), ...openToAll, int32(persistentWithTtl), ...ttlIn64Bits];
  return rawRequest(opCodes.createTtl, fields);
}

/** Builds a request that the library lacks, and whose answer begins with a path. */
function rawRequest(opCode: number, fields: readonly Buffer[]): RawRequest {
  // The library fills in the request's id, `xid`, and parses the answer according to `type`. The answer to a create is
  // a path too. So the header claims a create, while the bytes send the other request.
  const header = { xid: 0, type: opCodes.create };
  return { header, toBuffer: () => withLength(Buffer.concat([int32(header.xid), int32(opCode), ...fields])) };
}

const withLength = (content: string | Buffer): Buffer =>
  Buffer.concat([int32(Buffer.byteLength(content)), Buffer.from(content)]);

export function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}

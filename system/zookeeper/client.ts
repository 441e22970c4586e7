// A client of one server. Each key is one znode. A register is the znode's data. Unique ids and the elements of a set
// are its sequential children, whose names ZooKeeper numbers.
import { isDeepStrictEqual } from "node:util";
import {
  libraryClient,
  NotSent,
  storedValue,
  type Client,
  type ClientRequest,
  type Digest,
  type JsonValue,
} from "../../cluster/index.js";
import { harmlessFunctions } from "../common/lifecycle.js";
import { errors } from "./errors.js";
import type { ZooKeeperSettings } from "./index.js";
import { lifecycleFunctions } from "./lifecycle.js";
import type { Session, MultiStep, Znode } from "./session.js";

type Reads = ZooKeeperSettings["reads"];

const keyPrefix = "key-";
/**
 * A client writes to this znode to bring its server up to date. The root would not do: a write to `/` while a child is
 * created makes the servers report that their digests do not match.
 */
const barrierPath = "/barrier";
/**
 * Each delete also writes to this znode. A znode that is deleted and created again counts its versions from 0, so its
 * own version does not show a cas that the value has changed. The version of this znode does.
 */
const deletionsPath = "/deletions";

/**
 * `open` opens a session with one server. `reads` is the setting that says what precedes each read (`catchUp`).
 *
 * The session token is the last zxid. Like ZooKeeper's own client, this one shows it to the next server, which refuses
 * the connection while it is behind. So a client never sees an older state than it has seen before.
 */
export function zooKeeperClient(
  open: (signal: AbortSignal, lastZxid?: string) => Promise<Session>,
  reads: Reads,
): Client {
  return libraryClient({
    errors,
    reads: ["get", "set-get", ...harmlessFunctions],
    async open(opening, token) {
      const session = await open(opening, typeof token === "string" ? token : undefined);
      return {
        ...session,
        perform: (request, signal) => perform(session, request, reads, signal),
        sessionToken: () => session.lastZxid(),
      };
    },
  });
}

async function perform(
  session: Session,
  request: ClientRequest,
  reads: Reads,
  signal: AbortSignal,
): Promise<JsonValue> {
  const name = encodeURIComponent(JSON.stringify(request.key));
  const ofLifecycle = lifecycleFunctions[request.function];
  if (ofLifecycle !== undefined) {
    // `digestOf` leaves these znodes out, because their children vanish while it reads. The servers' own digests cover them.
    const site = { session, parent: `/parent-${name}`, signal, catchUp: () => catchUp(session, "after-write") };
    return ofLifecycle(site, request.input);
  }

  const path = `/${keyPrefix}${name}`;
  switch (request.function) {
    case "get":
      return valueOf(await read(session, path, reads));
    case "put": {
      const data = encode(request.input);
      // `setData` fails if the znode is absent, and `create` fails if another client has created it meanwhile. So both
      // are repeated until one succeeds.
      while (!(await session.setData(path, data)) && !(await session.create(path, data))) signal.throwIfAborted();
      return null;
    }
    case "delete":
      await remove(session, path);
      return null;
    case "cas":
      return compareAndSet(session, path, request.input as CasInput, signal);
    case "generate":
      return addChild(session, path, null, signal);
    case "set-add":
      await addChild(session, path, request.input, signal);
      return null;
    case "set-get":
      await catchUp(session, reads);
      return ((await session.getChildren(path)) ?? []).map(valueInName);
    default:
      throw new Error(`ZooKeeper's client has no function ${request.function}`);
  }
}

async function remove(session: Session, path: string): Promise<void> {
  const steps: readonly MultiStep[] = [
    { action: "set", path: deletionsPath, data: encode(null) },
    { action: "delete", path },
  ];
  if (await session.multi(steps)) return;

  // One of the two znodes is absent. Once `deletionsPath` exists, another refusal shows that the key has no value.
  await session.create(deletionsPath, encode(null));
  await session.multi(steps);
}

/** Creates the child `VALUE@NUMBER`, and returns the number that ZooKeeper has chosen. */
async function addChild(session: Session, path: string, value: JsonValue, signal: AbortSignal): Promise<number> {
  const prefix = `${path}/${encodeURIComponent(JSON.stringify(value))}@`;
  for (;;) {
    const child = await session.createSequential(prefix);
    if (child !== null) return Number(child.slice(prefix.length));

    // The parent does not exist yet.
    await session.create(path, encode(null));
    signal.throwIfAborted();
  }
}

const valueInName = (name: string) => storedValue(decodeURIComponent(name.slice(0, name.indexOf("@"))));

/**
 * A server answers reads from its own copy. This brings that copy up to date first, as far as the setting `reads` asks.
 */
async function catchUp(session: Session, reads: Reads): Promise<void> {
  if (reads === "sync") await session.sync();
  if (reads !== "after-write") return;

  // This write changes no key. The server answers it only after it has applied all earlier writes.
  if (!(await session.setData(barrierPath, encode(null)))) await session.create(barrierPath, encode(null));
}

async function read(session: Session, path: string, reads: Reads): Promise<Znode | null> {
  await catchUp(session, reads);
  return session.getData(path);
}

/**
 * Reads the znodes of all keys from the server's own copy, to compare the replicas, and closes the session.
 * The copy cannot lag, because a server grants a new session only after it has applied all earlier writes.
 *
 * The position is the zxid of the clients' last write. The server's own last zxid would not do, because each new
 * session, such as the one for this digest, raises it.
 */
export async function digestOf(session: Session, signal: AbortSignal): Promise<Digest> {
  signal.addEventListener("abort", () => session.close());
  try {
    const names = ((await session.getChildren("/")) ?? []).filter((name) => name.startsWith(keyPrefix));
    const readKey = async (name: string) => {
      const [znode, children] = await Promise.all([session.getData(`/${name}`), session.getChildren(`/${name}`)]);
      return { name, znode, children: children ?? [] };
    };
    const keys = await Promise.all(names.map(readKey));
    const helpers = await Promise.all([session.getData(barrierPath), session.getData(deletionsPath)]);

    const zxids = [...keys.map(({ znode }) => znode), ...helpers].map((znode) => znode?.changedAt ?? 0n);
    const lastZxid = zxids.reduce((latest, zxid) => (zxid > latest ? zxid : latest));
    const entries = keys.map(({ name, znode, children }) => [
      decodeURIComponent(name),
      [String(znode?.data), znode?.version ?? null, znode?.changedAt.toString(16) ?? null, ...children.toSorted()],
    ]);
    return { position: `0x${lastZxid.toString(16)}`, data: Object.fromEntries(entries) as Digest["data"] };
  } finally {
    session.close();
  }
}

type CasInput = { readonly expected: JsonValue; readonly new: JsonValue };

/**
 * ZooKeeper's conditional write compares versions, and not values. So this reads the znode, compares its value, and
 * writes on condition that the version is unchanged. If the version has changed, it begins again, because the new
 * version may hold the expected value too. The read is always linearizable, whatever the setting `reads` says, because
 * a stale read would report a false mismatch.
 */
async function compareAndSet(session: Session, path: string, input: CasInput, signal: AbortSignal): Promise<JsonValue> {
  const data = encode(input.new);
  for (;;) {
    signal.throwIfAborted();
    const { found, deletions } = await readForCas(session, path).catch((error: unknown) => {
      throw new NotSent(error);
    });

    const observed = valueOf(found);
    if (!isDeepStrictEqual(observed, input.expected))
      return { status: observed === null ? "not-found" : "mismatch", observed };

    const isWritten =
      found === null
        ? await session.create(path, data)
        : await session.multi([
            { action: "check", path: deletionsPath, version: deletions },
            { action: "set", path, data, version: found.version },
          ]);
    if (isWritten) return { status: "ok", observed };
  }
}

/** Reads the latest state of a znode, and the number of deletes before that. */
async function readForCas(session: Session, path: string): Promise<{ found: Znode | null; deletions: number }> {
  await catchUp(session, "after-write");
  // A server answers the requests of a session in their order, so the count is never newer than the value.
  const [deletions, found] = await Promise.all([session.getData(deletionsPath), session.getData(path)]);
  if (deletions === null) await session.create(deletionsPath, encode(null));
  return { found, deletions: deletions?.version ?? 0 };
}

const encode = (value: JsonValue): Buffer => Buffer.from(JSON.stringify(value));
const valueOf = (znode: Znode | null): JsonValue => znode && storedValue(znode.data.toString());

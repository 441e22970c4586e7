// Performs the operations of the model of a tree.
//
// A server answers each read from its own copy, and a `sync` asks no majority. So each read that must be current follows
// a *barrier*: a write to a znode outside the trees, which the server answers only after it has applied all earlier writes.
//
// A writer has one ordinary session at each server, which owns nothing and may expire. Ephemeral znodes belong to its
// lasting sessions, which never expire, and which it resumes at whichever server it asks.
import { libraryClient, NotSent, type Address, type Client, type JsonValue } from "../../../cluster/index.js";
import { longestSessionMs, opCodes, RawSession, SessionEnded, text } from "../raw-session.js";
import type { Fields, Request } from "../raw-session.js";
import { int32 } from "../session.js";
import { anyVersion, childOf, isDueForRemoval, root, sessionEnded } from "./requests.js";
import type { Create, Owner, ReadStep, Refusal, Stat, Users, Write } from "./requests.js";
import { decoded, rawStatIn, TreeWire } from "./wire.js";

/** What the clients of one tree share, of which there is one for each server. */
interface Memory {
  /** The latest connection of each lasting session, by the session's number. */
  readonly sessions: Map<number, RawSession>;
  /** A copy that has come as far as this zxid has all writes that the writer knows of. */
  lastZxid: bigint;
}

/** The memories of a run, by the keys of their trees. */
export type Memories = Map<string, Memory>;

/** The trees have a barrier of their own, because Minos takes the zxid of the workload's barrier for a replica's position. */
const barrierPath = "/barrier-of-trees";
/** A server grants no less than two ticks, which is this long at the normal speed. */
const abandonedSessionMs = 500;

/** The connections of one writer to one server. */
class Connections {
  /** The connection of a lasting or an abandoned session. Only one is needed at a time. */
  #second: RawSession | null = null;

  constructor(
    private readonly address: Address,
    readonly ordinary: RawSession,
  ) {}

  async passBarrier(): Promise<void> {
    const setData = await this.ordinary.send([opCodes.setData, text(barrierPath), text(""), int32(anyVersion)]);
    if (decoded(setData, () => null) === null) return;

    const content = { mode: "persistent", isSequential: false, data: "", users: [] } as const;
    const creation = new TreeWire(barrierPath, () => null).write({ action: "create", path: root, ...content });
    decoded(await this.ordinary.send(creation), () => null);
    await this.passBarrier();
  }

  /** Returns the connection of a lasting session, which begins at its first use. Returns null if the session has ended. */
  async lasting(number: number, { sessions }: Memory, signal: AbortSignal): Promise<RawSession | null> {
    const latest = sessions.get(number);
    if (latest === this.#second && latest.isOpen) return latest;
    latest?.close();

    // A deposed leader may not know the session, and the barrier rules such a leader out.
    if (latest !== undefined) await this.passBarrier();
    try {
      const session = await this.openSecond(signal, longestSessionMs, latest);
      sessions.set(number, session);
      return session;
    } catch (error) {
      if (latest === undefined || !(error instanceof SessionEnded)) throw error;

      // A leader refuses a session as soon as it has proposed its end. The barrier shows that the end is committed.
      await this.passBarrier();
      return null;
    }
  }

  async openSecond(signal: AbortSignal, timeoutMs: number, resumed?: RawSession): Promise<RawSession> {
    this.#second?.close();
    this.#second = await RawSession.open(this.address, signal, timeoutMs, resumed?.ticket);
    return this.#second;
  }

  close(): void {
    this.ordinary.close();
    this.#second?.close();
  }
}

type ListedZnode = { readonly data: string; readonly users: Users | Refusal; readonly stat: Stat };
type Listing = Readonly<Record<string, ListedZnode | Refusal>>;

interface Visit {
  readonly path: string;
  readonly znode: ListedZnode | Refusal;
  /** The whole Stat in hexadecimal, or the refusal. Any change of the znode or of its list of children changes this. */
  readonly mark: string;
}

function notSent(error: unknown): never {
  throw new NotSent(error);
}

class TreeCalls {
  readonly #wire: TreeWire;

  constructor(
    private readonly connections: Connections,
    key: string,
    private readonly memory: Memory,
    private readonly signal: AbortSignal,
  ) {
    this.#wire = new TreeWire(`/${key}`, (sessionId) => this.#ownerOf(sessionId));
  }

  async perform(name: string, input: JsonValue): Promise<JsonValue> {
    if (name === "replica-tree") return this.#readReplica();
    if (name === "close-session") return this.#closeSession(input as number);
    if (!reads.includes(name)) return this.#write(input as Write);

    await this.connections.passBarrier();
    const output = await this.#read(name, input);
    this.memory.lastZxid = this.connections.ordinary.lastZxid;
    return output;
  }

  #read(name: string, input: JsonValue): Promise<JsonValue> {
    const wire = this.#wire;
    const path = input as string;

    switch (name) {
      case "read-tree":
        return this.#readTree();
      case "await-removals":
        return this.#awaitRemovals();
      case "exists":
        return this.#ask(wire.read(opCodes.exists, path), wire.statIn);
      case "get-data":
        return this.#ask(wire.read(opCodes.getData, path), wire.dataIn);
      case "get-acl":
        return this.#ask([opCodes.getAcl, wire.fullPath(path)], wire.aclIn);
      case "get-children":
        return this.#ask(wire.read(opCodes.getChildrenWithStat, path), (fields) => ({
          children: wire.namesIn(fields),
          stat: wire.statIn(fields),
        }));
      case "count-descendants":
        return this.#ask([opCodes.getAllChildrenNumber, wire.fullPath(path)], (fields) => fields.int32());
      case "multi-read":
        return this.#ask(wire.multiRead(input as readonly ReadStep[]), wire.multiReadIn);
      case "get-ephemerals":
        return this.#readEphemerals(input as number);
      default:
        throw new Error(`the client of ZooKeeper's trees has no function ${name}`);
    }
  }

  async #ask<Output>(
    request: Request,
    decode: (fields: Fields) => Output,
    session = this.connections.ordinary,
  ): Promise<Output | Refusal> {
    return decoded(await session.send(request), decode);
  }

  #ownerOf(sessionId: string): Owner {
    const [number] = [...this.memory.sessions].find(([, { ticket }]) => ticket.id === sessionId) ?? [];
    return number ?? "other";
  }

  #lasting(number: number): Promise<RawSession | null> {
    return this.connections.lasting(number, this.memory, this.signal).catch(notSent);
  }

  async #write(write: Write): Promise<JsonValue> {
    if (write.action === "create" && write.mode === "abandoned") return this.#createAndAbandon(write);

    const session = write.session === undefined ? this.connections.ordinary : await this.#lasting(write.session);
    return session === null ? sessionEnded : this.#writeThrough(session, write);
  }

  #writeThrough(session: RawSession, write: Write): Promise<JsonValue> {
    return this.#ask(this.#wire.write(write), (fields) => this.#wire.answerTo(write, fields), session);
  }

  async #createAndAbandon(creation: Create): Promise<JsonValue> {
    const session = await this.connections.openSecond(this.signal, abandonedSessionMs).catch(notSent);
    return this.#writeThrough(session, creation).finally(() => session.close());
  }

  async #closeSession(number: number): Promise<JsonValue> {
    const session = await this.#lasting(number);
    if (session === null) return sessionEnded;
    return this.#ask([opCodes.closeSession], () => null, session).finally(() => session.close());
  }

  async #readEphemerals(number: number): Promise<JsonValue> {
    const session = await this.#lasting(number);
    if (session === null) return [];

    const pathsIn = (fields: Fields) => fields.list(() => this.#wire.pathIn(fields)).toSorted();
    return this.#ask([opCodes.getEphemerals, text("/")], pathsIn, session);
  }

  async #readReplica(): Promise<JsonValue> {
    const znodes = await this.#readTree();
    return { hasCaughtUp: this.connections.ordinary.lastZxid >= this.memory.lastZxid, znodes };
  }

  /**
   * A removal or a late write may come between the requests of a walk through the tree. So the walk counts only if no
   * znode has changed between its visit and the end of the walk. The listing is then the tree of that moment.
   */
  async #readTree(): Promise<Listing> {
    for (;;) {
      const visits = await this.#visit(root);
      const marks = await Promise.all(visits.map(({ path }) => this.#markOf(path)));
      if (visits.some(({ mark }, index) => mark !== marks[index])) continue;

      const isAbsent = visits[0]?.znode === "no node";
      return isAbsent ? {} : Object.fromEntries(visits.map(({ path, znode }) => [path, znode]));
    }
  }

  #markOf(path: string): Promise<string> {
    return this.#ask(this.#wire.read(opCodes.exists, path), (fields) => rawStatIn(fields).toString("hex"));
  }

  /** Reads a znode, and then its descendants. */
  async #visit(path: string): Promise<readonly Visit[]> {
    const wire = this.#wire;
    const [content, names, users] = await Promise.all([
      this.#ask(wire.read(opCodes.getData, path), (fields) => ({ data: fields.text(), rawStat: rawStatIn(fields) })),
      this.#ask(wire.read(opCodes.getChildren, path), wire.namesIn),
      this.#ask([opCodes.getAcl, wire.fullPath(path)], (fields) => wire.aclIn(fields).users),
    ]);
    if (typeof content === "string") return [{ path, znode: content, mark: content }];

    const { data, rawStat } = content;
    const own = { path, znode: { data, users, stat: wire.statOf(rawStat) }, mark: rawStat.toString("hex") };

    const children = typeof names === "string" ? [] : names.map((name) => childOf(path, name));
    const below = await Promise.all(children.map((child) => this.#visit(child)));
    return [own, ...below.flat()];
  }

  /** Answers the first listing in which no znode is due for removal. */
  async #awaitRemovals(): Promise<Listing> {
    for (;;) {
      const listing = await this.#readTree();
      const [duePath] =
        Object.entries(listing).find(
          ([path, znode]) => typeof znode !== "string" && isDueForRemoval(path, znode.stat),
        ) ?? [];
      if (duePath === undefined) return listing;

      await this.connections.ordinary.watch(this.#wire.read(opCodes.getData, duePath, true));
    }
  }
}

/** The functions that change no tree. */
const reads = [
  "read-tree",
  "replica-tree",
  "await-removals",
  "exists",
  "get-data",
  "get-acl",
  "get-children",
  "count-descendants",
  "multi-read",
  "get-ephemerals",
];

export function treeClient(address: Address, memories: Memories): Client {
  function memoryOf(key: string): Memory {
    const memory = memories.get(key) ?? { sessions: new Map(), lastZxid: 0n };
    memories.set(key, memory);
    return memory;
  }

  return libraryClient({
    reads,
    async open(opening) {
      const connections = new Connections(address, await RawSession.open(address, opening));
      return {
        perform: ({ function: name, key, input }, signal) =>
          new TreeCalls(connections, key as string, memoryOf(key as string), signal).perform(name, input),
        isOpen: () => connections.ordinary.isOpen,
        close: () => connections.close(),
      };
    },
  });
}

// The mesh of proxies through which all nodes talk to each other. Each ordered pair of nodes has a proxy for each peer
// port. Clients get proxies only where they cannot reach a node directly, as with containers.
//
// The mesh remembers the fault of each directed link. After each change, it computes the state that the affected
// proxies must have (desired.ts), and brings them into that state (remote.ts). It works with Toxiproxy and the built-in
// server.
import { once } from "node:events";
import { connect } from "node:net";
import { oneAtATime, type Recreated } from "../index.js";
import type { CounterSource, MeshView } from "./counter-source.js";
import { desiredProxy, untouched, type LinkState } from "./desired.js";
import { messageOf } from "./message-of.js";
import { ProxyServerError, RemoteProxy, RemoteServer } from "./remote.js";
import type {
  Address,
  CutMode,
  Link,
  LinkCounters,
  LinkShape,
  MeshNode,
  MeshProxy,
  ProxyRole,
  Stream,
} from "./types.js";

export interface LinkMeshOptions<Node extends string = string> {
  /** `http://host:port` of the proxy server's API. */
  readonly api: string;
  readonly nodes: readonly MeshNode<Node>[];
  readonly counters: CounterSource;
  /** Chooses the address at which a proxy listens. The port must stay reserved while its proxy is disabled. */
  readonly listen: (role: ProxyRole<Node>) => Address;
  /** Tries a connection, for example inside a container. Default: from this process. */
  readonly attempt?: (link: Link<Node>, listen: Address) => Promise<"accepted" | "refused">;
  /** How long a link of the built-in proxy keeps dialling a node that refuses connections. Default: 0. */
  readonly redialMs?: number | undefined;
}

/** One proxy of the mesh: its description, and the object that changes it on the server. */
interface Member<Node extends string> {
  readonly proxy: MeshProxy<Node>;
  readonly remote: RemoteProxy;
}

/** This is enough to isolate one of five nodes in one round trip. With more, a call may time out on a busy machine. */
const maxConcurrentCalls = 16;
const attemptTimeoutMs = 2000;

const linkKey = (link: Link): string => `${link.from}>${link.to}`;
const linkProxyName = ({ from, to }: Link, portIndex: number): string =>
  `link-${from}-${to}${portIndex === 0 ? "" : `_${portIndex}`}`;

export class LinkMesh<Node extends string = string> {
  /** All proxies, as the server created them. */
  readonly proxies: readonly MeshProxy<Node>[];
  /** The faults of the links, by `linkKey`. A link without an entry has none. */
  private readonly states = new Map<string, LinkState>();
  private readonly byName = new Map<string, Member<Node>>();
  /** The names of the proxies that are being changed. Until the change succeeds, they do not count as passing bytes. */
  private readonly changing = new Set<string>();
  /** Lets only one change run at a time. */
  private readonly changes = oneAtATime();
  /** Lets only one sample of the counters run at a time. */
  private readonly samples = oneAtATime();
  /** Takes samples in the background, if the source of the counts needs that. */
  private readonly sampler: NodeJS.Timeout | undefined;
  private readonly view: MeshView<Node>;
  /** Whether a caller has taken a sample since the sampler's last turn, which makes the next one unnecessary. */
  private isObserved = false;
  private isSampling = false;

  private constructor(
    private readonly server: RemoteServer,
    private readonly options: LinkMeshOptions<Node>,
    members: readonly Member<Node>[],
  ) {
    this.proxies = members.map(({ proxy }) => proxy);
    for (const member of members) this.byName.set(member.proxy.name, member);
    this.view = {
      links: this.proxies.filter(({ role }) => role.kind === "link"),
      passes: (name, stream) => this.passes(name, stream),
    };
    const { sampleEveryMs } = options.counters;
    if (sampleEveryMs !== null) this.sampler = setInterval(() => void this.sampleIfDue(), sampleEveryMs).unref();
  }

  /** Creates every proxy on the server. Proxies are never deleted, even if this rejects, but end with their server. */
  static async create<Node extends string>(options: LinkMeshOptions<Node>): Promise<LinkMesh<Node>> {
    const server = new RemoteServer(options.api);
    const members: Member<Node>[] = [];
    await forEachConcurrently([...planProxies(options.nodes).entries()], async ([index, { name, role, upstream }]) => {
      const redialMs = role.kind === "link" ? options.redialMs : 0;
      const remote = await RemoteProxy.create(server, name, options.listen(role), upstream, redialMs);
      members[index] = { proxy: { name, role, upstream, listen: remote.listen }, remote };
    });
    return new LinkMesh(server, options, members);
  }

  /** What `link.from` must dial to reach the first peer port of `link.to`. */
  linkAddress(link: Link<Node>): Address {
    return this.member(link).proxy.listen;
  }

  clientAddress(node: Node): Address {
    return this.named(`client-${node}`).proxy.listen;
  }

  adminAddress(node: Node): Address {
    return this.named(`admin-${node}`).proxy.listen;
  }

  private named(name: string): Member<Node> {
    const member = this.byName.get(name);
    if (member === undefined) throw new Error(`the mesh has no proxy ${name}`);
    return member;
  }

  private member(link: Link<Node>, portIndex = 0): Member<Node> {
    return this.named(linkProxyName(link, portIndex));
  }

  /** Returns the proxies that carry the link's bytes: those of all ports that either end dials to reach the other. */
  private carriers({ from, to }: Link<Node>): readonly Member<Node>[] {
    const ports = this.options.nodes[0]?.peerPorts ?? [];
    return ports.flatMap((_, index) => [this.member({ from, to }, index), this.member({ from: to, to: from }, index)]);
  }

  /** Whether all links from and to a node pass bytes as they come. */
  isUntouched(node: Node): boolean {
    return this.view.links
      .filter(({ role }) => role.kind === "link" && role.to === node)
      .every(({ name }) => this.passes(name, "upstream") && this.passes(name, "downstream"));
  }

  private stateOf(link: Link<Node>): LinkState {
    return this.states.get(linkKey(link)) ?? untouched;
  }

  /**
   * Cuts links. Rejects without any change if one is already cut.
   * A real Toxiproxy hangs while a receiver does not read. Such a proxy is recreated and reported,
   * and loses the bytes that it held.
   */
  async cut(links: readonly Link<Node>[], mode: CutMode): Promise<Recreated> {
    return this.change(links, (state, link) => {
      if (state.cut !== null) throw new Error(`${linkKey(link)} is cut already (${state.cut})`);
      return { ...state, cut: mode };
    });
  }

  /** Undoes `cut` and `shape`. Links that are neither are left alone. */
  async heal(links: readonly Link<Node>[]): Promise<Recreated> {
    return this.change(links, () => untouched);
  }

  /** Sets the delay, the bandwidth and the like of the links, in place of their earlier shape. */
  async shape(links: readonly Link<Node>[], shape: LinkShape): Promise<Recreated> {
    return this.change(links, (state) => ({ ...state, shape }));
  }

  /** Reads the byte counts of all directed links. */
  observeLinks(): Promise<readonly LinkCounters<Node>[]> {
    this.isObserved = true;
    return this.samples(() => this.options.counters.sample(this.view));
  }

  /** Tries a connection from `link.from` to `link.to`, and closes it without sending. */
  async attempt(link: Link<Node>): Promise<"accepted" | "refused"> {
    const { listen } = this.member(link).proxy;
    return this.options.attempt === undefined ? attemptTcp(listen) : this.options.attempt(link, listen);
  }

  /** Heals every link. It reads the server's actual state first, and recreates lost proxies. */
  healEverything(): Promise<Recreated> {
    return this.changes(async () => {
      this.states.clear();
      const all = [...this.byName.values()];
      const lost = await this.refresh(all);
      return this.reconcile(all, lost);
    });
  }

  /**
   * Reads the server's state, and returns the names of lost proxies with the reason. If the server hangs, all are lost.
   */
  private async refresh(members: readonly Member<Node>[]): Promise<ReadonlyMap<string, string>> {
    const lost = new Map<string, string>();
    const serverProxies = await this.server.list().catch((error: unknown) => {
      if (error instanceof ProxyServerError && error.timedOut) return null;
      throw error;
    });

    for (const { remote } of members) {
      const proxy = serverProxies?.get(remote.name) ?? null;
      if (proxy === null) lost.set(remote.name, serverProxies === null ? "the server did not answer" : "it was gone");
      else remote.refresh(proxy);
    }
    return lost;
  }

  /** Stops sampling, and waits for the calls that are under way. Never rejects. */
  async close(): Promise<void> {
    clearInterval(this.sampler);
    await this.samples(async () => undefined);
    await this.changes(async () => undefined);
  }

  /** Sets the links' states and updates the proxies. On failure it tries to restore them. */
  private change(
    links: readonly Link<Node>[],
    next: (state: LinkState, link: Link<Node>) => LinkState,
  ): Promise<Recreated> {
    return this.changes(async () => {
      const planned = new Map<string, LinkState>();
      const affected = new Set<Member<Node>>();
      for (const link of links) {
        for (const member of this.carriers(link)) affected.add(member);
        planned.set(linkKey(link), next(planned.get(linkKey(link)) ?? this.stateOf(link), link));
      }

      const before = new Map(this.states);
      for (const [name, state] of planned) this.states.set(name, state);
      try {
        return await this.reconcile([...affected]);
      } catch (error) {
        this.states.clear();
        for (const [name, state] of before) this.states.set(name, state);
        await this.reconcile([...affected]).catch(() => undefined);
        throw error;
      }
    });
  }

  /** Brings the proxies into the state that their links demand. Those in `lost` are created again. */
  private async reconcile(members: readonly Member<Node>[], lost?: ReadonlyMap<string, string>): Promise<Recreated> {
    const recreated: { proxy: string; reason: string }[] = [];
    for (const { proxy } of members) this.changing.add(proxy.name);

    await forEachConcurrently(members, async ({ proxy, remote }) => {
      const { role } = proxy;
      const desired =
        role.kind === "link"
          ? desiredProxy(this.stateOf(role), this.stateOf({ from: role.to, to: role.from }))
          : { enabled: true, toxics: [] };
      const whyLost = lost?.get(proxy.name);
      const reason = whyLost === undefined ? await remote.reconcile(desired) : await remote.recreate(desired, whyLost);
      if (reason !== null) recreated.push({ proxy: proxy.name, reason });
      this.changing.delete(proxy.name);
    });
    return { recreated };
  }

  /** Whether this stream passes bytes as they come. */
  private passes(proxyName: string, stream: Stream): boolean {
    const { role } = this.named(proxyName).proxy;
    if (role.kind !== "link") return true;
    const back = { from: role.to, to: role.from };
    const carried = stream === "upstream" ? role : back;
    if (this.stateOf(role).cut === "reset") return false;
    const { cut, shape } = this.stateOf(carried);
    return cut === null && shape === null && !this.changing.has(proxyName);
  }

  private async sampleIfDue(): Promise<void> {
    const isNeeded = !this.isSampling && !this.isObserved;
    this.isObserved = false;
    if (!isNeeded) return;
    this.isSampling = true;
    // A lasting failure shows at the next call of `observeLinks`.
    await this.samples(() => this.options.counters.sample(this.view)).catch(() => undefined);
    this.isSampling = false;
  }
}

type PlannedProxy<Node extends string> = Omit<MeshProxy<Node>, "listen">;

/** `link-<from>-<to>` for each ordered pair, and where wanted `client-<node>` and `admin-<node>`. */
function planProxies<Node extends string>(nodes: readonly MeshNode<Node>[]): readonly PlannedProxy<Node>[] {
  const planned: PlannedProxy<Node>[] = [];
  for (const { name, peerPorts, client, admin } of nodes) {
    for (const { name: from } of nodes) {
      if (from === name) continue;
      for (const [portIndex, upstream] of peerPorts.entries()) {
        const role = { kind: "link", from, to: name, portIndex } as const;
        planned.push({ name: linkProxyName(role, portIndex), role, upstream });
      }
    }
    if (client !== undefined)
      planned.push({ name: `client-${name}`, role: { kind: "client", node: name }, upstream: client });
    if (admin !== undefined)
      planned.push({ name: `admin-${name}`, role: { kind: "admin", node: name }, upstream: admin });
  }

  const names = new Set(planned.map(({ name }) => name));
  if (names.size !== planned.length) throw new Error("two proxies would have one name: node names must differ");
  return planned;
}

/** Runs `act` on all items with limited concurrency, then throws the first failure. */
async function forEachConcurrently<T>(items: readonly T[], action: (item: T) => Promise<unknown>): Promise<void> {
  const waiting = [...items];
  const failures: unknown[] = [];
  const worker = async (): Promise<void> => {
    for (let item = waiting.shift(); item !== undefined; item = waiting.shift())
      await action(item).catch((error: unknown) => failures.push(error));
  };
  await Promise.all(Array.from({ length: Math.min(maxConcurrentCalls, items.length) }, worker));
  if (failures.length > 0) throw failures[0];
}

async function attemptTcp({ host, port }: Address): Promise<"accepted" | "refused"> {
  const socket = connect({ host, port });
  try {
    await once(socket, "connect", { signal: AbortSignal.timeout(attemptTimeoutMs) });
    return "accepted";
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ECONNREFUSED") return "refused";
    throw new Error(`no answer from ${host}:${port}: ${messageOf(error)}`, { cause: error });
  } finally {
    socket.destroy();
  }
}

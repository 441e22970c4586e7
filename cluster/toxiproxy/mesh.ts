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
interface ManagedProxy<Node extends string> {
  readonly proxy: MeshProxy<Node>;
  readonly remote: RemoteProxy;
}

/**
 * The most API calls that run at once. Isolating one of five nodes takes up to this many, which should all take effect
 * together. A higher limit could overload the server and cause time-outs.
 */
const maxConcurrentCalls = 16;
const attemptTimeoutMs = 2000;

const linkKey = (link: Link): string => `${link.from}>${link.to}`;

function linkProxyName({ from, to }: Link, portIndex: number): string {
  const name = `link-${from}-${to}`;
  return portIndex === 0 ? name : `${name}_${portIndex}`;
}

export class LinkMesh<Node extends string = string> {
  /** All proxies, as the server created them. */
  readonly proxies: readonly MeshProxy<Node>[];
  /** The faults of the links, by `linkKey`. A link without an entry has none. */
  private readonly states = new Map<string, LinkState>();
  private readonly byName = new Map<string, ManagedProxy<Node>>();
  /** The names of the proxies that are being changed. Until the change succeeds, they do not count as passing bytes. */
  private readonly changing = new Set<string>();
  /** Lets only one change run at a time. */
  private readonly queueChange = oneAtATime();
  /** Lets only one sample of the counters run at a time. */
  private readonly queueSample = oneAtATime();
  /** Takes samples in the background, if the source of the counts needs that. */
  private readonly sampler: NodeJS.Timeout | undefined;
  private readonly view: MeshView<Node>;
  /** Whether `observeLinks` has taken a sample since the timer last fired. The timer then skips its next sample. */
  private isObserved = false;
  /** Whether a sample that the timer has started is under way. */
  private isSampling = false;

  private constructor(
    private readonly server: RemoteServer,
    private readonly options: LinkMeshOptions<Node>,
    managedProxies: readonly ManagedProxy<Node>[],
  ) {
    this.proxies = managedProxies.map(({ proxy }) => proxy);
    for (const managed of managedProxies) this.byName.set(managed.proxy.name, managed);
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
    const managedProxies: ManagedProxy<Node>[] = [];
    await forEachConcurrently([...planProxies(options.nodes).entries()], async ([index, { name, role, upstream }]) => {
      const redialMs = role.kind === "link" ? options.redialMs : 0;
      const remote = await RemoteProxy.create(server, name, options.listen(role), upstream, redialMs);
      managedProxies[index] = { proxy: { name, role, upstream, listen: remote.listen }, remote };
    });
    return new LinkMesh(server, options, managedProxies);
  }

  /** What `link.from` must dial to reach the first peer port of `link.to`. */
  linkAddress(link: Link<Node>): Address {
    return this.proxyOfLink(link).proxy.listen;
  }

  clientAddress(node: Node): Address {
    return this.proxyNamed(`client-${node}`).proxy.listen;
  }

  adminAddress(node: Node): Address {
    return this.proxyNamed(`admin-${node}`).proxy.listen;
  }

  private proxyNamed(name: string): ManagedProxy<Node> {
    const managed = this.byName.get(name);
    if (managed === undefined) throw new Error(`the cluster has no proxy named ${name}`);
    return managed;
  }

  private proxyOfLink(link: Link<Node>, portIndex = 0): ManagedProxy<Node> {
    return this.proxyNamed(linkProxyName(link, portIndex));
  }

  /** Returns the proxies that carry the link's bytes: those of all ports that either end dials to reach the other. */
  private proxiesCarrying({ from, to }: Link<Node>): readonly ManagedProxy<Node>[] {
    const ports = this.options.nodes[0]?.peerPorts ?? [];
    return ports.flatMap((_, index) => [
      this.proxyOfLink({ from, to }, index),
      this.proxyOfLink({ from: to, to: from }, index),
    ]);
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
   *
   * A real Toxiproxy cannot change a proxy while that is blocked on a receiver that does not read. Such a proxy is
   * recreated, which loses the bytes that it held. The result of each change lists the recreated proxies.
   */
  async cut(links: readonly Link<Node>[], mode: CutMode): Promise<Recreated> {
    return this.change(links, (state, link) => {
      if (state.cut !== null) throw new Error(`${linkKey(link)} is cut already (${state.cut})`);
      return { ...state, cut: mode };
    });
  }

  /** Undoes `cut` and `shape`. Links that are neither are left alone. */
  async heal(links: readonly Link<Node>[]): Promise<Recreated> {
    return this.change(links, (state) => ({ ...state, cut: null, shape: null }));
  }

  /**
   * Sets the delay, the bandwidth and the like of the links, in place of their earlier shape.
   *
   * A stalled link is left alone. To add or remove a toxic, Toxiproxy interrupts the one before it, and an interrupted
   * stall passes on the bytes that it holds. Nothing is lost by that, because the heal that ends a stall ends a shape too.
   */
  async shape(links: readonly Link<Node>[], shape: LinkShape): Promise<Recreated> {
    return this.change(links, (state) => (state.cut === "stall" ? state : { ...state, shape }));
  }

  /** Holds the next bytes of the links on their connections, or with null delivers them. Toxiproxy cannot do this. */
  async holdNext(links: readonly Link<Node>[], collectMs: number | null): Promise<Recreated> {
    return this.change(links, (state) => ({ ...state, collectLateMs: collectMs }));
  }

  /** Reads the byte counts of all directed links. */
  observeLinks(): Promise<readonly LinkCounters<Node>[]> {
    this.isObserved = true;
    return this.queueSample(() => this.options.counters.sample(this.view));
  }

  /** Tries a connection from `link.from` to `link.to`, and closes it without sending. */
  async attempt(link: Link<Node>): Promise<"accepted" | "refused"> {
    const { listen } = this.proxyOfLink(link).proxy;
    return this.options.attempt === undefined ? attemptTcp(listen) : this.options.attempt(link, listen);
  }

  /** Heals every link. Reads the server's actual state first, and recreates the proxies that the server has lost. */
  healEverything(): Promise<Recreated> {
    return this.queueChange(async () => {
      this.states.clear();
      const all = [...this.byName.values()];
      const lost = await this.refresh(all);
      return this.reconcile(all, lost);
    });
  }

  /**
   * Updates the known state of each proxy from the server. Returns the names of the proxies that the server has lost,
   * each with a reason. If the server does not answer, all count as lost.
   */
  private async refresh(managedProxies: readonly ManagedProxy<Node>[]): Promise<ReadonlyMap<string, string>> {
    const lost = new Map<string, string>();
    const serverProxies = await this.server.list().catch((error: unknown) => {
      if (error instanceof ProxyServerError && error.timedOut) return null;
      throw error;
    });

    for (const { remote } of managedProxies) {
      const proxy = serverProxies?.get(remote.name) ?? null;
      if (proxy === null) lost.set(remote.name, serverProxies === null ? "the server did not answer" : "it was gone");
      else remote.refresh(proxy);
    }
    return lost;
  }

  /** Stops sampling, and waits for the calls that are under way. Never rejects. */
  async close(): Promise<void> {
    clearInterval(this.sampler);
    // An empty task ends only when all earlier ones in its queue have.
    await this.queueSample(async () => undefined);
    await this.queueChange(async () => undefined);
  }

  /**
   * Gives each link the state that `next` returns, and updates the proxies. If that fails, tries to undo the change.
   */
  private change(
    links: readonly Link<Node>[],
    next: (state: LinkState, link: Link<Node>) => LinkState,
  ): Promise<Recreated> {
    return this.queueChange(async () => {
      const planned = new Map<string, LinkState>();
      const affected = new Set<ManagedProxy<Node>>();
      for (const link of links) {
        for (const managed of this.proxiesCarrying(link)) affected.add(managed);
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
  private async reconcile(
    managedProxies: readonly ManagedProxy<Node>[],
    lost?: ReadonlyMap<string, string>,
  ): Promise<Recreated> {
    const recreated: { proxy: string; reason: string }[] = [];
    for (const { proxy } of managedProxies) this.changing.add(proxy.name);

    await forEachConcurrently(managedProxies, async ({ proxy, remote }) => {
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
    const { role } = this.proxyNamed(proxyName).proxy;
    if (role.kind !== "link") return true;

    // A cut in the mode `reset` disables this proxy, which stops both of its streams.
    if (this.stateOf(role).cut === "reset") return false;

    const carriedLink = stream === "upstream" ? role : { from: role.to, to: role.from };
    const { cut, shape, collectLateMs } = this.stateOf(carriedLink);
    return cut === null && shape === null && collectLateMs === null && !this.changing.has(proxyName);
  }

  private async sampleIfDue(): Promise<void> {
    const isNeeded = !this.isSampling && !this.isObserved;
    this.isObserved = false;
    if (!isNeeded) return;
    this.isSampling = true;
    // An error is ignored here. If the failure lasts, the next call of `observeLinks` reports it.
    await this.queueSample(() => this.options.counters.sample(this.view)).catch(() => undefined);
    this.isSampling = false;
  }
}

type PlannedProxy<Node extends string> = Omit<MeshProxy<Node>, "listen">;

/**
 * Lists the proxies to create: `link-<from>-<to>` for each ordered pair, and where wanted those for clients and admins.
 */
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
  if (names.size !== planned.length)
    throw new Error("two proxies would get the same name, so give the nodes different names");
  return planned;
}

/** Runs `action` on all items with limited concurrency, and then throws the first failure, if there was one. */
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

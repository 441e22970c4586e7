// Gives each link its own proxy even if all nodes must dial the same address for a peer.
//
// In some systems, nodes tell each other the addresses of their peers, so Minos cannot hand each caller the address of
// its own proxy. Then a router listens at the shared address. For each connection, it finds the process that holds the
// calling socket, and so the calling node, and connects it to the proxy of that link:
//
//   n1 --> shared address of n3 --> proxy n1>n3 --> n3
//   n2 --> shared address of n3 --> proxy n2>n3 --> n3
//
// This file only decides the routes. The built-in proxy server carries the bytes (toxiproxy/server/router.ts), because
// the lag of Minos' own busy process would delay heartbeats and cause elections.
import { batched, type Address, type NodeName, type OperatingSystem, type TcpConnection } from "../index.js";
import { TcpForwarder, type Ends, type RouterChannel } from "../toxiproxy/index.js";

/**
 * Who has opened a connection. `client` is Minos itself. `unknown` is another program, or a caller that has hung up.
 */
export type Caller = { readonly kind: "node"; readonly node: NodeName } | { readonly kind: "client" | "unknown" };

/** Returns the processes of each node: those that are `known`, or those that a new `search` finds. */
export type NodePids = (lookup: "known" | "search") => Promise<readonly (readonly [NodeName, readonly number[]])[]>;

const unknown: Caller = { kind: "unknown" };

/** Finds out who opened a connection on loopback: the process that holds the calling socket. */
export class Callers {
  readonly #lookUpBatched = batched((connections: readonly TcpConnection[]) => this.#lookUp(connections));

  constructor(
    private readonly os: OperatingSystem,
    private readonly pids: NodePids,
  ) {}

  /** Rejects if the operating system cannot be asked. */
  async identify({ remoteAddress, remotePort, localAddress, localPort }: Ends): Promise<Caller> {
    // A socket that was reset has no addresses.
    if (!remoteAddress || !remotePort || !localAddress || !localPort) return unknown;
    const connection = { from: { host: remoteAddress, port: remotePort }, to: { host: localAddress, port: localPort } };
    return (await this.#lookUpBatched(connection)).get(connection) ?? unknown;
  }

  async #lookUp(connections: readonly TcpConnection[]): Promise<ReadonlyMap<TcpConnection, Caller>> {
    const sockets = await this.os.diallers(connections);
    const openCount = sockets.filter((socket) => socket !== null).length;
    const callers = new Map<TcpConnection, Caller>();

    for await (const [pid, caller] of this.#candidates()) {
      for (const [index, connection] of connections.entries())
        if (sockets[index]?.isHeldBy(pid) === true) callers.set(connection, caller);
      if (callers.size === openCount) break;
    }
    return callers;
  }

  /**
   * Yields the processes that may be the caller: the known ones of the nodes, Minos itself, and then those that a new
   * search finds. The search comes last because it is slow: it looks at every process of the machine.
   */
  async *#candidates(): AsyncGenerator<readonly [number, Caller]> {
    for (const lookup of ["known", "search"] as const) {
      for (const [node, pids] of await this.pids(lookup)) for (const pid of pids) yield [pid, { kind: "node", node }];
      if (lookup === "known") yield [process.pid, { kind: "client" }];
    }
  }
}

/** An address that all nodes dial to reach `node`. */
export interface SharedAddress {
  readonly node: NodeName;
  readonly address: Address;
  /** Returns the proxy of the caller's link, or for the node itself the address at which it listens. */
  readonly routeFrom: (caller: NodeName) => Address;
}

export interface RouterOptions {
  readonly identify: (accepted: Ends) => Promise<Caller>;
  /** Whether no fault acts on any link from or to the node. */
  readonly isUntouched: (node: NodeName) => boolean;
  readonly onError: (error: unknown) => void;
}

/** Returns where a caller's connection to one shared address must go. */
type Route = (caller: Caller) => Address;

export class Router {
  /** Carries the connections of unknown callers, but only while their target has no fault on any link. */
  readonly #unknownCallers = new TcpForwarder();

  constructor(private readonly options: RouterOptions) {}

  /** Makes the proxy server behind `channel` listen at the addresses, until it ends. Rejects if an address is taken. */
  async open(sharedAddresses: readonly SharedAddress[], channel: RouterChannel): Promise<void> {
    const { identify, onError } = this.options;
    const routes = await Promise.all(sharedAddresses.map((shared) => this.#routeTo(shared)));
    const answer = async (id: number, route: Route | undefined, ends: Ends): Promise<void> => {
      if (route !== undefined) channel.send({ type: "route", id, target: route(await identify(ends)) });
    };

    await new Promise<void>((resolve, reject) => {
      channel.onMessage((message) => {
        // A message is a new connection, or the answer to `listen` with its `problem`, or null when the server ends.
        if (message?.type === "caller") answer(message.id, routes[message.index], message.ends).catch(onError);
        else if (message?.problem === null) resolve();
        else reject(new Error(message?.problem ?? "the router was closed"));
      });
      channel.send({ type: "listen", addresses: sharedAddresses.map(({ address }) => address) });
    });
  }

  close(): void {
    this.#unknownCallers.close();
  }

  async #routeTo({ node, address, routeFrom }: SharedAddress): Promise<Route> {
    // An unknown caller may be any node, such as one that wrote and hung up at once. Its bytes might then cross a link
    // that is cut, so they may pass only while no link of the target has a fault. The proxy server's router does not
    // know when that is, so it sends these connections to a forwarder in Minos' own process.
    const mayPass = (): boolean => this.options.isUntouched(node);
    const forwarderAddress = await this.#unknownCallers.open(
      { ...address, port: 0 },
      async () => routeFrom(node),
      mayPass,
    );

    return (caller) => {
      if (caller.kind === "unknown") return forwarderAddress;
      // A client takes the direct route, as the node itself does.
      return routeFrom(caller.kind === "node" ? caller.node : node);
    };
  }
}

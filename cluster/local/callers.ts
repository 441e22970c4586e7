// Finds out who opened a connection on loopback: the process that holds the calling socket.
import { batched, type NodeName, type OperatingSystem, type TcpConnection } from "../index.js";
import type { Ends } from "../toxiproxy/index.js";

/** `client`: this process. `unknown`: another program, or a caller that has closed its socket. */
export type Caller = { readonly kind: "node"; readonly node: NodeName } | { readonly kind: "client" | "unknown" };

/** The processes of each node: those that are `known`, or those that a new `search` finds. */
export type NodePids = (how: "known" | "search") => Promise<readonly (readonly [NodeName, readonly number[]])[]>;

const unknown: Caller = { kind: "unknown" };

export class Callers {
  readonly #ask = batched((connections: readonly TcpConnection[]) => this.#lookUp(connections));

  constructor(
    private readonly os: OperatingSystem,
    private readonly pids: NodePids,
  ) {}

  /** Rejects if the operating system cannot be asked. */
  async identify({ remoteAddress, remotePort, localAddress, localPort }: Ends): Promise<Caller> {
    // A socket that was reset has no addresses.
    if (!remoteAddress || !remotePort || !localAddress || !localPort) return unknown;
    const connection = { from: { host: remoteAddress, port: remotePort }, to: { host: localAddress, port: localPort } };
    return (await this.#ask(connection)).get(connection) ?? unknown;
  }

  async #lookUp(connections: readonly TcpConnection[]): Promise<ReadonlyMap<TcpConnection, Caller>> {
    const sockets = await this.os.diallers(connections);
    const open = sockets.filter((socket) => socket !== null).length;
    const callers = new Map<TcpConnection, Caller>();
    for await (const [pid, caller] of this.#candidates()) {
      for (const [index, connection] of connections.entries())
        if (sockets[index]?.isHeldBy(pid) === true) callers.set(connection, caller);
      if (callers.size === open) break;
    }
    return callers;
  }

  /** The search comes last, because it looks at all processes of the machine. */
  async *#candidates(): AsyncGenerator<readonly [number, Caller]> {
    for (const how of ["known", "search"] as const) {
      for (const [node, pids] of await this.pids(how)) for (const pid of pids) yield [pid, { kind: "node", node }];
      if (how === "known") yield [process.pid, { kind: "client" }];
    }
  }
}

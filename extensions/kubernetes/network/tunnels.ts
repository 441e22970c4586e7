// Lets the clients on Minos' machine reach pods and Services, which only the cluster itself can reach.
//
//   client --> 127.x.y.z:5432 --> API server --> kubelet --> agent --> pod:5432
//
// Each server has a loopback address of its own, which stays the same when its pod is replaced. The agent on the pod's own
// machine makes the connection, so the client is on the pod's side of every cut. Connections to a Service go through all
// agents in turn, as those of an application would whose pods are spread over the machines.
//
// A client command usually has the pod's port in its code, so the tunnel takes that same port. If a program of the user
// listens there at all addresses, the tunnel cannot, and such a client would write to that program. The run is then refused.
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { createServer, type AddressInfo, type Server, type Socket } from "node:net";
import { ClusterError, listeningSockets, requireBooted, type Address, type NodeName } from "../../../cluster/index.js";
import type { Agent } from "../agent/agents.js";
import { splice } from "../agent/program/multiplexer.js";

/** Says who dials which host for the next connection, or returns null while the server is down. */
export type Route = () => { readonly agent: Agent; readonly host: string } | null;

export const randomLoopbackHost = (): string => `127.${randomInt(1, 256)}.${randomInt(256)}.${randomInt(1, 255)}`;

const codeOf = (error: unknown): string | undefined => (error as NodeJS.ErrnoException).code;

/** Whether a program of this machine would get the connections to a port that a tunnel could not take. */
async function isHeldByProgram(port: number): Promise<boolean> {
  if (process.platform === "linux")
    return listeningSockets().some(({ localPort, localHex }) => localPort === port && /^0+$/.test(localHex));

  // macOS lets two programs share a port unless their addresses are equal, so each address is tried.
  for (const host of ["127.0.0.1", "0.0.0.0", "::"]) {
    const listener = createServer().listen(port, host);
    const code = await once(listener, "listening").then(() => void listener.close(), codeOf);
    if (code === "EADDRINUSE") return true;
  }
  return false;
}

export interface TunnelOptions {
  /** Whether the clients may dial the port that a pod has, and not the one that they are told. */
  readonly mayDialPodPorts: boolean;
  /** Gets a line for the user if such clients will not find a port where they may expect it. */
  readonly onMoved: (line: string) => void;
}

export class Tunnels {
  readonly #listeners: Server[] = [];
  readonly #sockets = new Set<Socket>();
  /** For each server, the address here of each of its ports. */
  readonly #addresses = new Map<NodeName, Map<number, Address>>();

  constructor(private readonly options: TunnelOptions) {}

  /** Rejects with ClusterError if a client could reach a program of this machine in place of the server. */
  async open(server: NodeName, ports: readonly number[], route: Route): Promise<void> {
    const addresses = new Map<number, Address>();
    this.#addresses.set(server, addresses);
    const host = randomLoopbackHost();

    for (const port of new Set(ports)) {
      const listen = (at: Address) => this.#listen(at, (socket) => this.#forward(socket, route, port));
      const address = await listen({ host, port }).catch(async (error: unknown) => {
        await this.#assertMayMove(server, port, codeOf(error));
        // macOS has only one loopback address.
        return listen({ host: codeOf(error) === "EADDRNOTAVAIL" ? "127.0.0.1" : host, port: 0 });
      });
      addresses.set(port, address);
    }
  }

  /** `code` says why the tunnel could not take the port: it is taken, it needs root, or the address does not exist. */
  async #assertMayMove(server: NodeName, port: number, code: string | undefined): Promise<void> {
    if (!this.options.mayDialPodPorts) return;

    if (code === "EADDRINUSE" || (await isHeldByProgram(port)))
      throw new ClusterError(
        `a program of this machine listens at port ${port}, so a client that dials this port of ${server} would reach it`,
        "stop that program during the test, or let it listen only at 127.0.0.1",
      );
    this.options.onMoved(`Minos cannot take port ${port} of ${server} here, so the client must dial \`server.port\``);
  }

  addressesOf(server: NodeName): readonly Address[] {
    return [...(this.#addresses.get(server)?.values() ?? [])];
  }

  /** The address of a server's port. The port 0 stands for its first one, which a server without ports lacks too. */
  addressOf(server: NodeName, port: number): Address {
    const addresses = requireBooted(this.#addresses.get(server), `an address for ${server}`);
    return addresses.get(port) ?? this.addressesOf(server)[0] ?? { host: randomLoopbackHost(), port: 0 };
  }

  close(): void {
    for (const listener of this.#listeners) listener.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  async #listen({ host, port }: Address, onConnection: (socket: Socket) => void): Promise<Address> {
    const listener = createServer({ noDelay: true, allowHalfOpen: true }, onConnection).listen(port, host);
    await once(listener, "listening");
    this.#listeners.push(listener);
    return { host, port: (listener.address() as AddressInfo).port };
  }

  #forward(socket: Socket, route: Route, port: number): void {
    const target = route();
    if (target === null) {
      socket.on("error", () => undefined).resetAndDestroy();
      return;
    }

    this.#sockets.add(socket);
    socket.once("close", () => this.#sockets.delete(socket));
    splice(socket, target.agent.multiplexer.open({ type: "dial", host: target.host, port }));
  }
}

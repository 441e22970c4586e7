// Lets the clients on Minos' machine reach pods and Services, which only the cluster itself can reach.
//
//   client --> 127.x.y.z:5432 --> API server --> kubelet --> agent --> pod:5432
//
// Each server has a loopback address of its own, which stays the same when its pod is replaced. The agent on the pod's own
// machine makes the connection, so the client is on the pod's side of every cut. Connections to a Service go through all
// agents in turn, as those of an application would whose pods are spread over the machines.
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { createServer, type AddressInfo, type Server, type Socket } from "node:net";
import { requireBooted, type Address, type NodeName } from "../../../cluster/index.js";
import type { Agent } from "../agent/agents.js";
import { splice } from "../agent/program/multiplexer.js";

/** Says who dials which host for the next connection, or returns null while the server is down. */
export type Route = () => { readonly agent: Agent; readonly host: string } | null;

export const randomLoopbackHost = (): string => `127.${randomInt(1, 256)}.${randomInt(256)}.${randomInt(1, 255)}`;

export class Tunnels {
  readonly #listeners: Server[] = [];
  readonly #sockets = new Set<Socket>();
  /** For each server, the address here of each of its ports. */
  readonly #addresses = new Map<NodeName, Map<number, Address>>();

  async open(server: NodeName, ports: readonly number[], route: Route): Promise<void> {
    const addresses = new Map<number, Address>();
    this.#addresses.set(server, addresses);
    const host = randomLoopbackHost();

    for (const port of new Set(ports)) {
      const listen = (at: Address) => this.#listen(at, (socket) => this.#forward(socket, route, port));
      // The same port suits a client that has it in its code. But it may be taken or reserved, and macOS has only one
      // loopback address. Such a client must then use the port that it is told.
      const address = await listen({ host, port }).catch(() => listen({ host: "127.0.0.1", port: 0 }));
      addresses.set(port, address);
    }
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

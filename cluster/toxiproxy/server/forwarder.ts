// A plain TCP forwarder that injects no faults, and whose target may differ for each connection. The local cluster's
// router uses it, which sends each connection between nodes to the proxy of its link (router.ts here, and
// cluster/local/router.ts).
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Server, type Socket } from "node:net";
import type { Address } from "../types.js";

const maxConnectionsPerAddress = 1_024;
const socketOptions = { allowHalfOpen: true, noDelay: true };

export class TcpForwarder {
  readonly #servers: Server[] = [];
  readonly #sockets = new Set<Socket>();

  /**
   * Listens at `address`, and returns it with the port that was bound.
   *
   * `targetOf` chooses the target of each connection, or returns null if it has taken the socket over. It must not
   * reject. A connection is reset if it opens or carries a byte while `mayPass` returns false.
   */
  async open(
    address: Address,
    targetOf: (accepted: Socket) => Promise<Address | null>,
    mayPass = (): boolean => true,
  ): Promise<Address> {
    const server = createServer({ ...socketOptions, pauseOnConnect: true }, (accepted) => {
      this.#track(accepted);
      void targetOf(accepted).then((target) => target !== null && this.#join(accepted, target, mayPass));
    });
    server.maxConnections = maxConnectionsPerAddress;
    this.#servers.push(server);

    await once(server.listen(address), "listening");
    // A failed accept concerns only one connection, so the error is ignored.
    server.on("error", () => undefined);
    return { ...address, port: (server.address() as AddressInfo).port };
  }

  close(): void {
    for (const server of this.#servers) server.close();
    this.#servers.length = 0;
    for (const socket of this.#sockets) socket.destroy();
  }

  #join(accepted: Socket, target: Address, mayPass: () => boolean): void {
    if (accepted.destroyed || !mayPass()) return reset(accepted);
    const dialled = connect({ ...target, ...socketOptions });
    this.#track(dialled);
    forward(accepted, dialled, mayPass);
    forward(dialled, accepted, mayPass);
  }

  #track(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on("error", () => undefined).on("close", () => this.#sockets.delete(socket));
  }
}

/** Forwards one direction of a connection: its bytes, its end, and a reset. */
function forward(from: Socket, to: Socket, mayPass: () => boolean): void {
  from.on("data", (bytes) => {
    if (!mayPass()) [from, to].forEach(reset);
    else if (!to.write(bytes)) from.pause();
  });
  to.on("drain", () => from.resume());
  from.on("end", () => to.end());
  from.on("error", () => reset(to));
  from.resume();
}

/** Resets a socket if possible. Node.js cannot reset one while it connects or shuts down. */
export function reset(socket: Socket): void {
  if (socket.readyState === "open") socket.resetAndDestroy();
  else socket.destroy();
}

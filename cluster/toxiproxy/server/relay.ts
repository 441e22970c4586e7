// Accepts connections and passes their bytes on. The target may differ for each connection.
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Server, type Socket } from "node:net";
import type { Address } from "../types.js";

const maxConnectionsPerAddress = 1_024;
const socketOptions = { allowHalfOpen: true, noDelay: true };

export class Relay {
  readonly #servers: Server[] = [];
  readonly #sockets = new Set<Socket>();

  /**
   * Listens, and returns the address. `targetOf` must not reject. It gives null if it has taken the socket itself.
   * A connection is reset if it opens or carries a byte while `mayPass` is false.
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
    // A failed accept concerns only one connection.
    server.on("error", () => undefined);
    return { ...address, port: (server.address() as AddressInfo).port };
  }

  close(): void {
    for (const server of this.#servers.splice(0)) server.close();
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

/** Passes on bytes, their end, and a reset. */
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

/** Node.js cannot reset a socket while it connects or shuts down. */
function reset(socket: Socket): void {
  if (socket.readyState === "open") socket.resetAndDestroy();
  else socket.destroy();
}

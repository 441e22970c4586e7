// The proxy server's half of the router. Some systems make all nodes dial the same address for a peer, and the router
// then sends each connection to the proxy of its link. cluster/local/router.ts is the other half, and explains more.
//
// This half listens at the shared addresses. For each connection, it asks its parent process, Minos, where the
// connection must go. If that is one of this server's proxies, the proxy gets the socket without a further hop.
import type { Socket } from "node:net";
import { messageOf } from "../message-of.js";
import type { Address } from "../types.js";
import { TcpForwarder } from "./forwarder.js";

/** The two ends of an accepted connection. */
export interface Ends {
  readonly remoteAddress: string | undefined;
  readonly remotePort: number | undefined;
  readonly localAddress: string | undefined;
  readonly localPort: number | undefined;
}

/** A message from Minos: the addresses at which to listen, or the target of the connection with this id. */
export type ToRouter =
  | { readonly type: "listen"; readonly addresses: readonly Address[] }
  | { readonly type: "route"; readonly id: number; readonly target: Address };

/** A message to Minos. */
export type FromRouter =
  /** The answer to `listen`. `problem` is the error, or null if all addresses are bound. */
  | { readonly type: "listening"; readonly problem: string | null }
  /** A new connection. `index` says to which of the addresses in `listen`, and `id` names it in the reply `route`. */
  | { readonly type: "caller"; readonly id: number; readonly index: number; readonly ends: Ends };

export interface Router {
  /** Handles a message of the parent. */
  take(message: ToRouter): void;
  close(): void;
}

/** `adopt` gives a socket to the proxy at `target`, if there is one. */
export function router(
  send: (message: FromRouter) => void,
  adopt: (socket: Socket, target: Address) => boolean,
): Router {
  const forwarder = new TcpForwarder();
  /** For each connection that waits for its target, by id, the function that takes the target. */
  const waiting = new Map<number, (target: Address) => void>();
  let lastId = 0;

  /** Asks Minos for the target of a connection. Returns null if a proxy of this server has taken the socket. */
  async function route(index: number, accepted: Socket): Promise<Address | null> {
    lastId += 1;
    const id = lastId;
    const { remoteAddress, remotePort, localAddress, localPort } = accepted;
    send({ type: "caller", id, index, ends: { remoteAddress, remotePort, localAddress, localPort } });

    const target = await new Promise<Address>((resolve) => waiting.set(id, resolve));
    return !accepted.destroyed && adopt(accepted, target) ? null : target;
  }

  function take(message: ToRouter): void {
    if (message.type === "route") {
      waiting.get(message.id)?.(message.target);
      waiting.delete(message.id);
      return;
    }

    const openings = message.addresses.map((address, index) =>
      forwarder.open(address, (accepted) => route(index, accepted)),
    );
    Promise.all(openings).then(
      () => send({ type: "listening", problem: null }),
      (error: unknown) => send({ type: "listening", problem: messageOf(error) }),
    );
  }

  return { take, close: () => forwarder.close() };
}

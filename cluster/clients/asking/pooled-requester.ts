// A small connection pool for the requests that are not part of the history, such as those for a node's status.
// Minos sends them several times a second, and opening a connection costs as much time as more than ten requests.
import type { Socket } from "node:net";
import { unlessAborted } from "../../../common/index.js";
import type { Address } from "../../names.js";

/** Formats an address as `host:port`. */
export const textOf = ({ host, port }: Address): string => `${host}:${port}`;

/** A connection that carries one request at a time. */
export interface PooledConnection<Request, Response> {
  readonly socket: Socket;
  readonly query: (request: Request) => Promise<Response>;
}

const maxIdlePerAddress = 4;

/**
 * Returns a function that sends a request to an address, and reuses the connections that `open` has made.
 * An idle connection does not keep this process alive. If a reused connection turns out to be closed, the request is
 * sent again on a new one, so it must be safe to repeat.
 */
export function pooledRequester<Request, Response>(
  open: (address: Address, signal: AbortSignal) => Promise<PooledConnection<Request, Response>>,
): (address: Address, request: Request, signal: AbortSignal) => Promise<Response> {
  type Connection = PooledConnection<Request, Response>;
  const idleByAddress = new Map<string, Set<Connection>>();

  function removeFromIdle(key: string, connection: Connection): void {
    const idle = idleByAddress.get(key);
    if (idle?.delete(connection) === true && idle.size === 0) idleByAddress.delete(key);
  }

  /** Sends the request, and then returns the connection to the pool if there is room. `key` is its `host:port`. */
  async function send(key: string, connection: Connection, request: Request, signal: AbortSignal) {
    connection.socket.ref();
    const response = await unlessAborted(signal, connection.query(request));

    const idle = idleByAddress.get(key) ?? new Set();
    if (!connection.socket.writable || idle.size >= maxIdlePerAddress) connection.socket.destroy();
    else idleByAddress.set(key, idle.add(connection));
    connection.socket.unref();
    return response;
  }

  return async (address, request, signal) => {
    const key = textOf(address);
    const [reused] = idleByAddress.get(key) ?? [];
    if (reused !== undefined) {
      removeFromIdle(key, reused);
      try {
        if (reused.socket.writable) return await send(key, reused, request, signal);
      } catch (error) {
        const wasClosed = !reused.socket.writable;
        reused.socket.destroy();
        if (!wasClosed || signal.aborted) throw error;
      }
    }

    const connection = await open(address, signal);
    connection.socket.once("close", () => removeFromIdle(key, connection));
    return send(key, connection, request, signal).catch((error: unknown) => {
      connection.socket.destroy();
      throw error;
    });
  };
}

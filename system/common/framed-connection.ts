// A connection for protocols in which each request gets one answer that begins with its length.
import { openSocket, type Address, type PooledConnection } from "../../cluster/index.js";

const lengthBytes = 4;

/**
 * Opens a connection that has one request open at a time. `sizeOf` reads the first four bytes of an answer, and returns
 * the size of the whole answer. Rejects as `openSocket` does.
 */
export async function openFramedConnection(
  address: Address,
  signal: AbortSignal,
  sizeOf: (head: Buffer) => number,
): Promise<PooledConnection<Uint8Array, Buffer>> {
  /** The bytes of the current answer so far. */
  let received = Buffer.alloc(0);
  /** Settles the promise of the open request, if there is one. */
  let waiting: { resolve(answer: Buffer): void; reject(error: Error): void } | null = null;
  let endError: Error | null = null;

  const socket = await openSocket(address, signal, {
    onBytes(bytes) {
      received = Buffer.concat([received, bytes]);
      if (received.length < lengthBytes || received.length < sizeOf(received)) return;
      if (waiting === null || received.length > sizeOf(received))
        throw new Error("the server sent an answer although no request was open");

      waiting.resolve(received);
      waiting = null;
      received = Buffer.alloc(0);
    },
    onEnd(error) {
      endError = error;
      waiting?.reject(error);
    },
  });

  const query = (request: Uint8Array) =>
    new Promise<Buffer>((resolve, reject) => {
      if (endError !== null) return reject(endError);
      waiting = { resolve, reject };
      socket.write(request);
    });
  return { socket, query };
}

// Opens a TCP connection that hands incoming bytes straight to a callback. For small answers, the streams of Node.js
// cost more processor time than the read itself.
import { connect, type Socket } from "node:net";
import type { Address } from "../../names.js";

/** All sockets share this buffer. That is safe because each callback has returned before the next read begins. */
const buffer = Buffer.allocUnsafe(2 ** 16);

export interface SocketEvents {
  /** The bytes are valid only during the call. If the call throws, the connection ends with that error. */
  onBytes(bytes: Buffer): void;
  /** Called once when a connection ends that had been established, whatever the reason. */
  onEnd(error: Error): void;
}

/** Connects. Rejects with the socket's error, or with the signal's reason. */
export function openSocket(address: Address, signal: AbortSignal, events: SocketEvents): Promise<Socket> {
  signal.throwIfAborted();
  return new Promise((resolve, reject) => {
    const callback = (length: number): boolean => {
      try {
        events.onBytes(buffer.subarray(0, length));
      } catch (error) {
        socket.destroy(error as Error);
      }
      // Node.js would pause the socket if this callback returned false.
      return true;
    };
    const socket = connect({ host: address.host, port: address.port, noDelay: true, onread: { buffer, callback } });

    const abort = (): void => void socket.destroy(signal.reason as Error);
    let failure: Error | null = null;
    // Until the connection is established, its end rejects the promise.
    let onEnd: (error: Error) => void = reject;

    signal.addEventListener("abort", abort, { once: true });
    socket.on("error", (error) => {
      failure ??= error;
    });
    socket.once("connect", () => {
      signal.removeEventListener("abort", abort);
      onEnd = (error) => events.onEnd(error);
      resolve(socket);
    });
    socket.once("close", () => {
      signal.removeEventListener("abort", abort);
      onEnd(failure ?? Object.assign(new Error("the connection was closed"), { code: "ECONNRESET" }));
    });
  });
}

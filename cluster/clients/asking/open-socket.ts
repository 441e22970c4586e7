// A connection without the machinery of streams, which costs more than the read itself.
import { connect, type Socket } from "node:net";
import type { Address } from "../../names.js";

/** All sockets read into it, one after another. */
const buffer = Buffer.allocUnsafe(2 ** 16);

export interface SocketEvents {
  /** The bytes are valid only during the call. If it throws, the connection ends with that error. */
  onBytes(bytes: Buffer): void;
  /** Called once, however an open connection ends. */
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
      return true;
    };
    const socket = connect({ host: address.host, port: address.port, noDelay: true, onread: { buffer, callback } });
    const giveUp = (): void => void socket.destroy(signal.reason as Error);
    let failure: Error | null = null;
    let onEnd: (error: Error) => void = reject;
    signal.addEventListener("abort", giveUp, { once: true });
    socket.on("error", (error) => (failure ??= error));
    socket.once("connect", () => {
      signal.removeEventListener("abort", giveUp);
      onEnd = (error) => events.onEnd(error);
      resolve(socket);
    });
    socket.once("close", () => {
      signal.removeEventListener("abort", giveUp);
      onEnd(failure ?? Object.assign(new Error("the connection was closed"), { code: "ECONNRESET" }));
    });
  });
}

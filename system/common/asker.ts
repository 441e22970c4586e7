// Questions outside of the history, such as a node's status, on connections that stay open.
import type { Socket } from "node:net";
import { unlessAborted, type Address } from "../../cluster/index.js";

export const textOf = ({ host, port }: Address): string => `${host}:${port}`;

interface Line<Answer> {
  readonly socket: Socket;
  readonly query: (question: string) => Promise<Answer>;
}

/** Keeps one connection to each address. An idle one does not keep this process alive. */
export function keepingAsker<Answer>(open: (address: Address, signal: AbortSignal) => Promise<Line<Answer>>) {
  const idle = new Map<string, Line<Answer>>();
  return async (address: Address, question: string, signal: AbortSignal): Promise<Answer> => {
    const key = textOf(address);
    const kept = idle.get(key);
    idle.delete(key);
    const line = kept?.socket.writable === true ? kept : await open(address, signal);
    try {
      line.socket.ref();
      const answer = await unlessAborted(signal, line.query(question));
      line.socket.unref();
      idle.get(key)?.socket.destroy();
      idle.set(key, line);
      return answer;
    } catch (error) {
      line.socket.destroy();
      throw error;
    }
  };
}

// Questions outside of the history, such as a node's status, on connections that stay open.
// A new connection costs more than ten questions.
import type { Socket } from "node:net";
import { unlessAborted } from "../../../common/index.js";
import type { Address } from "../../names.js";

export const textOf = ({ host, port }: Address): string => `${host}:${port}`;

/** A connection that carries one question at a time. */
export interface Line<Question, Answer> {
  readonly socket: Socket;
  readonly query: (question: Question) => Promise<Answer>;
}

const maxIdleLines = 4;

/**
 * Keeps a few connections to each address. An idle one does not keep this process alive.
 * A question is asked again if a kept connection ends under it, so a second one must do no harm.
 */
export function pooledRequester<Question, Answer>(
  open: (address: Address, signal: AbortSignal) => Promise<Line<Question, Answer>>,
): (address: Address, question: Question, signal: AbortSignal) => Promise<Answer> {
  const idle = new Map<string, Set<Line<Question, Answer>>>();

  function take(key: string, line: Line<Question, Answer>): void {
    const lines = idle.get(key);
    if (lines?.delete(line) === true && lines.size === 0) idle.delete(key);
  }

  async function ask(key: string, line: Line<Question, Answer>, question: Question, signal: AbortSignal) {
    line.socket.ref();
    const answer = await unlessAborted(signal, line.query(question));
    const lines = idle.get(key) ?? new Set();
    if (!line.socket.writable || lines.size >= maxIdleLines) line.socket.destroy();
    else idle.set(key, lines.add(line));
    line.socket.unref();
    return answer;
  }

  return async (address, question, signal) => {
    const key = textOf(address);
    const [kept] = idle.get(key) ?? [];
    if (kept !== undefined) {
      take(key, kept);
      try {
        if (kept.socket.writable) return await ask(key, kept, question, signal);
      } catch (error) {
        const hasEnded = !kept.socket.writable;
        kept.socket.destroy();
        if (!hasEnded || signal.aborted) throw error;
      }
    }
    const line = await open(address, signal);
    line.socket.once("close", () => take(key, line));
    return ask(key, line, question, signal).catch((error: unknown) => {
      line.socket.destroy();
      throw error;
    });
  };
}

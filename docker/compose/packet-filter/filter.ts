// Talks to one packet filter (cluster/scripts/filter.pl), over its input and output.
// A request and its answer are single lines that begin with the same number. Any other line is an error message.
import { createInterface } from "node:readline";
import type { Duplex, Readable } from "node:stream";
import { ClusterError } from "../../../cluster/index.js";

const answerWithinMs = 10_000;
const maxErrorCharacters = 400;

/** A connection to one filter. The head of `cluster/scripts/filter.pl` lists the requests. */
export interface Filter {
  /** Resolves with the fields of the answer. Rejects if the filter has ended or stays silent. */
  request(...fields: readonly (string | number)[]): Promise<readonly string[]>;
  close(): void;
}

/** Sends requests to `stream`, and reads their answers from `output`. */
export function filterOver(stream: Duplex, output: Readable, service: string): Filter {
  // For each request that awaits its answer, by its number: the function that settles it.
  const pending = new Map<string, (answer: readonly string[] | Error) => void>();
  // The start of the filter's error messages, which are quoted if it ends.
  let errorOutput = "";
  const endedError = () =>
    new ClusterError(
      `the packet filter of ${service}, through which Minos injects network faults, has ended${errorOutput}`,
    );
  createInterface({ input: output }).on("line", (line) => {
    const [id = "", ...fields] = line.split(" ");
    if (!/^\d+$/.test(id)) errorOutput += `: ${line}`.slice(0, maxErrorCharacters - errorOutput.length);
    pending.get(id)?.(fields);
  });
  stream.on("error", () => undefined).once("close", () => pending.forEach((settle) => settle(endedError())));

  let lastId = 0;
  return {
    request: (...fields) =>
      new Promise((resolve, reject) => {
        if (stream.destroyed) return reject(endedError());
        lastId += 1;
        const id = String(lastId);
        const settle = (answer: readonly string[] | Error): void => {
          clearTimeout(timer);
          pending.delete(id);
          if (answer instanceof Error) reject(answer);
          else resolve(answer);
        };

        const timeoutMessage = `the packet filter of ${service} gave no answer within ${answerWithinMs} ms`;
        const timer = setTimeout(() => settle(new ClusterError(timeoutMessage)), answerWithinMs);
        pending.set(id, settle);
        stream.write(`${id} ${fields.join(" ")}\n`);
      }),
    close: () => stream.destroy(),
  };
}

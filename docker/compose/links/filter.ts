// Talks to the packet filter of one service (docker/scripts/filter.pl), over the input and output of its container.
// A request and its answer are single lines that begin with the same number. Any other line is an error message.
import { createInterface } from "node:readline";
import { PassThrough, type Duplex, type Readable } from "node:stream";
import type Docker from "dockerode";
import { captureProgram, ClusterError, findProgram } from "../../../cluster/index.js";
import { callEngine, packetToolFiles, type Images } from "../../index.js";
import { isFilterable, lateProgram } from "./filter-program.js";

const answerWithinMs = 10_000;
const maxErrorCharacters = 400;

/** A connection to one filter. The head of `docker/scripts/filter.pl` lists the requests. */
export interface Filter {
  /** Resolves with the fields of the answer. Rejects if the filter has ended or stays silent. */
  request(...fields: readonly (string | number)[]): Promise<readonly string[]>;
  close(): void;
}

/** Builds the filters' image from this machine's Perl and iptables. Rejects with ClusterError if either is missing. */
export async function filterImage(images: Images): Promise<string> {
  if (!isFilterable) throw new ClusterError("--compose needs Linux on x64 or arm64", "run Minos in a virtual machine");
  const missing = ["perl", "iptables-nft"].filter((name) => findProgram(name) === null);
  if (missing.length > 0)
    throw new ClusterError(`this machine lacks ${missing.join(" and ")}`, "on Debian, install perl-base and iptables");
  return images.withOnly("filter", ["perl", captureProgram(), lateProgram(), ...packetToolFiles()]);
}

export async function attachFilter(docker: Docker, container: Docker.Container, service: string): Promise<Filter> {
  const options = { stream: true, stdin: true, stdout: true, stderr: true, hijack: true };
  const stream = (await callEngine(`reach the filter of ${service}`, () =>
    container.attach(options),
  )) as unknown as Duplex;
  const output = new PassThrough();
  docker.modem.demuxStream(stream, output, output);
  return filterOver(stream, output, service);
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

  // dockerode writes the options of `attach` to the filter's input, without a line end. This ends that line, so that it
  // does not spoil the first request.
  stream.write("\n");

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

// Copies a container's output to a file. The engine sends stdout and stderr in one stream, and the file gets both.
import type { Readable } from "node:stream";
import { stripVTControlCharacters } from "node:util";
import type Docker from "dockerode";
import { StreamedLog } from "../cluster/index.js";
import { callEngine, inspectContainer } from "./engine.js";

export class ContainerLog extends StreamedLog {
  /** Follows the container's output. Call this before the container starts, so that no line is missed. */
  async follow(docker: Docker, container: Docker.Container, name: string): Promise<void> {
    const options = { stream: true, stdout: true, stderr: true };
    const output = await callEngine(`read the output of ${name}`, () => container.attach(options));
    this.attach(docker, output as unknown as Readable);
  }

  /** Follows a container that runs already, from the ISO date `since` or from its beginning, until it exits. */
  async followStarted(docker: Docker, container: Docker.Container, name: string, since?: string): Promise<void> {
    const options = { stdout: true, stderr: true, since: since === undefined ? 0 : Date.parse(since) / 1000 };
    const output = await callEngine(`read the log of ${name}`, () => container.logs({ ...options, follow: true }));
    this.attach(docker, output as Readable);
  }

  /** Copies a stream of the engine to the file. */
  attach(docker: Docker, stream: Readable): void {
    this.copy(stream, (out, err) => docker.modem.demuxStream(stream, out, err));
  }
}

const maxLinesOfEndedLife = 200;
/** The engine may stamp a container's last lines just after its exit. A restart policy waits for at least 100 ms. */
const stampsWithinMs = 50;
/** Each piece of a log begins with its stream in four bytes, and its length in four more. */
const headerBytes = 8;

/** The last lines that a container has written before its latest exit, even if it has been started again since. */
export async function linesBeforeExit(container: Docker.Container, name: string): Promise<readonly string[]> {
  const { FinishedAt } = (await inspectContainer(container, name)).State;
  const until = (Date.parse(FinishedAt) + stampsWithinMs) / 1000;
  const options = { stdout: true, stderr: true, follow: false, tail: maxLinesOfEndedLife, until } as const;
  const log = Buffer.from(await callEngine(`read the log of ${name}`, () => container.logs(options)));

  const pieces: Buffer[] = [];
  for (let offset = 0; offset + headerBytes <= log.length;) {
    const end = offset + headerBytes + log.readUInt32BE(offset + 4);
    pieces.push(log.subarray(offset + headerBytes, end));
    offset = end;
  }
  return stripVTControlCharacters(Buffer.concat(pieces).toString()).trimEnd().split("\n");
}

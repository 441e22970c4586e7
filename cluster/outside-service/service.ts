// The *outside service*: an HTTP endpoint that an application calls in place of its payment provider, its mail service
// or a webhook. It runs inside Minos, so it survives every fault, and knows exactly which calls it has carried out.
//
// Each node gets an address of its own in the variable MINOS_SERVICE_URL, such as `http://127.0.0.1:40123/5f1c…`. The
// random path tells the service who calls, and keeps out whoever was not given an address. The service listens only
// where the run's nodes need it: on the loopback interface, or on this machine's side of a network of containers.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { brotliDecompressSync, unzipSync } from "node:zlib";
import { messageOf } from "../../common/index.js";
import { ClusterError } from "../cluster.js";
import type { System } from "../system.js";
import { Desk, type Respond } from "./desk.js";

/** The environment variable in which a node finds its address of the outside service. */
export const serviceUrlVariable = "MINOS_SERVICE_URL";

/** A body that is larger than this, before or after it is unpacked, is not read. */
const maxBodyBytes = 16 * 2 ** 20;
/** The service closes no idle connection within this time, because that would be a fault that no plan has. */
const keepAliveMs = 24 * 3_600_000;

/** Whether a system's effects can arrive only at the outside service, because its client submits ids and lists none. */
export const needsOutsideService = ({ functions }: Pick<System, "functions">): boolean =>
  functions.includes("submit") && !functions.includes("effects");

export class OutsideService {
  readonly desk = new Desk();
  /** Tells whether an IP address belongs to the run. A cluster sets this if strangers could reach the service's port. */
  isOwnAddress: (address: string) => Promise<boolean> = async () => true;

  /** The server on each IP address of this machine. */
  readonly #servers = new Map<string, Promise<Server>>();
  readonly #callersBySecret = new Map<string, string>();
  readonly #urlsByCaller = new Map<string, string>();

  /**
   * Lets a node call the service at `host`, which is an IP address of this machine. Returns the node's URL.
   * Throws ClusterError if Minos cannot listen there.
   */
  async admit(caller: string, host: string): Promise<string> {
    const server = this.#servers.get(host) ?? this.#listenOn(host);
    this.#servers.set(host, server);
    const { port } = (await server).address() as AddressInfo;

    const secret = randomBytes(16).toString("hex");
    const url = `http://${host}:${port}/${secret}`;
    this.#callersBySecret.set(secret, caller);
    this.#urlsByCaller.set(caller, url);
    return url;
  }

  /** The variables that tell a node its address. There are none before the node was admitted. */
  environmentOf(caller: string): Readonly<Record<string, string>> {
    const url = this.#urlsByCaller.get(caller);
    return url === undefined ? {} : { [serviceUrlVariable]: url };
  }

  async close(): Promise<void> {
    const opened = await Promise.allSettled(this.#servers.values());
    this.#servers.clear();
    for (const server of opened.filter((result) => result.status === "fulfilled")) {
      server.value.close();
      server.value.closeAllConnections();
    }
  }

  async #listenOn(host: string): Promise<Server> {
    const server = createServer({ keepAliveTimeout: keepAliveMs }, (request, response) => {
      // A caller that dies in the middle of its request has made no call.
      this.#serve(request, response).catch(() => response.destroy());
    });

    try {
      await once(server.listen(0, host), "listening");
      return server;
    } catch (error) {
      throw new ClusterError(
        `the outside service cannot listen on ${host}: ${messageOf(error)}`,
        "containers can reach this service only if Docker runs on this machine; otherwise give the client the function `effects` (docs/applications.md)",
      );
    }
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    let hasResponded = false;
    const respond: Respond = (answer) => {
      hasResponded = true;
      if (answer === null) response.destroy();
      else response.writeHead(answer.status, { "content-type": "application/json" }).end(JSON.stringify(answer.body));
    };

    const [, secret = "", target = ""] = /^\/([^/?]*)(.*)$/.exec(request.url ?? "") ?? [];
    const caller = this.#callersBySecret.get(secret);
    const { method = "GET", headers, socket } = request;
    // The body is read at once, because a caller may hang up while its address is checked.
    const [body, isOwn] = await Promise.all([
      caller === undefined ? null : bodyOf(request),
      caller !== undefined && this.isOwnAddress(socket.remoteAddress ?? ""),
    ]);

    if (caller === undefined || !isOwn)
      return respond({ status: 403, body: { status: `forbidden: keep the whole address in ${serviceUrlVariable}` } });

    const call = { caller, method, target, headers, body };
    response.once("close", () => {
      if (!hasResponded) this.desk.abandon(call);
    });
    this.desk.take(call, respond);
  }
}

/** For each value of the header Content-Encoding, the function that undoes it. */
const unpackers = new Map<string, (body: Buffer, limits: { maxOutputLength: number }) => Buffer>([
  ["identity", (body) => body],
  ["gzip", unzipSync],
  ["deflate", unzipSync],
  ["br", brotliDecompressSync],
]);

/** Reads a body as text, and unpacks it if it is compressed. Returns null if it is too large, or cannot be unpacked. */
async function bodyOf(request: IncomingMessage): Promise<string | null> {
  const chunks: Buffer[] = [];
  let totalBytes = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    totalBytes += chunk.length;
    if (totalBytes <= maxBodyBytes) chunks.push(chunk);
  }
  if (totalBytes > maxBodyBytes) return null;

  const unpack = unpackers.get(request.headers["content-encoding"]?.toLowerCase() ?? "identity");
  try {
    return unpack?.(Buffer.concat(chunks), { maxOutputLength: maxBodyBytes }).toString() ?? null;
  } catch {
    return null;
  }
}

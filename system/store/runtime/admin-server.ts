// A node's admin port, a read-only HTTP server through which Minos observes the node:
//
//   /status      role, leader, ballot and decided index, as JSON
//   /metrics     counters and gauges, in the text format of Prometheus
//   /program     the SHA-256 of the running program
//   /decisions   the decided commands after an index, each with the hash of the log up to it
//
// No fault cuts this port, and Minos polls it throughout a run. So it has to stay cheap, and every answer is bounded.
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import * as http from "node:http";
import type * as net from "node:net";

import type { Core } from "../core/interface.js";
import type { NodeStatus } from "../../../cluster/index.js";
import { takeOver } from "./ports.js";
import { decisionsOf } from "./status.js";

const maximumConnections = 64;
const requestTimeoutMs = 5_000;

/** Where the answers come from: the running node. */
export interface AdminSource {
  status(): NodeStatus;
  /** Values by Prometheus name, without prefix. `_total` marks counters; the others are gauges. */
  metrics(): Readonly<Record<string, number>>;
  readonly core: Core;
}

export class AdminServer {
  readonly #server: http.Server;

  constructor(source: AdminSource) {
    this.#server = http.createServer({ requestTimeout: requestTimeoutMs }, (request, response) =>
      answer(source, request, response),
    );
    // Minos polls several times a second on one connection. Turn off the idle time-out, because a fault that makes the
    // node's clock jump could trigger it.
    this.#server.keepAliveTimeout = 0;
    this.#server.maxConnections = maximumConnections;
  }

  /** Serves on a port that `bindPort` has reserved. */
  async listen(bound: net.Server): Promise<void> {
    await takeOver(this.#server, bound);
  }

  stop(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }
}

function answer(source: AdminSource, request: http.IncomingMessage, response: http.ServerResponse): void {
  const url = new URL(request.url ?? "/", "http://node");
  if (request.method !== "GET") {
    reply(response, 405, "text/plain", "only GET\n");
    return;
  }

  switch (url.pathname) {
    case "/status":
      reply(response, 200, "application/json", `${JSON.stringify(source.status())}\n`);
      return;
    case "/metrics":
      reply(response, 200, "text/plain; version=0.0.4", prometheus(source.metrics()));
      return;
    case "/program":
      // This file is bundled into the node's program, so `import.meta.url` names that whole program. By its hash, Minos
      // confirms that an upgrade has taken effect.
      reply(
        response,
        200,
        "text/plain",
        createHash("sha256")
          .update(readFileSync(new URL(import.meta.url)))
          .digest("hex"),
      );
      return;
    case "/decisions":
      decisions(source, url, response);
      return;
    default:
      reply(response, 404, "text/plain", "try /status, /metrics, /program or /decisions?from=0\n");
  }
}

/** Answers `/decisions?group=GROUP&from=INDEX`. */
function decisions(source: AdminSource, url: URL, response: http.ServerResponse): void {
  const from = Number(url.searchParams.get("from") ?? "0");
  if (!Number.isSafeInteger(from) || from < 0) {
    reply(response, 400, "text/plain", "from must be an integer of at least 0\n");
    return;
  }

  const { group } = source.core.status();
  const asked = url.searchParams.get("group");
  // A node knows only the log of its own group, so it answers with an empty list for any other.
  const body = asked !== null && Number(asked) !== group ? [] : decisionsOf(source.core, from);
  reply(response, 200, "application/json", `${JSON.stringify(body)}\n`);
}

/** Formats the metrics in the text format of Prometheus. */
function prometheus(metrics: Readonly<Record<string, number>>): string {
  const lines: string[] = [];
  for (const [name, value] of Object.entries(metrics)) {
    lines.push(
      `# TYPE minos_store_${name} ${name.endsWith("_total") ? "counter" : "gauge"}`,
      `minos_store_${name} ${value}`,
    );
  }
  return `${lines.join("\n")}\n`;
}

function reply(response: http.ServerResponse, status: number, type: string, body: string): void {
  response.writeHead(status, { "content-type": type, "content-length": Buffer.byteLength(body) });
  response.end(body);
}

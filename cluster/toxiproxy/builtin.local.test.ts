// Runs every conformance case against the built-in proxy server. server.local.test.ts tests it as a
// process.
import { describe } from "vitest";
import { builtinCounters } from "./counters-builtin.js";
import { ProxyServer } from "./server/api.js";
import type { RunningProxyServer } from "./running-server.js";
import { startServer } from "./testing/leased.js";
import { apiCases } from "./testing/api.case.js";
import { busyMeshCases } from "./testing/busy-mesh.case.js";
import { clientCases } from "./testing/client.case.js";
import { meshCases } from "./testing/mesh.case.js";
import { toxicCases } from "./testing/toxics.case.js";
import { isNightly } from "../../test/testing/cases.js";

/** In this process, because starting another one takes longer than most cases. */
async function start(): Promise<RunningProxyServer> {
  const server = new ProxyServer();
  const { host, port } = await server.listen();
  const api = `http://${host}:${port}`;
  const router = { send: () => undefined, onMessage: () => undefined };
  return { description: "built-in", api, pid: process.pid, router, stop: () => server.close() };
}

describe("built-in proxy server", () => {
  apiCases(start);
  clientCases(start);
  toxicCases(start);
  meshCases(start, (server) => builtinCounters(server.api));
  if (isNightly)
    busyMeshCases(
      () => startServer(null),
      (server) => builtinCounters(server.api),
    );
});

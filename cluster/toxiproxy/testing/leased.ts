// Servers and meshes on ports that are leased until the test ends, as a local cluster leases them.
import { onTestFinished } from "vitest";
import { leasePorts } from "../../local/ports.js";
import { LinkMesh, type LinkMeshOptions } from "../mesh.js";
import type { ProxyServerOptions } from "../running-server.js";
import { startProxyServer } from "../start.js";

/** Returns a function that gives another free port at each call. */
export async function freePorts(count: number): Promise<() => number> {
  const { ports, release } = await leasePorts(count);
  onTestFinished(release);
  const left = [...ports];
  return () => left.pop() ?? 0;
}

export const startServer = async (toxiproxy: string | null, options: Partial<ProxyServerOptions> = {}) =>
  startProxyServer(toxiproxy, { port: (await freePorts(1))(), ...options });

export async function createMesh<Node extends string>(options: Omit<LinkMeshOptions<Node>, "listen">) {
  const nextPort = await freePorts(options.nodes.length ** 2);
  return LinkMesh.create({ ...options, listen: () => ({ host: "127.0.0.1", port: nextPort() }) });
}

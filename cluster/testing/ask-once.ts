import { connectTo, invokeClient } from "../index.js";
import type { ClientInvocation, ClientReply, Cluster, NodeName, System } from "../index.js";

/** Runs one unrecorded operation with a new client. */
export async function askOnce(
  cluster: Cluster,
  system: Pick<System, "connect">,
  node: NodeName,
  invocation: ClientInvocation,
): Promise<ClientReply> {
  const connecting = Promise.resolve(connectTo(cluster, system, node));
  const stamps = { called: () => undefined, returned: () => undefined };
  try {
    return await invokeClient(() => connecting, invocation, stamps);
  } finally {
    void connecting.then((client) => client.close()).catch(() => undefined);
  }
}

// Gives the run loop a world's time and clients, in the shape of `cluster/driver.ts`.
import type { ClientInvocation, NodeName } from "../cluster/index.js";
import type { InvocationHooks, SimulatedClient } from "./clients.js";
import type { World } from "./world.js";

export interface SimulatedInvocation extends ClientInvocation {
  readonly thread: number;
  readonly node: NodeName;
}

export interface SimulatedDriver {
  now(): number;
  at(timeNs: number, callback: () => void): () => void;
  invoke(invocation: SimulatedInvocation, hooks: InvocationHooks): void;
  retire(thread: number): void;
}

/** Creates a driver whose time starts now. Each thread gets a client on demand, until `retire`. */
export function createSimulatedDriver(world: World): SimulatedDriver {
  const originNs = world.queue.nowNs;
  const clients = new Map<number, SimulatedClient>();
  return {
    now: () => world.queue.nowNs - originNs,
    at(timeNs, callback) {
      const planned = world.queue.at(originNs + timeNs, callback);
      return () => world.queue.cancel(planned);
    },
    invoke({ thread, node, function: name, key, input, timeoutMs, repeat = null }, hooks) {
      let client = clients.get(thread);
      if (client === undefined) {
        client = world.createClient(node, thread);
        clients.set(thread, client);
      }
      client.invoke({ function: name, key, input }, timeoutMs, hooks, repeat);
    },
    retire(thread) {
      // Delete first: closing completes an open operation, whose hook may retire the thread again.
      const client = clients.get(thread);
      clients.delete(thread);
      client?.close();
    },
  };
}

// Gives the run loop a world's time and clients.
import type { Driver } from "../cluster/index.js";
import type { SimulatedClient } from "./clients.js";
import type { World } from "./world.js";

/** Creates a driver whose time starts now. Each thread gets a client on demand, until `retire`. */
export function createSimulatedDriver(world: World): Driver {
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

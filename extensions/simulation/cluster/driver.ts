// The `Driver` of a simulation. The loop that generates the load needs a clock, timers and clients, and gets all three
// from a driver. This one takes them from a simulated world (`world.ts`), so the same loop runs in virtual time.
import type {
  DeterministicInvocation,
  Driver,
  InvocationEvents,
  NodeName,
  RequestRepeat,
} from "../../../cluster/index.js";
import type { EventQueue } from "./queue.js";

/** A simulated client, as far as the driver uses it. */
export interface DrivenClient {
  /** Begins an operation. `repeat` asks for copies of its requests, and is null unless a fault wants duplicates. */
  invoke(
    request: DeterministicInvocation,
    timeoutMs: number,
    events: InvocationEvents,
    repeat: RequestRepeat | null,
  ): void;
  /** Ends an open operation as indeterminate. */
  close(): void;
}

/** A world, as far as the driver uses it. The virtual cluster of `extensions/maelstrom/` has this shape too. */
interface DrivenWorld {
  readonly queue: EventQueue;
  createClient(node: NodeName, thread: number): DrivenClient;
}

/**
 * Creates a driver whose time starts now. A thread gets a client at its first operation, and keeps it until `retire`.
 */
export function createSimulatedDriver(world: DrivenWorld): Driver {
  const originNs = world.queue.nowNs;
  const clients = new Map<number, DrivenClient>();

  return {
    now: () => world.queue.nowNs - originNs,
    at(timeNs, callback) {
      const event = world.queue.at(originNs + timeNs, callback);
      return () => world.queue.cancel(event);
    },
    invoke({ thread, node, function: name, key, input, timeoutMs, repeat = null, sessionToken }, hooks) {
      let client = clients.get(thread);
      if (client === undefined) {
        client = world.createClient(node, thread);
        clients.set(thread, client);
      }
      client.invoke({ function: name, key, input, sessionToken }, timeoutMs, hooks, repeat);
    },
    retire(thread) {
      // Forget the client before closing it. Closing completes its open operation, and that operation's callback may
      // call `retire` for this thread again.
      const client = clients.get(thread);
      clients.delete(thread);
      client?.close();
    },
  };
}

// The driver of real clusters: timers of the event loop, clients over sockets.
import {
  invokeClient,
  type Client,
  type Driver,
  type Invocation,
  type InvocationEvents,
  type NodeName,
} from "../../cluster/index.js";
import type { TimeNs } from "../../history/index.js";

export interface RealDriver extends Driver {
  close(): void;
}

/** Creates a driver with one client per thread. Clients connect on demand. */
export function createRealDriver(
  connect: (node: NodeName, thread: number) => Promise<Client>,
  now: () => TimeNs,
): RealDriver {
  const clients = new Map<number, Promise<Client>>();
  const timers = new Set<NodeJS.Timeout>();
  /** One controller per open operation. Closing the client aborts it. */
  const closings = new Map<number, AbortController>();

  function clientOf(thread: number, node: NodeName): Promise<Client> {
    const existing = clients.get(thread);
    if (existing !== undefined) return existing;
    const made = connect(node, thread);
    clients.set(thread, made);
    // If connecting fails, the next operation tries again.
    made.catch(() => clients.get(thread) === made && clients.delete(thread));
    return made;
  }

  async function perform(invocation: Invocation, events: InvocationEvents): Promise<void> {
    const { thread, node, function: name, key, input, timeoutMs, repeat = null } = invocation;
    const asked = { function: name, key, input, timeoutMs, repeat };
    const closing = new AbortController();
    closings.set(thread, closing);
    const reply = await invokeClient(async () => clientOf(thread, node), asked, events, closing.signal);
    if (closings.get(thread) === closing) closings.delete(thread);
    events.done(reply);
  }

  return {
    now,
    at(time, callback) {
      const delayMs = Math.max(0, (time - now()) / 1e6);
      const timer = setTimeout(() => {
        timers.delete(timer);
        callback();
      }, delayMs);
      timers.add(timer);
      return () => {
        clearTimeout(timer);
        timers.delete(timer);
      };
    },
    // Microtasks run before any answer can arrive.
    soon: (callback) => queueMicrotask(callback),
    invoke(invocation, events) {
      void perform(invocation, events);
    },
    retire(thread) {
      const client = clients.get(thread);
      clients.delete(thread);
      void client?.then((made) => made.close()).catch(() => undefined);
      closings.get(thread)?.abort();
    },
    close() {
      for (const timer of timers) clearTimeout(timer);
      timers.clear();
      for (const thread of clients.keys()) this.retire(thread);
    },
  };
}

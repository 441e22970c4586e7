// The driver of real clusters: timers of the event loop, clients over sockets.
import {
  OpenInvocation,
  type Client,
  type ClientReply,
  type Driver,
  type Invocation,
  type InvocationEvents,
  type NodeName,
} from "../../../cluster/index.js";
import type { TimeNs } from "../../../history/index.js";

export interface RealDriver extends Driver {
  close(): void;
}

/** Clients that answer at once would never let a timer fire. So the event loop turns after this many answers. */
const maxAnswersInRow = 256;

/** Creates a driver with one client per thread. Clients connect on demand. */
export function createRealDriver(
  connect: (node: NodeName, thread: number, isRelayed: boolean) => Promise<Client>,
  now: () => TimeNs,
): RealDriver {
  const clients = new Map<number, Promise<Client>>();
  /** The threads whose clients are behind a relay. A thread gets a new client whenever that changes. */
  const behindRelay = new Set<number>();
  const timers = new Set<NodeJS.Timeout>();
  /** The last operation of each thread. */
  const invocations = new Map<number, OpenInvocation>();
  /** Ends of operations that wait for the next turn of the event loop. */
  let held: (() => void)[] = [];
  let inRow = 0;

  function clientOf(thread: number, node: NodeName): Promise<Client> {
    const existing = clients.get(thread);
    if (existing !== undefined) return existing;
    const made = connect(node, thread, behindRelay.has(thread));
    clients.set(thread, made);
    // If connecting fails, the next operation tries again.
    made.catch(() => clients.get(thread) === made && clients.delete(thread));
    return made;
  }

  function invoke(invocation: Invocation, events: InvocationEvents): void {
    const { thread, node, function: name, key, input, timeoutMs, repeat = null, relayed } = invocation;
    if ((relayed !== undefined) !== behindRelay.has(thread)) {
      retire(thread);
      if (!behindRelay.delete(thread)) behindRelay.add(thread);
    }
    const open = new OpenInvocation(events, (reply) => end(events, reply));
    invocations.set(thread, open);
    void open.start(() => clientOf(thread, node), { function: name, key, input, timeoutMs, repeat, relayed });
  }

  function retire(thread: number): void {
    const client = clients.get(thread);
    clients.delete(thread);
    void client?.then((made) => made.close()).catch(() => undefined);
    invocations.get(thread)?.clientClosed();
    invocations.delete(thread);
  }

  function end(events: InvocationEvents, reply: ClientReply): void {
    if (++inRow <= maxAnswersInRow) return events.done(reply);
    if (held.push(() => events.done(reply)) > 1) return;
    setImmediate(() => {
      const due = held;
      held = [];
      inRow = 0;
      for (const done of due) done();
    });
  }

  return {
    now,
    at(time, callback) {
      // A timer drops the fraction of its delay, and would fire too early.
      const delayMs = Math.max(0, Math.ceil((time - now()) / 1e6));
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
    invoke,
    retire,
    close() {
      for (const timer of timers) clearTimeout(timer);
      timers.clear();
      for (const thread of clients.keys()) retire(thread);
    },
  };
}

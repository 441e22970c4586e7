// The driver of real clusters. A driver gives the run loop its clock, its timers and its clients. Here these are the
// timers of the event loop, and one client for each thread that talks to its node over a socket.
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
  /** Cancels all timers, and closes all clients. */
  close(): void;
}

/**
 * Clients that answer at once would never let a timer fire. So after this many answers, the next ones are put off until
 * the event loop has handled its timers and sockets.
 */
const maxAnswersInRow = 256;

/** Creates a driver with one client per thread. Clients connect on demand. */
export function createRealDriver(
  connect: (node: NodeName, thread: number, isRelayed: boolean) => Promise<Client>,
  now: () => TimeNs,
): RealDriver {
  const clients = new Map<number, Promise<Client>>();
  /**
   * The threads whose clients connect through a relay, which is a proxy that can break their connections. A thread gets
   * a new client whenever it enters or leaves this set.
   */
  const behindRelay = new Set<number>();
  const timers = new Set<NodeJS.Timeout>();
  /** The last operation of each thread. */
  const invocations = new Map<number, OpenInvocation>();
  /** The calls of `done` that are put off until the next iteration of the event loop. */
  let deferredEnds: (() => void)[] = [];
  let answersInRow = 0;

  function clientOf(thread: number, node: NodeName): Promise<Client> {
    const existing = clients.get(thread);
    if (existing !== undefined) return existing;

    const connecting = connect(node, thread, behindRelay.has(thread));
    clients.set(thread, connecting);
    // If connecting fails, the next operation tries again.
    connecting.catch(() => clients.get(thread) === connecting && clients.delete(thread));
    return connecting;
  }

  function invoke(invocation: Invocation, events: InvocationEvents): void {
    const {
      thread,
      node,
      function: name,
      key,
      input,
      timeoutMs,
      repeat = null,
      relayed,
      pause,
      sessionToken,
    } = invocation;
    if ((relayed !== undefined) !== behindRelay.has(thread)) {
      retire(thread);
      if (!behindRelay.delete(thread)) behindRelay.add(thread);
    }

    const open = new OpenInvocation(events, (reply) => end(events, reply));
    invocations.set(thread, open);
    void open.start(() => clientOf(thread, node), {
      function: name,
      key,
      input,
      timeoutMs,
      repeat,
      relayed,
      pause,
      sessionToken,
    });
  }

  /** Closes the thread's client, which ends its open operation. The next operation connects again. */
  function retire(thread: number): void {
    const client = clients.get(thread);
    clients.delete(thread);
    void client?.then((connected) => connected.close()).catch(() => undefined);
    invocations.get(thread)?.clientClosed();
    invocations.delete(thread);
  }

  function end(events: InvocationEvents, reply: ClientReply): void {
    answersInRow += 1;
    if (answersInRow <= maxAnswersInRow) return events.done(reply);

    deferredEnds.push(() => events.done(reply));
    const isScheduled = deferredEnds.length > 1;
    if (isScheduled) return;
    setImmediate(() => {
      const due = deferredEnds;
      deferredEnds = [];
      answersInRow = 0;
      for (const done of due) done();
    });
  }

  return {
    now,
    at(time, callback) {
      // `setTimeout` drops the fraction of its delay and would fire too early, so the delay is rounded up.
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
    // A microtask runs before any answer can arrive from a socket, so the callback comes before the answer.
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

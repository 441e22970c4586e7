// A TCP relay between a single client and its servers. All faults that break or slow its connections work through it.
//
// The run tells the relay which operation is under way, and where to break it (operation.ts). For example, to lose an
// answer, the relay forwards the request, discards the server's answer, and closes the connection. The operation has
// then happened, but the client cannot know that, and a library that retries it may apply it twice.
//
// A client gets a relay only for such a fault. A lasting proxy would slow every operation down. It would also accept
// connections for a dead node, and so turn certain failures into indeterminate outcomes.
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Server, type Socket } from "node:net";
import type { Client } from "../client.js";
import type { Address } from "../names.js";
import type { Breakage, HeldRequest, LateArrival, ReadLimit, RelayedOperation } from "./operation.js";
import { Throttle } from "./throttle.js";

/**
 * To lose an answer, the relay waits this long after the answer's first bytes before it closes the connection. Those
 * bytes may only acknowledge the request, and a server may cancel an unfinished request when its connection ends.
 */
const answerGraceMs = 50;
/** The relay waits this long for the rest of a request that it holds, because a request may come in several parts. */
const requestGraceMs = 20;
/** How long a server may take to answer a request that is delivered late. */
const lateAnswerMs = 1_000;

interface Connection {
  readonly client: Socket;
  readonly server: Socket;
  /** All bytes pass this on their way, so that it can slow down those of the server. */
  readonly throttle: Throttle;
  /** The request that waits for its answer, as its operation and its number in that operation. */
  pending: { readonly operation: RelayedOperation; readonly request: number } | null;
  /**
   * Null until the connection is broken. From then on nothing passes, and this gathers what the client still sends, in
   * case those bytes are the rest of a request that is to be delivered late.
   */
  kept: Buffer[] | null;
  /** Whether a request is held, so that the socket to the server must outlive that of the client. */
  isHeld: boolean;
  /** The operation in which the connection went silent, until another operation uses the connection. */
  silentIn?: RelayedOperation | undefined;
}

export class Relay {
  /**
   * Why the relay has no effect, or null once the client has dialled it. The run shows this text if the client never
   * does.
   */
  problem: string | null = "the client opens no TCP connection to the addresses that Minos gave it";
  readonly #listeners: Server[] = [];
  readonly #connections = new Set<Connection>();
  /** The operation that the client is carrying out, or null. */
  #operation: RelayedOperation | null = null;
  /** The client's latest operation, which may have ended. Its limit also applies to streams between operations. */
  #latestOperation: RelayedOperation | null = null;
  /**
   * The relay is "silent" while it passes nothing on, but keeps the connections open. During a silence, this has the
   * writes and closes that the relay will carry out when it resumes. Otherwise it is null.
   */
  #withheld: (() => void)[] | null = null;
  /** Whether the relay has closed the connections after the last operation, which the next one must record. */
  #wasClosedIdle = false;
  /**
   * Whether the client may still have to connect and log in, because no operation has succeeded since the start or the
   * last break. The relay could not tell such a greeting from the operation's own requests, so it breaks nothing then.
   */
  #mayStillConnect = true;

  /** Listens at `address` and forwards to `target`. Returns the address with its port, or rejects if that is taken. */
  async listen(target: Address, address: Address = { host: "127.0.0.1", port: 0 }): Promise<Address> {
    // Some clients end their side of the connection after the request, and then wait for the answer. `allowHalfOpen`
    // keeps the other direction open for that.
    const listener = createServer({ noDelay: true, allowHalfOpen: true }, (client) => this.forward(client, target));
    this.#listeners.push(listener);
    await once(listener.listen(address.port, address.host), "listening");
    return { host: address.host, port: (listener.address() as AddressInfo).port };
  }

  /** Attributes all requests to this operation, until its `end` is called. */
  carry(operation: RelayedOperation): void {
    this.#operation = operation;
    this.#latestOperation = operation;
    if (this.#wasClosedIdle) operation.broken = { how: "closed-while-idle", request: 0 };
    this.#wasClosedIdle = false;
    operation.mayGreet = this.#mayStillConnect;
    if (this.#mayStillConnect) operation.planned = null;
    operation.end = (isOk) => this.#endOperation(operation, isOk);
  }

  #endOperation(operation: RelayedOperation, isOk: boolean): void {
    if (this.#operation === operation) this.#operation = null;
    operation.problem = this.problem;
    // A failed operation ends a silence. A successful one does not, because the client may have answered from its cache
    // without noticing the silence.
    if (isOk) this.#mayStillConnect = false;
    else this.#resume();

    // After a break, the client must connect again, unless it has already done so within this operation.
    const hasReconnected = isOk && operation.newConnections > 0;
    if (operation.broken !== null && !hasReconnected) this.#mayStillConnect = true;

    if (operation.planned?.how !== "closed-while-idle" || operation.faultOver.aborted) return;
    const open = [...this.#connections].filter(({ kept, client }) => kept === null && client.readable);
    this.#wasClosedIdle = open.length > 0;
    this.#mayStillConnect = open.length > 0;
    for (const connection of open) cut(connection);
  }

  close(): void {
    this.#resume();
    for (const listener of this.#listeners) listener.close();
    for (const { client } of this.#connections) client.destroy();
  }

  /** Takes a connection that the client has opened, and forwards it to `target`. */
  forward(client: Socket, target: Address): void {
    const server = connect({ ...target, noDelay: true });
    const throttle = new Throttle({
      server,
      writeToServer: (bytes) => {
        if (server.writable) server.write(bytes);
      },
      passToClient: (bytes) => this.#onServerBytes(connection, bytes),
      limit: () => this.#readLimit(),
    });
    const connection: Connection = { client, server, throttle, pending: null, kept: null, isHeld: false };
    this.#connections.add(connection);
    this.problem = null;
    if (this.#operation !== null) this.#operation.connections += 1;
    if (this.#operation?.broken) this.#operation.newConnections += 1;

    // Errors are ignored, because each is followed by the event `close`, which is handled below.
    for (const socket of [client, server]) socket.on("error", () => undefined);
    client.on("data", (bytes: Buffer) => this.#onClientBytes(connection, bytes));
    server.on("data", (bytes: Buffer) => throttle.onServerBytes(bytes));
    client.on("end", () => {
      if (connection.kept === null) this.#passOrWithhold(() => server.end());
    });
    server.on("close", () => {
      throttle.end();
      if (connection.kept === null) this.#passOrWithhold(() => client.end());
    });
    client.on("close", () => {
      this.#connections.delete(connection);
      throttle.end();
      if (!connection.isHeld) this.#passOrWithhold(() => server.destroySoon());
    });
  }

  /** How slowly the client reads now. A login is not slowed down, so that even a very slow client gets to work. */
  #readLimit(): ReadLimit | null {
    const operation = this.#latestOperation;
    return operation === null || operation.faultOver.aborted || this.#mayStillConnect ? null : operation.readLimit;
  }

  #onClientBytes(connection: Connection, bytes: Buffer): void {
    if (connection.kept !== null) return void connection.kept.push(bytes);

    const operation = this.#operation;
    // These bytes begin a new request, unless the connection already waits for an answer in this operation.
    if (operation !== null && connection.pending?.operation !== operation) {
      operation.requests.push(bytes);
      const request = operation.requests.length;
      connection.pending = { operation, request };
      connection.silentIn?.onReuse();
      connection.silentIn = undefined;

      const breaksBy = breakerOf(operation, request);
      if (breaksBy("request-lost")) return cut(connection);
      if (breaksBy("request-held")) {
        operation.held = hold(connection, bytes);
        return;
      }
      if (breaksBy("request-withheld")) this.#silence(connection, operation);
      if (operation.lateArrival?.beforeRequest === request) this.#letArriveFirst(operation.lateArrival);
    }
    this.#passOrWithhold(() => connection.throttle.onClientBytes(bytes));
  }

  #onServerBytes(connection: Connection, bytes: Buffer): void {
    const { client, pending, kept } = connection;
    if (kept !== null) return;
    connection.pending = null;
    // Only the first bytes of an answer to the current operation can cause a break. All others just pass.
    if (pending?.operation !== this.#operation) return this.#passOrWithhold(() => client.write(bytes));

    const breaksBy = breakerOf(pending.operation, pending.request);
    if (breaksBy("answer-lost")) {
      // From now on, nothing passes on this connection.
      connection.kept = [];
      return void setTimeout(() => afterRival(pending.operation, () => cut(connection)), answerGraceMs);
    }

    // For `closed-after-answer`, the answer too is withheld until a rival has written. It is then delivered together
    // with the close, so that the client cannot send its next request in between.
    const closesAfterAnswer = breaksBy("closed-after-answer");
    if (closesAfterAnswer || breaksBy("answer-withheld")) this.#silence(connection, pending.operation);
    this.#passOrWithhold(() => client.write(bytes));
    if (!closesAfterAnswer) return;
    afterRival(pending.operation, () => {
      this.#resume();
      cut(connection);
    });
  }

  #passOrWithhold(action: () => unknown): void {
    if (this.#withheld === null) action();
    else this.#withheld.push(action);
  }

  /** Delivers a held request, and withholds everything else until the server has dealt with it. */
  #letArriveFirst(arrival: LateArrival): void {
    this.#withheld ??= [];

    let isWaiting = true;
    const proceed = (): void => {
      clearTimeout(timer);
      if (isWaiting) this.#resume();
      isWaiting = false;
    };
    const timer = setTimeout(proceed, arrival.maxWaitMs);
    arrival.deliver(proceed);
  }

  /** Withholds everything on all of the client's connections, until an operation fails or the fault ends. */
  #silence(connection: Connection, operation: RelayedOperation): void {
    connection.silentIn = operation;
    this.#withheld ??= [];
    operation.letThrough = () => {
      for (const action of this.#withheld?.splice(0) ?? []) action();
    };

    const requestsAtBreak = operation.requests.length;
    const onFaultOver = (): void => {
      operation.hasWaitedOutSilence = operation.requests.length === requestsAtBreak && operation.newConnections === 0;
      this.#resume();
    };
    operation.faultOver.addEventListener("abort", onFaultOver, { once: true });
  }

  /** Ends a silence. As TCP does after an outage, this delivers everything late, also to a side that has given up. */
  readonly #resume = (): void => {
    const waiting = this.#withheld ?? [];
    this.#withheld = null;
    for (const action of waiting) action();
  };
}

/**
 * Returns a function that says whether this request must now be broken in a given way. If so, the function also records
 * the break in the operation. A retry gets through, unless the run has planned a second break for it.
 */
const breakerOf =
  (operation: RelayedOperation, request: number) =>
  (breakage: Breakage): boolean => {
    const { broken, faultOver } = operation;
    const planned = broken === null ? operation.planned : operation.plannedAgain;
    const isDue = planned?.how === breakage && planned.request === request && !faultOver.aborted;
    if (!isDue) return false;

    if (broken === null) operation.broken = planned;
    else operation.brokenAgain = planned;
    operation.onBroken(planned);
    return true;
  };

/**
 * Runs `action` when a "rival", another client, has written the operation's key, or at the latest after `rivalMs`.
 * The relay waits for a rival because some bugs are invisible without one. For example, a write that is retried and
 * applied twice leaves the same value as a single write, unless another write comes in between.
 */
function afterRival(operation: RelayedOperation, action: () => void): void {
  const proceed = (): void => {
    clearTimeout(timer);
    operation.onRival = () => undefined;
    action();
  };
  const timer = setTimeout(proceed, operation.rivalMs);
  operation.onRival = proceed;
}

/** Closes both sides, after what has been written to them. */
function cut(connection: Connection): void {
  connection.kept ??= [];
  for (const socket of [connection.client, connection.server]) socket.destroySoon();
}

/** Withholds a request from the server, for later delivery, and closes the client's side of the connection. */
function hold(connection: Connection, firstBytes: Buffer): HeldRequest {
  const { client, server } = connection;
  const kept = [firstBytes];
  connection.kept = kept;
  connection.isHeld = true;
  setTimeout(() => client.destroy(), requestGraceMs);

  return {
    deliver(onDone) {
      if (!server.writable) return onDone(false);
      // If the server neither answers nor closes in time, the request's fate is unknown, and `onDone` is not called.
      const timer = setTimeout(() => server.removeAllListeners("close").destroy(), lateAnswerMs).unref();
      let isAnswered = false;
      server.once("data", () => {
        isAnswered = true;
        setTimeout(() => server.destroy(), answerGraceMs);
      });
      server.once("close", () => {
        clearTimeout(timer);
        onDone(isAnswered);
      });

      connection.throttle.onClientBytes(Buffer.concat(kept));
      if (client.readableEnded) server.end();
    },
    discard: () => void server.destroy(),
  };
}

/**
 * Creates a client with a relay of its own. `create` creates the real client, and gives it only addresses at which
 * that relay listens. Rejects as `create` does.
 */
export async function relayedClient(create: (relay: Relay) => Promise<Client>): Promise<Client> {
  const relay = new Relay();
  const client = await create(relay).catch((error: unknown) => {
    relay.close();
    throw error;
  });

  return {
    invoke(invocation, hooks) {
      // The relay learns of an operation in the hook `called`, which a client that cannot connect never calls. So the
      // relay's problem is recorded beforehand.
      if (invocation.relayed !== undefined) invocation.relayed.problem = relay.problem;
      const called = (connection?: object): void => {
        hooks.called(connection);
        if (invocation.relayed !== undefined) relay.carry(invocation.relayed);
      };
      return client.invoke(invocation, { ...hooks, called });
    },
    close() {
      client.close();
      relay.close();
    },
  };
}

// The connections on which the writers of all objects reach a server.
//
// The writers share them. Each answer names its request, so a time-out of one writer need not end a connection, and faults
// cause many time-outs. A connection subscribes only once, because a server tells all its peers of each subscription.
import { EventEmitter } from "node:events";
import { createInbox, type Msg, type MsgHdrs, type NatsConnection } from "@nats-io/transport-node";
import { textOf, type Address } from "../../../cluster/index.js";
import { dial } from "../client.js";
import { localPrefix } from "../digest.js";
import { hangUp } from "../spare-connections.js";

const electionPrefix = "$JS.EVENT.ADVISORY.STREAM.LEADER_ELECTED";
const statusWithoutResponders = 503;

/** Tells of each new leader of a stream, with the connection to that leader. An event is named by cluster and stream. */
const elections = new EventEmitter<Record<string, [leader: ServerConnection]>>();

export interface Request {
  readonly subject: string;
  readonly body: string;
  readonly headers?: MsgHdrs;
}

export class ServerConnection {
  /** The prefixes of the subjects for answers. Only the connected server can reach the `local` one (../digest.ts). */
  readonly #inboxes = { any: createInbox(), local: createInbox(localPrefix) };
  /** The listener of each open request, by the subject of its answers. */
  readonly #listeners = new Map<string, (answer: Msg) => void>();
  #requestCount = 0;

  constructor(readonly nats: NatsConnection) {
    for (const inbox of Object.values(this.#inboxes))
      this.#subscribe(`${inbox}.*`, (answer) => this.#listeners.get(answer.subject)?.(answer));

    this.#subscribe(`${electionPrefix}.*`, (advisory) => {
      const { stream, leader } = advisory.json<Readonly<Record<"stream" | "leader", string>>>();
      if (leader === nats.info?.server_name) elections.emit(this.#electionOf(stream), this);
    });
  }

  /** Sends a message, and passes each answer to the listener. Returns the function that ends the listening. */
  send({ subject, body, headers }: Request, from: "any" | "local", listener: (answer: Msg) => void): () => void {
    this.#requestCount += 1;
    const reply = `${this.#inboxes[from]}.${this.#requestCount}`;

    this.nats.publish(subject, body, { reply, ...(headers && { headers }) });
    this.#listeners.set(reply, listener);
    return () => this.#listeners.delete(reply);
  }

  /** Resolves with the text of the first answer. Rejects if nobody listens at the subject, or when the signal aborts. */
  async request(request: Request, signal: AbortSignal): Promise<string> {
    const answer = await firstResultOf<Msg>((resolve) => this.send(request, "any", resolve), signal);
    if (answer.headers?.code === statusWithoutResponders) throw new Error("no responders");
    return answer.string();
  }

  /** Calls the listener whenever a server of this cluster announces that it leads the stream. Returns the function that ends this. */
  onElection(stream: string, listener: (leader: ServerConnection) => void): () => void {
    elections.on(this.#electionOf(stream), listener);
    return () => elections.off(this.#electionOf(stream), listener);
  }

  #electionOf(stream: string): string {
    return `${this.nats.info?.cluster} ${stream}`;
  }

  #subscribe(subject: string, listener: (message: Msg) => void): void {
    this.nats.subscribe(subject, {
      callback: (error, message) => {
        if (error === null) listener(message);
      },
    });
  }
}

/** Waits for the first result of `listen`, and then calls the function that it has returned. Rejects when the signal aborts. */
export async function firstResultOf<Result>(
  listen: (resolve: (result: Result) => void, reject: (error: unknown) => void) => () => void,
  signal: AbortSignal,
): Promise<Result> {
  signal.throwIfAborted();
  let stopListening = (): void => undefined;
  let onAbort = (): void => undefined;

  try {
    return await new Promise<Result>((resolve, reject) => {
      onAbort = () => reject(signal.reason as Error);
      signal.addEventListener("abort", onAbort);
      stopListening = listen(resolve, reject);
    });
  } finally {
    signal.removeEventListener("abort", onAbort);
    stopListening();
  }
}

export interface SharedConnection {
  readonly connection: ServerConnection;
  /** Ends the connection, unless somebody else still uses it. */
  release(): void;
}

/** The open connections, by user and address. */
const shared = new Map<string, { readonly opening: Promise<ServerConnection>; holders: number }>();

export async function shareConnection(address: Address, user: string): Promise<SharedConnection> {
  const name = `${user}@${textOf(address)}`;
  const existing = shared.get(name);
  const entry = existing ?? { opening: dial(address, user).then((nats) => new ServerConnection(nats)), holders: 0 };
  const forget = (): void => {
    if (shared.get(name) === entry) shared.delete(name);
  };

  if (existing === undefined) {
    shared.set(name, entry);
    entry.opening.then(({ nats }) => nats.closed()).then(forget, forget);
  }
  entry.holders += 1;

  const connection = await entry.opening;
  return {
    connection,
    release() {
      entry.holders -= 1;
      if (entry.holders > 0) return;

      forget();
      hangUp(connection.nats);
    },
  };
}

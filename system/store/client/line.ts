// A *line* is a client's channel to its node: a TCP connection of its own, or a *seat* on a connection that it shares.
//
// The first few clients of a node get a connection each. Beyond that, clients share connections, and the requests of
// one turn of the event loop leave in one write, because a system call costs more than an operation. The node knows
// nothing of this: the seat is folded into the id of each request, and the answer echoes that id.
import * as net from "node:net";

import type { Address } from "../../../cluster/index.js";
import type { ClientRequest, ClientResponse } from "../core/interface.js";
import { messageOf } from "../message-of.js";
import { ByteWriter } from "../runtime/bytes.js";
import { decodeResponse, writeRequest } from "../runtime/client-codec.js";
import { FrameReader } from "../runtime/frame.js";

export interface LineEvents {
  connected(): void;
  response(response: ClientResponse): void;
  /** Called when the connection has failed or ended. No further event follows. */
  lost(error: string): void;
}

export interface Line {
  send(request: ClientRequest): void;
  /**
   * Whether this line has a connection of its own, although the node has so many clients by now that they share. The
   * client then closes the line and opens a new one, which gets a seat on a shared connection.
   */
  isWasteful(): boolean;
  /** Closes the line, after which no event follows. A connection ends when its last line is closed. */
  close(): void;
}

const maximumResponseBytes = 1024 * 1024;
/** Up to this many clients of a node get a connection of their own. */
const ownConnections = 12;
/** The most clients on a shared connection. A request's id on the wire is the client's id × `seats` + its seat. */
const seats = 256;

/** All connections read into this one buffer, one after another. That is much cheaper than a stream. */
const buffer = Buffer.allocUnsafe(2 ** 16);

/** The open connections to each address: those that one client has for its `own`, and those that are `shared`. */
const byAddress = new Map<string, Readonly<Record<"own" | "shared", Set<Connection>>>>();

/** Opens a line to a node. No event is reported before this function has returned. */
export function openLine(address: Address, events: LineEvents): Line {
  const name = `${address.host}:${address.port}`;
  const open = byAddress.get(name) ?? { own: new Set(), shared: new Set() };
  byAddress.set(name, open);

  let connection = [...open.shared].find((one) => one.hasSeat);
  if (connection === undefined) {
    // No shared connection has a free seat, so make a new connection. `kind` is the set that it will belong to.
    const kind = open.shared.size > 0 || open.own.size >= ownConnections ? open.shared : open.own;
    const made: Connection = new Connection(address, kind === open.own ? 1 : seats, () => {
      if (kind.delete(made) && open.own.size + open.shared.size === 0) byAddress.delete(name);
    });
    connection = made;
    kind.add(made);
  }

  const isOwn = open.own.has(connection);
  return { ...connection.seat(events), isWasteful: () => isOwn && open.shared.size > 0 };
}

class Connection {
  readonly #socket: net.Socket;
  /**
   * The client on each seat, or null if it has left. A seat is never reused, so a late answer cannot reach another
   * client.
   */
  readonly #clients: (LineEvents | null)[] = [];
  /** The number of clients that have left. */
  #left = 0;
  /** The encoded requests that wait for the next write to the socket, or null if there are none. */
  #unsent: ByteWriter | null = null;

  constructor(
    { host, port }: Address,
    /** How many clients the connection can take: 1, or `seats` if it is shared. */
    private readonly seatCount: number,
    /** Called when the connection ends, possibly more than once. */
    private readonly onEnd: () => void,
  ) {
    const reader = new FrameReader(maximumResponseBytes);
    const take = (bytes: Buffer, start: number, end: number): void => this.#receive(decodeResponse(bytes, start, end));
    const callback = (length: number): boolean => {
      try {
        reader.read(buffer.subarray(0, length), take);
      } catch (error) {
        this.#lose(messageOf(error));
      }
      // Returning false would pause the socket.
      return true;
    };

    this.#socket = net.connect({ host, port, noDelay: true, onread: { buffer, callback } });
    this.#socket.once("connect", () => this.#clients.forEach((client) => client?.connected()));
    this.#socket.on("error", (error: NodeJS.ErrnoException) => this.#lose(error.code ?? error.message));
    this.#socket.once("close", () => this.#lose("connection closed"));
  }

  /**
   * Whether a new client may join. None may once any client has left, because that client may have left after a
   * time-out, and the connection may be dead.
   */
  get hasSeat(): boolean {
    return this.#clients.length < this.seatCount && this.#left === 0;
  }

  /** Gives the next seat to a client, and returns its line. */
  seat(events: LineEvents): Omit<Line, "isWasteful"> {
    const seat = this.#clients.push(events) - 1;
    // A client that joins an established connection has missed the socket's "connect" event, so it is told separately.
    if (!this.#socket.connecting) queueMicrotask(() => this.#clients[seat]?.connected());
    return {
      send: (request) => this.#send(request, seat),
      close: () => {
        if (this.#clients[seat] === null) return;
        this.#clients[seat] = null;
        if (++this.#left === this.#clients.length) this.#end();
      },
    };
  }

  /** Sends a request. A shared connection collects the requests of one turn of the event loop for a single write. */
  #send(request: ClientRequest, seat: number): void {
    const isShared = this.seatCount > 1;
    if (this.#unsent === null && isShared) setImmediate(() => this.#flush());
    this.#unsent ??= new ByteWriter(isShared ? 2048 : 256);
    writeRequest(this.#unsent, isShared ? { ...request, id: request.id * seats + seat } : request);
    if (!isShared) this.#flush();
  }

  #flush(): void {
    const frames = this.#unsent;
    this.#unsent = null;
    if (frames !== null && !this.#socket.destroyed) this.#socket.write(frames.view());
  }

  #receive(response: ClientResponse | null): void {
    if (response === null) throw new Error("the node sent a malformed response");
    if (this.seatCount === 1) this.#clients[0]?.response(response);
    else this.#clients[response.id % seats]?.response({ ...response, id: Math.floor(response.id / seats) });
  }

  /** Ends the connection after a failure, and tells all its clients. */
  #lose(error: string): void {
    this.#end();
    for (const [seat, client] of this.#clients.entries()) {
      this.#clients[seat] = null;
      client?.lost(error);
    }
  }

  #end(): void {
    this.#socket.destroy();
    this.onEnd();
  }
}

// The TCP port that clients talk to. Each request becomes an event for the core, and each answer becomes a frame on the
// connection that asked. An answer for a connection that is gone is dropped.
import * as net from "node:net";

import type { ClientRequest, ClientResponse, ConnectionId } from "../core/interface.js";
import { ByteWriter } from "./bytes.js";
import { decodeRequest, writeResponse } from "./client-codec.js";
import { FrameReader } from "./frame.js";
import { takeOver } from "./ports.js";

const maximumConnections = 2_048;
const maximumRequestBytes = 1024 * 1024;
/** A client that leaves more bytes of answers unread than this is disconnected. */
const maximumQueuedBytes = 16 * 1024 * 1024;

export interface ClientServerListener {
  request(connection: ConnectionId, request: ClientRequest): void;
}

export class ClientServer {
  readonly #server: net.Server;
  readonly #connections = new Map<ConnectionId, net.Socket>();
  #lastConnection = 0;

  constructor(private readonly listener: ClientServerListener) {
    this.#server = net.createServer({ noDelay: true }, (socket) => this.#accept(socket));
    this.#server.maxConnections = maximumConnections;
  }

  /** Serves on a port that `bindPort` has reserved. */
  async listen(bound: net.Server): Promise<void> {
    await takeOver(this.#server, bound);
  }

  get connections(): number {
    return this.#connections.size;
  }

  /** Sends all answers that one turn of the event loop gave, one write for each connection. */
  answer(answers: readonly { readonly connection: ConnectionId; readonly response: ClientResponse }[]): void {
    const writers = new Map<ConnectionId, ByteWriter>();
    for (const { connection, response } of answers) {
      if (!this.#connections.has(connection)) continue;
      let writer = writers.get(connection);
      if (writer === undefined) {
        // Guess the size, so that the buffer rarely grows: about 160 bytes for each answer, spread evenly over the
        // connections.
        writer = new ByteWriter(
          256 + Math.ceil((answers.length * 160) / Math.min(answers.length, this.#connections.size)),
        );
        writers.set(connection, writer);
      }
      writeResponse(writer, response);
    }

    for (const [connection, writer] of writers) {
      const socket = this.#connections.get(connection);
      if (socket === undefined) continue;
      socket.write(writer.view());
      if (socket.writableLength > maximumQueuedBytes) socket.destroy();
    }
  }

  stop(): void {
    this.#server.close();
    for (const socket of this.#connections.values()) socket.destroy();
  }

  #accept(socket: net.Socket): void {
    const connection = ++this.#lastConnection;
    this.#connections.set(connection, socket);

    const reader = new FrameReader(maximumRequestBytes);
    socket.on("error", () => socket.destroy());
    socket.once("close", () => this.#connections.delete(connection));

    const take = (bytes: Buffer, start: number, end: number): void => {
      const request = decodeRequest(bytes, start, end);
      if (request === null) throw new Error("a client sent a malformed request");
      this.listener.request(connection, request);
    };
    socket.on("data", (chunk: Buffer) => {
      try {
        reader.read(chunk, take);
      } catch {
        // After a bad frame or request, the rest of the stream cannot be trusted either, so the connection ends.
        socket.destroy();
      }
    });
  }
}

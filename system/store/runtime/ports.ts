// A node reserves its ports before it opens its log, so that a start which fails on a taken port leaves the disk as it
// was. The real servers can only be made after the log is read, so they take the reserved ports over later.
import { once } from "node:events";
import * as net from "node:net";

import type { SocketAddress } from "./options.js";

/** Holds a port, and turns callers away until `takeOver`. Rejects if the port is taken. */
export async function bindPort({ host, port }: SocketAddress): Promise<net.Server> {
  const bound = net.createServer((socket) => socket.destroy());
  await once(bound.listen(port, host), "listening");
  return bound;
}

/** Hands the port that `bound` has reserved (see `bindPort`) to `server`. Closing `server` later frees the port. */
export async function takeOver(server: net.Server, bound: net.Server): Promise<void> {
  await once(server.listen(bound), "listening");
}
